// @module-tag long
/** What a complete resize leaves on the old drives, and the directories that no deployment adopts. */
import { cpSync, existsSync, mkdirSync, readdirSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { S3 } from '@aws-sdk/client-s3';
import { afterEach, beforeEach, expect, it } from 'vitest';

import { startServer, type RunningServer } from '../../src/server/main/index.js';
import { runMts } from '../support/clients/mts.js';
import { prepare, treeOf } from '../support/drives/rebuild-harness.js';
import { temporaryFolder } from '../support/folders.js';
import { until } from '../support/wait.js';

let root: string & Disposable;
let server: RunningServer | undefined;
let s3: S3;

const at = (name: string): string => join(root.toString(), name);

beforeEach(() => void (root = temporaryFolder('resize-end')));
afterEach(async () => {
  await stop();
  root[Symbol.dispose]();
});

async function stop(): Promise<void> {
  await server?.close();
  server = undefined;
}

async function restart(...drives: string[]): Promise<void> {
  await stop();
  server = await startServer({ drives });
  const credentials = { accessKeyId: server.accessKey, secretAccessKey: server.secretKey };
  s3 = new S3({ endpoint: server.url, region: 'us-east-1', forcePathStyle: true, credentials });
}

async function create(drives: string, Bucket: string): Promise<void> {
  await restart(drives);
  await s3.createBucket({ Bucket });
  await s3.putObject({ Bucket, Key: 'a/b', Body: 'x'.repeat(300_000) });
  await stop();
}

/** Runs the command, and returns its exit code followed by its output. */
async function resize(...words: string[]): Promise<string> {
  const MC_HOST_srv = server!.url.replace('//', '//minioadmin:minioadmin@');
  const { code, stdout, stderr } = await runMts(['cluster', 'resize', 'srv', ...words], { MC_HOST_srv });
  return `${code} ${stdout}${stderr}`;
}

async function move(old: string, wanted: string): Promise<void> {
  await create(old, 'bucket');
  await restart(old, 'resize-to', wanted);
  expect(await resize('--start', wanted)).toMatch(/^0 /);
  await until(async () => (await resize(wanted)).includes('All data has moved'));
  await stop();
}

function write(name: string): void {
  mkdirSync(dirname(at(name)), { recursive: true });
  writeFileSync(at(name), 'kept');
}

it('a finished resize leaves only a marker with the new arguments on the old drives, and keeps and lists files that it does not own', async () => {
  const [old, wanted] = [at('d{1...2}'), at('d{1...2}/.mts')];
  await move(old, wanted);
  await expect(restart(old)).rejects.toHaveProperty('hint', expect.stringContaining(`so start with "${wanted}"`));
  const kept = ['d2/notes.txt', 'd2/bucket/lost/xl.meta', 'd2/.minio.sys/mts/quarantine/entry/part.1'];
  for (const name of kept) write(name);
  mkdirSync(at('outside/empty'), { recursive: true });
  symlinkSync(at('outside'), at('d2/link'));

  await restart(wanted);
  const output = await resize(wanted);
  expect(output).toContain(`Nothing has to be deleted:\n  ${at('d1')}\n`);
  expect(output).toContain(`${at('d2')}: .minio.sys/mts/quarantine, bucket, link, notes.txt\n`);
  expect([...kept, 'outside/empty'].filter((name) => !existsSync(at(name)))).toEqual([]);
  expect(readdirSync(at('d1'))).toEqual(['.minio.sys', '.mts']);
  expect(readdirSync(at('d1/.minio.sys'), { recursive: true }).sort()).toEqual([
    'format.json',
    'mts',
    'mts/resizing',
    'pool.bin',
    'pool.bin/xl.meta',
  ]);

  const refusal = { hint: `start the server with "${wanted}"` };
  await expect(restart(old)).rejects.toMatchObject(refusal);
  for (const name of ['d1', 'd2']) rmSync(at(`${name}/.minio.sys/format.json`));
  await expect(restart(old)).rejects.toMatchObject(refusal);
  await expect(prepare({ drives: [at('d1')], from: [at('d2/.mts')] })).rejects.toMatchObject({
    hint: `use an empty directory in its place; to serve the objects that it had, ${refusal.hint}`,
  });
  for (const name of ['d1', 'd2']) rmSync(at(`${name}/.minio.sys`), { recursive: true });
  await expect(restart(old)).rejects.toThrow(`contains the drive ${at('d1/.mts')}`);
  await restart(wanted);
  expect((await s3.headObject({ Bucket: 'bucket', Key: 'a/b' })).ContentLength).toBe(300_000);
});

it('the cleanup at the end of a resize leaves an old drive directory unchanged if another server uses it or it now holds a different drive', async () => {
  await move(at('old{1...2}'), at('new{1...2}'));
  for (const name of ['1', '2']) cpSync(at(`new${name}`), at(`copy${name}`), { recursive: true });
  const original = await startServer({ drives: [at('old{1...2}'), 'resize-to', at('new{1...2}')] });
  try {
    await restart(at('copy{1...2}'));
    expect(await resize(at('copy{1...2}'))).toContain('is already in use');
    expect(existsSync(at('old1/bucket'))).toBe(true);
  } finally {
    await original.close();
  }
  rmSync(at('old2'), { recursive: true });
  await create(at('old2'), 'other');
  mkdirSync(at('old2/empty'));
  const before = treeOf(at('old2'));
  await restart(at('new{1...2}'));
  expect(await resize(at('new{1...2}'))).toContain(`what is left on them:\n  ${at('old2')}\n`);
  expect([treeOf(at('old2')), existsSync(at('old2/empty'))]).toEqual([before, true]);
});

it("the server does not format a drive that holds another deployment's data, but does format its own drive that has lost only its format.json", async () => {
  await create(at('other{1...4}'), 'payroll');
  await create(at('d{1...4}'), 'photos');
  const request = { drives: [at('d4')], from: [at('d{1...3}')], slots: ['1/1/4'] };
  const isFormattedAtStart = async (): Promise<boolean> => {
    await restart(at('d{1...4}'));
    await stop();
    return existsSync(at('d4/.minio.sys/format.json'));
  };
  rmSync(at('d4/.minio.sys/format.json'));
  expect((await prepare(request)).warnings).toEqual([]);
  cpSync(at('other4/payroll'), at('d4/payroll'), { recursive: true });
  expect((await prepare(request)).warnings).toEqual([expect.stringContaining('payroll, which the peers lack')]);
  rmSync(at('d4/payroll'), { recursive: true });
  expect(await isFormattedAtStart()).toBe(true);

  rmSync(at('d4'), { recursive: true });
  mkdirSync(at('d4'));
  renameSync(at('other4'), at('d4/.mts'));
  await expect(prepare(request)).rejects.toThrow('.mts of another deployment');
  expect(await isFormattedAtStart()).toBe(false);

  renameSync(at('d4/.mts/payroll'), at('d4/payroll'));
  rmSync(at('d4/.mts'), { recursive: true });
  await expect(prepare(request)).rejects.toThrow('objects of another deployment (such as payroll/a/b)');
  expect(await isFormattedAtStart()).toBe(false);

  for (const name of ['1', '2', '3']) rmSync(at(`other${name}/.minio.sys`), { recursive: true });
  await expect(restart(at('d{1...4}'), at('other{1...4}'))).rejects.toThrow('objects of another deployment');
});
