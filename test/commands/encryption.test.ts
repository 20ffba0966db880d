// @module-tag long
/** Tests the commands and flags that request server-side encryption for a whole bucket or for one copy. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { defaultEncryption } from '../../src/shared/bucket/index.js';
import { parseKmsKeys } from '../../src/engine/content/index.js';
import { temporaryFolder } from '../support/folders.js';
import { ACCESS_KEY, openApi, SECRET_KEY, type ApiFixture } from '../support/servers/api-fixture.js';
import { runMts, type Ended } from '../support/clients/mts.js';

let api: ApiFixture;
beforeAll(async () => {
  api = await openApi({
    realTime: true,
    kms: parseKmsKeys({ secret: `my-key:${Buffer.alloc(32).toString('base64')}` }),
  });
  await api.store.makeBucket('photos', {});
});
afterAll(() => api.close());

const run = (...words: string[]): Promise<Ended> =>
  runMts(words, { MC_HOST_loc: `http://${ACCESS_KEY}:${SECRET_KEY}@127.0.0.1:${api.port}` });

it('encrypt set, info and clear set, show and remove the default encryption of a bucket', async () => {
  expect((await run('encrypt', 'info', 'loc/photos')).stderr).toContain('configuration was not found');
  expect(await run('encrypt', 'set', 'sse-kms', 'my-key', 'loc/photos')).toMatchObject({
    code: 0,
    stdout: 'Auto encryption configuration has been set successfully for loc/photos\n',
  });
  expect((await run('encrypt', 'info', '--json', 'loc/photos')).objects).toEqual([
    { op: 'info', status: 'success', url: 'loc/photos', encryption: { algorithm: 'aws:kms', keyId: 'my-key' } },
  ]);
  expect((await run('encrypt', 'set', 'sse-s3', 'my-key', 'loc/photos')).stderr).toContain('does not accept a key ID');
  expect((await run('encrypt', 'set', 'sse-s3', 'loc/photos/part')).stderr).toContain('a path within a bucket');
  expect((await run('encrypt', 'set', '--json', 'SSE-S3', 'loc/photos')).objects).toMatchObject([
    { status: 'success', encryption: { algorithm: 'sse-s3' } },
  ]);
  expect((await run('encrypt', 'clear', 'loc/photos')).code).toBe(0);
  expect(defaultEncryption(await api.store.bucketSettings('photos'))).toBeUndefined();
});

it('a copy is encrypted as its flags specify', async () => {
  using folder = temporaryFolder('sealed');
  const file = join(folder.toString(), 'cat.jpg');
  writeFileSync(file, 'hello');
  const target = 'loc/photos/cat.jpg';
  expect((await run('cp', '--enc-s3', 'loc/photos', file, target)).code).toBe(0);
  const [stat] = (await run('stat', '--json', target)).objects;
  expect(stat).toMatchObject({ size: 5, metadata: { 'X-Amz-Server-Side-Encryption': 'AES256' } });
  expect((await run('cp', '--enc-s3', 'photos', file, target)).stderr).toContain('matches no argument');
  const key = `loc/photos=${Buffer.alloc(32, 1).toString('base64')}`;
  expect((await run('cat', '--enc-c', key, target)).stderr).toContain('secure connection');
});
