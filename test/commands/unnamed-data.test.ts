/**
 * Commands change only what their arguments and filters name.
 * @module-tag long
 */
import { execSync } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, beforeEach, expect, it, onTestFinished } from 'vitest';

import { startServer } from '../../src/server/main/index.js';
import { Programs, sdkOf } from '../support/backups/programs.js';
import { Harness, type Ended } from '../support/clients/cp-harness.js';
import { until } from '../support/wait.js';

let harness: Harness;

const sh = (script: string): string => execSync(script, { cwd: harness.folder, encoding: 'utf8' }).trim();
const mts = (line: string): Promise<Ended> => harness.run(...line.split(' '));
const files = (): string => sh('find s t -type f | LC_ALL=C sort | xargs');

beforeAll(async () => void (harness = await Harness.start()));
afterAll(() => harness[Symbol.asyncDispose]());
beforeEach(() => {
  sh(
    'rm -rf ./*; mkdir -p s t/keep; echo new > s/a; echo only > t/keep/a.jpg; : > empty; echo "./keep/**" > dot; ln -s t link',
  );
});

it.each([
  ['rm -r --force t --exclude keep/', "--exclude 'keep/*'"],
  ['rm -r --force t --exclude /keep/**', "--exclude 'keep/**'"],
  ['rm -r --force t --exclude t/keep/*', "--exclude 'keep/*'"],
  ['rm -r --force t --exclude *.{jpg,png}', "--exclude '*.jpg' --exclude '*.png'"],
  ['rm -r --force t --exclude keep', "--exclude 'keep/*'"],
  ['rm -r --force t --exclude */', "--exclude '*/*'"],
  ['rm -r --force t --exclude **/keep/**', "--filter '- keep/**'"],
  ['mirror --remove s t --min-size 5B', 'is empty'],
  ['rm -r --force t --exclude-from dot', "'/keep/**'"],
  ['rm -r --force t --filter-from empty', 'no rule'],
  ['rm -r --force t --max-size 100', '100B'],
  ['rm -r --force --older-than 0s link/', 'symbolic link'],
  ['rm -r --force loc/bkt/dir/*', "--include '*'"],
  ['rb --force link/', 'symbolic link'],
  ['mv -r link s/', 'symbolic link'],
  ['mv -r t/ link/keep/', 'subdirectories'],
  ['mirror --remove link/keep t', 'subdirectories'],
  ['mirror --remove s t --exclude keep', "--exclude 'keep/*'"],
  ['mirror --remove s t --exclude-from empty', 'no rule'],
  ['mirror --remove s t --exclude a', 'is empty'],
  ['mirror --remove --rewind 1h loc/bkt t', 'versioning'],
  ['mirror --delete s t', '--remove'],
  ['cat --bwlimit 1M s/a', '--limit-download'],
  ['sync s t', 'mts mirror'],
  ['ls loc:bkt', '`loc/bkt`'],
  ['ls s3://bkt/a', '`ALIAS/bkt/a`'],
])(
  "a command line that would not do what it appears to, such as one in another tool's syntax, is refused with a hint: `%s`",
  async (line, hint) => {
    expect(await mts(line)).toMatchObject({ code: 1, stderr: expect.stringContaining(hint) as string });
    expect(sh('cat link/keep/a.jpg')).toBe('only');
  },
);

it("rm resolves .. after a symbolic link from the link's destination, as the kernel does", async () => {
  sh('ln -s ../t/keep s/inner; echo x > t/a');
  await mts('rm s/inner/../a');
  expect(files()).toBe('s/a t/keep/a.jpg');
});

it('mts writes through no link in the target, and keeps a replaced link in the backup directory', async () => {
  sh('ln -s keep/a.jpg t/a');
  await mts('mirror --overwrite --backup-dir ./old s t');
  sh('mkdir s/d; echo new > s/d/a.jpg; ln -s keep t/d');
  expect((await mts('cp -r s/ t')).stderr).toContain('nothing is written through it');
  expect(sh('cat t/a t/keep/a.jpg; readlink old/a')).toBe('new\nonly\nkeep/a.jpg');
});

it('prunes a local backup by the time of the backup, not by the modification time of its files', async () => {
  sh('echo old > t/a; touch -d 2001-01-01 t/a t/keep/a.jpg');
  await mts('mirror --overwrite --remove --backup-dir ./old s t');
  await mts('rm -r --force --older-than 90d old/');
  expect(sh('cat old/a old/keep/a.jpg')).toBe('old\nonly');
  await mts('rm -r --force --older-than 0s old/');
  expect(sh('find old -type f')).toBe('');
});

it('cp --files-from0 fails for a name that is not UTF-8, and still copies the other names in the list', async () => {
  sh(String.raw`touch "s/$(printf 'b\377')"; cd s; find . -type f -print0 > ../list`);
  expect(await mts('cp -r --files-from0 list s/ t')).toMatchObject({
    code: 1,
    stderr: expect.stringContaining('UTF-8') as string,
  });
  expect(sh('cat t/a')).toBe('new');
});

it('--update replaces only older files and objects', async () => {
  sh('echo new > s/b; echo older > t/a; echo newer > t/b; touch -d 2001-01-01 t/a; touch -d 2002-01-01 s/*');
  await mts('cp -r -a t/ loc/bkt/update/');
  await mts('mirror --update s t');
  await mts('mv -r --update s/ loc/bkt/update/');
  expect([sh('cat t/a t/b; ls s'), (await mts('cat loc/bkt/update/a loc/bkt/update/b')).stdout]).toEqual([
    'new\nnewer\nb',
    'new\nnewer\n',
  ]);
});

it('cp --rewind restores a deleted folder without its similarly named siblings, and its retry command has an absolute time', async () => {
  const { s3 } = harness;
  await s3.createBucket('homes');
  await s3.setVersioning('homes', 'Enabled');
  for (const key of ['user/a', 'user/keep', 'users/a']) await s3.put('homes', key, Buffer.from(key));
  sh('mkdir -p out/keep');
  expect((await mts('cp -r --rewind 0s loc/homes/user/ out')).stderr).toMatch(/mts cp .*--rewind \d{4}-\S+Z /);
  const time = new Date().toISOString();
  await sleep(5);
  for (const code of [0, 1]) expect((await mts('rm -r --force loc/homes/user')).code).toBe(code);
  await mts(`cp -r --rewind ${time} loc/homes/user s`);
  expect([files(), await harness.keys('homes')]).toEqual(['s/a s/user/a s/user/keep t/keep/a.jpg', ['users/a']]);
  expect((await mts('undo --dry-run loc/homes/user/a')).stdout).toMatch(/^DRYRUN/);
});

it("an object's only version survives a repeated undo --action DELETE, and a mirror --rewind to a time before it existed", async () => {
  const { s3 } = harness;
  await s3.createBucket('single');
  await s3.setVersioning('single', 'Enabled');
  await s3.put('single', 'a', Buffer.from('a'));
  await s3.delete('single', 'a');
  for (const code of [0, 1]) expect((await mts('undo --action DELETE loc/single/a')).code).toBe(code);
  expect((await mts('mirror --rewind 1h loc/single loc/single')).stderr).toContain('had no matching objects at');
  expect(await harness.keys('single')).toEqual(['a']);
});

it('rm --versions --non-current keeps the delete marker that hides a locked version, which cannot be removed', async () => {
  const { s3 } = harness;
  await s3.createBucket('locked', { withLock: true });
  for (const hold of ['ON', 'OFF']) {
    await s3.put('locked', hold, Buffer.from('x'), { headers: { 'x-amz-object-lock-legal-hold': hold } });
    await s3.delete('locked', hold);
  }
  expect((await mts('rm -r --force --versions --non-current loc/locked')).code).toBe(1);
  expect((await s3.listVersions('locked')).entries.map(({ key }) => key)).toEqual(['ON', 'ON']);
});

it(
  'rm --versions removes all versions and delete markers even if they fill more than one listing page',
  { tags: ['soak'] },
  async () => {
    const { s3 } = harness;
    await s3.createBucket('many');
    await s3.setVersioning('many', 'Enabled');
    const items = Array.from({ length: 340 }, (_, index) => ({ key: `k${index}` }));
    for (const { key } of [...items, ...items]) await s3.put('many', key, new Uint8Array());
    await s3.deleteMany('many', items);
    expect((await mts('rm -r --force --versions --json loc/many')).objects).toHaveLength(1020);
    expect((await s3.listVersions('many')).entries).toEqual([]);
  },
);

it('mirror --metadata-files updates and removes metadata files with their objects, and cp refuses a metadata file that sets x-amz-acl', async () => {
  const mirror = (): Promise<Ended> => mts('mirror --metadata-files --overwrite --remove loc/bkt/site t');
  for (const key of ['site/a', 'site/d/b']) await harness.put(key, 'x');
  await mirror();
  await harness.put('site/a', 'x', { 'content-type': 'text/html' });
  await harness.s3.delete('bkt', 'site/d/b');
  await mirror();
  expect(sh('ls t; cat t/.mts-metadata/*')).toBe('a\n{"version":1,"headers":{"content-type":"text/html"},"tags":{}}');
  sh('chmod 600 t/a');
  await mts('cp -a t/a ./s/');
  await mts('cp -a s/a loc/bkt/private');
  expect((await harness.s3.head('bkt', 'private')).headers).toMatchObject({
    'content-type': 'text/html',
    'x-amz-meta-mc-attrs': expect.stringContaining(`mode:${0o100_600}`) as string,
  });
  sh('sed -i s/content-type/x-amz-acl/ t/.mts-metadata/a');
  expect(await mts('cp t/a loc/bkt/')).toMatchObject({
    code: 1,
    stderr: expect.stringContaining('x-amz-acl') as string,
  });
});

it('mv --links fails instead of replacing the file x with the link x.rclonelink, also in a second run', async () => {
  for (const key of ['twins/x', 'twins/x.rclonelink']) await harness.put(key, 'data');
  for (let run = 0; run < 2; run++) expect((await mts('mv -r --links loc/bkt/twins/ t')).code).toBe(1);
  expect(sh('cat t/x')).toBe('data');
});

it('mirror -a stores the folder object of a directory with mode 700 before it uploads the files in it', async () => {
  sh('chmod 700 t/keep; head -c 10000000 /dev/zero > t/slow');
  const child = harness.spawn(['mirror', '-a', '--limit-upload', '100KiB', 't', 'loc/bkt/killed']);
  onTestFinished(() => void child.kill('SIGKILL'));
  await until(async () => (await harness.keys()).includes('killed/keep/a.jpg'));
  expect(await harness.keys()).toContain('killed/keep/');
});

it('mirror --backup-dir backs up an object whose metadata alone is replaced, with its old metadata', async () => {
  await harness.put('from/a', 'x');
  await harness.put('to/a', 'x', { 'content-type': 'text/html' });
  await mts('mirror -a --overwrite --backup-dir loc/bkt/kept loc/bkt/from loc/bkt/to');
  expect((await harness.s3.head('bkt', 'kept/a')).contentType).toBe('text/html');
});

it('rescue cp replaces a file that has the right size and time, but not the content', async () => {
  const server = await startServer({ drives: [harness.path('drive')] });
  const s3 = sdkOf(server);
  await s3.createBucket({ Bucket: 'saved' });
  for (const Key of ['a', 'b']) await s3.putObject({ Bucket: 'saved', Key, Body: 'content' });
  await server.close();
  await mts('rescue cp ./drive saved ./out');
  const inode = sh('head -c 7 /dev/zero > zeros; touch -r out/a zeros; mv zeros out/a; ls -i out/b');
  await mts('rescue cp ./drive saved ./out');
  expect([sh('cat out/a'), sh('ls -i out/b')]).toEqual(['content', inode]);
});

it('mirror encrypts a backup with the SSE-C key of its target, and diff --download compares it using that key', async () => {
  sh(
    'mkdir certs; openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=test -keyout certs/private.key -out certs/public.crt 2>&1',
  );
  const server = await startServer({ drives: 1, certsDir: harness.path('certs') });
  onTestFinished(() => server.close());
  using programs = new Programs({ tls: server }, { env: { MTS_INSECURE: '1' } });
  const [s, t, key] = [harness.path('s'), harness.path('t'), 'ab'.repeat(32)];
  await programs.ok('mts mb tls/bkt');
  for (const source of [s, t])
    await programs.ok(`mts mirror --remove --backup-dir tls/bkt/old --enc-c tls/bkt/now=${key} ${source} tls/bkt/now`);
  await programs.ok(`mts diff --download --enc-c tls/bkt/old=${key} ${s} tls/bkt/old`);
  expect((await programs.run('mts', 'cat', 'tls/bkt/old/a')).code).toBe(1);
});
