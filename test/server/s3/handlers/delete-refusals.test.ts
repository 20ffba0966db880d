/**
 * Deletions that a server refuses or ignores because another site may have newer data, and invalid documents that could
 * delete objects or grant access.
 */
import { randomUUID } from 'node:crypto';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';

import type { ObjectStore } from '../../../../src/engine/store/index.js';
import { siteStateDocuments } from '../../../../src/shared/bucket/index.js';
import { md5, request, type RawResponse } from '../../../support/clients/requester.js';
import { openApiOn, type ApiFixture } from '../../../support/servers/api-fixture.js';

let api: ApiFixture<ObjectStore>;
beforeEach(async () => void (api = await openApiOn('drives')));
afterEach(() => api.close());

const send = (method: string, path: string, headers: Record<string, string> = {}, body = ''): Promise<RawResponse> =>
  request(api.port, {
    method,
    target: `/bkt/${path}`,
    headers: { ...(body && { 'content-md5': md5(body) }), ...headers },
    body,
    timeMs: Date.now(),
  });

const kinds = async (): Promise<string[]> =>
  (await api.store.listVersions('bkt', { prefix: '', delimiter: '', after: '', limit: 10 })).versions.map(
    ({ kind }) => kind,
  );

describe.each([
  [
    'awaits the objects of another site',
    siteStateDocuments({ originMs: 1, replacedMs: 0, liveMs: 1, awaited: ['site'] }),
  ],
  ['has an unreadable site state', new Map([['SiteStateJSON' as const, Buffer.from('{"version": 99}')]])],
] as const)('a bucket that %s', (_, documents) => {
  it('refuses a forced deletion of a prefix, which would miss the versions that site replication has yet to deliver', async () => {
    await api.store.makeBucket('bkt', {});
    await send('PUT', 'dir/key', {}, 'text');
    await api.store.updateBucket('bkt', documents);
    expect(await send('DELETE', 'dir', { 'x-minio-force-delete': 'true' })).toMatchObject({
      code: 'InvalidBucketState',
    });
    expect(await kinds()).toEqual(['object']);
  });

  it('answers ServiceUnavailable to the deletion of a version that it lacks, because it cannot check the object lock of that version', async () => {
    await api.store.makeBucket('bkt', { objectLock: true });
    await api.store.updateBucket('bkt', documents);
    expect(await send('DELETE', `key?versionId=${randomUUID()}`)).toMatchObject({ code: 'ServiceUnavailable' });
    expect(await kinds()).toEqual([]);
  });
});

describe('a replicated deletion', () => {
  const from = (year: number): Record<string, string> => ({
    'x-minio-source-replication-request': 'true',
    'x-amz-replication-status': 'REPLICA',
    'x-minio-source-mtime': `${year}-01-01T00:00:00Z`,
  });
  const MARKER = { 'x-minio-source-deletemarker': 'true' };
  const RULE =
    '<ReplicationConfiguration><Rule><ID>back</ID><Status>Enabled</Status><Priority>1</Priority><Filter/>' +
    '<DeleteMarkerReplication><Status>Enabled</Status></DeleteMarkerReplication>' +
    '<Destination><Bucket>arn:minio:replication::id:bkt</Bucket></Destination></Rule></ReplicationConfiguration>';

  it.each([
    [MARKER, 2001, ['object']],
    [MARKER, 2201, ['delete-marker']],
    [{}, 2001, ['object']],
    [{}, 2201, []],
  ])(
    'applies to a null version only if it is later than that version, in a bucket with two-way replication: headers %j, year %i',
    async (headers, year, left) => {
      await api.store.makeBucket('bkt', {});
      await send('PUT', 'key', {}, 'text');
      await send(
        'PUT',
        '?versioning',
        {},
        '<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>',
      );
      await api.store.updateBucket('bkt', new Map([['ReplicationConfigXML', Buffer.from(RULE)]]));
      expect(await send('DELETE', 'key?versionId=null', { ...from(year), ...headers })).toMatchObject({ status: 204 });
      expect(await kinds()).toEqual(left);
    },
  );

  it('cannot create a delete marker in an unversioned bucket, where that would delete the object', async () => {
    await api.store.makeBucket('bkt', {});
    await send('PUT', 'key', {}, 'text');
    expect(await send('DELETE', 'key?versionId=null', { ...from(2201), ...MARKER })).toMatchObject({ status: 400 });
    expect(await kinds()).toEqual(['object']);
  });
});

it('a bulk deletion with an overlong version ID deletes nothing', async () => {
  await api.store.makeBucket('bkt', {});
  await send('PUT', 'key', {}, 'text');
  const objects = `<Object><Key>key</Key></Object><Object><Key>a</Key><VersionId>${'v'.repeat(2000)}</VersionId></Object>`;
  expect(await send('POST', '?delete', {}, `<Delete>${objects}</Delete>`)).toMatchObject({ code: 'MalformedXML' });
  expect(await kinds()).toEqual(['object']);
});

it.each([
  ['enabled', '1', 'unknown value'],
  ['Enabled', '1.5', 'expected a whole number'],
  ['Enabled', '-1', 'must not be negative'],
])(
  'a lifecycle rule with an invalid status or number of days is refused and not stored: %s, %s days',
  async (status, days, message) => {
    await api.store.makeBucket('bkt', {});
    const rule = `<Rule><Status>${status}</Status><Filter/><Expiration><Days>${days}</Days></Expiration></Rule>`;
    expect(
      await send('PUT', '?lifecycle', {}, `<LifecycleConfiguration>${rule}</LifecycleConfiguration>`),
    ).toMatchObject({
      status: 400,
      body: expect.stringContaining(message) as string,
    });
    expect((await send('GET', '?lifecycle')).status).toBe(404);
  },
);

it('a bucket policy of more than 20 KiB is refused', async () => {
  await api.store.makeBucket('bkt', {});
  const Resource = Array.from({ length: 1000 }, (_, index) => `arn:aws:s3:::bkt/${index}`);
  const Statement = [{ Effect: 'Allow', Principal: '*', Action: 's3:GetObject', Resource }];
  expect(await send('PUT', '?policy', {}, JSON.stringify({ Version: '2012-10-17', Statement }))).toMatchObject({
    code: 'PolicyTooLarge',
  });
  expect((await send('GET', '?policy')).status).toBe(404);
});
