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

it('mirror --rewind reports the keys that MinIO hides behind a deleted key, and keeps their copies in the target', async () => {
  using programs = new Programs({ m: address() });
  const [s3, Bucket] = [sdkOf(address()), 'hiding'];
  await s3.createBucket({ Bucket, ObjectLockEnabledForBucket: true });
  await s3.putObject({ Bucket, Key: 'a', Body: 'x' });
  await s3.deleteObject({ Bucket, Key: 'a' });
  for (const Key of ['a/b', 'a/deleted', 'other']) await s3.putObject({ Bucket, Key, Body: 'x' });
  await s3.deleteObject({ Bucket, Key: 'a/deleted' });
  await programs.shell('mkdir -p copy/a; echo x | tee copy/a/b copy/a/deleted copy/stale');
  for (const words of [['m/hiding'], ['./copy', '--remove', '--ignore-errors']])
    expect(await programs.run('mts', 'mirror', '--rewind', '0s', 'm/hiding', ...words)).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('Unable to mirror `m/hiding/a/b`') as string,
    });
  expect(await programs.shell('find copy -type f | sort | xargs')).toBe('copy/a/b copy/a/deleted copy/other\n');
  expect((await programs.ok('mts mirror --rewind 0s --exclude a/* m/hiding m/hiding')).stderr).toBe('');
});

it.each([false, true])(
  'after the file a became a directory, mirror refuses to copy a/b while the object a exists, because MinIO would not list a/b (versioning: %s)',
  async (isVersioned) => {
    using programs = new Programs({ m: address() });
    const [s3, Bucket] = [sdkOf(address()), `former-${isVersioned}`];
    await s3.createBucket({ Bucket, ObjectLockEnabledForBucket: isVersioned });
    await programs.shell('mkdir docs; echo x | tee docs/a docs/z');
    await programs.ok(`mts mirror docs m/${Bucket}/now`);
    await programs.shell('rm docs/a; mkdir docs/a; echo y > docs/a/b');
    const backup = (...flags: string[]) => programs.run('mts', 'mirror', ...flags, 'docs', `m/${Bucket}/now`);
    const refused = await backup(...(isVersioned ? ['--remove'] : []));
    expect(refused).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('MinIO would not list the copy') as string,
    });
    if (isVersioned) await programs.ok(/run: (mts rm .*)\.$/m.exec(refused.stderr)![1]!);
    expect(await backup('--remove')).toMatchObject({ code: 0 });
    await programs.ok(`mts mirror m/${Bucket}/now back`);
    await programs.shell('diff -r docs back');
  },
);

it('after the directory a became a file, mirror copies the file only once the objects below a/ are removed, because MinIO would no longer list them', async () => {
  using programs = new Programs({ m: address() });
  await programs.shell('mkdir -p docs/a; echo x | tee docs/a/b docs/a.txt');
  for (const line of ['mb m/reversed', 'mirror docs m/reversed']) await programs.ok(`mts ${line}`);
  await programs.shell('rm -r docs/a; echo y > docs/a');
  const listed = async (): Promise<string> => (await programs.ok('mts find m/reversed')).stdout;
  for (const flags of ['--overwrite', '--remove --max-delete 0']) {
    expect(await programs.run(...`mts mirror ${flags} docs m/reversed`.split(' '))).toMatchObject({ code: 1 });
    expect(await listed()).toContain('reversed/a/b');
  }
  await programs.ok('mts mirror --remove docs m/reversed');
  await programs.ok('mts rm m/reversed/a');
  expect(await listed()).toBe('m/reversed/a.txt\n');
});

it.each([
  ['a', 'a/b'],
  ['c/d', 'c'],
])(
  'mv fails and keeps its source file if the key %s exists and the target key is %s, because MinIO would not list both',
  async (present, key) => {
    using programs = new Programs({ m: address() });
    await programs.shell('echo x > file');
    for (const line of ['mb --ignore-existing m/moved', `cp file m/moved/${present}`]) await programs.ok(`mts ${line}`);
    await programs.shell(`mkdir -p "tree/$(dirname ${key})"; mv file tree/${key}`);
    expect(await programs.run('mts', 'mv', '-r', 'tree/', 'm/moved/')).toMatchObject({ code: 1 });
    expect(await programs.shell(`cat tree/${key}`)).toBe('x\n');
  },
);

it('mirror can create small, multipart and folder objects on MinIO with If-None-Match, also over a delete marker', async () => {
  using programs = new Programs({ m: address() });
  await programs.shell('mkdir -p data/empty; echo x > data/small; head -c 17M /dev/zero > data/large');
  await programs.ok('mts mb --with-versioning m/new');
  for (const line of ['mirror data m/new/a', 'mirror m/new/a m/new/b', 'rm -r --force m/new/a', 'mirror data m/new/a'])
    expect((await programs.ok(`mts ${line}`)).stderr).toBe('');
  for (const prefix of ['a', 'b']) await programs.ok(`mts diff --exit-code data m/new/${prefix}`);
});

it('a user with the policy readwrite can restore and roll back a bucket that never had a lifecycle rule', async () => {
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
  await programs.ok(`mts mirror --rewind ${time} --remove u/tenant ./copy`);
  expect(await programs.shell('ls copy | xargs')).toBe('old\n');
  await programs.ok(`mts mirror --rewind ${time} u/tenant u/tenant`);
  expect((await s3.listObjectsV2({ Bucket })).KeyCount).toBe(1);
});
