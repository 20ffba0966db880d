/**
 * The routing table: each S3 operation with its level (service, bucket, object), method, and query parameters or
 * header. The first matching row wins, so specific rows precede general ones.
 */

export type Level = 'service' | 'bucket' | 'object';

interface Route {
  readonly level: Level;
  readonly method: 'GET' | 'HEAD' | 'PUT' | 'POST' | 'DELETE';
  /** Parameters that must be present, with any value. */
  readonly query?: readonly string[];
  /** A parameter that must have this value. */
  readonly equals?: readonly [name: string, value: string];
  /** A header that must be present. */
  readonly header?: string;
  readonly operation: string;
}

/** How an operation is authorized: each row has either `actions` or `deferred`. */
type Authorization =
  /** The policy actions, all of which are required before the handler runs. */
  | { readonly actions: readonly string[]; readonly deferred?: undefined }
  /** The actions that the handler authorizes itself, for each bucket or key or with values from the body. */
  | { readonly deferred: readonly string[]; readonly actions?: undefined };

type Row = Route & Authorization;

const table = [
  {
    level: 'service',
    method: 'GET',
    query: ['events'],
    operation: 'ListenNotification',
    actions: ['ListenNotification'],
  },
  {
    level: 'service',
    method: 'GET',
    operation: 'ListBuckets',
    deferred: ['ListAllMyBuckets', 'ListBucket', 'GetBucketLocation'],
  },

  { level: 'object', method: 'HEAD', operation: 'HeadObject', actions: ['GetObject'] },
  {
    level: 'object',
    method: 'GET',
    query: ['attributes'],
    operation: 'GetObjectAttributes',
    actions: ['GetObjectAttributes', 'GetObject'],
  },
  {
    level: 'object',
    method: 'PUT',
    query: ['partNumber', 'uploadId'],
    header: 'x-amz-copy-source',
    operation: 'UploadPartCopy',
    actions: ['PutObject'],
  },
  {
    level: 'object',
    method: 'PUT',
    query: ['partNumber', 'uploadId'],
    operation: 'UploadPart',
    actions: ['PutObject'],
  },
  {
    level: 'object',
    method: 'GET',
    query: ['uploadId'],
    operation: 'ListParts',
    actions: ['ListMultipartUploadParts'],
  },
  {
    level: 'object',
    method: 'POST',
    query: ['uploadId'],
    operation: 'CompleteMultipartUpload',
    actions: ['PutObject'],
  },
  { level: 'object', method: 'POST', query: ['uploads'], operation: 'CreateMultipartUpload', actions: ['PutObject'] },
  {
    level: 'object',
    method: 'POST',
    query: ['select'],
    equals: ['select-type', '2'],
    operation: 'SelectObjectContent',
    actions: ['GetObject'],
  },
  {
    level: 'object',
    method: 'DELETE',
    query: ['uploadId'],
    operation: 'AbortMultipartUpload',
    actions: ['AbortMultipartUpload'],
  },
  { level: 'object', method: 'POST', query: ['restore'], operation: 'RestoreObject', actions: ['RestoreObject'] },
  { level: 'object', method: 'GET', query: ['acl'], operation: 'GetObjectAcl', actions: ['GetBucketPolicy'] },
  { level: 'object', method: 'PUT', query: ['acl'], operation: 'PutObjectAcl', actions: ['PutBucketPolicy'] },
  { level: 'object', method: 'GET', query: ['tagging'], operation: 'GetObjectTagging', actions: ['GetObjectTagging'] },
  { level: 'object', method: 'PUT', query: ['tagging'], operation: 'PutObjectTagging', deferred: ['PutObjectTagging'] },
  {
    level: 'object',
    method: 'DELETE',
    query: ['tagging'],
    operation: 'DeleteObjectTagging',
    actions: ['DeleteObjectTagging'],
  },
  {
    level: 'object',
    method: 'GET',
    query: ['retention'],
    operation: 'GetObjectRetention',
    actions: ['GetObjectRetention'],
  },
  {
    level: 'object',
    method: 'PUT',
    query: ['retention'],
    operation: 'PutObjectRetention',
    deferred: ['PutObjectRetention'],
  },
  {
    level: 'object',
    method: 'GET',
    query: ['legal-hold'],
    operation: 'GetObjectLegalHold',
    actions: ['GetObjectLegalHold'],
  },
  {
    level: 'object',
    method: 'PUT',
    query: ['legal-hold'],
    operation: 'PutObjectLegalHold',
    deferred: ['PutObjectLegalHold'],
  },
  { level: 'object', method: 'PUT', header: 'x-amz-copy-source', operation: 'CopyObject', actions: ['PutObject'] },
  { level: 'object', method: 'GET', operation: 'GetObject', actions: ['GetObject'] },
  { level: 'object', method: 'PUT', operation: 'PutObject', actions: ['PutObject'] },
  { level: 'object', method: 'DELETE', operation: 'DeleteObject', actions: ['DeleteObject'] },

  {
    level: 'bucket',
    method: 'GET',
    query: ['location'],
    operation: 'GetBucketLocation',
    actions: ['GetBucketLocation'],
  },
  { level: 'bucket', method: 'GET', query: ['policy'], operation: 'GetBucketPolicy', actions: ['GetBucketPolicy'] },
  {
    level: 'bucket',
    method: 'GET',
    query: ['policyStatus'],
    operation: 'GetBucketPolicyStatus',
    actions: ['GetBucketPolicyStatus'],
  },
  { level: 'bucket', method: 'PUT', query: ['policy'], operation: 'PutBucketPolicy', actions: ['PutBucketPolicy'] },
  {
    level: 'bucket',
    method: 'DELETE',
    query: ['policy'],
    operation: 'DeleteBucketPolicy',
    actions: ['DeleteBucketPolicy'],
  },
  {
    level: 'bucket',
    method: 'GET',
    query: ['lifecycle'],
    operation: 'GetBucketLifecycle',
    actions: ['GetLifecycleConfiguration'],
  },
  {
    level: 'bucket',
    method: 'PUT',
    query: ['lifecycle'],
    operation: 'PutBucketLifecycle',
    actions: ['PutLifecycleConfiguration'],
  },
  {
    level: 'bucket',
    method: 'DELETE',
    query: ['lifecycle'],
    operation: 'DeleteBucketLifecycle',
    actions: ['PutLifecycleConfiguration'],
  },
  {
    level: 'bucket',
    method: 'GET',
    query: ['encryption'],
    operation: 'GetBucketEncryption',
    actions: ['GetEncryptionConfiguration'],
  },
  {
    level: 'bucket',
    method: 'GET',
    query: ['object-lock'],
    operation: 'GetObjectLockConfiguration',
    actions: ['GetBucketObjectLockConfiguration'],
  },
  {
    level: 'bucket',
    method: 'PUT',
    query: ['encryption'],
    operation: 'PutBucketEncryption',
    actions: ['PutEncryptionConfiguration'],
  },
  {
    level: 'bucket',
    method: 'DELETE',
    query: ['encryption'],
    operation: 'DeleteBucketEncryption',
    actions: ['PutEncryptionConfiguration'],
  },
  {
    level: 'bucket',
    method: 'PUT',
    query: ['object-lock'],
    operation: 'PutObjectLockConfiguration',
    actions: ['PutBucketObjectLockConfiguration'],
  },
  {
    level: 'bucket',
    method: 'GET',
    query: ['replication'],
    operation: 'GetBucketReplication',
    actions: ['GetReplicationConfiguration'],
  },
  {
    level: 'bucket',
    method: 'PUT',
    query: ['replication'],
    operation: 'PutBucketReplication',
    actions: ['PutReplicationConfiguration'],
  },
  {
    level: 'bucket',
    method: 'DELETE',
    query: ['replication'],
    operation: 'DeleteBucketReplication',
    actions: ['PutReplicationConfiguration'],
  },
  {
    level: 'bucket',
    method: 'GET',
    query: ['replication-check'],
    operation: 'ValidateBucketReplicationCreds',
    actions: ['GetReplicationConfiguration'],
  },
  {
    level: 'bucket',
    method: 'GET',
    query: ['replication-metrics'],
    operation: 'GetBucketReplicationMetrics',
    actions: ['GetReplicationConfiguration'],
  },
  {
    level: 'bucket',
    method: 'PUT',
    query: ['replication-reset'],
    operation: 'ResetBucketReplicationStart',
    actions: ['ResetBucketReplicationState'],
  },
  {
    level: 'bucket',
    method: 'GET',
    query: ['replication-reset-status'],
    operation: 'ResetBucketReplicationStatus',
    actions: ['ResetBucketReplicationState'],
  },
  {
    level: 'bucket',
    method: 'GET',
    query: ['versioning'],
    operation: 'GetBucketVersioning',
    actions: ['GetBucketVersioning'],
  },
  {
    level: 'bucket',
    method: 'PUT',
    query: ['versioning'],
    operation: 'PutBucketVersioning',
    actions: ['PutBucketVersioning'],
  },
  {
    level: 'bucket',
    method: 'GET',
    query: ['notification'],
    operation: 'GetBucketNotification',
    actions: ['GetBucketNotification'],
  },
  {
    level: 'bucket',
    method: 'PUT',
    query: ['notification'],
    operation: 'PutBucketNotification',
    actions: ['PutBucketNotification'],
  },
  {
    level: 'bucket',
    method: 'GET',
    query: ['events'],
    operation: 'ListenBucketNotification',
    actions: ['ListenBucketNotification'],
  },
  { level: 'bucket', method: 'GET', query: ['acl'], operation: 'GetBucketAcl', actions: ['GetBucketPolicy'] },
  { level: 'bucket', method: 'PUT', query: ['acl'], operation: 'PutBucketAcl', actions: ['PutBucketPolicy'] },
  { level: 'bucket', method: 'GET', query: ['cors'], operation: 'GetBucketCors', actions: ['GetBucketCors'] },
  { level: 'bucket', method: 'PUT', query: ['cors'], operation: 'PutBucketCors', actions: ['PutBucketCors'] },
  { level: 'bucket', method: 'DELETE', query: ['cors'], operation: 'DeleteBucketCors', actions: ['DeleteBucketCors'] },
  {
    level: 'bucket',
    method: 'GET',
    query: ['ownershipControls'],
    operation: 'GetBucketOwnershipControls',
    actions: ['GetBucketPolicy'],
  },
  {
    level: 'bucket',
    method: 'PUT',
    query: ['ownershipControls'],
    operation: 'PutBucketOwnershipControls',
    actions: ['PutBucketPolicy'],
  },
  {
    level: 'bucket',
    method: 'DELETE',
    query: ['ownershipControls'],
    operation: 'DeleteBucketOwnershipControls',
    actions: ['PutBucketPolicy'],
  },
  {
    level: 'bucket',
    method: 'GET',
    query: ['publicAccessBlock'],
    operation: 'GetPublicAccessBlock',
    actions: ['GetBucketPolicy'],
  },
  {
    level: 'bucket',
    method: 'PUT',
    query: ['publicAccessBlock'],
    operation: 'PutPublicAccessBlock',
    actions: ['PutBucketPolicy'],
  },
  {
    level: 'bucket',
    method: 'DELETE',
    query: ['publicAccessBlock'],
    operation: 'DeletePublicAccessBlock',
    actions: ['PutBucketPolicy'],
  },
  { level: 'bucket', method: 'GET', query: ['website'], operation: 'GetBucketWebsite', actions: ['GetBucketPolicy'] },
  { level: 'bucket', method: 'PUT', query: ['website'], operation: 'PutBucketWebsite', actions: ['PutBucketPolicy'] },
  {
    level: 'bucket',
    method: 'DELETE',
    query: ['website'],
    operation: 'DeleteBucketWebsite',
    actions: ['PutBucketPolicy'],
  },
  {
    level: 'bucket',
    method: 'GET',
    query: ['accelerate'],
    operation: 'GetBucketAccelerate',
    actions: ['GetBucketPolicy'],
  },
  {
    level: 'bucket',
    method: 'GET',
    query: ['requestPayment'],
    operation: 'GetBucketRequestPayment',
    actions: ['GetBucketPolicy'],
  },
  { level: 'bucket', method: 'GET', query: ['logging'], operation: 'GetBucketLogging', actions: ['GetBucketPolicy'] },
  { level: 'bucket', method: 'PUT', query: ['logging'], operation: 'PutBucketLogging', actions: ['PutBucketPolicy'] },
  { level: 'bucket', method: 'GET', query: ['tagging'], operation: 'GetBucketTagging', actions: ['GetBucketTagging'] },
  { level: 'bucket', method: 'PUT', query: ['tagging'], operation: 'PutBucketTagging', actions: ['PutBucketTagging'] },
  {
    level: 'bucket',
    method: 'DELETE',
    query: ['tagging'],
    operation: 'DeleteBucketTagging',
    actions: ['PutBucketTagging'],
  },
  {
    level: 'bucket',
    method: 'GET',
    query: ['uploads'],
    operation: 'ListMultipartUploads',
    actions: ['ListBucketMultipartUploads'],
  },
  {
    level: 'bucket',
    method: 'GET',
    query: ['versions'],
    operation: 'ListObjectVersions',
    actions: ['ListBucketVersions'],
  },
  { level: 'bucket', method: 'GET', equals: ['list-type', '2'], operation: 'ListObjectsV2', actions: ['ListBucket'] },
  { level: 'bucket', method: 'GET', operation: 'ListObjects', actions: ['ListBucket'] },
  { level: 'bucket', method: 'HEAD', operation: 'HeadBucket', actions: ['HeadBucket'] },
  { level: 'bucket', method: 'POST', query: ['delete'], operation: 'DeleteObjects', deferred: ['DeleteObject'] },
  { level: 'bucket', method: 'POST', operation: 'PostObject', actions: ['PutObject'] },
  { level: 'bucket', method: 'PUT', operation: 'CreateBucket', deferred: ['CreateBucket'] },
  { level: 'bucket', method: 'DELETE', operation: 'DeleteBucket', actions: ['DeleteBucket'] },
] as const satisfies readonly Row[];

export type OperationName = (typeof table)[number]['operation'];

export const operations: readonly (Row & { readonly operation: OperationName })[] = table;

const actions = new Map<OperationName, readonly string[]>(operations.map((row) => [row.operation, row.actions ?? []]));

/** The operations that create, configure or remove a bucket. Each success is logged in the cluster's event history. */
export const BUCKET_CHANGES: ReadonlySet<OperationName> = new Set(
  operations.flatMap(({ level, method, operation }) =>
    level === 'bucket' && (method === 'PUT' || method === 'DELETE') ? operation : [],
  ),
);

/** The policy actions to authorize before the operation's handler runs. */
export function actionsOf(operation: OperationName): readonly string[] {
  return actions.get(operation) ?? [];
}

/**
 * The query parameters that name a sub-resource. If the table has no row for one with the request's method, the request
 * must fail instead of matching the row without parameters: `DELETE /bucket?logging` is not DeleteBucket, and
 * `PUT /bucket?analytics` is not CreateBucket.
 */
export const SUBRESOURCES: Readonly<Record<Level, ReadonlySet<string>>> = {
  service: new Set(['events']),
  bucket: new Set([
    'abac', 'accelerate', 'acl', 'analytics', 'cors', 'default-storage-class', 'encryption', 'events', 'intelligent-tiering',
    'inventory', 'lifecycle', 'location', 'logging',
    'metadataAnnotationTable', 'metadataConfiguration', 'metadataInventoryTable', 'metadataJournalTable', 'metadataTable',
    'metrics', 'notification', 'object-lock', 'ownershipControls', 'policy', 'policyStatus',
    'publicAccessBlock', 'replication', 'replication-check', 'replication-metrics', 'replication-reset', 'replication-reset-status',
    'requestPayment', 'session', 'tagging', 'versioning', 'website',
  ]),
  object: new Set(['acl', 'annotation', 'lambdaArn', 'legal-hold', 'renameObject', 'restore', 'retention', 'select', 'tagging', 'torrent', 'append']),
}; // prettier-ignore
