/** The policy actions of each family, and the condition keys that apply to each action. */
import { matchesWildcard, shortened, suggestion } from '../../base/index.js';
import { AWS_ONLY_ACTIONS } from './aws-actions.js';
import { CONDITION_KEYS } from './condition-keys.js';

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
/** As in MinIO, a bare `*` belongs to this family; all S3 actions are `s3:*`. */
const STS_ACTIONS: ReadonlySet<string> = new Set(['*', 'sts:AssumeRoleWithWebIdentity']);

export type ActionFamily = 's3' | 'admin' | 'sts' | 'kms';

const FAMILIES: Readonly<Record<Exclude<ActionFamily, 's3'>, ReadonlySet<string>>> = {
  admin: ADMIN_ACTIONS,
  sts: STS_ACTIONS,
  kms: KMS_ACTIONS,
};

/** A statement's family: the first one that has an exact match among its actions. */
export function familyOf(actions: readonly string[]): ActionFamily {
  for (const family of ['admin', 'sts', 'kms'] as const)
    if (actions.some((action) => FAMILIES[family].has(action))) return family;
  return 's3';
}

const fits = (pattern: string, actions: ReadonlySet<string>): boolean =>
  [...actions].some((action) => matchesWildcard(pattern, action));

/** True for an action of the family; those of S3 may be patterns. */
export function isAction(family: ActionFamily, action: string): boolean {
  return family === 's3' ? fits(action, OBJECT_ACTIONS) || fits(action, BUCKET_ACTIONS) : FAMILIES[family].has(action);
}

const ALL_ACTIONS = [OBJECT_ACTIONS, BUCKET_ACTIONS, ADMIN_ACTIONS, STS_ACTIONS, KMS_ACTIONS].flatMap((set) => [
  ...set,
]);

/** Every action that a request can need, without patterns. */
export const ACTION_NAMES: readonly string[] = ALL_ACTIONS.filter((action) => !action.endsWith('*'));

/**
 * True for the actions on a bucket that change or delete it. A grant on the objects of a bucket does not include them.
 */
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

const keysNamed = (names: string): readonly string[] => names.split(/\s+/);

const JWT_KEYS = CONDITION_KEYS.filter((key) => key.startsWith('jwt:'));
const REQUESTER_KEYS = keysNamed(
  `aws:Referer aws:SourceIp aws:UserAgent aws:SecureTransport aws:CurrentTime aws:EpochTime aws:principaltype aws:userid
  aws:username aws:groups ldap:user ldap:username ldap:groups`,
);
/** Valid for every S3 action, and as `${...}` policy variables. */
export const COMMON_KEYS: readonly string[] = [
  ...keysNamed('s3:signatureversion s3:authType s3:signatureAge s3:x-amz-content-sha256 s3:LocationConstraint'),
  ...REQUESTER_KEYS,
  ...JWT_KEYS,
];
const SSE_KEYS = keysNamed(
  `s3:x-amz-server-side-encryption s3:x-amz-server-side-encryption-customer-algorithm
  s3:x-amz-server-side-encryption-aws-kms-key-id`,
);
const LOCK_KEYS = ['s3:object-lock-retain-until-date', 's3:object-lock-mode'];
const REQUEST_TAG_KEYS = ['s3:RequestObjectTagKeys', 's3:RequestObjectTag'];
const VERSION = 's3:versionid';
const EXISTING_TAG = 's3:ExistingObjectTag';
const LISTING_KEYS = ['s3:prefix', 's3:delimiter', 's3:max-keys'];
const REMAINING_DAYS = 's3:object-lock-remaining-retention-days';
const LEGAL_HOLD = 's3:object-lock-legal-hold';

/** The keys that an action supports in addition to the common ones. */
const MORE_KEYS: Readonly<Record<string, readonly string[]>> = {
  DeleteObject: [VERSION],
  GetObject: [...SSE_KEYS, VERSION, EXISTING_TAG],
  GetObjectAttributes: [EXISTING_TAG],
  ListBucket: LISTING_KEYS,
  ListBucketVersions: LISTING_KEYS,
  PutObject: [
    's3:x-amz-copy-source',
    's3:x-amz-metadata-directive',
    's3:x-amz-storage-class',
    ...SSE_KEYS,
    VERSION,
    ...LOCK_KEYS,
    LEGAL_HOLD,
    ...REQUEST_TAG_KEYS,
  ],
  PutObjectRetention: [...SSE_KEYS, REMAINING_DAYS, ...LOCK_KEYS, VERSION],
  GetObjectRetention: [...SSE_KEYS, VERSION],
  PutObjectLegalHold: [...SSE_KEYS, LEGAL_HOLD, VERSION],
  BypassGovernanceRetention: [VERSION, REMAINING_DAYS, ...LOCK_KEYS, LEGAL_HOLD, ...REQUEST_TAG_KEYS],
  PutBucketTagging: REQUEST_TAG_KEYS,
  PutObjectTagging: [VERSION, EXISTING_TAG, ...REQUEST_TAG_KEYS],
  PutObjectVersionTagging: [VERSION, EXISTING_TAG, ...REQUEST_TAG_KEYS],
  DeleteObjectVersion: [VERSION],
  ...Object.fromEntries(
    keysNamed(
      `GetObjectVersionAttributes GetObjectTagging DeleteObjectTagging GetObjectVersion GetObjectVersionTagging
      DeleteObjectVersionTagging ReplicateObject ReplicateDelete ReplicateTags GetObjectVersionForReplication`,
    ).map((action) => [action, [VERSION, EXISTING_TAG]]),
  ),
};

/** The resource and account that a service acts for. Only requests by services have these. */
const SERVICE_KEYS: readonly string[] = ['aws:SourceArn', 'aws:SourceAccount'];

const ALL_KEYS: ReadonlySet<string> = new Set(CONDITION_KEYS.filter((key) => !SERVICE_KEYS.includes(key)));
const ADMIN_KEYS: ReadonlySet<string> = new Set([...REQUESTER_KEYS, ...JWT_KEYS, 'svc:DurationSeconds']);

/** True for a known condition key, given without its suffix (the `/team` of `s3:ExistingObjectTag/team`). */
export function isConditionKey(key: string): boolean {
  return ALL_KEYS.has(key);
}

export const unknownConditionKey = (key: string): string => `unknown condition key; ${suggestion(key, [...ALL_KEYS])}`;

export function isServiceKey(key: string): boolean {
  return SERVICE_KEYS.includes(key);
}

/** True if a request for the action can have a value for the key. */
export function knowsKey(family: ActionFamily, action: string, key: string): boolean {
  if (isServiceKey(key)) return true;
  if (family === 'admin') return ADMIN_KEYS.has(key);
  if (family === 'sts') return key === 'sts:DurationSeconds';
  if (family === 'kms' || COMMON_KEYS.includes(key) || matchesWildcard(action, 's3:*')) return true;
  return Object.entries(MORE_KEYS).some(([name, keys]) => matchesWildcard(action, `s3:${name}`) && keys.includes(key));
}
