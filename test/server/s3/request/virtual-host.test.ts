import { afterAll, beforeAll, expect, it } from 'vitest';
import { bucketOfHost } from '../../../../src/server/s3/request/virtual-host.js';
import { openApi, type ApiFixture } from '../../../support/servers/api-fixture.js';
import { request } from '../../../support/clients/requester.js';

let api: ApiFixture;
beforeAll(async () => {
  api = await openApi({ domains: ['s3.example.com', 'localhost'] });
  await api.store.makeBucket('photos', {});
});
afterAll(async () => api.close());

it.each([
  ['photos.s3.example.com', 'photos'],
  ['my.photos.S3.Example.com:9000', 'my.photos'],
  ['photos.localhost:9000', 'photos'],
  ['s3.example.com', ''],
  ['photos.example.com', ''],
  ['127.0.0.1:9000', ''],
])('the host %s names the bucket "%s"', (host, bucket) => {
  expect(bucketOfHost(host, ['s3.example.com', 'localhost'])).toBe(bucket);
});

it('objects are uploaded and listed with virtual-hosted-style requests', async () => {
  const headers = { host: 'photos.s3.example.com' };
  expect((await request(api.port, { method: 'PUT', target: '/2024/cat.jpg', body: 'meow', headers })).status).toBe(200);
  expect((await request(api.port, { method: 'GET', target: '/photos/2024/cat.jpg' })).body.toString()).toBe('meow');
  expect((await request(api.port, { method: 'GET', target: '/?list-type=2', headers })).body.toString()).toContain(
    '<Key>2024/cat.jpg</Key>',
  );
  expect(
    (await request(api.port, { method: 'GET', target: '/', headers: { host: 's3.example.com' } })).body.toString(),
  ).toContain('<Name>photos</Name>');
});

it('a completed multipart upload returns a location with the host that the client used', async () => {
  const send = (method: string, query: string, body: string) =>
    request(api.port, { method, target: `/a%20b?${query}`, headers: { host: 'photos.s3.example.com' }, body });
  const uploadId = /<UploadId>(.*)<\/UploadId>/.exec((await send('POST', 'uploads', '')).body)?.[1] ?? '';
  const part = await send('PUT', `partNumber=1&uploadId=${uploadId}`, 'x');
  const parts = `<Part><PartNumber>1</PartNumber><ETag>${part.headers['etag'] ?? ''}</ETag></Part>`;
  const done = await send(
    'POST',
    `uploadId=${uploadId}`,
    `<CompleteMultipartUpload>${parts}</CompleteMultipartUpload>`,
  );
  expect(done.body).toContain('<Location>http://photos.s3.example.com/a%20b</Location>');
});
