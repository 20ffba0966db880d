/** @module-tag long */
import {
  cpSync,
  existsSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it } from 'vitest';

import { S3 } from '../../src/shared/client/s3.js';
import { parseXlMeta } from '../../src/shared/format/index.js';
import { Programs, sdkOf } from '../support/backups/programs.js';
import { temporaryFolder } from '../support/folders.js';
import { ACCESS_KEY, SECRET_KEY, ServerProcess } from '../support/servers/server-process.js';

it('cluster losses lists the versions that reads and heals found to be lost; a backup restores only the current ones, and the cluster is healthy once the other losses are acknowledged', async () => {
  using folder = temporaryFolder('losses');
  const root = String(folder);
  await using server = await ServerProcess.start([join(root, 'd{1...4}')], { MINIO_CI_CD: '1' });
  const address = { url: server.url, accessKey: ACCESS_KEY, secretKey: SECRET_KEY };
  using programs = new Programs({ a: address });
  const s3 = sdkOf(address);
  const mts = (line: string) => programs.run('mts', ...line.split(' '));
  const read = async (Key: string) => (await s3.getObject({ Bucket: 'data', Key })).Body!.transformToString();
  const damage = (key: string, how = (path: string) => rmSync(path, { recursive: true })): void =>
    [1, 2, 3].forEach((number) => how(join(root, `d${number}/data`, key)));

  const bodies = { '#read': 'read', large: 'x'.repeat(2_000_000), metadata: 'metadata', rewritten: 'old' };
  const many = Array.from({ length: 110 }, (_, index) => `many/${index}`);
  for (const Bucket of ['data', 'backup']) {
    await s3.createBucket({ Bucket });
    await s3.putBucketVersioning({ Bucket, VersioningConfiguration: { Status: 'Enabled' } });
    for (const [Key, Body] of Object.entries(bodies)) await s3.putObject({ Bucket, Key, Body });
  }
  for (const Key of many) await s3.putObject({ Bucket: 'data', Key, Body: Key });
  await expect
    .poll(() =>
      [1, 2, 3, 4].every((number) => many.every((key) => existsSync(join(root, `d${number}/data`, key, 'xl.meta')))),
    )
    .toBe(true);
  await expect.poll(async () => (await mts('cluster status a')).code).toBe(0);

  damage('#read');
  await expect(read('#read')).rejects.toThrow();
  await expect
    .poll(() => mts('cluster status a'), { interval: 1000 })
    .toMatchObject({ code: 1, stdout: expect.stringContaining('data/#read') as string });

  for (const key of ['many', 'rewritten']) damage(key);
  damage('metadata/xl.meta', (path) => truncateSync(path, 20));
  damage('large', (path) => truncateSync(join(path, readdirSync(path)[0]!, 'part.1'), 20));
  await s3.putObject({ Bucket: 'data', Key: 'rewritten', Body: 'new' });
  expect((await mts('heal -r --dry-run a/data')).stdout).toMatch(/Would heal:\t0\/[^]*Lost:\t114 versions/);
  const { code, stdout } = await mts('cluster losses a');
  expect([code, stdout]).toEqual([
    1,
    expect.stringMatching(/data\/large .*only 1 intact[^]*rewritten .*noncurrent[^]*114 versions lost/),
  ]);
  const own = new S3({ name: 'a', ...address, api: 's3v4', path: 'on', source: '' });
  expect(await own.lostKeys('data', 'many/').finally(() => own.transport.close())).toEqual(many.toSorted());
  expect((await mts('heal a')).code).toBe(1);
  expect((await mts('cluster losses --acknowledge a/data/many')).stderr).toContain('--yes');
  expect((await mts('cluster losses --acknowledge --yes a/data/many')).stdout).toContain('of 110 versions');

  writeFileSync(join(programs.root, 'keys'), (await programs.ok('mts cluster losses --keys a/data')).stdout);
  await programs.ok('mts cp -r --preserve --files-from keys a/backup/ a/data/');
  for (const [key, body] of Object.entries({ ...bodies, rewritten: 'new' }))
    expect((await read(key)) === body, key).toBe(true);
  expect((await mts('cluster losses --acknowledge --yes a')).stdout).toMatch(/^data\/rewritten .*\n.* of 1 version\./);
  await mts('heal -r a/data');
  await expect.poll(async () => (await mts('cluster status a')).code).toBe(0);
  expect((await s3.listObjectsV2({ Bucket: 'data' })).KeyCount).toBe(4);
});

it('heal fails for a path with versions that are known to be lost to bitrot, and a deep heal recovers them once the old disk is back', async () => {
  using folder = temporaryFolder('losses');
  const root = String(folder);
  await using server = await ServerProcess.start([join(root, 'd{1...4}')], { MINIO_CI_CD: '1' });
  const address = { url: server.url, accessKey: ACCESS_KEY, secretKey: SECRET_KEY };
  using programs = new Programs({ a: address });
  const s3 = sdkOf(address);
  const mts = (line: string) => programs.run('mts', ...line.split(' '));
  await s3.createBucket({ Bucket: 'data' });
  for (const Key of ['rotten', 'intact']) await s3.putObject({ Bucket: 'data', Key, Body: 'x'.repeat(2_000_000) });
  const directories = [1, 2, 3].map((number) => join(root, `d${number}/data/rotten`));
  await expect.poll(() => directories.every((path) => existsSync(join(path, 'xl.meta')))).toBe(true);
  const parts = directories.map((path) =>
    join(
      path,
      readdirSync(path).find((name) => name !== 'xl.meta')!,
      'part.1',
    ),
  );
  const original = readFileSync(parts[0]!);
  for (const part of parts) writeFileSync(part, readFileSync(part).fill(0, 100, 200));

  expect((await mts('verify a/data')).stdout).toContain('run: mts admin heal -r --scan deep a/data');
  expect((await mts('heal -r --scan deep a/data')).code).toBe(1);
  expect(await mts('heal -r a/data')).toMatchObject({ code: 1, stdout: expect.stringMatching(/Lost:\t1 v/) as string });
  expect((await mts('heal -r a/data/intact')).code).toBe(0);
  expect((await mts('heal -r a/data/typo')).stderr).toContain('No object was found at or below `a/data/typo`');
  expect((await mts('heal a/data')).stderr).toContain('Add -r');

  expect((await mts('cluster losses a')).stdout).toMatch(/old one again.*\n  mts admin heal -r --scan deep a\n/);
  writeFileSync(parts[0]!, original);
  expect((await mts('heal -r --scan deep a')).code).toBe(0);
  expect((await mts('cluster losses a')).code).toBe(0);
});

it.each([
  ['that no heal has found yet', []],
  ['that the server lists as lost', ['heal -r a/data']],
  ['whose remains are in the quarantine', ['heal -r --remove --force a/data']],
])('mirror --remove keeps the copy of a lost key %s, until the loss is acknowledged', async (_, steps) => {
  await using scene = await backedUp(false);
  const { mts, lose, copies, s3 } = scene;
  await s3.deleteObject({ Bucket: 'data', Key: 'docs/deleted' });
  await lose('docs/a b+c');
  for (const step of steps) await mts(step);

  for (const line of [
    'mirror --remove reader/data/docs ./copy/docs',
    'mirror --remove --json reader/data/docs/ ./copy/docs',
  ]) {
    const { code, stdout, stderr } = await mts(line);
    expect([code, stdout + stderr]).toEqual([1, expect.stringMatching(/a b\+c.*mts cluster losses/)]);
    expect(copies()).toMatchObject({ 'a b+c': 'new', deleted: 'new' });
  }
  expect((await mts('mirror --remove --ignore-errors reader/data/docs ./copy/docs')).code).toBe(1);
  expect(copies()).toEqual({ 'a b+c': 'new', intact: 'new' });

  await mts('heal -r a/data');
  await mts('cluster losses --acknowledge --yes a');
  expect((await mts('mirror --remove reader/data/docs ./copy/docs')).code).toBe(0);
  expect(copies()).toEqual({ intact: 'new' });
});

it.each([
  ['that no heal has found yet', []],
  ['whose remains are in the quarantine', ['heal -r --remove --force a/data']],
])('mirror does not replace the copy of a lost version %s with the state before that version', async (_, steps) => {
  await using scene = await backedUp(true);
  const { mts, root, copies, s3 } = scene;
  const filesOf = (name: string) => [1, 2, 3, 4].map((number) => join(root, `d${number}/data/docs`, name, 'xl.meta'));
  const files = [...filesOf('a b+c').slice(0, 3), ...filesOf('deleted').slice(0, 3)];
  const hasSettled = (name: string) =>
    new Set(filesOf(name).map((path) => parseXlMeta(readFileSync(path)).versions.length)).size === 1;
  await s3.deleteObject({ Bucket: 'data', Key: 'docs/deleted' });
  await expect.poll(() => hasSettled('deleted')).toBe(true);
  const earlier = files.map((path) => readFileSync(path));
  for (const Key of ['docs/a b+c', 'docs/deleted']) await s3.putObject({ Bucket: 'data', Key, Body: 'newest' });
  await expect.poll(() => hasSettled('a b+c') && hasSettled('deleted')).toBe(true);
  expect((await mts('mirror --overwrite a/data ./copy')).code).toBe(0);
  await mts('mb --with-versioning a/history');
  expect((await mts('mirror --versions a/data a/history')).code).toBe(0);
  await s3.putObject({ Bucket: 'data', Key: 'docs/intact', Body: 'changed' });

  files.forEach((path, index) => writeFileSync(path, earlier[index]!));
  for (const step of steps) await mts(step);
  for (const flags of [`--rewind ${new Date().toISOString()} --overwrite`, '--overwrite', '--skip-errors']) {
    const { code, stderr } = await mts(`mirror ${flags} --remove --ignore-errors a/data ./copy`);
    expect([code, stderr]).toEqual([1, expect.stringContaining('mts cluster losses')]);
    expect(stderr).not.toContain('Use `--overwrite`');
    expect(copies()).toEqual({ 'a b+c': 'newest', deleted: 'newest', intact: 'changed' });
  }
  expect((await mts('mirror --versions --overwrite a/data a/history')).stderr).toContain('mts cluster losses');
  expect((await mts('cat a/history/docs/deleted')).stdout).toBe('newest');
});

it('quarantine restore succeeds only if the restored version can be read', async () => {
  await using scene = await backedUp(false);
  const { mts, root } = scene;
  const keys = ['docs/intact', 'private/secret'];
  const directoriesOf = (key: string): string[] => [1, 2, 3].map((number) => join(root, `d${number}/data`, key));
  const aside = (path: string): string => join(root, path.replaceAll('/', '-'));
  for (const path of keys.flatMap(directoriesOf)) renameSync(path, aside(path));
  await mts('heal -r --remove --force a/data');
  const lines = (await mts('admin quarantine list --json a')).stdout.trim().split('\n');
  const entries = lines.map((line) => JSON.parse(line) as { id: string; object: string });
  const restore = (key: string) => mts(`admin quarantine restore a ${entries.find((one) => one.object === key)!.id}`);
  const bringBack = (key: string): void =>
    directoriesOf(key).forEach((path) => cpSync(aside(path), path, { recursive: true }));

  const { code, stderr } = await restore('docs/intact');
  expect([code, stderr]).toEqual([1, expect.stringContaining('are back in the bucket, but cannot be read')]);
  bringBack('docs/intact');
  expect((await mts('cat a/data/docs/intact')).stdout).toBe('new');

  bringBack('private/secret');
  expect(await restore('private/secret')).toMatchObject({ code: 0 });
  expect((await mts('cat a/data/private/secret')).stdout).toBe('new');
});

it('a mirror of a whole server keeps the copy of a lost bucket, and empties that of a deleted one', async () => {
  await using scene = await backedUp(false);
  const { mts, lose, s3, here } = scene;
  for (const Bucket of ['other', 'gone']) {
    await s3.createBucket({ Bucket });
    await s3.putObject({ Bucket, Key: 'key', Body: Bucket });
  }
  expect((await mts('mirror a ./all')).code).toBe(0);
  expect((await mts('rb --force a/gone')).code).toBe(0);
  await lose('');

  expect((await mts('mirror --remove --ignore-errors a ./all')).code).toBe(1);
  const exist = ['data/docs/intact', 'gone/key'].map((name) => existsSync(join(here, 'all', name)));
  expect(exist).toEqual([true, false]);
});

it('mirror --remove ignores the losses outside its source and those that its filter excludes', async () => {
  await using scene = await backedUp(false);
  const { mts, lose, copies, s3 } = scene;
  await s3.deleteObject({ Bucket: 'data', Key: 'docs/deleted' });
  for (const key of ['private/secret', 'docs/intact']) await lose(key);
  await mts('heal -r a/data');

  expect(await mts('mirror --remove --exclude intact reader/data/docs ./copy/docs')).toMatchObject({
    code: 0,
    stderr: '',
  });
  expect(copies()).toEqual({ 'a b+c': 'new', intact: 'new' });
});

it('names lost keys only to a user who may list them', async () => {
  await using scene = await backedUp(false);
  for (const key of ['private/secret', 'docs/intact']) await scene.lose(key);
  await scene.mts('heal -r a/data');
  const s3 = new S3({ name: 'reader', ...scene.reader, api: 's3v4', path: 'on', source: '' });
  const list = (query: Record<string, string>) =>
    s3.request({ method: 'GET', bucket: 'data', query: { 'list-type': '2', 'mts-lost': 'true', ...query } });
  try {
    expect(await s3.lostKeys('data', 'docs/')).toEqual(['docs/intact']);
    await expect(s3.lostKeys('data', 'private/')).rejects.toMatchObject({ code: 'AccessDenied' });
    // The policy allows this listing, which shows only the top level.
    await expect(list({ prefix: '', delimiter: '/' })).rejects.toMatchObject({ code: 'InvalidArgument' });
  } finally {
    s3.transport.close();
  }
});

/**
 * Starts a server whose folder `data/docs` has been mirrored to the directory `copy/docs`. The alias `a` is root, and
 * `reader` is a user who may only read that folder.
 */
async function backedUp(isVersioned: boolean) {
  const folder = temporaryFolder('losses');
  const root = String(folder);
  const server = await ServerProcess.start([join(root, 'd{1...4}')], { MINIO_CI_CD: '1' });
  const address = { url: server.url, accessKey: ACCESS_KEY, secretKey: SECRET_KEY };
  const reader = { url: server.url, accessKey: 'reader', secretKey: 'reader-secret' };
  const programs = new Programs({ a: address, reader });
  const s3 = sdkOf(address);
  const mts = (line: string) => programs.run('mts', ...line.split(' '));
  await s3.createBucket({ Bucket: 'data' });
  if (isVersioned) await s3.putBucketVersioning({ Bucket: 'data', VersioningConfiguration: { Status: 'Enabled' } });
  const keys = ['docs/a b+c', 'docs/deleted', 'docs/intact', 'private/secret'];
  for (const Key of keys) await s3.putObject({ Bucket: 'data', Key, Body: 'new' });
  const directoriesOf = (key: string): string[] => [1, 2, 3, 4].map((number) => join(root, `d${number}/data`, key));
  await expect.poll(() => keys.flatMap(directoriesOf).every((path) => existsSync(join(path, 'xl.meta')))).toBe(true);
  const listing = { Effect: 'Allow', Action: 's3:ListBucket', Resource: 'arn:aws:s3:::data' };
  const Statement = [
    { Effect: 'Allow', Action: 's3:GetObject', Resource: 'arn:aws:s3:::data/docs/*' },
    { ...listing, Condition: { StringLike: { 's3:prefix': 'docs/*' } } },
    { ...listing, Condition: { StringEquals: { 's3:delimiter': '/' } } },
  ];
  writeFileSync(join(programs.root, 'policy.json'), JSON.stringify({ Version: '2012-10-17', Statement }));
  await programs.ok('mts admin user add a reader reader-secret');
  await programs.ok('mts admin policy create a reading policy.json');
  await programs.ok('mts admin policy attach a reading --user reader');
  await programs.ok('mts mirror reader/data/docs ./copy/docs');
  const copy = join(programs.root, 'copy/docs');
  return {
    root,
    here: programs.root,
    s3,
    mts,
    reader,
    lose: (key: string) =>
      Promise.all(
        directoriesOf(key)
          .slice(0, 3)
          .map((path) => rm(path, { recursive: true })),
      ),
    copies: () => Object.fromEntries(readdirSync(copy).map((name) => [name, readFileSync(join(copy, name), 'utf8')])),
    async [Symbol.asyncDispose]() {
      programs[Symbol.dispose]();
      await server[Symbol.asyncDispose]();
      folder[Symbol.dispose]();
    },
  };
}
