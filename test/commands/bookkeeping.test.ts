/**
 * Commands must not mistake folder objects (keys that end in a slash), recorded backup times or metadata files for user
 * data, and must not lose them.
 * @module-tag long
 */
import { execSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { brotliCompressSync, gzipSync } from 'node:zlib';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';

import { ended, Harness, type Ended } from '../support/clients/cp-harness.js';

let harness: Harness;

const sh = (script: string): string => execSync(script, { cwd: harness.folder, encoding: 'utf8' }).trim();
const mts = (line: string): Promise<Ended> => harness.run(...line.split(' '));
const lines = async (line: string): Promise<string[]> => (await mts(line)).stdout.split('\n').slice(0, -1);

/** A time after all earlier changes and before all later ones, even for the coarse clock of a file system. */
async function instant(): Promise<string> {
  await sleep(30);
  const time = new Date().toISOString();
  await sleep(30);
  return time;
}

beforeAll(async () => void (harness = await Harness.start()));
afterAll(() => harness[Symbol.asyncDispose]());
beforeEach(() => void sh('rm -rf ./*'));

describe('folder objects', () => {
  let cutoff: string;
  beforeAll(async () => {
    for (const key of ['d/', 'd/a/', 'd/empty/']) await harness.put(key, '');
    await harness.put('d/a/old', 'x');
    cutoff = await instant();
    await harness.put('d/a/new', 'x');
  });

  it.each(['ls', 'ls -r', 'ls --versions', 'tree'])(
    'appear under the key `/` in a listing of the folder itself: `%s --json`',
    async (command) => {
      const { objects } = await mts(`${command} --json loc/bkt/d/a/`);
      expect(objects.map(({ key, type }) => [key, type])).toEqual([
        ['/', 'folder'],
        ['new', 'file'],
        ['old', 'file'],
      ]);
    },
  );

  it('are not counted by du', async () => {
    expect(await lines('du -r loc/bkt/d')).toEqual([
      '2B\t2 objects\tbkt/d/a',
      '0B\t0 objects\tbkt/d/empty',
      '2B\t2 objects\tbkt/d',
    ]);
  });

  it('are selected by an age filter only if no object is below them', async () => {
    expect(await lines(`find loc/bkt/d --older-than ${cutoff}`)).toEqual(['loc/bkt/d/a/old', 'loc/bkt/d/empty/']);
    expect(await lines(`find loc/bkt/d --older-than ${cutoff} --exclude a/???`)).toEqual([]);
    expect(await mts(`rm --older-than ${cutoff} loc/bkt/d/a/`)).toMatchObject({ code: 1, stdout: '' });
  });

  it('are passed to find --exec only if the folder is empty, so that the command cannot reach contents that do not match', async () => {
    const { stdout } = await harness.run('find', 'loc/bkt/d', '--smaller', '1B', '--exec', 'echo {}');
    expect(stdout).toBe('loc/bkt/d/empty/\n');
  });
});

describe('a backup in a local backup directory', () => {
  const TIDY = 'find old -mindepth 1 -empty -delete';
  const files = (): string => sh('find old -name .mts-metadata -prune -o -type f -print | LC_ALL=C sort | xargs');

  async function backUp(directory: string, name: string): Promise<void> {
    sh(`mkdir -p s t/d; echo x > s/other; echo text > t/d/${name}; touch -d 2001-01-01 t/d/${name} t/d t`);
    expect((await mts(`mirror --preserve --remove --backup-dir ./old/${directory} s t`)).code).toBe(0);
  }

  it.each([
    TIDY,
    'chmod -R go-rwx old',
    'cp -a old copy; rm -r old; mv copy old',
    'tar cf all.tar old; rm -r old; tar xf all.tar',
  ])(
    'is still selected by its backup time in `rm --older-than` after the directory was tidied, copied or archived: `%s`',
    async (tidying) => {
      await backUp('all', 'first');
      const cutoff = await instant();
      await backUp('all', 'second');
      sh(tidying);
      await mts(`rm -r --force --older-than ${cutoff} old/`);
      expect(files()).toBe('old/all/d/second');
    },
  );

  it.each(['mv -r', 'cp -r', 'mirror'])(
    'keeps its age when `%s --preserve` moves or copies its directory',
    async (command) => {
      await backUp('all', 'first');
      const cutoff = await instant();
      await backUp('all', 'second');
      expect((await mts(`${command} --preserve old/ ./moved/`)).code).toBe(0);
      sh('rm -rf old; mv moved old');
      await mts(`rm -r --force --older-than ${cutoff} old/`);
      expect(files()).toBe('old/all/d/second');
    },
  );

  it("does not make a file of a newer backup count as old if that file is moved into the older backup's directory", async () => {
    await backUp('monday', 'first');
    const cutoff = await instant();
    await backUp('tuesday', 'second');
    sh('mv old/tuesday/d/second old/monday/d/');
    await mts(`rm -r --force --older-than ${cutoff} old/`);
    expect(files()).toBe('old/monday/d/second');
  });

  it('leaves only empty directories once it is pruned', async () => {
    await backUp('monday', 'first');
    await mts(`rm -r --force --older-than ${await instant()} old/`);
    expect(sh(`${TIDY}; ls -A old`)).toBe('');
  });

  it('is selected by its backup time in find, and the files that record this time are hidden from ls and du', async () => {
    await backUp('monday', 'first');
    expect(await lines('find old/monday --older-than 90d')).toEqual([]);
    expect((await mts('ls -r --json old')).objects.map(({ key }) => key)).toEqual(['monday/d/first']);
    expect((await mts('du --json old')).objects).toMatchObject([{ size: 5, objects: 1 }]);
  });

  it('is removed completely by a mirror that does not exclude it', async () => {
    await backUp('monday', 'first');
    await mts('mirror --remove s old');
    expect(sh('ls -A old')).toBe('other');
  });

  it('that release 0.5.0 made, and marked with an empty .mts-backup directory, is pruned by the time of the backup and can be restored', async () => {
    const backUpAsReleased = (day: string): string =>
      sh(
        `mkdir -p old/${day}/.mts-metadata/.mts-backup old/${day}/d; cd old/${day}/d; echo ${day} > a; touch -d 2001-01-01 a`,
      );
    backUpAsReleased('monday');
    const cutoff = await instant();
    backUpAsReleased('tuesday');
    for (const tidying of [TIDY, 'true']) {
      await mts(`rm -r --force --older-than ${cutoff} old/`);
      sh(tidying);
    }
    expect([files(), sh('ls old')]).toEqual(['old/tuesday/d/a', 'tuesday']);
    await mts('mirror --preserve old/tuesday ./restored/');
    expect(sh('ls -A restored; cat restored/d/a; date -r restored/d/a +%Y')).toBe('d\ntuesday\n2001');
  });
});

describe('a metadata file', () => {
  const text = Buffer.from('the original text');
  const headersAfter = async (content: Buffer, headers: Record<string, string>, edit: () => unknown) => {
    await harness.put('site/page', content, { 'x-amz-meta-author': 'ada', ...headers });
    await mts('cp -r --metadata-files loc/bkt/site/ ./site/');
    edit();
    expect((await mts('cp site/page loc/bkt/edited')).code).toBe(0);
    const found = (await harness.s3.head('bkt', 'edited')).headers;
    expect(found['x-amz-meta-author']).toBe('ada');
    return Object.keys(headers).map((name) => found[name]);
  };
  const write = (content: Buffer) => () => sh(`echo ${content.toString('base64')} | base64 -d > site/page`);

  it.each([
    ['gzip', 'plain text', gzipSync(text), write(text), undefined],
    ['gzip', 'text of the same size', gzipSync(text), write(Buffer.alloc(gzipSync(text).length, 'x')), undefined],
    ['br', 'plain text', brotliCompressSync(text), write(text), undefined],
    ['gzip', 'other compressed text', gzipSync(text), write(gzipSync('edited')), 'gzip'],
    ['gzip', 'the same mislabelled text', text, write(text), 'gzip'],
  ])(
    'sets the stored Content-Encoding %s on a file that now holds %s only if the content is still encoded',
    async (encoding, _name, content, edit, expected) => {
      expect(await headersAfter(content, { 'content-encoding': encoding }, edit)).toEqual([expected]);
    },
  );

  it('gives an edited file neither the checksum nor the time of its earlier content', async () => {
    const headers = {
      'x-amz-meta-md5chksum': createHash('md5').update(text).digest('base64'),
      'x-amz-meta-mtime': '1000000000',
      'x-amz-meta-mc-attrs': 'gid:0/mode:33188/mtime:1000000000#0/uid:0',
    };
    expect(await headersAfter(text, headers, () => sh('touch site/page'))).toEqual(Object.values(headers));
    expect(await headersAfter(text, headers, write(Buffer.from('edited')))).toEqual([
      undefined,
      undefined,
      'gid:0/mode:33188/uid:0',
    ]);
  });

  it.each([
    [gzipSync(text), 'gzip'],
    [text, undefined],
  ])(
    'that release 0.5.0 wrote, without a checksum, sets its Content-Encoding only if the content is still encoded (%#)',
    async (content, expected) => {
      const edit = (): void => {
        const headers = { 'content-encoding': 'gzip', 'x-amz-meta-author': 'ada' };
        harness.file('site/.mts-metadata/page', JSON.stringify({ version: 1, headers, tags: {} }));
        write(content)();
      };
      expect(await headersAfter(text, { 'content-encoding': 'gzip' }, edit)).toEqual([expected]);
    },
  );
});

describe('a user who may not read tags', () => {
  const asUser = (line: string): Promise<Ended> =>
    ended(harness.spawn(line.split(' '), { MC_HOST_user: harness.server.url.replace('://', '://user:user12345@') }));

  beforeAll(async () => {
    const Action = ['s3:GetObject', 's3:DeleteObject', 's3:ListBucket', 's3:GetBucketLocation'];
    const Statement = [{ Effect: 'Allow', Resource: ['arn:aws:s3:::*'], Action }];
    harness.file('policy.json', JSON.stringify({ Version: '2012-10-17', Statement }));
    await mts('admin policy create loc untagged policy.json');
    await mts('admin user add loc user user12345');
    await mts('admin policy attach loc untagged --user user');
    await harness.put('tagged/a', 'text', { 'x-amz-tagging': 'team=web', 'x-amz-meta-author': 'ada' });
  });

  it.each([
    'mirror user/bkt/tagged loc/bkt/mirrored',
    'cp -r --preserve user/bkt/tagged/ loc/bkt/preserved/',
    'mirror --metadata-files user/bkt/tagged ./downloaded/',
  ])('can run `%s`, and gets a warning that names the missing permission', async (line) => {
    expect(await asUser(line)).toMatchObject({
      code: 0,
      stderr: expect.stringContaining('s3:GetObjectTagging') as string,
    });
    expect((await mts(`cat ${line.split(' ').at(-1)?.replace(/\/?$/, '/a')}`)).stdout).toBe('text');
  });

  it('cannot move a tagged object, because the move would lose its tags', async () => {
    expect(await asUser('mv user/bkt/tagged/a loc/bkt/moved')).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('s3:GetObjectTagging') as string,
    });
    expect(await harness.keys('bkt', 'tagged/')).toEqual(['tagged/a']);
  });

  it('can find objects by their metadata', async () => {
    expect(await asUser('find user/bkt/tagged --metadata author=ada')).toMatchObject({
      code: 0,
      stdout: 'user/bkt/tagged/a\n',
    });
  });
});

describe('the hint for a path that is only the beginning of object names', () => {
  async function followHint(...words: string[]): Promise<void> {
    const { code, stderr } = await harness.run(...words);
    const [, command] = /run `mts (.*)`/.exec(stderr) ?? [];
    expect([code, command], stderr).toEqual([1, expect.any(String)]);
    expect(await harness.run(...sh(`printf '%s\\n' ${command}`).split('\n'))).toMatchObject({ code: 0 });
  }

  it.each(['db-', "it's [1] {a,b}?"])(
    'gives a command that removes the objects that start with `%s`, under the same conditions',
    async (start) => {
      const key = (name: string): string => `hint/${start.length}/${name}`;
      const others = [`${start.slice(0, -1)}_1`, `sub/${start}1`, `${start}.keep`].map(key);
      for (const each of [...others, key(`${start}1`), key(`${start}2/x`)]) await harness.put(each, 'x');
      await harness.put(key(`${start}2/`), '');
      const cutoff = await instant();
      await harness.put(key(`${start}3`), 'x');
      await followHint('rm', '-r', '--force', '--exclude', '*.keep', '--older-than', cutoff, `loc/bkt/${key(start)}`);
      expect(await harness.keys('bkt', key(''))).toEqual([...others, key(`${start}3`)].sort());
    },
  );

  it('gives a command that moves the objects that start with that path', async () => {
    for (const key of ['inbox/db-1', 'inbox/other']) await harness.put(key, 'x');
    await followHint('mv', '-r', 'loc/bkt/inbox/db-', 'loc/bkt/inbox-done/');
    expect((await harness.keys('bkt', 'inbox')).sort()).toEqual(['inbox-done/db-1', 'inbox/other']);
  });
});
