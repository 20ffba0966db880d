import { randomUUID } from 'node:crypto';
import { tmpdir } from 'node:os';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { S3 } from '../../../../src/shared/client/index.js';
import { Session } from '../../../../src/cli/operations/index.js';
import { startServer } from '../../../../src/server/main/index.js';
import { request } from '../../../support/clients/requester.js';

let server: Awaited<ReturnType<typeof startServer>>;
let s3: S3;
beforeAll(async () => {
  server = await startServer();
  s3 = new Session({ configDir: tmpdir() }).s3Of({
    name: 'it',
    url: server.url,
    accessKey: server.accessKey,
    secretKey: server.secretKey,
    api: 's3v4',
    path: 'on',
    source: '',
  });
  await s3.createBucket('kept');
  await s3.setVersioning('kept', 'Enabled');
  await s3.createBucket('plain');
});
afterAll(() => server.close());

const OLD = {
  'x-minio-source-mtime': '2017-06-13T19:01:01.123456789Z',
  'x-minio-source-etag': '0123456789abcdef0123456789abcdef-3',
};

describe('a version that is uploaded with the ID and time of its source in headers', () => {
  it('keeps its ID, time and ETag, and is ordered below newer versions', async () => {
    const newer = await s3.put('kept', 'a', Buffer.from('newer'));
    const versionId = randomUUID();
    const put = await s3.put('kept', 'a', Buffer.from('old'), { headers: OLD, versionId });
    expect(put).toMatchObject({ versionId, etag: OLD['x-minio-source-etag'] });
    const marker = randomUUID();
    await s3.delete('kept', 'a', {
      versionId: marker,
      headers: { 'x-minio-source-mtime': '2016-01-01T00:00:00Z', 'x-minio-source-deletemarker': 'true' },
    });
    const { entries } = await s3.listVersions('kept', { prefix: 'a' });
    expect(entries.map((entry) => [entry.versionId, entry.isDeleteMarker, entry.isLatest])).toEqual([
      [newer.versionId, false, true],
      [versionId, false, false],
      [marker, true, false],
    ]);
    expect(entries[1]!.modifiedAt.toISOString()).toBe('2017-06-13T19:01:01.123Z');
  });

  it('never replaces an existing version with the same ID', async () => {
    const { versionId } = await s3.put('kept', 'b', Buffer.from('first'));
    await expect(s3.put('kept', 'b', Buffer.from('second'), { headers: OLD, versionId })).rejects.toMatchObject({
      code: 'PreconditionFailed',
    });
    await expect(s3.createUpload('kept', 'b', { versionId })).rejects.toMatchObject({ code: 'PreconditionFailed' });
    await expect(
      s3.delete('kept', 'b', { versionId, headers: { 'x-minio-source-deletemarker': 'true' } }),
    ).rejects.toMatchObject({ code: 'PreconditionFailed' });
    expect((await s3.head('kept', 'b')).sizeBytes).toBe(5);
  });

  it.each([
    [{ versionId: 'not-a-uuid' }, 'kept'],
    [{ versionId: randomUUID() }, 'plain'],
    [{ headers: { 'x-minio-source-mtime': 'yesterday' } }, 'kept'],
    [{ headers: { 'x-minio-source-etag': '"><' } }, 'kept'],
  ])('is refused if invalid: %j', async (options, bucket) => {
    await expect(s3.put(bucket, 'c', Buffer.from('x'), options)).rejects.toMatchObject({ code: 'InvalidArgument' });
  });

  it('is not accepted with a presigned URL, whose holder could add unsigned headers', async () => {
    const url = s3.presign('PUT', 'plain', 'd', 60);
    expect(
      (await fetch(url, { method: 'PUT', body: 'x', headers: { 'x-minio-source-mtime': OLD['x-minio-source-mtime'] } }))
        .status,
    ).toBe(403);
    expect((await fetch(url, { method: 'PUT', body: 'x' })).status).toBe(200);
  });
});

it.each(['', 'null'])(
  'completing an upload that began before versioning was enabled keeps the null version, even with versionId="%s"',
  async (id) => {
    const bucket = `late${id}`;
    const { accessKey, secretKey } = server;
    const send = (method: string, query: string, body = ''): ReturnType<typeof request> => {
      const spec = { method, target: `/${bucket}/a?${query}`, body, accessKey, secretKey, timeMs: Date.now() };
      return request(Number(new URL(server.url).port), spec);
    };
    await s3.createBucket(bucket);
    await s3.put(bucket, 'a', Buffer.from('first'));
    const upload = `uploadId=${/<UploadId>(.*)<\/UploadId>/.exec((await send('POST', 'uploads')).body)?.[1]}`;
    const { etag } = (await send('PUT', `partNumber=1&${upload}`, 'second')).headers;
    await s3.setVersioning(bucket, 'Enabled');
    const parts = `<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>${etag}</ETag></Part></CompleteMultipartUpload>`;
    expect((await send('POST', `${upload}&versionId=${id}`, parts)).status).toBe(200);
    expect((await send('GET', 'versionId=null')).body).toBe('first');
    expect((await s3.head(bucket, 'a')).sizeBytes).toBe(6);
  },
);
