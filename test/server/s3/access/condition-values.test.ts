/** The value of each condition key for a request. */
import { expect, it } from 'vitest';

import {
  OBJECT_LOCK_DOCUMENT,
  objectLockDocument,
  withLock,
  type BucketSettings,
} from '../../../../src/shared/bucket/index.js';
import type { Requester } from '../../../../src/server/iam/index.js';
import { AuthorizationContext } from '../../../../src/server/s3/access/context.js';
import { neededFor } from '../../../../src/server/s3/access/needed-actions.js';
import { REQUEST_KEYS, type RequestDetails } from '../../../../src/server/s3/access/request-keys.js';
import { creatingHeaders } from '../../../../src/server/s3/access/upload-keys.js';
import type { OperationName } from '../../../../src/server/s3/operations.js';
import type { Decision } from '../../../../src/shared/policy/index.js';
import { internal } from '../../../support/doubles/scripted-drive.js';
import { requester, requestOf } from './requests.js';

const DAY_MS = 86_400_000;
const SSE = 'x-amz-server-side-encryption';
const HEADERS = {
  'x-amz-copy-source': '/abc/%62?versionId=source',
  'x-amz-metadata-directive': 'replace',
  'x-amz-tagging': 'other=a&team=b',
  'x-amz-storage-class': 'COLD',
  'x-amz-content-sha256': 'hash',
  [SSE]: 'aes256',
  'x-amz-object-lock-mode': 'governance',
  'x-amz-object-lock-retain-until-date': '1970-01-02T01:00:00Z',
  'x-amz-object-lock-legal-hold': 'on',
};
const retention = { mode: 'COMPLIANCE', untilMs: 3 * DAY_MS } as const;

it.each<[keyof typeof REQUEST_KEYS, OperationName | undefined, RequestDetails, string | undefined, string?]>([
  ['versionid', 'GetObject', {}, 'null'],
  ['versionid', 'GetObject', { versionId: 'other' }, 'other'],
  ['versionid', 'GetObject', { versionId: undefined }, ''],
  ['versionid', 'DeleteObjects', {}, '', '/b?versionId=null'],
  ['versionid', undefined, {}, ''],
  ['versionid', 'UploadPart', {}, ''],
  ['versionid', 'CopyObject', {}, 'source'],
  ['prefix', 'ListObjectsV2', {}, 'p', '/b?prefix=p'],
  ['prefix', 'ListBuckets', {}, undefined, '/?prefix=p'],
  ['prefix', 'GetObject', {}, undefined, '/b/k?prefix=p'],
  ['x-amz-content-sha256', 'GetObject', {}, 'hash'],
  ['x-amz-storage-class', 'PutObject', {}, 'COLD'],
  ['x-amz-storage-class', 'GetObject', {}, undefined],
  [SSE, 'PutObject', {}, 'AES256'],
  ['x-amz-copy-source', 'CopyObject', {}, '/abc/%62?versionId=source abc/b /abc/b'],
  ['x-amz-copy-source', 'PutObject', {}, undefined],
  ['x-amz-metadata-directive', 'CopyObject', {}, 'REPLACE'],
  ['LocationConstraint', 'CreateBucket', { locationConstraint: 'eu' }, 'eu'],
  ['LocationConstraint', 'CreateBucket', { locationConstraint: '' }, undefined],
  ['RequestObjectTag', 'PutObject', {}, 'b'],
  ['RequestObjectTag', 'PutObject', { tags: [['team', 'c']] }, 'c'],
  ['RequestObjectTagKeys', 'PutObject', {}, 'other team'],
  ['RequestObjectTagKeys', 'CopyObject', {}, undefined],
  ['RequestObjectTagKeys', 'GetObject', {}, undefined],
  ['object-lock-mode', 'PutObject', {}, 'GOVERNANCE'],
  ['object-lock-mode', 'PutObject', { retention }, 'COMPLIANCE'],
  ['object-lock-mode', 'PutObject', { retention: 'none' }, undefined],
  ['object-lock-retain-until-date', 'PutObjectRetention', { retention }, '1970-01-04T00:00:00.000Z'],
  ['object-lock-retain-until-date', 'PutObjectRetention', { retention: 'none' }, '0001-01-01T00:00:00Z'],
  ['object-lock-remaining-retention-days', 'PutObject', {}, '2'],
  ['object-lock-remaining-retention-days', 'PutObjectRetention', { retention: 'none' }, '0'],
  ['object-lock-remaining-retention-days', 'GetObject', {}, undefined],
  ['object-lock-legal-hold', 'PutObject', {}, 'ON'],
])(
  'each request condition key takes its value from the query, headers or body that the operation uses: %s in %s with %j',
  (key, operation, details, expected, url = '/b/k?versionId=null') => {
    const values = REQUEST_KEYS[key]({
      request: requestOf(url, HEADERS),
      operation,
      details,
      tagKey: 'team',
      nowMs: 0,
    });
    expect(values?.join(' ')).toBe(expected);
  },
);

const contextOf = (who?: Requester, operation: OperationName = 'PutObject'): AuthorizationContext =>
  new AuthorizationContext(requestOf('/b/k', HEADERS), who, { now: () => 0 }, operation);

it.each<[string, Partial<Requester> | undefined, string[] | undefined]>([
  ['principaltype', undefined, ['Anonymous']],
  ['principaltype', { isRoot: true }, ['Account']],
  ['principaltype', { claims: { sub: 'a' } }, ['AssumedRole']],
  ['principaltype', {}, ['User']],
  ['username', { claims: { other: 'a', UserName: 'b' } }, ['b']],
  ['username', { claims: { username: '' } }, ['ada']],
  ['username', { claims: { username: 1 } }, ['ada']],
  ['username', { claims: { username: 'a', ldapUsername: 'b' } }, ['b']],
  ['groups', { groups: ['a'], claims: { groups: [1, 'b'] } }, ['b']],
  ['groups', { groups: ['a'], claims: { groups: [1] } }, ['a']],
  ['groups', {}, undefined],
  ['sub', { claims: { sub: 'a' } }, ['a']],
  ['signatureAge', {}, undefined],
  ['versionid', {}, ['']],
  ['x-amz-storage-class', {}, undefined],
])(
  "each identity condition key takes its value from the requester's type, claims and groups: %s for %j",
  (key, who, expected) => {
    expect(contextOf(who && requester(who)).commonValues(key)).toEqual(expected);
  },
);

it('authorization reads stored state only for conditions on existing object tags, and for conditions on the multipart upload of a part', () => {
  const read = (operation: OperationName, action: string, key: string, details: RequestDetails = {}): unknown => {
    const stored = { needed: new Set<string>(), tags: new Map([['team', 'stored']]) };
    let values: unknown;
    const context = contextOf(requester(), operation);
    context.evaluate(action, (valuesOf) => ((values = valuesOf(key)), { decision: 'open' }), details, stored);
    return [values, ...stored.needed];
  };
  const key = 'x-amz-storage-class';
  expect(read('GetObject', 's3:GetObject', 'ExistingObjectTag/team')).toEqual([['stored'], 'ExistingObjectTag']);
  expect(read('PutObject', 's3:PutObject', key)).toEqual([['COLD']]);
  expect(read('UploadPart', 's3:PutObject', key)).toEqual([undefined, key]);
  expect(read('UploadPart', 's3:PutObject', 'UserAgent')).toEqual([['']]);
  expect(read('PutObject', 's3:PutObject', key, { given: new Map([[key, ['GIVEN']]]) })).toEqual([['GIVEN']]);
  expect(read('PutObject', 's3:PutObject', key, { given: new Map([[key, []]]) })).toEqual([undefined]);
});

it.each<[Decision, Decision, Decision]>([
  ['allowed', 'allowed', 'allowed'],
  ['allowed', 'open', 'open'],
  ['open', 'allowed', 'open'],
  ['open', 'denied', 'denied'],
  ['denied', 'open', 'denied'],
])(
  'removing a retention is evaluated as both a short and a long retention, and the stricter decision applies: %s and %s give %s',
  (short, long, expected) => {
    const key = 'object-lock-remaining-retention-days';
    const decide = (details: RequestDetails): Decision =>
      contextOf(requester()).evaluate(
        's3:PutObjectRetention',
        (valuesOf) => ({ decision: Number(valuesOf(key)?.[0]) < 9 ? short : long }),
        details,
      ).decision;
    expect(decide({ retention: 'none' })).toBe(expected);
    expect([decide({ retention }), decide({ retention: 'none', given: new Map([[key, ['1']]]) })]).toEqual([
      short,
      short,
    ]);
  },
);

it.each<[OperationName, string, Record<string, string>, string]>([
  [
    'CreateBucket',
    '',
    { 'x-amz-bucket-object-lock-enabled': 'True' },
    'PutBucketObjectLockConfiguration PutBucketVersioning',
  ],
  ['CreateBucket', '', {}, ''],
  ['GetObject', '?versionId=1', HEADERS, 'GetObject'],
  ['PutObject', '', HEADERS, 'PutObject PutObjectRetention PutObjectLegalHold'],
  ['PutObject', '?versionId=1', {}, 'PutObject ReplicateObject'],
  ['CreateMultipartUpload', '?versionId=1', {}, 'PutObject ReplicateObject'],
  ['DeleteObject', '', { 'x-minio-source-mtime': '2020-01-01T00:00:00Z' }, 'DeleteObject ReplicateDelete'],
  ['GetObjectAttributes', '?versionId=1', {}, 'GetObjectVersionAttributes GetObjectVersion'],
])(
  'headers for tags, locks, versions or replication add to the policy actions that a request needs: %s%s with %j',
  (operation, query, headers, actions) => {
    expect(neededFor(requestOf(`/b/k${query}`, headers), operation).join(' ')).toBe(actions);
  },
);

/** The values that a header may have had in the request that created an upload. */
function candidates(header: string, upload: object, documents: Record<string, string> = {}, defaults = {}): unknown[] {
  const settings = { documents: new Map(Object.entries(documents).map(([name, text]) => [name, Buffer.from(text)])) };
  const stored = { metaUser: new Map(), metaSys: new Map(), ...upload };
  const all = creatingHeaders(stored, settings as unknown as BucketSettings, { encryptsAll: false, ...defaults });
  return [...new Set(all.map((headers) => headers[header]))];
}

it("UploadPart is authorized both with and without the retention mode of its multipart upload if that mode may have come from the bucket's default retention", () => {
  const modes = (ObjectLockConfigXML: string): unknown =>
    candidates('x-amz-object-lock-mode', { metaUser: withLock(new Map(), { retention }) }, { ObjectLockConfigXML });
  expect(modes(OBJECT_LOCK_DOCUMENT)).toEqual(['COMPLIANCE']);
  expect(modes(objectLockDocument({ mode: 'COMPLIANCE', unit: 'Days', count: 1 }))).toEqual(['COMPLIANCE', undefined]);
});

it('UploadPart is authorized both with and without the encryption of its multipart upload if that encryption may have come from a default of the same type and key', () => {
  const sealed = (kind: string, more = {}): object => ({
    metaSys: new Map([
      ...internal(more),
      [`X-Minio-Internal-Server-Side-Encryption-${kind}Sealed-Key`, Buffer.from('a')],
    ]),
  });
  const byDefault = (inner: string): Record<string, string> => ({
    EncryptionConfigXML: `<ServerSideEncryptionConfiguration><Rule><ApplyServerSideEncryptionByDefault>${inner}</ApplyServerSideEncryptionByDefault></Rule></ServerSideEncryptionConfiguration>`,
  });
  const withKey = (key: string): Record<string, string> =>
    byDefault(`<SSEAlgorithm>aws:kms</SSEAlgorithm><KMSMasterKeyID>${key}</KMSMasterKeyID>`);
  const s3 = byDefault('<SSEAlgorithm>AES256</SSEAlgorithm>');
  const kms = sealed('Kms-', { 'server-side-encryption-s3-kms-key-id': 'own' });
  const own = { kms: { defaultKey: 'own' } };
  expect(candidates(SSE, {}, s3, own)).toEqual([undefined]);
  expect(candidates(`${SSE}-customer-algorithm`, sealed(''))).toEqual(['AES256']);
  expect(candidates(SSE, sealed('S3-'))).toEqual(['AES256']);
  expect(candidates(SSE, sealed('S3-'), s3, own)).toEqual(['AES256', undefined]);
  expect(candidates(SSE, kms, withKey('arn:aws:kms:own'), own)).toEqual(['aws:kms', undefined]);
  for (const documents of [withKey('other'), s3]) expect(candidates(SSE, kms, documents, own)).toEqual(['aws:kms']);
  expect(candidates(`${SSE}-aws-kms-key-id`, kms)).toEqual(['own', 'arn:aws:kms:own']);
  expect(candidates(`${SSE}-aws-kms-key-id`, kms, {}, own)).toEqual(['own', 'arn:aws:kms:own', undefined]);
});
