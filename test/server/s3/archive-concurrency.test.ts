/** The files of a tar archive are committed concurrently, because the client waits for all of them. */
import { buffer } from 'node:stream/consumers';
import { GetObjectCommand, PutObjectCommand } from '@aws-sdk/client-s3';
import { pack } from 'tar-stream';
import { afterAll, afterEach, beforeAll, expect, it, vi } from 'vitest';
import { StorageError } from '../../../src/shared/base/index.js';
import { openApi, type ApiFixture } from '../../support/servers/api-fixture.js';
import { until } from '../../support/wait.js';

const SIZE = 1_200_000;
let api: ApiFixture;

beforeAll(async () => {
  api = await openApi({ realTime: true });
  await api.store.makeBucket('photos', {});
});
afterEach(() => void vi.restoreAllMocks());
afterAll(() => api.close());

/** The content of each file is its position in the archive, repeated. */
async function upload(names: readonly string[], more = {}): Promise<unknown> {
  const tar = pack();
  names.forEach((name, index) => tar.entry({ name }, Buffer.alloc(SIZE, index)));
  tar.finalize();
  const Metadata = { 'snowball-auto-extract': 'true', ...more };
  return api.client().send(new PutObjectCommand({ Bucket: 'photos', Key: 'a.tar', Body: await buffer(tar), Metadata }));
}

async function expectContent(Key: string, index: number): Promise<void> {
  const { Body } = await api.client().send(new GetObjectCommand({ Bucket: 'photos', Key }));
  expect(Buffer.alloc(SIZE, index).equals(await Body!.transformToByteArray()), Key).toBe(true);
}

it('the extraction of a tar archive reads the next large file while one is being committed, and keeps the order of equal names', async () => {
  const put = api.store.put.bind(api.store);
  const started: string[] = [];
  vi.spyOn(api.store, 'put').mockImplementation(async (...args) => {
    const position = started.push(args[1]);
    const info = await put(...args);
    if (position === 1) await until(() => started.length === 2);
    return info;
  });
  await upload(['a', 'b', 'a', 'a']);
  await expectContent('a', 3);
  await expectContent('b', 1);
});

it('the extraction of a tar archive reports a failure of the last commit', async () => {
  const put = api.store.put.bind(api.store);
  vi.spyOn(api.store, 'put').mockImplementation(async (...args) => {
    await put(...args);
    throw new StorageError('storage-full', 'The drives are full');
  });
  await expect(upload(['c'])).rejects.toMatchObject({ $metadata: { httpStatusCode: 507 } });
});

it('the extraction of a tar archive skips the unread content of a refused file', async () => {
  vi.spyOn(api.store, 'put').mockRejectedValueOnce(new StorageError('object-name-invalid', 'The name is invalid'));
  await upload(['d', 'e'], { 'minio-snowball-ignore-errors': 'true' });
  await expectContent('e', 1);
});
