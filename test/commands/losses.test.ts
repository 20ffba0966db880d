/** @module-tag long */
import { existsSync, readdirSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';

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
