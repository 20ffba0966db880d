// @module-tag long
/**
 * Refusals and special cases of the transfer flags. The generated tests in test/e2e/transfers/flags cover their
 * ordinary use.
 */
import { once } from 'node:events';
import fs from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest';
import { errorResponse } from '../support/transfers/faults/moments.js';
import { Proxy, type Rule } from '../support/transfers/proxy.js';
import { ended, Harness, type Ended } from '../support/clients/cp-harness.js';
import { until } from '../support/wait.js';

let h: Harness;
let proxy: Proxy;
let host: string;
let rule: Rule;

beforeAll(async () => {
  h = await Harness.start();
  const { url, accessKey, secretKey } = h.server;
  proxy = new Proxy(Number(new URL(url).port), false, (exchange) => rule(exchange));
  host = (await proxy.listen()).replace('//', `//${accessKey}:${secretKey}@`);
  await h.s3.createBucket('locked', { withLock: true });
  await h.s3.put('locked', 'a', Buffer.from('new'));
  await h.s3.put('locked', 'b', Buffer.from('b'));
});
beforeEach(() => {
  rule = () => false;
  proxy.log.length = 0;
  fs.rmSync(h.folder, { recursive: true });
  h.file('src/a', 'new');
  h.file('dst/a', 'old');
});
afterAll(async () => {
  proxy.close();
  await h[Symbol.asyncDispose]();
});

const run = (line: string, url = host): Promise<Ended> =>
  ended(h.spawn(line.split(' '), { MC_HOST_loc: url, MTS_OUTAGE_SECONDS: '' }));
const read = (name: string): string => fs.readFileSync(h.path(name), 'utf8');
const link = (name: string, to: string): void => fs.symlinkSync(h.path(to), h.path(name));

test.each([
  ['mirror --overwrite --backup-dir alias/old src dst', /overlaps the target/],
  ['mirror --overwrite --backup-dir src/old src dst', /overlaps the source/],
  ['mirror --overwrite --backup-dir loc/bkt src loc/bkt/dst', /overlaps the target/],
  ['mirror --overwrite --backup-dir far/bkt/old src loc/bkt', /must be in a bucket of `loc`/],
  ['rm -r --force --exclude-from missing dst', /does not exist/],
  ['rm -r --force --exclude-from - --filter-from - dst', /Only one flag/],
  ['rm -r --force --files-from - --exclude b dst', /cannot be combined/],
  ['rm -r --force --filter-from rules dst', /only `\+` select everything/],
  ['cp -r --files-from rules src/ dst', /matched no file/],
  ['cp --timeout soon src/a dst/a', /Invalid --timeout/],
  ['cp --dry-run src/a loc/missing/', /does not exist/],
])('`mts %s` is refused with the reason, and leaves the target unchanged', async (line, reason) => {
  link('alias', 'dst');
  h.file('rules', '+ *.tmp');
  const { code, stderr } = await run(line);
  expect(stderr).toMatch(reason);
  expect([code, read('dst/a')]).toEqual([1, 'old']);
});

test('the printed retry command includes the exclusions that were read from standard input', async () => {
  h.file('src/secret', 'secret');
  rule = ({ kind }) => kind === 'put' && { respond: errorResponse(403, 'AccessDenied') };
  const child = h.spawn('mirror --exclude-from - src loc/bkt/piped'.split(' '), { MC_HOST_loc: host }, 'pipe');
  child.stdin!.end('secret');
  const [, retry] = /run:\n {2}mts (.*)/.exec((await ended(child)).stderr)!;
  rule = () => false;
  expect([(await run(retry!)).code, await h.keys('bkt', 'piped/')]).toEqual([0, ['piped/a']]);
});

test('an empty file list selects nothing', async () => {
  expect([(await run('rm -r --force --files-from - dst')).code, read('dst/a')]).toEqual([0, 'old']);
});

test('mirror backs up a file that a directory replaces, and the reverse, into an excluded directory of the target, as its dry run predicts', async () => {
  for (const name of ['src/b', 'dst/b/c', 'src/d/e', 'dst/d', 'dst/old/earlier', 'outside']) h.file(name, name);
  for (const flag of ['--dry-run', '--stats=1h']) {
    const { stderr } = await run(`mirror ${flag} --overwrite --remove --exclude old/* --backup-dir dst/old src dst`);
    expect(stderr).toContain('3 files copied (15 B), 0 skipped, 2 removed, 3 backed up, 0 failed');
  }
  expect(['a', 'b/c', 'd', 'earlier'].map((name) => read(`dst/old/${name}`))).toEqual([
    'old',
    'dst/b/c',
    'dst/d',
    'dst/old/earlier',
  ]);
  expect(['dst/b', 'dst/d/e', 'outside'].map(read)).toEqual(['src/b', 'src/d/e', 'outside']);
});

test.each([
  ['unmounted', /broken symbolic link[^]*`disk` could not be listed/],
  ['dst', /leads into the destination/],
])(
  'mirror -L --remove fails and keeps the files below a source link that is broken or leads into the destination: link to %s',
  async (to, reason) => {
    h.file('dst/disk/kept', 'kept');
    link('src/disk', to);
    const { code, stderr } = await run('mirror -L --overwrite --remove src dst');
    expect(stderr).toMatch(reason);
    expect([code, fs.readdirSync(h.path('dst/disk')), read('dst/a')]).toEqual([1, ['kept'], 'new']);
  },
);

test('a backup keeps the mode and time of a file', async () => {
  fs.chmodSync(h.path('dst/a'), 0o600);
  fs.utimesSync(h.path('dst/a'), 1000, 1000);
  await run('mirror --overwrite --backup-dir old src dst');
  expect(fs.statSync(h.path('old/a'))).toMatchObject({ mode: 0o100600, mtimeMs: 1_000_000 });
});

test('cp -r -L follows two links to the same directory, and does not mistake them for a cycle', async () => {
  h.file('src/real/b', 'b');
  for (const name of ['src/one', 'src/two']) link(name, 'src/real');
  await run('cp -r -L src/ dst');
  expect(['one', 'real', 'two'].map((name) => read(`dst/${name}/b`))).toEqual(['b', 'b', 'b']);
});

test('mirror --watch -L follows a link that is created later, and moves replaced and removed files to --backup-dir', async () => {
  h.file('outside/b', 'b');
  const child = h.spawn('mirror -w -L --overwrite --remove --backup-dir old src dst'.split(' '));
  const ending = ended(child);
  try {
    await until(() => read('dst/a') === 'new', 'the first copy');
    link('src/link', 'outside');
    await until(() => fs.existsSync(h.path('dst/link/b')), 'the linked file');
    fs.unlinkSync(h.path('src/link'));
    await until(() => !fs.existsSync(h.path('dst/link/b')), 'the removal');
  } finally {
    child.kill();
    await ending;
  }
  expect(['old/a', 'old/link/b'].map(read)).toEqual(['old', 'b']);
});

test.each([
  ['put src/a loc/locked/', '1 file copied (3 B)'],
  ['get loc/locked/a dst/a', '1 file copied (3 B)'],
  ['pipe dst/new', '1 change'],
  ['rb --force loc/locked dst', '5 changes (7 B)'],
  ['undo -r --force --exclude b loc/locked', '1 change (3 B)'],
  ['tag set -r loc/locked k=v', '2 changes'],
  ['tag remove loc/locked/a', '1 change'],
  ['retention set -r --exclude b governance 1d loc/locked', '1 change'],
  ['retention set --default governance 1d loc/locked', '1 change'],
  ['retention clear loc/locked/a', '1 change'],
  ['legalhold set loc/locked/a', '1 change'],
  ['ilm restore -r loc/locked', '0 changes'],
  ['mirror . loc', '2 files copied (6 B)'],
])(
  'a command with --dry-run prints the totals of what it would change, and sends only GET and HEAD requests: %s',
  async (line, totals) => {
    const { code, stderr } = await run(`${line} --dry-run`);
    expect(stderr).toContain(`Dry run: ${totals}`);
    expect([code, read('dst/a'), proxy.log.filter((entry) => !/\b(?:GET|HEAD) /.test(entry))]).toEqual([0, 'old', []]);
  },
);

test('diff distinguishes equal content from content that it cannot read', async () => {
  const diff = async (flag: string): Promise<unknown> => (await run(`diff ${flag} --exclude b src loc/locked`)).code;
  expect(await diff('--download')).toBe(0);
  rule = ({ kind }) => kind === 'get' && { respond: errorResponse(403, 'AccessDenied') };
  expect([await diff('--exit-code'), await diff('--download'), await diff('--exit-code --typo')]).toEqual([0, 2, 2]);
});

test.each([
  ['cp src/a loc/bkt/a', 'put', 1],
  ['mirror src loc/bkt', 'put', 6],
  ['cp loc/locked/a a', 'get', 2],
  ['ls loc/bkt', 'list', 3],
])('--retries sets the number of attempts of a failing request: `%s`', async (line, failing, retries) => {
  let count = 0;
  rule = ({ kind }) => kind === failing && ++count > 0 && { respond: errorResponse(503, 'ServiceUnavailable') };
  expect([(await run(`${line} --retries ${retries}`)).code, count]).toEqual([1, retries]);
});

test.each([
  ['http', 'ls loc --timeout 100ms --contimeout 0'],
  ['https', 'ls loc --timeout 0 --contimeout 100ms'],
])('an unresponsive %s server makes `%s` fail with a timeout', async (scheme, line) => {
  const server = createServer((socket) => socket.on('error', () => undefined).resume());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const url = `${scheme}://user:password@127.0.0.1:${(server.address() as AddressInfo).port}`;
  const { code, stderr } = await run(`${line} --retries 5`, url).finally(() => server.close());
  expect([code, stderr]).toEqual([1, expect.stringMatching(/timed? ?out/)]);
});
