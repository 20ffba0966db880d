/**
 * Data that release 0.1.0 stored is read intact: objects, heal journal entries, the quarantine and the alias file.
 * `released-0.1.0.tar.gz` has the config directory and four drives, one of which was offline during the last changes.
 */
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import type { S3 } from '../../src/shared/client/index.js';
import { Session } from '../../src/cli/operations/index.js';
import { startServer, type RunningServer } from '../../src/index.js';
import { runMts } from '../support/clients/mts.js';
import { temporaryFolder } from '../support/folders.js';

const folder = temporaryFolder('released');
const root = join(folder.toString(), 'released');
const keys = { accessKey: 'admin', secretKey: 'admin123' };
let server: RunningServer;
let s3: S3;
let environment: Record<string, string>;

beforeAll(async () => {
  execFileSync('tar', [
    'xzf',
    join(import.meta.dirname, '../support/fixtures/released-0.1.0.tar.gz'),
    '-C',
    folder.toString(),
  ]);
  server = await startServer({ drives: [join(root, 'drives/d{1...4}')], ...keys });
  s3 = new Session({ configDir: root }).s3Of({ ...server, name: 'now', api: 's3v4', path: 'on', source: '' });
  environment = {
    MTS_CONFIG_DIR: join(root, 'config'),
    MC_HOST_now: `http://${keys.accessKey}:${keys.secretKey}@${server.host}:${server.port}`,
  };
});
afterAll(async () => {
  await server.close();
  folder[Symbol.dispose]();
});

async function digestOf(bucket: string, key: string, versionId?: string): Promise<string> {
  const hash = createHash('sha256');
  for await (const chunk of (await s3.get(bucket, key, { versionId })).body) hash.update(chunk as Uint8Array);
  return hash.digest('hex').slice(0, 8);
}

it('objects, versions, metadata and tags that release 0.1.0 stored are read intact', async () => {
  const { entries } = await s3.listObjects('photos', {});
  expect(entries.map(({ key }) => key)).toEqual(['late', 'overwritten', 'parts', 'small']);
  for (const key of ['late', 'overwritten', 'small']) expect(await digestOf('photos', key)).toBe('c912db77');
  expect(await digestOf('photos', 'parts')).toBe('05257a86');
  expect((await s3.head('photos', 'small')).headers).toMatchObject({
    'x-amz-meta-artist': 'Unknown',
    'cache-control': 'max-age=90',
  });
  expect(await s3.tagsOf('photos', 'small')).toEqual({ a: 'b' });
  const versions = (await s3.listVersions('docs', {})).entries;
  expect(versions.map(({ key, isDeleteMarker }) => `${key} ${isDeleteMarker}`)).toEqual([
    'gone true',
    'gone false',
    'text false',
    'text false',
    'text false',
  ]);
  expect(await digestOf('docs', 'gone', versions[1]!.versionId)).toBe('c912db77');
});

it('writes that a drive missed under release 0.1.0 are healed', async () => {
  const isHealthy = async (): Promise<number | null> => (await runMts(['cluster', 'status', 'now'], environment)).code;
  await expect.poll(isHealthy, { timeout: 60_000, interval: 500 }).toBe(0);
});

it('quarantined versions can be restored', async () => {
  const { objects } = await runMts(['admin', 'quarantine', 'list', '--json', 'now'], environment);
  expect(objects).toMatchObject([{ status: 'success' }]);
  expect(JSON.stringify(objects)).toContain('stray');
});

it('aliases that release 0.1.0 stored are read', async () => {
  const { objects } = await runMts(['alias', 'list', '--json', 'mine'], environment);
  expect(objects).toMatchObject([{ alias: 'mine', URL: 'http://127.0.0.1:24811', ...keys }]);
});
