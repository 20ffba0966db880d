// @module-tag long
/** Without a flag that asks for it, no command loses data, prints a secret or reports a false success. */
import { existsSync, mkdirSync, readFileSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';

import { ended, Harness, type Ended } from '../support/clients/cp-harness.js';
import { versionsIn } from '../support/clients/tiers.js';
import { ACCESS_KEY, SECRET_KEY } from '../support/servers/server-process.js';
import { Proxy, type Rule } from '../support/transfers/proxy.js';
import { until } from '../support/wait.js';

let harness: Harness;
beforeAll(async () => {
  harness = await Harness.start({ accessKey: ACCESS_KEY, secretKey: SECRET_KEY });
  await harness.s3.createBucket('kept');
  await harness.s3.setVersioning('kept', 'Enabled');
});
afterAll(async () => harness[Symbol.asyncDispose]());

const containing = (text: string): string => expect.stringContaining(text) as string;
const mts = (line: string): Promise<Ended> => harness.run(...line.split(' '));
const textOf = async (key: string, bucket = 'bkt'): Promise<string> => String(await harness.bytes(key, bucket));

function withInput(line: string, input: string, env: Record<string, string> = {}): Promise<Ended> {
  const child = harness.spawn(line.split(' '), env, 'pipe');
  child.stdin?.end(input);
  return ended(child);
}

/**
 * Adds a user who is allowed only these actions, and returns the environment variable that defines the alias `user`.
 */
async function userWith(name: string, ...Action: string[]): Promise<Record<string, string>> {
  const Statement = [{ Effect: 'Allow', Action, Resource: ['arn:aws:s3:::*'] }];
  harness.file(`${name}.json`, JSON.stringify({ Version: '2012-10-17', Statement }));
  await mts(`admin user add loc ${name} ${name}-secret`);
  await mts(`admin policy create loc ${name} ${name}.json`);
  await mts(`admin policy attach loc ${name} --user ${name}`);
  return { MC_HOST_user: harness.server.url.replace('//', `//${name}:${name}-secret@`) };
}

/**
 * Returns the environment variable that defines the alias `via`, whose requests go through a proxy that applies `rule`.
 */
async function through(rule: Rule): Promise<Record<string, string>> {
  const { port, accessKey, secretKey } = harness.server;
  const proxy = new Proxy(port, false, rule);
  onTestFinished(() => proxy.close());
  return { MC_HOST_via: (await proxy.listen()).replace('//', `//${accessKey}:${secretKey}@`) };
}

describe('a server that reports SSE-S3 for an object, but refuses that header', () => {
  const SSE = 'x-amz-server-side-encryption';
  const posingAs = (server: string): Promise<Record<string, string>> =>
    through(() => ({
      editResponse: ({ headers }) => {
        delete headers['x-mts-server'];
        Object.assign(headers, { server, [SSE]: 'AES256' });
      },
    }));

  it('gets the copy without the header if it is Amazon S3, which encrypts every object', async () => {
    await harness.put('amazon', 'a');
    const via = await posingAs('AmazonS3');
    for (const line of ['cp via/bkt/amazon loc/bkt/down', 'mv via/bkt/amazon via/bkt/within'])
      expect(await withInput(line, '', via), line).toMatchObject({ code: 0, stderr: '' });
  });

  it('gets no unencrypted copy if it is not Amazon S3, so a move fails and keeps its source', async () => {
    await harness.put('sealed', 'a');
    const result = await withInput('mv via/bkt/sealed via/bkt/sealed-copy', '', await posingAs('mts'));
    expect(result).toMatchObject({ code: 1, stderr: containing('--enc-s3 via/bkt') });
    expect(await harness.keys('bkt', 'sealed')).toEqual(['sealed']);
  });
});

describe('undo in a script', () => {
  const countOf = async (key: string): Promise<number> => (await versionsIn(harness.s3, 'kept', key)).length;

  it('restores a deleted object, and does not delete it when it runs again', async () => {
    await harness.s3.put('kept', 'report', Buffer.from('a'));
    await harness.s3.delete('kept', 'report');
    expect(await mts('undo loc/kept/report')).toMatchObject({ code: 0, stderr: '' });
    for (const flags of ['', '--last 1 ', '--dry-run '])
      expect(await mts(`undo ${flags}loc/kept/report`)).toMatchObject({ code: 1, stderr: containing('--action PUT') });
    expect(await textOf('report', 'kept')).toBe('a');
    expect(await mts('undo --action PUT loc/kept/report')).toMatchObject({ code: 0 });
    expect(await countOf('report')).toBe(0);
  });

  it('needs --force if --last would remove both a delete marker and the version that it hides', async () => {
    await harness.s3.put('kept', 'below', Buffer.from('a'));
    await harness.s3.delete('kept', 'below');
    expect(await mts('undo --last 2 loc/kept/below')).toMatchObject({ code: 1, stderr: containing('Add --force') });
    expect(await countOf('below')).toBe(2);
    expect(await mts('undo --last 2 --force loc/kept/below')).toMatchObject({ code: 0 });
    expect(await countOf('below')).toBe(0);
  });
});

describe('empty standard input', () => {
  /** Runs the command that the error message suggests. */
  function follow(stderr: string): Promise<Ended> {
    harness.file('temporary', '');
    return mts(/`mts (cp [^`]*)`/.exec(stderr)?.[1]?.replace('"$(mktemp)"', 'temporary') ?? '');
  }

  it.each(['bkt', 'kept'])('does not make `mts pipe` overwrite a non-empty object in the bucket %s', async (bucket) => {
    await harness.s3.put(bucket, 'dump', Buffer.from('backup'));
    const fromPipe = await withInput(`pipe loc/${bucket}/dump`, '');
    for (const result of [
      fromPipe,
      await mts(`pipe loc/${bucket}/dump`),
      await mts(`pipe --dry-run loc/${bucket}/dump`),
    ])
      expect(result).toMatchObject({ code: 1, stderr: containing('Standard input is empty') });
    expect([await textOf('dump', bucket), (await harness.s3.listUploads(bucket)).entries]).toEqual(['backup', []]);
    expect(await follow(fromPipe.stderr)).toMatchObject({ code: 0 });
    expect(await textOf('dump', bucket)).toBe('');
  });

  it('does not make `mts pipe` overwrite a non-empty file', async () => {
    harness.file('dump.sql', 'backup');
    const { code, stderr } = await mts('pipe dump.sql');
    expect([code, readFileSync(harness.path('dump.sql'), 'utf8')]).toEqual([1, 'backup']);
    expect(await follow(stderr)).toMatchObject({ code: 0 });
    expect(readFileSync(harness.path('dump.sql'), 'utf8')).toBe('');
  });

  it('creates an empty object or file, also over an empty or a deleted one', async () => {
    await harness.s3.put('kept', 'deleted', Buffer.from('a'));
    await harness.s3.delete('kept', 'deleted');
    for (const target of ['loc/bkt/marker', 'loc/bkt/marker', 'loc/kept/deleted', 'marker', 'marker'])
      expect(await mts(`pipe ${target}`), target).toMatchObject({ code: 0, stderr: '' });
    expect(await withInput('pipe loc/bkt/marker', 'content')).toMatchObject({ code: 0 });
    expect(await textOf('marker')).toBe('content');
  });

  it('creates an object, but replaces none, for a user who may only write', async () => {
    const user = await userWith('writer', 's3:PutObject');
    await harness.put('unseen', 'backup');
    expect(await withInput('pipe user/bkt/unseen', '', user)).toMatchObject({ code: 1, stderr: containing('mts cp') });
    expect(await textOf('unseen')).toBe('backup');
    expect(await withInput('pipe user/bkt/unseen-new', '', user)).toMatchObject({ code: 0 });
  });

  it('replaces nothing on a server that denies HEAD and may ignore If-None-Match', async () => {
    await harness.put('other', 'backup');
    const via = await through(({ kind }) => ({
      ...(kind === 'head' && { respond: { status: 403, body: '' } }),
      editRequest: (_query, headers) => void delete headers['if-none-match'],
      editResponse: ({ headers }) => {
        delete headers['x-mts-server'];
        Object.assign(headers, { server: 'other', 'x-amz-request-id': 'tx1' });
      },
    }));
    expect(await withInput('pipe via/bkt/other', '', via)).toMatchObject({
      code: 1,
      stderr: containing('cannot be read'),
    });
    expect(await textOf('other')).toBe('backup');
  });

  it('does not reset the configuration of a server', async () => {
    await mts('admin config set loc api stale_uploads_expiry=13h');
    const { stdout: saved } = await mts('admin config export loc');
    expect(await withInput('admin config import loc', '\n')).toMatchObject({ code: 1, stderr: containing('empty') });
    expect((await mts('admin config get loc api')).stdout).toContain('stale_uploads_expiry=13h');
    expect(await withInput('admin config import loc', saved)).toMatchObject({ code: 0 });
  });
});

describe('the credentials of an alias', () => {
  const SECRET = 'holder-secret';
  const set = (name: string): Promise<Ended> => mts(`alias set --json ${name} ${harness.server.url} holder ${SECRET}`);
  const stored = async (name: string): Promise<unknown> =>
    (await mts(`alias export ${name}`)).objects[0]?.['secretKey'];
  beforeAll(() => userWith('holder', 's3:*'));

  it('are erased only by empty arguments', async () => {
    const { url } = harness.server;
    await set('mine');
    for (const input of ['', '\n\n', 'holder\n'])
      expect(await withInput(`alias set mine ${url}`, input), input).toMatchObject({ code: 1 });
    expect((await mts(`alias set mine ${url}`)).stderr).toContain(`mts alias set mine ${url} "" ""`);
    expect(await withInput(`alias set mine ${url}`, '', { MC_HOST_mine: url })).toMatchObject({ code: 1 });
    expect(await withInput('alias import mine', JSON.stringify({ url }))).toMatchObject({ code: 1 });
    expect(await stored('mine')).toBe(SECRET);
    expect(await harness.run('alias', 'set', 'mine', url, '', '')).toMatchObject({ code: 0 });
    expect(await stored('mine')).toBe('');
  });

  it('may be omitted for an alias that has none', async () => {
    expect(await mts(`alias set public ${harness.server.url}`)).toMatchObject({ code: 0 });
    expect((await mts('alias list public')).stdout).toContain('SecretKey : \n');
  });

  it('are printed only by alias export and alias list --json', async () => {
    const document = { url: harness.server.url, accessKey: 'holder', secretKey: SECRET, sessionToken: 'the-token' };
    const results = [
      await set('shown'),
      await withInput('alias import --json temporary', JSON.stringify(document)),
      await mts('alias list'),
      await mts(`admin user add --json loc holder ${SECRET}`),
    ];
    for (const { code, stdout } of results) {
      expect([code, stdout]).toEqual([0, containing('holder')]);
      expect(stdout).not.toMatch(/holder-secret|the-token/);
    }
    for (const line of ['alias export temporary', 'alias list --json temporary'])
      expect((await mts(line)).objects).toMatchObject([{ secretKey: SECRET, sessionToken: 'the-token' }]);
  });
});

it('admin config history shows secrets only with --json', async () => {
  const settings = ['enable=off', 'endpoint=http://127.0.0.1:9/', 'auth_token="Bearer the-token"', 'queue_limit=7'];
  expect(await harness.run('admin', 'config', 'set', 'loc', 'notify_webhook:a', ...settings)).toMatchObject({
    code: 0,
  });
  const { stdout } = await mts('admin config history loc');
  expect(stdout).toContain('endpoint=http://127.0.0.1:9/ auth_token=REDACTED queue_limit=7');
  expect((await mts('admin config history --json loc')).stdout).toContain('the-token');
});

describe('a mirror whose target differs', () => {
  it('fails without --overwrite, and still copies what is missing', async () => {
    harness.file('site/a', 'new');
    harness.file('site/b', 'b');
    await harness.put('site/a', 'stale');
    for (const flags of ['--dry-run ', '--json ', '']) {
      const { code, stdout, stderr } = await mts(`mirror ${flags}site loc/bkt/site`);
      expect([code, stdout + stderr]).toEqual([1, expect.stringMatching(/--overwrite.*--no-overwrite/)]);
      expect(stderr).not.toContain('To retry');
    }
    expect([await textOf('site/a'), await textOf('site/b')]).toEqual(['stale', 'b']);
    for (const flags of ['--no-overwrite ', '--overwrite ', ''])
      expect(await mts(`mirror ${flags}site loc/bkt/site`)).toMatchObject({ code: 0, stderr: '' });
    expect(await textOf('site/a')).toBe('new');
  });

  it('replaces newer objects without --overwrite if it rolls a prefix back with --rewind and --remove', async () => {
    await harness.s3.put('kept', 'back/a', Buffer.from('old'));
    const [{ modifiedAt } = expect.unreachable()] = await versionsIn(harness.s3, 'kept', 'back/a');
    await until(() => Date.now() > modifiedAt.getTime() + 5, 'the clock has advanced');
    for (const key of ['back/a', 'back/b']) await harness.s3.put('kept', key, Buffer.from('newer'));
    const time = new Date(modifiedAt.getTime() + 2).toISOString();
    expect(await mts(`mirror --rewind ${time} --remove loc/kept/back loc/kept/back`)).toMatchObject({ code: 0 });
    expect([await harness.keys('kept', 'back/'), await textOf('back/a', 'kept')]).toEqual([['back/a'], 'old']);
  });
});

describe('an --exclude that other tools match in every directory', () => {
  const BOTH = /`[^`]*d\/notes.txt`.*--exclude '\*\/notes.txt'.*--filter '- \/notes.txt'/;

  it.each([
    ['mirror', 'mirror --remove FILTER source loc/bkt/mirror', ['keep']],
    ['rm', 'rm -r --force FILTER loc/bkt/rm/', []],
    ['mv', 'mv -r FILTER loc/bkt/mv/ loc/bkt/moved/', []],
  ])(
    'makes %s fail and keep an object of that name in a subdirectory, until the pattern is made unambiguous',
    async (prefix, line, copied) => {
      harness.file('source/keep', 'a');
      for (const name of ['notes.txt', 'd/notes.txt', 'd/other']) await harness.put(`${prefix}/${name}`, name);
      const run = (...filter: string[]): Promise<Ended> =>
        harness.run(...line.split(' ').flatMap((word) => (word === 'FILTER' ? filter : word)));
      const left = async (): Promise<string[]> =>
        (await harness.keys('bkt', `${prefix}/`)).map((key) => key.slice(prefix.length + 1));
      for (const more of [['--dry-run'], []]) {
        const { code, stderr } = await run('--exclude', 'notes.txt', ...more);
        expect([code, stderr]).toEqual([1, expect.stringMatching(BOTH)]);
      }
      expect(await run('--exclude', 'notes.txt', '--exclude', '*/notes.txt')).toMatchObject({ code: 0 });
      expect(await left()).toEqual(['d/notes.txt', ...copied, 'notes.txt']);
      expect(await run('--filter', '- /notes.txt')).toMatchObject({ code: 0, stderr: '' });
      expect(await left()).toEqual([...copied, 'notes.txt']);
    },
  );

  it('causes no failure if an age filter keeps the file of that name in a subdirectory anyway', async () => {
    await harness.put('young/d/notes.txt', 'a');
    harness.file('young/d/notes.txt', 'a');
    for (const line of [
      'rm -r --force $ loc/bkt/young/',
      'rm -r --force $ young/',
      'mv -r $ loc/bkt/young/ loc/bkt/old/',
    ])
      expect(await mts(line.replace('$', '--exclude notes.txt --older-than 1d')), line).toMatchObject({ code: 0 });
  });

  it('makes rm, mv and find --exec fail for a nested local file of that name, which stays with its directory', async () => {
    for (const name of ['d/notes.txt', 'e/other']) harness.file(`local-tree/${name}`, 'a');
    for (const line of [
      'rm -r --force $ local-tree/',
      'mv -r $ local-tree loc/bkt/',
      'find $ local-tree --name n* --exec false',
    ])
      expect(await mts(line.replace('$', '--exclude notes.txt'))).toMatchObject({
        code: 1,
        stderr: expect.stringMatching(BOTH) as string,
      });
    expect(['d/notes.txt', 'e/other'].map((name) => existsSync(harness.path(`local-tree/${name}`)))).toEqual([
      true,
      false,
    ]);
  });
});

it('cp refuses an include rule that would exclude nothing, and find refuses an --exclude that ends with a slash', async () => {
  harness.file('album/private.key', 'a');
  expect(await harness.run('cp', '-r', '--filter', '+ *.jpg', 'album/', 'loc/bkt/album/')).toMatchObject({ code: 1 });
  expect(await harness.keys('bkt', 'album/')).toEqual([]);
  expect(await mts('find --exclude album/ .')).toMatchObject({ code: 1, stdout: '' });
});

describe('stat of a bucket', () => {
  it('says unknown for each setting that the user may not read', async () => {
    const user = await userWith('lister', 's3:ListBucket');
    const { code, stdout } = await withInput('stat user/kept', '', user);
    expect(code).toBe(0);
    for (const label of ['Versioning', 'Encryption', 'LockConfiguration', 'Replication', 'Anonymous', 'Tagging', 'ILM'])
      expect(stdout).toContain(`  ${label}: unknown\n`);
    expect((await withInput('stat --json user/kept', '', user)).objects).toMatchObject([
      {
        Versioning: { status: 'unknown' },
        Encryption: { algorithm: 'unknown' },
        ObjectLock: { enabled: 'unknown' },
        Replication: { enabled: 'unknown' },
        Policy: { type: 'unknown' },
        tagging: 'unknown',
        ilm: 'unknown',
        notification: 'unknown',
      },
    ]);
  });

  it('shows a setting as "unknown" if its request fails, but as disabled if the server does not implement it', async () => {
    const statuses = { location: 403, policy: 400, lifecycle: 501 };
    const via = await through(({ query }) => {
      const [, status] = Object.entries(statuses).find(([name]) => name in query) ?? [];
      return status !== undefined && { respond: { status, body: '' } };
    });
    expect((await withInput('stat via/kept', '', via)).stdout).toContain(
      '  Versioning: Enabled\n  Location: unknown\n  Anonymous: unknown\n  ILM: Disabled\n',
    );
  });

  it('shows the settings that are not configured', async () => {
    const { stdout } = await mts('stat loc/bkt');
    expect(stdout).toContain('Versioning: Un-versioned\n  Location: us-east-1\n  Anonymous: Disabled\n  ILM: Disabled');
    expect((await mts('stat --json loc/bkt')).stdout).not.toContain('unknown');
  });
});

describe('find --watch', () => {
  function watch(words: readonly string[], env: Record<string, string> = {}): () => string {
    const child = harness.spawn(['find', '--watch', ...words], env);
    onTestFinished(() => void child.kill());
    let output = '';
    child.stdout?.on('data', (chunk: Buffer) => (output += String(chunk)));
    return () => output;
  }

  it('reports an object that is written during the listing', async () => {
    await harness.put('inbox/before', 'a');
    const via = await through(
      ({ kind, query }) =>
        kind === 'list' && !query['delimiter'] && { beforeResponse: () => harness.put('inbox/during', 'a') },
    );
    const output = watch(['via/bkt/inbox/'], via);
    await until(() => output().includes('during'), 'the write is reported');
    await harness.put('inbox/later', 'a');
    await until(() => output().includes('later'), 'the next write is reported');
    expect(output()).toBe(['before', 'during', 'later'].map((name) => `via/bkt/inbox/${name}\n`).join(''));
  });

  it('reports a file that is written during the listing', async () => {
    harness.file('spool/before', 'a');
    const script = 'echo "$0"; test -e spool/added || echo a > spool/added';
    const output = watch(['spool', '--exec', `sh -c '${script}' {base}`]);
    await until(() => output().includes('added'), 'the write is reported');
    expect(output()).toBe('before\nadded\n');
  });

  it('exits with 1 if the --exec command fails during the initial listing', async () => {
    harness.file('failing/a', 'a');
    await harness.put('failing/a', 'a');
    for (const target of ['failing', 'loc/bkt/failing/'])
      expect(await mts(`find --watch ${target} --exec false`)).toMatchObject({ code: 1 });
  });
});

it('cat and cp refuse a name that is both a preset alias of mc and a local directory', async () => {
  const aliases = { play: { url: 'https://play.min.io', accessKey: 'Q3AM3UQ867SPQQA43P2F', secretKey: 'unused' } };
  harness.file('presets/config.json', JSON.stringify({ version: '10', aliases }));
  mkdirSync(harness.path('play'));
  harness.file('note', 'a');
  // A request would go to this closed port, and never to the real host.
  const env = { MTS_CONFIG_DIR: harness.path('presets'), HTTPS_PROXY: 'http://127.0.0.1:9', MTS_OUTAGE_SECONDS: '0' };
  for (const line of ['cp note play/x/', 'cat play/x/note'])
    expect(await withInput(line, '', env)).toMatchObject({ code: 1, stderr: containing('is ambiguous') });
});
