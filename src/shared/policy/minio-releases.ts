/** The parts of a policy that only some releases of MinIO know, as far back as RELEASE.2023-08-23. */
import { matchesWildcard } from '../base/index.js';
import { ACTION_NAMES } from './actions.js';
import type { MinioPolicy, MinioStatement } from './minio-form.js';
import { refuse } from './refusal.js';
import { KMS, S3 } from './resources.js';

/** The newest MinIO release that this file describes. */
const LATEST = '2025-10-15';
/** Stands for the releases after `LATEST`. */
const LATER = '2025-10-16';
/** Before this release, bucket policies had a stricter parser of their own. */
const ONE_PARSER = '2023-09-04';

const words = (text: string): string[] => text.split(/\s+/);
const byName = (rows: Readonly<Record<string, string>>): ReadonlyMap<string, string> =>
  new Map(Object.entries(rows).flatMap(([since, names]) => words(names).map((name) => [name, since] as const)));

const ACTIONS_SINCE = byName({
  '2023-09-16': 'admin:UpdatePolicyAssociation',
  '2024-01-01': 's3:GetObjectAttributes s3:GetObjectVersionAttributes',
  '2024-02-04': 'sts:AssumeRoleWithWebIdentity',
  '2024-08-17': 's3:DeleteBucketCors s3:GetBucketCors s3:PutBucketCors',
  [LATER]: `admin:ChangeMyPassword admin:ClusterInfo admin:DriveInfo admin:ForceUnlock admin:GenerateBatchJob
    admin:InspectData admin:LicenseInfo admin:PoolInfo admin:PoolList admin:SetInfo`,
});

const KEYS_SINCE = byName({
  '2023-12-02': 's3:signatureAge',
  '2024-02-12': 'sts:DurationSeconds svc:DurationSeconds',
  '2024-05-27': 's3:x-amz-server-side-encryption-aws-kms-key-id',
});

/** The combinations of action and condition key that MinIO refused in bucket policies before `ONE_PARSER`. */
const OLD_BUCKET_GAPS: readonly (readonly [actions: RegExp, keys: RegExp])[] = [
  [/^s3:(?:(?:Force)?DeleteBucket|\w+Bucket(?:Policy|Versioning)|(?:Get|Put)BucketNotification)$/, /./],
  [/^s3:\w+(?:Lifecycle|Encryption)Configuration$/, /./],
  [/^s3:(?:Bypass\w+|(?:Put|Delete)Object|\w+Object(?:Tagging|Retention|LegalHold))$/, /^s3:versionid$/],
  [/^s3:\w+Object(?:Retention|LegalHold)$/, /^s3:x-amz-server-side-encryption/],
];

type Requirement = readonly [part: string, since: string | undefined];

/**
 * Throws policy-invalid if the release would refuse or ignore a part of the policy.
 *
 * @param bucket undefined for the policy of an identity
 * @param release fetches the date of the server's release as YYYY-MM-DD, or undefined if it is unknown. It is called
 * only if the policy has a part that some releases do not support.
 */
export async function checkMinioRelease(
  { Statement: statements }: MinioPolicy,
  bucket: string | undefined,
  release: () => Promise<string | undefined>,
): Promise<void> {
  const [newest] = statements
    .flatMap((statement) => requirementsOf(statement, bucket))
    .flatMap(([part, since]) => (since === undefined ? [] : { part, since }))
    .sort((a, b) => b.since.localeCompare(a.since));
  const running = newest && (await release());
  if (newest === undefined || running === undefined || running >= newest.since) return;
  const advice = newest.since > LATEST ? 'remove it' : `it needs RELEASE.${newest.since} or later`;
  refuse(`MinIO RELEASE.${running} does not support ${newest.part}; ${advice}`);
}

function requirementsOf(statement: MinioStatement, bucket: string | undefined): Requirement[] {
  const { Action: actions = [], Resource: resources = [], NotResource, Condition = {} } = statement;
  const keys = Object.values(Condition).flatMap((byKey) => Object.keys(byKey));
  const only = (isUsed: boolean, part: string, since: string): Requirement => [part, isUsed ? since : undefined];
  const common = [
    only(NotResource !== undefined, 'NotResource', '2025-01-18'),
    ...resources.map((arn) => only(arn.startsWith(KMS), `the resource ${arn}`, '2024-07-16')),
    ...keys.map((key): Requirement => [`the condition key ${key}`, KEYS_SINCE.get(key)]),
  ];
  if (bucket === undefined) {
    const hasTagKeys = keys.some((key) => key.startsWith('s3:RequestObjectTag'));
    return [
      ...common,
      ...actions.map((action): Requirement => [`the action ${action}`, firstReleaseOf(action)]),
      only(actions.includes('*') && resources.length === 0, 'the action * without a resource', '2024-02-04'),
      only(actions.includes('s3:PutBucketTagging') && hasTagKeys, 'conditions on the tags of a bucket', ONE_PARSER),
    ];
  }
  const isOld = (action: string): boolean =>
    action.startsWith('s3:') && ACTION_NAMES.includes(action) && !ACTIONS_SINCE.has(action) && !/FanOut/.test(action);
  const isGap = (action: string, key: string): boolean =>
    OLD_BUCKET_GAPS.some(([ofAction, ofKey]) => ofAction.test(action) && ofKey.test(key));
  const namesBucket = (arn: string): boolean => matchesWildcard(arn.slice(S3.length).replace(/\/.*/s, ''), bucket);
  return [
    ...common,
    ...resources.map((arn) => only(!namesBucket(arn), `the resource ${arn} in this bucket's policy`, ONE_PARSER)),
    ...actions.flatMap((action) => [
      only(!isOld(action), `the action ${action} in a bucket policy`, ONE_PARSER),
      ...keys.map((key) => only(isGap(action, key), `${key} with ${action} in a bucket policy`, ONE_PARSER)),
    ]),
  ];
}

/**
 * The first release in which the pattern matches an action, and so is valid. Undefined if it matches one in every
 * release, or in none.
 */
function firstReleaseOf(pattern: string): string | undefined {
  const matches = ACTION_NAMES.filter((action) => matchesWildcard(pattern, action));
  return matches.map((action) => ACTIONS_SINCE.get(action) ?? '').sort()[0] || undefined;
}
