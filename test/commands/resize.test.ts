// @module-tag long
/** What a hurried operator does during `mts cluster resize`. The guide's procedures run in test/beside-minio. */
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { S3 } from '@aws-sdk/client-s3';
import { afterEach, beforeEach, expect, it } from 'vitest';

import { startServer, type RunningServer } from '../../src/server/main/index.js';
import { runMts } from '../support/clients/mts.js';
import { temporaryFolder } from '../support/folders.js';
import { sampled } from '../support/soak.js';
import { until } from '../support/wait.js';

const Bucket = 'bucket';
let root: string & Disposable;
let server: RunningServer | undefined;
let s3: S3;

const at = (name: string): string => join(root.toString(), name);

beforeEach(() => void (root = temporaryFolder('resize')));
afterEach(async () => {
  await server?.close();
  root[Symbol.dispose]();
});

async function restart(...drives: string[]): Promise<void> {
  await server?.close();
  server = await startServer({ drives });
  const credentials = { accessKeyId: server.accessKey, secretAccessKey: server.secretKey };
  s3 = new S3({ endpoint: server.url, region: 'us-east-1', forcePathStyle: true, credentials });
}

/** Runs the command, and returns its exit code followed by its output. */
async function cluster(...words: string[]): Promise<string> {
  const MC_HOST_srv = server!.url.replace('//', '//minioadmin:minioadmin@');
  const { code, stdout, stderr } = await runMts(['cluster', ...words], { MC_HOST_srv });
  return `${code} ${stdout}${stderr}`;
}

const resize = (...words: string[]): Promise<string> => cluster('resize', 'srv', ...words);
const put = (Key: string, Body = Key): Promise<unknown> => s3.putObject({ Bucket, Key, Body });
const keys = async (): Promise<unknown> => (await s3.listObjectsV2({ Bucket })).Contents?.map(({ Key }) => Key);

async function moveTo(drives: string): Promise<string> {
  expect(await resize('--start', drives)).toMatch(/^0 /);
  return until(async () => {
    const output = await resize(drives);
    return !output.includes('The data is moving') && output;
  });
}

it('during a resize, no sequence of restarts with the old or new drives hides an object, and the resize can be reversed at every step', async () => {
  const [old, wanted] = [at('disk1'), at('disk{1...4}/.mts')];
  const both = [old, 'resize-to', wanted];
  await restart(old);
  for (const name of [Bucket, 'deleted']) await s3.createBucket({ Bucket: name });
  await put('1');
  expect(await resize(wanted)).toMatch(/^0 .*1\+0.*2\+2.*It fits/s);
  expect(readdirSync(root.toString())).toEqual(['disk1']);
  await expect(restart(at('disk{1...4}'))).rejects.toHaveProperty('hint', expect.stringContaining('cluster resize'));
  await expect(restart(wanted, 'resize-to', old)).rejects.toThrow('must be the current ones');

  await restart(old);
  await resize('--start', wanted);
  await expect(restart(wanted)).rejects.toThrow('unfinished resize');
  await restart(...both);
  await put('2');
  expect(await resize(at('other{1...4}'))).toMatch(/^1 .*another resize is in progress/s);
  await expect(restart(wanted)).rejects.toThrow('unfinished resize');
  await expect(restart(wanted, 'resize-to', old)).rejects.toThrow('unfinished resize');
  await restart(old);
  expect(await keys()).toEqual(['1', '2']);

  await restart(...both);
  expect(await moveTo(wanted)).toContain('All data has moved');
  expect(await moveTo(wanted)).toContain('All data has moved');
  const status = JSON.parse((await cluster('status', '--json', 'srv')).slice(2)) as {
    sets: { drives: { totalBytes: number }[] }[];
  };
  expect(status).toMatchObject({
    sets: [{ parity: 0 }, { parity: 2 }],
    rawTotalBytes: 4 * status.sets[0]!.drives[0]!.totalBytes,
  });
  await put('3');
  await expect(restart(old)).rejects.toHaveProperty('hint', expect.stringContaining(both.join(' ')));
  await expect(restart(old, 'resize-to', at('other{1...4}'))).rejects.toThrow('missing');
  await restart(wanted);
  expect(await resize(wanted)).toContain('has this layout');
  await s3.deleteBucket({ Bucket: 'deleted' });
  await expect(restart(old)).rejects.toThrow('missing');

  await restart(...both);
  await put('4');
  const MC_HOST_srv = server!.url.replace('//', '//minioadmin:minioadmin@');
  expect(await runMts(['admin', 'decommission', 'start', 'srv', old], { MC_HOST_srv })).toMatchObject({ code: 0 });
  await until(async () => (await resize(wanted)).includes('All data has moved'));
  expect(await moveTo(old)).toContain('All data has moved');
  await expect(restart(wanted)).rejects.toThrow('missing');
  await restart(old);
  expect(await keys()).toEqual(['1', '2', '3', '4']);
  expect((await s3.listBuckets()).Buckets).toMatchObject([{ Name: Bucket }]);
});

it('cluster resize refuses drives that the server could not use', async () => {
  await restart(at('foreign'));
  await restart(at('old{1...2}'));
  mkdirSync(at('used/files'), { recursive: true });
  symlinkSync(at('old1'), at('link'));
  for (const [drives, reason] of [
    [at('old{1...4}'), 'in both the current and the new layout; to reuse a disk'],
    [at('old{1...4}/new'), 'would appear as a bucket'],
    [at('old1/.minio.sys/new'), 'is inside drive'],
    [at('link/new'), 'would appear as a bucket'],
    [at('link'), 'one of the current drives'],
    [at('used'), 'not empty'],
    [at('foreign'), 'another deployment'],
    [at('new{1...17}'), 'cannot be divided'],
    [at('new{1...2000}'), 'at most 1024'],
    ['new', 'relative path'],
  ] as const)
    expect(await resize('--start', drives)).toMatch(new RegExp(`^1 .*${reason}`, 's'));
  expect(existsSync(at('used/.minio.sys'))).toBe(false);
  await resize('--start', at('new{1...4}'));
  await expect(restart(at('old{1...2}'), at('new{1...4}'))).rejects.toThrow('unfinished resize');

  mkdirSync(at('fs/.minio.sys'), { recursive: true });
  writeFileSync(at('fs/.minio.sys/format.json'), '{"version":"1","format":"fs","fs":{"version":"2"}}');
  await expect(restart(at('fs'), 'resize-to', at('new'))).rejects.toHaveProperty(
    'hint',
    expect.stringContaining('mts convert'),
  );
  await restart(at('fs'));
  expect(await resize(at('new'))).toMatch(/^1 .*mts convert/s);
});

it.each(sampled(['old'], ['old{1...2}']))(
  'damaged versions on the old drives (%s) keep a resize from finishing until their loss is acknowledged',
  async (old) => {
    await restart(at(old));
    await s3.createBucket({ Bucket });
    for (const key of ['bitrot', 'intact', 'metadata', 'missing']) await put(key, 'x'.repeat(200_000));
    await put('inline', 'x'.repeat(1000));
    await server!.close();
    for (const name of readdirSync(root.toString(), { recursive: true, encoding: 'utf8' })) {
      if (/missing.*part/.test(name)) rmSync(at(name));
      if (/metadata\/xl/.test(name) && !name.includes('.minio.sys')) writeFileSync(at(name), 'damaged');
      if (/bitrot.*part|inline\/xl/.test(name))
        writeFileSync(at(name), readFileSync(at(name), 'latin1').replace('xxxxxx', 'yyyyyy'), 'latin1');
    }
    const wanted = at('new{1...2}');
    await restart(at(old), 'resize-to', wanted);
    expect(await moveTo(wanted)).toMatch(/^1 .*bitrot.*--acknowledge/s);
    const listed = await cluster('losses', 'srv');
    for (const key of ['bitrot', 'inline', 'metadata', 'missing']) expect(listed).toContain(`${Bucket}/${key}`);
    expect(await cluster('losses', '--acknowledge', '--yes', 'srv')).toMatch(/^0 /);
    expect(await moveTo(wanted)).toContain('All data has moved');
    await restart(wanted);
    expect(await keys()).toEqual(['intact']);
  },
);
