/**
 * MTS_POLICY_EVALUATION: whether policies are evaluated as in AWS (the default) or as in MinIO. The MinIO mode gives an
 * operator time to correct policies that depend on the differences.
 */
import { UsageError } from '../../../shared/base/index.js';
import type { Rules } from '../../../shared/policy/index.js';
import type { Environment } from '../../../shared/service/index.js';

/** Throws a UsageError. */
export function policyRules({ MTS_POLICY_EVALUATION: text }: Environment): Rules {
  const name = text?.trim().toLowerCase() || 'aws';
  if (name === 'aws' || name === 'minio') return name;
  throw new UsageError(`MTS_POLICY_EVALUATION is invalid: ${JSON.stringify(text)}`, 'set it to aws or minio');
}
