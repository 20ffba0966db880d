/**
 * A restored tree equals the original, as rsync compares them.
 * @module-tag system
 */
import { afterAll, beforeAll, expect, it } from 'vitest';

import { startServer, type RunningServer } from '../../../src/server/main/index.js';
import { COLLEAGUE, Programs, sdkOf, TEAM, USER } from '../../support/backups/programs.js';
import { sampled, scaled } from '../../support/soak.js';

const TREE = `
  mkdir -p home/ada/.ssh home/ada/empty home/ada/sealed home/team/a/b
  for name in ada/.ssh/key ada/notes ada/sealed/file ada/tool team/a/b/c; do echo $name > home/$name; done
  ln -s notes home/ada/link; ln -s ../team home/ada/team; ln -s /missing home/broken
  find home -exec touch -h -d '2020-01-02 03:04:05.999999999' {} +; touch -d 1965-01-01 home/ada/notes`;
const MODES =
  'chmod 750 home; chmod 700 home/ada/.ssh; chmod 555 home/ada/sealed; chmod 4755 home/ada/tool; chmod 2775 home/team';
const OWNERS = `chown -hR ${USER}:${USER} home/ada; chown -hR ${COLLEAGUE}:${TEAM} home/team home/broken`;
const CHANGES = `
  cd home/ada; chmod 600 notes; chmod 711 empty; rm link tool team; echo file > link; ln -s notes tool; mkdir team; echo x > team/x
  chmod 755 sealed; mv sealed/file sealed/renamed; chmod 555 sealed; mv ../team/a ../team/z; ln -s z ../team/a`;

let server: RunningServer;

beforeAll(async () => {
  server = await startServer({ drives: 1 });
  using programs = new Programs({ s3: server });
  await programs.ok('mts mb s3/bkt');
});
afterAll(() => server.close());

const differences = (programs: Programs, copy: string): Promise<string> =>
  programs.shell(`rsync -naci --delete home/ ${copy}/`);

it.each(sampled(['root'], ['user']))('mirror restores a tree and its later changes as %s', async (who) => {
  using programs = new Programs({ s3: server }, { isUnprivileged: who === 'user' });
  const mirror = (from: string, to: string) =>
    programs.ok(`mts mirror -a --links --overwrite --remove --json ${from} ${to}`);
  const routes = [
    ['home', `s3/bkt/${who}`],
    [`s3/bkt/${who}`, './restored'],
    ['home', './local'],
  ] as const;
  for (const script of [[TREE, who === 'root' ? OWNERS : '', MODES].join('\n'), CHANGES]) {
    await programs.shell(script);
    for (const [from, to] of routes) expect((await mirror(from, to)).stderr).toBe('');
    expect([await differences(programs, 'restored'), await differences(programs, 'local')]).toEqual(['', '']);
  }
  for (const [from, to] of routes) expect((await mirror(from, to)).objects).toMatchObject([{ total: 0 }]);
  await programs.ok(`mts diff --links --download home s3/bkt/${who}`);
});

it(
  'cp, mirror and mv with -a preserve a directory tree and its attributes through two servers and back',
  { tags: ['soak'] },
  async () => {
    using programs = new Programs({ s3: server, far: server });
    await programs.shell([TREE, OWNERS, MODES, 'mkdir -m 700 out'].join('\n'));
    await programs.ok('mts cp -r -a --links home s3/bkt/cp/');
    await programs.ok('mts mirror -a s3/bkt/cp/home far/bkt/second/home');
    await programs.ok('mts mv -r -a --links far/bkt/second/home out/');
    await programs.ok('mts mv -r -a --links out/home/ ./moved/');
    expect(await differences(programs, 'moved')).toBe('');
    expect(await programs.shell('stat -c %a out; find out ! -type d')).toBe('700\n');
  },
);

it('mts restores the files and links of an rclone backup', async () => {
  using programs = new Programs({ s3: server });
  await programs.shell([TREE, OWNERS, MODES].join('\n'));
  await programs.ok('rclone copy --metadata --links home s3:bkt/rclone');
  await programs.ok('mts mirror -a --links s3/bkt/rclone ./restored');
  // rclone stores nothing about directories.
  expect((await differences(programs, 'restored')).replace(/^.d.*\n/gm, '')).toBe('');
});

it('mirror -a sets the mode of a directory that a killed restore left unfinished, and keeps the mode of other existing directories without --overwrite', async () => {
  using programs = new Programs({});
  await programs.shell(
    'mkdir -p home/a home/b out/a out/b; touch home/a/f home/b/f; chmod 1700 out/a; chmod 700 out out/b',
  );
  await programs.ok('mts mirror -a home out');
  expect(await programs.shell('stat -c %a out out/a out/b')).toBe('700\n755\n700\n');
  await programs.ok('mts cp -r -a home/ out');
  expect(await programs.shell('stat -c %a out out/b')).toBe('700\n755\n');
});

it('--one-file-system neither copies nor removes below a mount point', async () => {
  using programs = new Programs({});
  await programs.shell('mkdir -p home/mnt out/mnt; mount -t tmpfs tmpfs home/mnt; touch home/a home/mnt/b out/mnt/c');
  try {
    for (const command of ['cp -r', 'mirror --remove', 'diff --exit-code'])
      expect((await programs.ok(`mts ${command} -x home/ out`)).stderr).toBe('');
  } finally {
    await programs.shell('umount home/mnt');
  }
  expect(await programs.shell('find out -type f | sort')).toBe('out/a\nout/mnt/c\n');
});

it('mts reports what an ordinary user cannot read, and continues', async () => {
  using programs = new Programs({}, { isUnprivileged: true });
  await programs.shell(
    'mkdir -p data/a/b site; touch -d 2020-01-01 data/z site/z; ln -s ../data/a/b site/b; chmod 0 data/a',
  );
  for (const line of [
    'ls -r data',
    'find data',
    'du data',
    'cp -r --older-than 1d data ./out/',
    'mirror -L site ./out/',
  ]) {
    const { code, stdout, stderr } = await programs.run('mts', ...line.split(' '));
    expect([code, /z\b|1 object/.test(stdout), stderr], line).toEqual([
      1,
      true,
      expect.stringContaining('permissions'),
    ]);
  }
});

/** Each script starts with `home` backed up to `$B/now`, and leaves a copy of its private file in `$B/copy`. */
const CHAINS = {
  'a backup directory': 'rm -r home/private; mts mirror -a --remove --backup-dir $B/copy home $B/now',
  'a local backup directory':
    'cp -a home now; rm -r home/private; mts mirror -a --remove --backup-dir ./old home now; mts mirror -a old $B/copy',
  'a filtered copy': 'mts mirror -a --min-size 1B $B/now $B/copy',
  'a filtered copy of versions': 'mts mirror --versions --include */file $B/now $B/copy',
  'filtered removals':
    'mts mv -r --exclude */file $B/now/ $B/x/; mts rm -r --force --exclude */file $B/now/; mts mv -r -a --include */file $B/now/ $B/copy/',
  'metadata files': 'mts mirror -a --metadata-files $B/now ./dir; mts mirror -a dir $B/copy',
  'a lost folder object': 'mts mirror -a $B/now $B/copy; mts rm $B/copy/private/',
};

it.each(Object.entries(CHAINS).slice(0, scaled(3, Infinity)))(
  'a directory with mode 700 is restored with that mode after its backup has passed through %s',
  async (name, script) => {
    using programs = new Programs({ s3: server });
    const [s3, Bucket] = [sdkOf(server), name.replaceAll(' ', '-')];
    await s3.createBucket({ Bucket, ObjectLockEnabledForBucket: true });
    await programs.shell(
      'mkdir -p home/private; echo x | tee home/a home/private/file; chmod 750 home; chmod 700 home/private',
    );
    for (const line of `mts mirror -a home $B/now; ${script}; mts mirror -a $B/copy ./out`.split('; '))
      await programs.ok(line.replaceAll('$B', `s3/${Bucket}`));
    expect(await programs.shell('stat -c %a out out/private out/private/file')).toBe('750\n700\n644\n');
  },
);

it('mirror -a without --links removes neither a stored nor a local link, and restores a stored link as a plain file with mode 644', async () => {
  using programs = new Programs({ s3: server });
  await programs.shell('mkdir home; touch home/a; ln -s /missing home/broken');
  for (const flag of ['--links', '--remove']) await programs.ok(`mts mirror -a ${flag} home s3/bkt/forgotten`);
  await programs.shell('ln -sf a home/broken');
  expect((await programs.ok('mts mirror -a --remove s3/bkt/forgotten home')).stderr).toContain('--links');
  expect(await programs.shell('readlink home/broken; stat -c %a home/broken.rclonelink')).toBe('a\n644\n');
});
