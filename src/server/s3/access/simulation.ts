/** Decides a hypothetical request for the policy simulator, by the same steps as a real one. */
import { AWS_ACTION_OF_OPERATION, OF_VERSIONS, type AccessResult } from '../../../shared/policy/index.js';
import { attributeActions } from './needed-actions.js';
import { evaluateVisibility, type Permission } from './permission.js';
import type { RequestDetails } from './request-keys.js';

export interface S3Question extends Pick<RequestDetails, 'versionId' | 'given'> {
  /** As a policy names it: `s3:GetObject`. */
  readonly action: string;
  readonly bucket: string;
  readonly key: string;
}

const OF_VERSION = new Map(
  Object.entries({ ...OF_VERSIONS, 's3:GetObjectAttributes': 's3:GetObjectVersionAttributes' }).map(([plain, name]) => [
    name,
    plain,
  ]),
);
const STAND_INS = new Map([...AWS_ACTION_OF_OPERATION.values()].map(([standIn, name]) => [name, standIn]));

/** Maps an action of AWS to the action under which this server authorizes the same operation. */
export const authorizedAs = (action: string): string => OF_VERSION.get(action) ?? STAND_INS.get(action) ?? action;

/** @param buckets the names of all buckets, which ListBuckets depends on */
export async function evaluateQuestion(
  permission: Permission,
  { action, bucket, key, versionId, given }: S3Question,
  buckets: () => Promise<readonly string[]>,
): Promise<AccessResult> {
  const name = authorizedAs(action).slice('s3:'.length);
  if (STAND_INS.has(action))
    return permission.evaluate(name, bucket, '', { given, awsAction: action, aclKey: key || undefined });
  // If the action is one for versions, such as s3:GetObjectVersion, and no version is given, use the placeholder ID
  // `null`, so that policies treat it as a request for a version. Conditions on tags still see the latest version's.
  const version = versionId ?? given?.get('versionid')?.[0] ?? (OF_VERSION.has(action) ? 'null' : undefined);
  const details = { versionId, given: version ? new Map(given).set('versionid', [version]) : given };
  const [first = name, second] = name === 'GetObjectAttributes' ? attributeActions(version) : [name];
  const result = await permission.evaluate(first, bucket, key, details);
  if (result.decision !== 'allowed') {
    for (const other of name === 'ListAllMyBuckets' ? await buckets() : []) {
      const visibility = await evaluateVisibility(permission, other, given);
      if (visibility.decision === 'allowed') return visibility;
    }
    return result;
  }
  if (second !== undefined) return permission.evaluate(second, bucket, key, details);
  if (name !== 'DeleteObject' || !version) return result;
  const ofVersion = await permission.evaluate('DeleteObjectVersion', bucket, key, details);
  return ofVersion.decision === 'denied' ? ofVersion : result;
}
