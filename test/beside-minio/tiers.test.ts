// @module-tag exhaustive
/** mts reads the objects that a MinIO with a KMS has transitioned to a tier on another MinIO. */
import { execFileSync } from 'node:child_process';
import { createHash, randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { expect, it } from 'vitest';

import type { S3 } from '../../src/shared/client/index.js';
import { Session } from '../../src/cli/operations/index.js';
import { temporaryFolder } from '../support/folders.js';
import { ACCESS_KEY, SECRET_KEY, ServerProcess } from '../support/servers/server-process.js';
import { MINIO } from './servers.js';

const ENV = {
  MINIO_CI_CD: '1',
  MINIO_KMS_SECRET_KEY: `a-key:${Buffer.alloc(32, 5).toString('base64')}`,
  MINIO_COMPRESSION_ENABLE: 'on',
  MINIO_COMPRESSION_ALLOW_ENCRYPTION: 'on',
  MINIO_COMPRESSION_EXTENSIONS: '.txt',
};
const [PLAIN, SECRET, TIER] = ['plain', 'secret', 'tier'];
const CONTENTS = {
  'random.bin': randomBytes(3_000_000),
  'words.txt': Buffer.from('words that repeat '.repeat(400_000)),
  'small.txt': Buffer.from('a few words'),
};

const digest = (bytes: Uint8Array): string => createHash('sha256').update(bytes).digest('hex');

async function read(s3: S3, bucket: string, key: string): Promise<string> {
  const chunks: Uint8Array[] = [];
  for await (const chunk of (await s3.get(bucket, key)).body as AsyncIterable<Uint8Array>) chunks.push(chunk);
  return digest(Buffer.concat(chunks));
}

it("MinIO and mts read each other's tiered data, whether encrypted, compressed or neither", async () => {
  using folder = temporaryFolder('tiers');
  const root = folder.toString();
  const session = new Session({ configDir: root });
  const s3Of = ({ url }: ServerProcess): S3 =>
    session.s3Of({
      name: 'it',
      url,
      accessKey: ACCESS_KEY,
      secretKey: SECRET_KEY,
      api: 's3v4',
      path: 'on',
      source: '',
    });
  await using cold = await ServerProcess.start([join(root, 'cold')], { MINIO_CI_CD: '1' }, { program: MINIO });
  await s3Of(cold).createBucket(TIER);
  const drives = [join(root, 'd{1...4}')];
  {
    await using hot = await ServerProcess.start(drives, ENV, { program: MINIO });
    const s3 = s3Of(hot);
    const host = hot.url.replace('//', `//${ACCESS_KEY}:${SECRET_KEY}@`);
    const mc = (...words: readonly string[]): unknown =>
      execFileSync(process.env['MTS_MC'] ?? 'mc', words, { env: { HOME: root, MC_HOST_hot: host }, stdio: 'pipe' });
    const keys = ['--access-key', ACCESS_KEY, '--secret-key', SECRET_KEY];
    mc(
      'ilm',
      'tier',
      'add',
      'minio',
      'hot',
      'COLD',
      '--endpoint',
      cold.url,
      ...keys,
      '--bucket',
      TIER,
      '--prefix',
      'a/',
    );
    for (const bucket of [PLAIN, SECRET]) {
      await s3.createBucket(bucket);
      if (bucket === SECRET) await s3.setEncryption(bucket, { algorithm: 'AES256' });
      mc('ilm', 'rule', 'add', `hot/${bucket}`, '--transition-days', '0', '--transition-tier', 'COLD');
      for (const [key, bytes] of Object.entries(CONTENTS)) await s3.put(bucket, key, bytes);
    }
    await expect
      .poll(
        async () => {
          const heads = [PLAIN, SECRET].flatMap((bucket) => Object.keys(CONTENTS).map((key) => s3.head(bucket, key)));
          return (await Promise.all(heads)).every(({ headers }) => headers['x-amz-storage-class'] === 'COLD');
        },
        { timeout: 120_000, interval: 1000 },
      )
      .toBe(true);
    expect(await hot.end()).toBe(0);
  }
  await using served = await ServerProcess.start(drives, ENV);
  for (const bucket of [PLAIN, SECRET])
    for (const [key, bytes] of Object.entries(CONTENTS))
      expect(await read(s3Of(served), bucket, key), `${bucket}/${key}`).toBe(digest(bytes));
  session.close();
});
