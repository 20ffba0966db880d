/** The actions that policies can name, by family: `s3`, `admin`, `sts` and `kms`. */
import { matchesWildcard, shortened, suggestion } from '../base/index.js';
import { AWS_ONLY_ACTIONS } from './aws-actions.js';

const named = (family: string, names: string): ReadonlySet<string> =>
  new Set(names.split(/\s+/).map((name) => `${family}:${name}`));

const OBJECT_ACTIONS = named(
  's3',
  `* AbortMultipartUpload BypassGovernanceRetention DeleteObject DeleteObjectTagging DeleteObjectVersion
  DeleteObjectVersionTagging GetObject GetObjectAttributes GetObjectLegalHold GetObjectRetention GetObjectTagging
  GetObjectVersion GetObjectVersionAttributes GetObjectVersionForReplication GetObjectVersionTagging
  ListMultipartUploadParts PutObject PutObjectFanOut PutObjectLegalHold PutObjectRetention PutObjectTagging
  PutObjectVersionTagging ReplicateDelete ReplicateObject ReplicateTags ResetBucketReplicationState RestoreObject`,
);
const BUCKET_ACTIONS = named(
  's3',
  `CreateBucket DeleteBucket DeleteBucketCors DeleteBucketPolicy ForceDeleteBucket GetBucketCors GetBucketLocation
  GetBucketNotification GetBucketObjectLockConfiguration GetBucketPolicy GetBucketPolicyStatus GetBucketTagging
  GetBucketVersioning GetEncryptionConfiguration GetLifecycleConfiguration GetReplicationConfiguration HeadBucket
  ListAllMyBuckets ListBucket ListBucketMultipartUploads ListBucketVersions ListenBucketNotification ListenNotification
  PutBucketCors PutBucketNotification PutBucketObjectLockConfiguration PutBucketPolicy PutBucketTagging
  PutBucketVersioning PutEncryptionConfiguration PutLifecycleConfiguration PutReplicationConfiguration`,
);
const ADMIN_ACTIONS = named(
  'admin',
  `* AddUserToGroup AttachUserOrGroupPolicy BandwidthMonitor CancelBatchJob ConfigUpdate ConsoleLog CreatePolicy
  CreateServiceAccount CreateUser DataUsageInfo Decommission DeletePolicy DeleteUser DescribeBatchJob DisableGroup
  DisableUser EnableGroup EnableUser ExportBucketMetadata ExportIAM GetBucketQuota GetBucketTarget GetGroup GetPolicy
  GetUser Heal ImportBucketMetadata ImportIAM KMSCreateKey KMSKeyStatus ListBatchJobs ListGroups ListServiceAccounts
  ListTemporaryAccounts ListTier ListUserPolicies ListUsers OBDInfo Profiling Prometheus Rebalance RemoveServiceAccount
  RemoveUserFromGroup ReplicationDiff ServerInfo ServerTrace ServerUpdate ServiceFreeze ServiceRestart ServiceStop
  SetBucketQuota SetBucketTarget SetTier SiteReplicationAdd SiteReplicationDisable SiteReplicationInfo
  SiteReplicationOperation SiteReplicationRemove SiteReplicationResync StartBatchJob StorageInfo TopLocksInfo
  UpdatePolicyAssociation UpdateServiceAccount ClusterInfo DriveInfo ForceUnlock GenerateBatchJob InspectData
  LicenseInfo PoolInfo PoolList SetInfo ChangeMyPassword`,
);
const KMS_ACTIONS = named(
  'kms',
  `* API AssignPolicy AuditLog CreateKey DeleteIdentity DeleteKey DeletePolicy DescribeIdentity DescribePolicy
  DescribeSelfIdentity ErrorLog GetPolicy ImportKey KeyStatus ListIdentities ListKeys ListPolicies Metrics SetPolicy
  Status Version`,
);
/** As in MinIO, the bare action `*` belongs to the STS family. The wildcard of the S3 family is `s3:*`. */
const STS_ACTIONS: ReadonlySet<string> = new Set(['*', 'sts:AssumeRoleWithWebIdentity']);

export type ActionFamily = 's3' | 'admin' | 'sts' | 'kms';

const FAMILIES: Readonly<Record<Exclude<ActionFamily, 's3'>, ReadonlySet<string>>> = {
  admin: ADMIN_ACTIONS,
  sts: STS_ACTIONS,
  kms: KMS_ACTIONS,
};

/**
 * A statement's family: the first of `admin`, `sts` and `kms` that has one of the statement's actions, compared
 * literally; otherwise `s3`.
 */
export function familyOf(actions: readonly string[]): ActionFamily {
  for (const family of ['admin', 'sts', 'kms'] as const)
    if (actions.some((action) => FAMILIES[family].has(action))) return family;
  return 's3';
}

const fits = (pattern: string, actions: ReadonlySet<string>): boolean =>
  [...actions].some((action) => matchesWildcard(pattern, action));

/** True if the action belongs to the family. For `s3`, it may also be a pattern that matches some action. */
export function isAction(family: ActionFamily, action: string): boolean {
  return family === 's3' ? fits(action, OBJECT_ACTIONS) || fits(action, BUCKET_ACTIONS) : FAMILIES[family].has(action);
}

const ALL_ACTIONS = [OBJECT_ACTIONS, BUCKET_ACTIONS, ADMIN_ACTIONS, STS_ACTIONS, KMS_ACTIONS].flatMap((set) => [
  ...set,
]);

/** Every action that a request can need, without patterns. */
export const ACTION_NAMES: readonly string[] = ALL_ACTIONS.filter((action) => !action.endsWith('*'));

/** True for the actions that change or delete a bucket itself. An Allow on `BUCKET/*` does not grant these. */
export const changesBucket = (action: string): boolean =>
  /^s3:(?:Put|Delete|Force)/.test(action) && !OBJECT_ACTIONS.has(action);

export const isBucketAction = (action: string): boolean => BUCKET_ACTIONS.has(action);

/** True if the name or pattern matches an action of any family, or one that only AWS has. */
export function isDocumentedAction(pattern: string): boolean {
  const matches = (action: string): boolean => matchesWildcard(pattern, action);
  return ALL_ACTIONS.some(matches) || AWS_ONLY_ACTIONS.some(matches);
}

/** The message for an action that does not exist, with the closest one that does. */
export function unknownAction(action: string): string {
  const name = JSON.stringify(shortened(action));
  if (AWS_ONLY_ACTIONS.includes(action)) return `the AWS action ${name} is not supported; remove it`;
  return `unknown action ${name}; ${suggestion(action, ACTION_NAMES)}`;
}

/** True if the name or pattern matches an object action. */
export function isObjectAction(action: string): boolean {
  return fits(action, OBJECT_ACTIONS);
}
