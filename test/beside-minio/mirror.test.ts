/** `mirror` with the peculiarities of MinIO. */
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, expect, it } from 'vitest';

import { Programs, sdkOf } from '../support/backups/programs.js';
import { temporaryFolder } from '../support/folders.js';
import { ACCESS_KEY, NO_MINIO_CONSOLE, SECRET_KEY, ServerProcess } from '../support/servers/server-process.js';
import { MINIO } from './servers.js';

let folder: ReturnType<typeof temporaryFolder>;
let server: ServerProcess;

beforeAll(async () => {
  folder = temporaryFolder('mirror');
  server = await ServerProcess.start([String(folder)], { ...NO_MINIO_CONSOLE, MINIO_CI_CD: '1' }, { program: MINIO });
});
afterAll(() => server.end().finally(() => folder[Symbol.dispose]()));

const address = () => ({ url: server.url, accessKey: ACCESS_KEY, secretKey: SECRET_KEY });

it('--rewind names the keys that a deleted key hides, and keeps their copies', async () => {
  using programs = new Programs({ m: address() });
  const [s3, Bucket] = [sdkOf(address()), 'hiding'];
  await s3.createBucket({ Bucket, ObjectLockEnabledForBucket: true });
  await s3.putObject({ Bucket, Key: 'a', Body: 'x' });
  await s3.deleteObject({ Bucket, Key: 'a' });
  for (const Key of ['a/b', 'a/deleted', 'other']) await s3.putObject({ Bucket, Key, Body: 'x' });
  await s3.deleteObject({ Bucket, Key: 'a/deleted' });
  await programs.shell('mkdir -p copy/a; echo x | tee copy/a/b copy/a/deleted copy/stale');
  for (const words of [['m/hiding'], ['./copy', '--remove']])
    expect(await programs.run('mts', 'mirror', '--rewind', '0s', 'm/hiding', ...words)).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('Unable to mirror `m/hiding/a/b`') as string,
    });
  expect(await programs.shell('find copy -type f | sort | xargs')).toBe('copy/a/b copy/a/deleted copy/other\n');
  expect((await programs.ok('mts mirror --rewind 0s --exclude a/* m/hiding m/hiding')).stderr).toBe('');
});

it('creates objects of every kind with a condition, also over a delete marker', async () => {
  using programs = new Programs({ m: address() });
  await programs.shell('mkdir -p data/empty; echo x > data/small; head -c 17M /dev/zero > data/large');
  await programs.ok('mts mb --with-versioning m/new');
  for (const line of ['mirror data m/new/a', 'mirror m/new/a m/new/b', 'rm -r --force m/new/a', 'mirror data m/new/a'])
    expect((await programs.ok(`mts ${line}`)).stderr).toBe('');
  for (const prefix of ['a', 'b']) await programs.ok(`mts diff --exit-code data m/new/${prefix}`);
});

it('a rollback keeps a key whose version may have expired by a rule that has been removed since', async () => {
  using programs = new Programs({ m: address() });
  const [s3, Bucket] = [sdkOf(address()), 'expiring'];
  await programs.ok('mts mb --with-versioning m/expiring');
  await s3.putObject({ Bucket, Key: 'old', Body: 'x' });
  const rollBackNewKey = async (change: () => Promise<unknown>): Promise<number | null> => {
    await sleep(1100);
    const time = new Date().toISOString();
    for (const Body of ['1', '2']) await s3.putObject({ Bucket, Key: time, Body });
    await change();
    return (await programs.run('mts', 'mirror', '--rewind', time, 'm/expiring', 'm/expiring')).code;
  };
  expect(await rollBackNewKey(() => programs.ok('mts tag set m/expiring team=a'))).toBe(0);
  await programs.ok('mts ilm rule add --noncurrent-expire-newer 5 m/expiring');
  expect(await rollBackNewKey(() => s3.deleteBucketLifecycle({ Bucket }))).toBe(1);
  expect((await s3.listObjectsV2({ Bucket })).KeyCount).toBe(2);
  expect(await rollBackNewKey(() => Promise.resolve())).toBe(0);
});

it('a user who cannot see removed lifecycle rules keeps the copy of a key without old versions, but can roll back', async () => {
  using programs = new Programs({ m: address(), u: { ...address(), accessKey: 'tenant', secretKey: 'tenant-secret' } });
  const [s3, Bucket] = [sdkOf(address()), 'tenant'];
  for (const line of [
    'mb --with-versioning m/tenant',
    'admin user add m tenant tenant-secret',
    'admin policy attach m readwrite --user tenant',
  ])
    await programs.ok(`mts ${line}`);
  await s3.putObject({ Bucket, Key: 'old', Body: 'x' });
  await sleep(5);
  const time = new Date().toISOString();
  await sleep(5);
  for (const Body of ['1', '2']) await s3.putObject({ Bucket, Key: 'new', Body });
  await programs.ok(`mts mirror --rewind ${time} --remove u/tenant ./copy`);
  await programs.shell('echo 0 > copy/new');
  expect(await programs.run('mts', 'mirror', '--rewind', time, '--remove', 'u/tenant', './copy')).toMatchObject({
    code: 1,
    stderr: expect.stringContaining('removed lifecycle rules') as string,
  });
  expect(await programs.shell('ls copy | xargs')).toBe('new old\n');
  await programs.ok(`mts mirror --rewind ${time} u/tenant u/tenant`);
  expect((await s3.listObjectsV2({ Bucket })).KeyCount).toBe(1);
});
