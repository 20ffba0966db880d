/**
 * Every S3 route with the actions, resources and condition keys that it needs, from the S3 API reference, AWS's Service
 * Authorization Reference and the differences in docs/reference/policies.md. It is not derived from the server's
 * tables.
 */
import type { Context } from '../policy/aws-reference.js';
import type { Need } from '../policy/oracle.js';
import type { AccessServer } from '../../servers/access-fixture.js';

export interface StoredObject {
  readonly bucket: string;
  readonly key: string;
  readonly versionId: string;
  /** The value of its tag `class`. */
  readonly tag: string;
}

export interface Call {
  readonly method: string;
  readonly target: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string | Buffer;
  /** The fields of a form upload, which replace the headers. */
  readonly form?: Readonly<Record<string, string>>;
  readonly needs: readonly Need[];
  /**
   * Text that the response contains only if the requester has every permission in `needs`. Otherwise the request may
   * still succeed, but without this text.
   */
  readonly reveals?: string;
  /** Any one of the permissions in `needs` suffices. */
  readonly isAny?: boolean;
  /** The root user first creates an upload with these headers. Its ID replaces `UPLOAD` in the target. */
  readonly upload?: Readonly<Record<string, string>>;
  /** The root user first puts the object under governance retention. */
  readonly isRetained?: boolean;
  /** Replaces the S3 request, for SFTP and websites. True if it was allowed. */
  readonly send?: (server: AccessServer, requester: string, object: StoredObject) => Promise<boolean>;
}

/** @param other the second object of a request, such as the source of a copy */
type Build = (object: StoredObject, other: StoredObject) => Call;
export type Route = readonly [operation: string, build: Build];

export const BUCKETS = ['docs', 'logs-prod'];
export const RETENTION =
  '<Retention><Mode>GOVERNANCE</Mode><RetainUntilDate>2200-01-01T00:00:00Z</RetainUntilDate></Retention>';

/** @param names MinIO's action, then AWS's if they differ */
export function need(names: string, { bucket, key }: Pick<Need, 'bucket' | 'key'>, context: Context = {}): Need {
  const [action = '', ...others] = names.split(' ').map((name) => `s3:${name}`);
  return { action, awsActions: others.length > 0 ? others : [action], bucket, key, context };
}

const path = ({ bucket, key }: StoredObject): string => `/${bucket}/${key}`;
export const tagOf = ({ tag }: StoredObject): Context => ({ 's3:ExistingObjectTag/class': [tag] });
const versionOf = ({ versionId }: StoredObject): Context => ({ 's3:versionid': [versionId] });
const SERVICE = { bucket: '', key: '' };

const onBucket =
  (method: string, query: string, names: string, context?: Context): Build =>
  ({ bucket }) => ({
    method,
    target: `/${bucket}${query && '?'}${query}`,
    // With a malformed body, an authorized request fails without changing anything.
    ...(method === 'PUT' && { body: 'malformed' }),
    needs: [need(names, { bucket, key: '' }, context)],
  });

/** Operation, method, query, actions. */
const BUCKET_ROUTES = `
  HeadBucket HEAD - HeadBucket ListBucket
  CreateBucket PUT - CreateBucket
  DeleteBucket DELETE - DeleteBucket
  ListObjects GET - ListBucket
  ListObjectsV2 GET list-type=2 ListBucket
  ListObjectVersions GET versions ListBucketVersions
  ListMultipartUploads GET uploads ListBucketMultipartUploads
  ListenBucketNotification GET events=none ListenBucketNotification
  GetBucketLocation GET location GetBucketLocation
  GetBucketPolicy GET policy GetBucketPolicy
  PutBucketPolicy PUT policy PutBucketPolicy
  DeleteBucketPolicy DELETE policy DeleteBucketPolicy
  GetBucketPolicyStatus GET policyStatus GetBucketPolicyStatus
  GetBucketLifecycle GET lifecycle GetLifecycleConfiguration
  PutBucketLifecycle PUT lifecycle PutLifecycleConfiguration
  DeleteBucketLifecycle DELETE lifecycle PutLifecycleConfiguration
  GetBucketEncryption GET encryption GetEncryptionConfiguration
  PutBucketEncryption PUT encryption PutEncryptionConfiguration
  DeleteBucketEncryption DELETE encryption PutEncryptionConfiguration
  GetObjectLockConfiguration GET object-lock GetBucketObjectLockConfiguration
  PutObjectLockConfiguration PUT object-lock PutBucketObjectLockConfiguration
  GetBucketReplication GET replication GetReplicationConfiguration
  PutBucketReplication PUT replication PutReplicationConfiguration
  DeleteBucketReplication DELETE replication PutReplicationConfiguration
  ValidateBucketReplicationCreds GET replication-check GetReplicationConfiguration
  GetBucketReplicationMetrics GET replication-metrics GetReplicationConfiguration
  ResetBucketReplicationStart PUT replication-reset ResetBucketReplicationState
  ResetBucketReplicationStatus GET replication-reset-status ResetBucketReplicationState
  GetBucketVersioning GET versioning GetBucketVersioning
  PutBucketVersioning PUT versioning PutBucketVersioning
  GetBucketNotification GET notification GetBucketNotification
  PutBucketNotification PUT notification PutBucketNotification
  GetBucketCors GET cors GetBucketCors
  PutBucketCors PUT cors PutBucketCors
  DeleteBucketCors DELETE cors DeleteBucketCors
  GetBucketTagging GET tagging GetBucketTagging
  PutBucketTagging PUT tagging PutBucketTagging
  DeleteBucketTagging DELETE tagging PutBucketTagging
  GetBucketAcl GET acl GetBucketPolicy GetBucketAcl
  PutBucketAcl PUT acl PutBucketPolicy PutBucketAcl
  GetBucketLogging GET logging GetBucketPolicy GetBucketLogging
  PutBucketLogging PUT logging PutBucketPolicy PutBucketLogging
  GetBucketOwnershipControls GET ownershipControls GetBucketPolicy GetBucketOwnershipControls
  PutBucketOwnershipControls PUT ownershipControls PutBucketPolicy PutBucketOwnershipControls
  DeleteBucketOwnershipControls DELETE ownershipControls PutBucketPolicy PutBucketOwnershipControls
  GetPublicAccessBlock GET publicAccessBlock GetBucketPolicy GetBucketPublicAccessBlock
  PutPublicAccessBlock PUT publicAccessBlock PutBucketPolicy PutBucketPublicAccessBlock
  DeletePublicAccessBlock DELETE publicAccessBlock PutBucketPolicy PutBucketPublicAccessBlock
  GetBucketWebsite GET website GetBucketPolicy GetBucketWebsite
  PutBucketWebsite PUT website PutBucketPolicy PutBucketWebsite
  DeleteBucketWebsite DELETE website PutBucketPolicy DeleteBucketWebsite
  GetBucketAccelerate GET accelerate GetBucketPolicy GetAccelerateConfiguration
  GetBucketRequestPayment GET requestPayment GetBucketPolicy GetBucketRequestPayment`
  .trim()
  .split('\n')
  .map((line): Route => {
    const [operation = '', method = '', query = '', ...names] = line.trim().split(' ');
    const build = onBucket(method, query.replace(/^-$/, ''), names.join(' '));
    // A well-formed request for a bucket that exists.
    return [operation, operation === 'CreateBucket' ? (...objects) => ({ ...build(...objects), body: '' }) : build];
  });

const listing = (query: string, names: string, prefix: string): Build =>
  onBucket('GET', `${query}&prefix=${encodeURIComponent(prefix)}`, names, { 's3:prefix': [prefix] });

interface ObjectOptions extends Pick<Call, 'headers' | 'body' | 'upload' | 'isRetained'> {
  readonly context?: Context;
  /** True if the operation's actions support the condition key s3:ExistingObjectTag. */
  readonly seesTags?: boolean;
  readonly isOfVersion?: boolean;
}

const onObject =
  (method: string, query: string, actions: readonly string[], options: ObjectOptions = {}): Build =>
  (object) => {
    const { context, seesTags, isOfVersion, ...rest } = options;
    const parameters = [query, isOfVersion ? `versionId=${object.versionId}` : ''].filter(Boolean).join('&');
    const keys = { ...context, ...(seesTags && tagOf(object)), ...(isOfVersion && versionOf(object)) };
    const needs = actions.map((names) => need(names, object, keys));
    return { method, target: `${path(object)}${parameters && '?'}${parameters}`, ...rest, needs };
  };

const and =
  (build: Build, more: (object: StoredObject, other: StoredObject) => readonly Need[], change?: Partial<Call>): Build =>
  (object, other) => {
    const call = build(object, other);
    return { ...call, ...change, needs: [...call.needs, ...more(object, other)] };
  };

const READ = { seesTags: true };
const READ_VERSION = { seesTags: true, isOfVersion: true };
const SSE = { 'x-amz-server-side-encryption': 'AES256' };
const SSE_KEY: Context = { 's3:x-amz-server-side-encryption': ['AES256'] };
const TAG = { 'x-amz-tagging': 'class=open' };
const TAG_KEYS: Context = { 's3:RequestObjectTag/class': ['open'], 's3:RequestObjectTagKeys': ['class'] };
const TAGGED_PUT = 'PutObject PutObject PutObjectTagging';
const TAGGING = {
  body: '<Tagging><TagSet><Tag><Key>class</Key><Value>open</Value></Tag></TagSet></Tagging>',
  context: TAG_KEYS,
};
const ATTRIBUTES = { headers: { 'x-amz-object-attributes': 'ETag' } };
const HOLD: Context = { 's3:object-lock-legal-hold': ['OFF'] };
const MODE: Context = { 's3:object-lock-mode': ['GOVERNANCE'] };
const BYPASS = { headers: { 'x-amz-bypass-governance-retention': 'true' }, isRetained: true };
const PART = 'partNumber=1&uploadId=UPLOAD';
const PARTS =
  '<CompleteMultipartUpload><Part><PartNumber>9</PartNumber><ETag>0</ETag></Part></CompleteMultipartUpload>';
const DELETE_VERSION = 'DeleteObject DeleteObjectVersion';

/** The plain, the encrypted and the tagged variant of a request that starts or continues an upload. */
const uploads = (operation: string, method: string, query: string, body: string, isPart = false): Route[] =>
  (
    [
      ['PutObject', {}, {}],
      ['PutObject', SSE, SSE_KEY],
      [TAGGED_PUT, TAG, TAG_KEYS],
    ] as const
  ).map(([names, headers, context]) => [
    operation,
    onObject(method, query, [names], { body, context, ...(isPart ? { upload: headers } : { headers }) }),
  ]);

const copy =
  (query: string, isOfVersion: boolean, options: ObjectOptions = {}): Build =>
  (object, source) => {
    // As on MinIO, the version of the source is also the s3:versionid of the write.
    const version = isOfVersion ? versionOf(source) : {};
    const call = onObject('PUT', query, ['PutObject'], { ...options, context: { ...options.context, ...version } })(
      object,
      source,
    );
    const name = path(source) + (isOfVersion ? `?versionId=${source.versionId}` : '');
    const read = need(isOfVersion ? 'GetObject GetObjectVersion' : 'GetObject', source, {
      ...tagOf(source),
      ...version,
    });
    return { ...call, headers: { ...call.headers, 'x-amz-copy-source': name }, needs: [...call.needs, read] };
  };

const acl =
  (method: string, names: string): Build =>
  (object) => ({
    method,
    target: `${path(object)}?acl`,
    headers: method === 'PUT' ? { 'x-amz-acl': 'private' } : {},
    needs: [{ ...need(names, { ...object, key: '' }), aclKey: object.key }],
  });

/** An archive with one empty file. */
function tarOf(name: string): Buffer {
  const block = Buffer.alloc(3 * 512);
  const fields = {
    0: name,
    100: '0000644',
    124: '0'.repeat(11),
    136: '0'.repeat(11),
    148: '        0',
    257: 'ustar\x0000',
  };
  for (const [offset, text] of Object.entries(fields)) block.write(text, Number(offset));
  const sum = block.reduce((total, byte) => total + byte, 0);
  block.write(`${sum.toString(8).padStart(6, '0')}\0`, 148);
  return block;
}

const bulkDelete =
  (isOfVersion: boolean): Build =>
  (object) => {
    const version = isOfVersion ? `<VersionId>${object.versionId}</VersionId>` : '';
    const absent = { bucket: object.bucket, key: 'dir/absent' };
    return {
      method: 'POST',
      target: `/${object.bucket}?delete`,
      body: `<Delete><Object><Key>${absent.key}</Key></Object><Object><Key>${object.key}</Key>${version}</Object></Delete>`,
      needs: [
        need('DeleteObject', absent),
        isOfVersion ? need(DELETE_VERSION, object, versionOf(object)) : need('DeleteObject', object),
      ],
    };
  };

const listedMetadata =
  (action: string, reveals: string): Build =>
  (object, other) =>
    and(listing('list-type=2&metadata=true', 'ListBucket', object.key), () => [need(action, object, tagOf(object))], {
      reveals,
    })(object, other);

export const ROUTES: readonly Route[] = [
  ...BUCKET_ROUTES,
  [
    'ListBuckets',
    () => ({
      method: 'GET',
      target: '/',
      isAny: true,
      needs: [
        need('ListAllMyBuckets', SERVICE),
        ...BUCKETS.flatMap((bucket) => [
          need('ListBucket ListAllMyBuckets', { bucket, key: '' }, { 's3:prefix': [''], 's3:delimiter': ['/'] }),
          need('GetBucketLocation ListAllMyBuckets', { bucket, key: '' }),
        ]),
      ],
    }),
  ],
  [
    'ListenNotification',
    () => ({ method: 'GET', target: '/?events=none', needs: [need('ListenNotification', SERVICE)] }),
  ],
  ['ListObjectsV2', listing('list-type=2', 'ListBucket', 'ada/')],
  ['ListObjectsV2', listedMetadata('GetObject', '<UserMetadata>')],
  ['ListObjectsV2', listedMetadata('GetObjectTagging', '<UserTags>')],
  ['ListObjects', listing('marker=a', 'ListBucket', 'dir/')],
  ['ListObjectVersions', listing('versions', 'ListBucketVersions', 'ada/')],
  [
    'CreateBucket',
    and(
      onBucket('PUT', '', 'CreateBucket'),
      ({ bucket }) =>
        ['PutBucketObjectLockConfiguration', 'PutBucketVersioning'].map((name) => need(name, { bucket, key: '' })),
      { headers: { 'x-amz-bucket-object-lock-enabled': 'true' }, body: '' },
    ),
  ],
  [
    'DeleteBucket',
    and(onBucket('DELETE', '', 'DeleteBucket'), ({ bucket }) => [need('ForceDeleteBucket', { bucket, key: '' })], {
      headers: { 'x-minio-force-delete': 'true' },
    }),
  ],

  ['GetObject', onObject('GET', '', ['GetObject'], READ)],
  ['GetObject', onObject('GET', '', ['GetObject GetObjectVersion'], READ_VERSION)],
  [
    'GetObject',
    ({ bucket }) => ({
      method: 'GET',
      target: `/${bucket}/dir/a.zip/inner`,
      headers: { 'x-minio-extract': 'true' },
      needs: ['dir/a.zip/inner', 'dir/a.zip'].map((key) => need('GetObject', { bucket, key })),
    }),
  ],
  ['HeadObject', onObject('HEAD', '', ['GetObject'], READ)],
  ['SelectObjectContent', onObject('POST', 'select&select-type=2', ['GetObject'], { ...READ, body: 'malformed' })],
  [
    'GetObjectAttributes',
    onObject('GET', 'attributes', ['GetObjectAttributes', 'GetObject'], { ...READ, ...ATTRIBUTES }),
  ],
  [
    'GetObjectAttributes',
    onObject('GET', 'attributes', ['GetObjectVersionAttributes', 'GetObjectVersion'], {
      ...READ_VERSION,
      ...ATTRIBUTES,
    }),
  ],
  ['GetObjectAcl', acl('GET', 'GetBucketPolicy GetObjectAcl')],
  ['PutObjectAcl', acl('PUT', 'PutBucketPolicy PutObjectAcl')],
  ['RestoreObject', onObject('POST', 'restore', ['RestoreObject'], { body: 'malformed' })],

  ['GetObjectTagging', onObject('GET', 'tagging', ['GetObjectTagging'], READ)],
  ['GetObjectTagging', onObject('GET', 'tagging', ['GetObjectTagging GetObjectVersionTagging'], READ_VERSION)],
  ['PutObjectTagging', onObject('PUT', 'tagging', ['PutObjectTagging'], { ...READ, ...TAGGING })],
  [
    'PutObjectTagging',
    onObject('PUT', 'tagging', ['PutObjectTagging PutObjectVersionTagging'], { ...READ_VERSION, ...TAGGING }),
  ],
  ['DeleteObjectTagging', onObject('DELETE', 'tagging', ['DeleteObjectTagging'], READ)],
  [
    'DeleteObjectTagging',
    onObject('DELETE', 'tagging', ['DeleteObjectTagging DeleteObjectVersionTagging'], READ_VERSION),
  ],

  ['GetObjectRetention', onObject('GET', 'retention', ['GetObjectRetention'])],
  ['PutObjectRetention', onObject('PUT', 'retention', ['PutObjectRetention'], { body: RETENTION, context: MODE })],
  [
    'PutObjectRetention',
    onObject('PUT', 'retention', ['PutObjectRetention', 'BypassGovernanceRetention'], {
      ...BYPASS,
      body: RETENTION.replace('2200', '2199'),
      context: MODE,
    }),
  ],
  ['GetObjectLegalHold', onObject('GET', 'legal-hold', ['GetObjectLegalHold'])],
  [
    'PutObjectLegalHold',
    onObject('PUT', 'legal-hold', ['PutObjectLegalHold'], {
      body: '<LegalHold><Status>OFF</Status></LegalHold>',
      context: HOLD,
    }),
  ],

  ...uploads('PutObject', 'PUT', '', 'content'),
  [
    'PutObject',
    onObject('PUT', '', ['PutObject', 'PutObjectLegalHold'], {
      body: 'content',
      headers: { 'x-amz-object-lock-legal-hold': 'OFF' },
      context: HOLD,
    }),
  ],
  [
    'PutObject',
    onObject('PUT', '', ['PutObject', 'PutObjectRetention'], {
      body: 'content',
      headers: {
        'x-amz-object-lock-mode': 'GOVERNANCE',
        'x-amz-object-lock-retain-until-date': '2200-01-01T00:00:00Z',
      },
      context: MODE,
    }),
  ],
  [
    'PutObject',
    (object, { key }) => ({
      method: 'PUT',
      target: path(object),
      headers: { 'x-amz-meta-snowball-auto-extract': 'true' },
      body: tarOf(`${key.slice(0, -1)}-extracted`),
      needs: [
        need('PutObject', object),
        need('PutObject', { bucket: object.bucket, key: `${key.slice(0, -1)}-extracted` }),
      ],
    }),
  ],
  [
    'PostObject',
    (object) => ({ method: 'POST', target: '', form: { key: object.key }, needs: [need('PutObject', object)] }),
  ],
  ['CopyObject', copy('', false)],
  ['CopyObject', copy('', true)],
  ['CopyObject', copy('', false, { headers: SSE, context: SSE_KEY })],
  ...uploads('CreateMultipartUpload', 'POST', 'uploads', ''),
  ...uploads('UploadPart', 'PUT', PART, 'content', true),
  ['UploadPartCopy', copy(PART, false, { upload: SSE, context: SSE_KEY })],
  ...uploads('CompleteMultipartUpload', 'POST', 'uploadId=UPLOAD', PARTS, true),
  ['ListParts', onObject('GET', 'prefix=ada%2F&uploadId=UPLOAD', ['ListMultipartUploadParts'], { upload: SSE })],
  ['AbortMultipartUpload', onObject('DELETE', 'uploadId=UPLOAD', ['AbortMultipartUpload'], { upload: {} })],

  ['DeleteObject', onObject('DELETE', '', ['DeleteObject'])],
  ['DeleteObject', onObject('DELETE', '', ['DeleteObject'], { headers: { ...SSE, ...TAG } })],
  ['DeleteObject', onObject('DELETE', '', [DELETE_VERSION], { isOfVersion: true })],
  [
    'DeleteObject',
    onObject('DELETE', '', [DELETE_VERSION, 'BypassGovernanceRetention'], { isOfVersion: true, ...BYPASS }),
  ],
  ['DeleteObjects', bulkDelete(false)],
  ['DeleteObjects', bulkDelete(true)],
];
