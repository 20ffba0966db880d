/** Which condition keys exist for which action. If a key does not exist for an action, conditions see it as absent. */
import { matchesWildcard, suggestion } from '../base/index.js';
import type { ActionFamily } from './actions.js';
import { CONDITION_KEYS, keyName } from './condition-keys.js';

const words = (names: string): readonly string[] => names.split(/\s+/);

const JWT_KEYS = CONDITION_KEYS.filter((key) => key.startsWith('jwt:'));
const REQUESTER_KEYS = words(
  `aws:Referer aws:SourceIp aws:UserAgent aws:SecureTransport aws:CurrentTime aws:EpochTime aws:principaltype aws:userid
  aws:username aws:groups ldap:user ldap:username ldap:groups`,
);
/** Valid for every S3 action, and as `${...}` policy variables. */
export const COMMON_KEYS: readonly string[] = [
  ...words('s3:signatureversion s3:authType s3:signatureAge s3:x-amz-content-sha256 s3:LocationConstraint'),
  ...REQUESTER_KEYS,
  ...JWT_KEYS,
];

const VERSION = 's3:versionid';
const EXISTING_TAG = 's3:ExistingObjectTag';
const LISTING = ['s3:prefix', 's3:delimiter', 's3:max-keys'];
const CUSTOMER_KEY = 's3:x-amz-server-side-encryption-customer-algorithm';
const SERVER_KEYS = ['s3:x-amz-server-side-encryption', 's3:x-amz-server-side-encryption-aws-kms-key-id'];
const ENCRYPTION = [...SERVER_KEYS, CUSTOMER_KEY];
const RETENTION = ['s3:object-lock-retain-until-date', 's3:object-lock-mode'];
const REMAINING_DAYS = 's3:object-lock-remaining-retention-days';
const LEGAL_HOLD = 's3:object-lock-legal-hold';
const REQUEST_TAGS = ['s3:RequestObjectTagKeys', 's3:RequestObjectTag'];
const NEW_OBJECT = ['s3:x-amz-storage-class', ...ENCRYPTION, ...RETENTION, LEGAL_HOLD, ...REQUEST_TAGS];

/** The condition keys whose values an UploadPart takes from its CreateMultipartUpload, without their namespace. */
export const UPLOAD_KEYS: ReadonlySet<string> = new Set([...NEW_OBJECT, REMAINING_DAYS].map(keyName));

interface ActionKeys {
  /** The keys that exist, and that a statement may use with the action. */
  readonly keys?: readonly string[];
  /** Keys that exist too, but that MinIO accepts only in a statement for `s3:*`. */
  readonly unlisted?: readonly string[];
  /** Keys that do not exist for the action, but that MinIO accepts in a statement for it. */
  readonly absent?: readonly string[];
}

/**
 * The keys of S3 actions beyond the common ones: those of AWS's Service Authorization Reference, and those that MinIO adds
 * for input that the operation uses.
 */
const TABLE: readonly (readonly [actions: string, keys: ActionKeys])[] = [
  ['ListBucket ListBucketVersions', { keys: LISTING }],
  ['ListBucketMultipartUploads', { unlisted: ['s3:prefix', 's3:delimiter'] }],
  ['PutBucketTagging', { absent: REQUEST_TAGS }],
  ['GetObject', { keys: [VERSION, EXISTING_TAG, CUSTOMER_KEY], absent: SERVER_KEYS }],
  ['GetObjectAttributes', { keys: [EXISTING_TAG], unlisted: [VERSION] }],
  [
    `GetObjectVersion GetObjectVersionAttributes GetObjectTagging GetObjectVersionTagging DeleteObjectTagging
    DeleteObjectVersionTagging`,
    { keys: [VERSION, EXISTING_TAG] },
  ],
  ['PutObjectTagging PutObjectVersionTagging', { keys: [VERSION, EXISTING_TAG, ...REQUEST_TAGS] }],
  [
    'PutObject',
    {
      keys: [VERSION, 's3:x-amz-copy-source', 's3:x-amz-metadata-directive', ...NEW_OBJECT],
      unlisted: [REMAINING_DAYS],
    },
  ],
  ['DeleteObject DeleteObjectVersion', { keys: [VERSION] }],
  ['GetObjectRetention', { keys: [VERSION], absent: ENCRYPTION }],
  ['PutObjectRetention', { keys: [VERSION, ...RETENTION, REMAINING_DAYS, ...ENCRYPTION] }],
  ['PutObjectLegalHold', { keys: [VERSION, LEGAL_HOLD, ...ENCRYPTION] }],
  ['GetObjectLegalHold RestoreObject', { unlisted: [VERSION] }],
  ['BypassGovernanceRetention', { keys: [VERSION, ...RETENTION, REMAINING_DAYS, LEGAL_HOLD, ...REQUEST_TAGS] }],
  ['ReplicateObject', { keys: [VERSION], unlisted: ENCRYPTION, absent: [EXISTING_TAG] }],
  ['ReplicateDelete ReplicateTags GetObjectVersionForReplication', { keys: [VERSION], absent: [EXISTING_TAG] }],
];

const ROWS = TABLE.flatMap(([actions, { keys = [], unlisted = [], absent = [] }]) =>
  words(actions).map((name) => ({
    action: `s3:${name}`,
    existing: [...keys, ...unlisted],
    accepted: [...keys, ...absent],
  })),
);

export const KEYS_OF_ACTION: ReadonlyMap<string, readonly string[]> = new Map(
  ROWS.map(({ action, existing }) => [action, existing]),
);

const SPECIFIC_KEYS: ReadonlyMap<string, string> = new Map(
  ROWS.flatMap(({ existing }) => existing.map((key) => [keyName(key), key])),
);

/**
 * True if the condition key exists for the action.
 * @param name the key without its namespace and suffix: `ExistingObjectTag` for `s3:ExistingObjectTag/team`
 */
export function hasKey(action: string, name: string): boolean {
  const key = SPECIFIC_KEYS.get(name);
  return key === undefined || KEYS_OF_ACTION.get(action)?.includes(key) === true;
}

/**
 * The resource and account on whose behalf a service principal, such as server access logging, makes a request. Only
 * the requests of such services have these keys.
 */
const SERVICE_KEYS: readonly string[] = ['aws:SourceArn', 'aws:SourceAccount'];

const ALL_KEYS: ReadonlySet<string> = new Set(CONDITION_KEYS.filter((key) => !SERVICE_KEYS.includes(key)));
const ADMIN_KEYS: ReadonlySet<string> = new Set([...REQUESTER_KEYS, ...JWT_KEYS, 'svc:DurationSeconds']);

/**
 * True for a known condition key other than `SERVICE_KEYS`. Pass the key without its suffix (the `/team` of
 * `s3:ExistingObjectTag/team`).
 */
export function isConditionKey(key: string): boolean {
  return ALL_KEYS.has(key);
}

export const unknownConditionKey = (key: string): string => `unknown condition key; ${suggestion(key, [...ALL_KEYS])}`;

export function isServiceKey(key: string): boolean {
  return SERVICE_KEYS.includes(key);
}

/** True if a statement may use the key with an action or a pattern. */
export function acceptsKey(family: ActionFamily, pattern: string, key: string): boolean {
  if (isServiceKey(key)) return true;
  if (family === 'admin') return ADMIN_KEYS.has(key);
  if (family === 'sts') return key === 'sts:DurationSeconds';
  if (family === 'kms' || COMMON_KEYS.includes(key) || matchesWildcard(pattern, 's3:*')) return true;
  return ROWS.some(({ action, accepted }) => matchesWildcard(pattern, action) && accepted.includes(key));
}
