/** MTS_POLICY_EVALUATION: evaluates policies as MinIO does instead of as AWS does, until they have been corrected. */
import { UsageError } from '../../../shared/base/index.js';
import type { Rules } from '../../../shared/policy/index.js';
import type { Environment } from '../../../shared/service/index.js';

/** Throws a UsageError. */
export function policyRules({ MTS_POLICY_EVALUATION: text }: Environment): Rules {
  const name = text?.trim().toLowerCase() || 'aws';
  if (name === 'aws' || name === 'minio') return name;
  throw new UsageError(`MTS_POLICY_EVALUATION is invalid: ${JSON.stringify(text)}`, 'set it to aws or minio');
}
