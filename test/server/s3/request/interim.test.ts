/** Interim responses while a tar archive is extracted. */
import { request as httpRequest } from 'node:http';
import { buffer } from 'node:stream/consumers';
import { PutObjectCommand } from '@aws-sdk/client-s3';
import { pack } from 'tar-stream';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { StorageError } from '../../../../src/shared/base/index.js';
import { sign } from '../../../support/clients/requester.js';
import { openApi, type ApiFixture } from '../../../support/servers/api-fixture.js';

let api: ApiFixture;
let archive: Buffer;

beforeEach(async () => {
  api = await openApi({ realTime: true });
  await api.store.makeBucket('photos', {});
  const tar = pack();
  tar.entry({ name: 'file' }, 'content');
  tar.finalize();
  archive = await buffer(tar);
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] });
});
afterEach(async () => {
  vi.useRealTimers();
  await api.close();
});

/** Storing the file takes ten seconds of virtual time. */
function slowDown(failure?: Error): void {
  const put = api.store.put.bind(api.store);
  vi.spyOn(api.store, 'put').mockImplementation((...args) => {
    vi.advanceTimersByTime(10_000);
    return failure === undefined ? put(...args) : Promise.reject(failure);
  });
}

/**
 * The statuses of all responses, interim and final. Each interim status is followed by the length of its
 * x-mts-progress header.
 */
function statuses(more: Record<string, string>): Promise<(number | undefined)[]> {
  const [method, path] = ['PUT', '/photos/files.tar'];
  const own = { 'x-amz-meta-snowball-auto-extract': 'true', ...more };
  const { headers } = sign({ method, target: path, body: archive, headers: own, timeMs: Date.now() });
  const seen: (number | undefined)[] = [];
  return new Promise((resolve, reject) => {
    httpRequest({ host: '127.0.0.1', port: api.port, method, path, headers, agent: false })
      .on('information', ({ statusCode, headers }) => seen.push(statusCode, headers['x-mts-progress']?.length))
      .on('response', (response) => resolve([...seen, response.resume().statusCode!]))
      .on('error', reject)
      .end(archive);
  });
}

const INTERIM = [100, 5];

it.each([
  {},
  { 'user-agent': 'Boto3/1.35.0 md/Botocore#1.35.0' },
  { 'user-agent': 'curl/8.5.0' },
  { 'user-agent': 'MinIO (Linux; amd64) minio-java/8.5.17' },
  { 'user-agent': 'aws-sdk-java/2.29.0 md/io#sync md/http#Apache' },
])(
  'a slow tar extraction sends interim responses, which keep the connection alive, to a client with the headers %j',
  async (headers) => {
    slowDown();
    expect(await statuses(headers)).toEqual([...INTERIM, 200]);
  },
);

it('a tar extraction that fails after an interim response still returns its error status', async () => {
  slowDown(new StorageError('storage-full', 'The drives are full'));
  expect(await statuses({})).toEqual([...INTERIM, 507]);
});

it.each([
  { 'user-agent': 'MinIO (linux; amd64) minio-go/v7.0.90' },
  { 'user-agent': 'undici' },
  { 'user-agent': 'aws-sdk-java/2.29.0 md/io#async md/http#NettyNio' },
  { 'user-agent': 'curl/8.5.0', 'x-forwarded-for': '192.0.2.1' },
])('a client or proxy that may misread interim responses gets none (%j)', async (headers) => {
  slowDown();
  expect(await statuses(headers)).toEqual([200]);
});

it('the AWS SDK reads the final response after the interim one', async () => {
  slowDown();
  const Metadata = { 'snowball-auto-extract': 'true' };
  const put = new PutObjectCommand({ Bucket: 'photos', Key: 'files.tar', Body: archive, Metadata });
  expect((await api.client().send(put)).$metadata.httpStatusCode).toBe(200);
});
