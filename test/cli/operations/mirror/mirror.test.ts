import { execFile, execFileSync } from 'node:child_process';
import { setMaxListeners } from 'node:events';
import {
  chmodSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import fc from 'fast-check';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import {
  compareFolders,
  mirrorBuckets,
  runMirror,
  watchMirror,
  type MirrorRunOptions,
} from '../../../../src/cli/operations/mirror/index.js';
import { S3 } from '../../../../src/shared/client/s3.js';
import { DryRun } from '../../../../src/cli/operations/transfer/dry-run.js';
import { transferContext } from '../../../../src/cli/operations/transfer/index.js';
import type { Location } from '../../../../src/cli/operations/transfer/location.js';
import { startServer, type RunningServer } from '../../../../src/server/main/index.js';
import { MTS, WITHOUT_ROOT_FILE_ACCESS } from '../../../support/servers/server-process.js';
import { WAIT_MS } from '../../../support/wait.js';

const MIB = 1024 * 1024;
const HOUR_S = 3600;
const WAIT = { timeout: WAIT_MS };

let server: RunningServer;
let s3: S3;
let root: string;
let count = 0;
let bucket: string;

beforeAll(async () => {
  server = await startServer();
  const { url, accessKey, secretKey } = server;
  s3 = new S3({ name: 'loc', url, accessKey, secretKey, api: 's3v4', path: 'on', source: '' });
  root = mkdtempSync(join(tmpdir(), 'mts-test-mirror-'));
});
afterAll(async () => {
  s3.transport.close();
  await server.close();
  rmSync(root, { recursive: true, force: true });
});
beforeEach(async () => {
  count += 1;
  bucket = `bucket-${count}`;
  await s3.createBucket(bucket);
});

const path = (name: string): string => join(root, String(count), name);
function file(name: string, content: string | Buffer): void {
  mkdirSync(dirname(path(name)), { recursive: true });
  writeFileSync(path(name), content);
}
const folder = (name: string): Location => {
  mkdirSync(path(name), { recursive: true });
  return { kind: 'local', text: `${path(name)}/` };
};
const remote = (name = bucket): Location => ({
  kind: 'remote',
  text: `loc/${name}/`,
  alias: 'loc',
  s3,
  bucket: name,
  key: '',
});

type Report = Record<'copied' | 'removed' | 'failed' | 'passed', string[]>;
const emptyReport = (): Report => ({ copied: [], removed: [], failed: [], passed: [] });

/** Runs a mirror, and returns what it did and reported. */
async function mirror(
  source: Location,
  target: Location,
  { isDryRun, ...own }: Partial<MirrorRunOptions> & { isDryRun?: boolean } = {},
  reported = emptyReport(),
  run: (...given: Parameters<typeof watchMirror>) => Promise<unknown> = runMirror,
): Promise<Report> {
  const { signal = new AbortController().signal } = own;
  setMaxListeners(0, signal);
  const options: MirrorRunOptions = {
    transfer: { metadata: {}, isPreserving: false, isMove: false, dryRun: isDryRun ? new DryRun(signal) : undefined },
    isOverwriting: true,
    isRemoving: false,
    isSkippingErrors: false,
    exclude: [],
    excludeBuckets: [],
    excludeStorageClasses: [],
    memoryDir: path('memory'),
    signal,
    ...own,
  };
  const nameOf = (location: Location): string => (location.kind === 'local' ? location.text : location.key);
  await run(
    { source, target, options, context: transferContext(path('config'), signal) },
    {
      onStart: (item) => reported.copied.push(nameOf(item.source)),
      onFailed: (_item, error) => reported.failed.push(String(error)),
      onRemove: (location) => reported.removed.push(nameOf(location)),
      onRemoveFailed: (_location, error) => reported.failed.push(String(error)),
      onConflict: (_location, reason) => reported.passed.push(reason),
      onInterrupted: (error) => reported.failed.push(String(error)),
      onObstacle: (_location, reason) => reported.passed.push(String(reason)),
    },
  );
  return reported;
}

async function text(key: string): Promise<string> {
  const chunks: Buffer[] = [];
  for await (const chunk of (await s3.get(bucket, key)).body as AsyncIterable<Buffer>) chunks.push(chunk);
  return Buffer.concat(chunks).toString();
}
const keys = async (): Promise<string[]> => (await s3.listObjects(bucket)).entries.map(({ key }) => key);

describe('contents are compared, not modification times', () => {
  it.each([-30 * HOUR_S, -HOUR_S, 0, HOUR_S, 30 * HOUR_S])(
    'a changed file of the same size is mirrored again, in both directions, if its time is %d s off',
    async (skewS) => {
      const at = Date.now() / 1000 + skewS;
      file('src/f', 'old');
      await mirror(folder('src'), remote());
      file('src/f', 'new');
      utimesSync(path('src/f'), at, at);
      expect((await mirror(folder('src'), remote())).copied).toHaveLength(1);
      expect(await text('f')).toBe('new');
      expect((await mirror(folder('src'), remote())).copied).toEqual([]);
      await mirror(remote(), folder('down'));
      file('down/f', 'bad');
      utimesSync(path('down/f'), at, at);
      await mirror(remote(), folder('down'));
      expect(readFileSync(path('down/f'), 'utf8')).toBe('new');
      expect((await mirror(remote(), folder('down'))).copied).toEqual([]);
    },
  );

  it('a multipart object is compared by its parts, of any size, without cached results', async () => {
    const bytes = Buffer.alloc(12 * MIB, 'x');
    file('src/big', bytes);
    const id = await s3.createUpload(bucket, 'big');
    const parts = [];
    for (const [index, first] of [0, 5 * MIB, 10 * MIB].entries()) {
      const { etag } = await s3.uploadPart(bucket, 'big', id, index + 1, bytes.subarray(first, first + 5 * MIB));
      parts.push({ partNumber: index + 1, etag });
    }
    await s3.completeUpload(bucket, 'big', id, parts);
    expect((await mirror(folder('src'), remote())).copied).toEqual([]);
    expect((await mirror(remote(), folder('src'))).copied).toEqual([]);
    bytes[11 * MIB] = 1;
    file('src/big', bytes);
    expect((await mirror(folder('src'), remote(), { memoryDir: undefined })).copied).toHaveLength(1);
  });

  it.each([10, MIB])(
    'an SSE-KMS object of %d bytes, whose ETag is not its MD5, is downloaded to compare it with the file',
    async (size) => {
      const bytes = Buffer.alloc(size, 'x');
      file('src/f', bytes);
      await s3.put(bucket, 'f', bytes);
      const etag = 'a'.repeat(32);
      const encrypted = <T extends { headers: object }>(response: T): T => ({
        ...response,
        etag,
        headers: { ...response.headers, 'x-amz-server-side-encryption': 'aws:kms' },
      });
      const kms = Object.assign(Object.create(s3) as S3, {
        listObjects: async () => {
          const page = await s3.listObjects(bucket);
          return { ...page, entries: page.entries.map((entry) => ({ ...entry, etag })) };
        },
        plainUrl: s3.plainUrl.bind(s3),
        encryptionStamp: s3.encryptionStamp.bind(s3),
        head: async () => encrypted(await s3.head(bucket, 'f')),
        get: async () => encrypted(await s3.get(bucket, 'f')),
      });
      const target = { ...remote(), s3: kms } as Location;
      expect((await mirror(folder('src'), target, { isDryRun: true })).copied).toEqual([]);
      file('src/f', bytes.fill('y', size - 1));
      expect((await mirror(folder('src'), target, { isDryRun: true })).copied).toHaveLength(1);
    },
  );

  it('diff detects different contents of the same size', async () => {
    file('a/same', '1');
    file('a/f', 'old');
    file('b/same', '1');
    file('b/f', 'new');
    const found = [];
    for await (const { first, second, code } of compareFolders(
      folder('a'),
      folder('b'),
      path('memory'),
      transferContext(path('config'), new AbortController().signal),
      (error) => expect.unreachable(error.message),
    ))
      found.push([first?.name, second?.name, code]);
    expect(found).toEqual([['f', 'f', 7]]);
  });
});

describe('a round trip', () => {
  it('preserves any tree', async () => {
    const name = fc.string({
      minLength: 1,
      maxLength: 6,
      unit: fc.constantFrom('a', 'B', '-', '.', ' ', '+', '%', '&', '*', 'é', 'e\u0301', '日', '😀'),
    });
    const named = name.filter((each) => !/^\.+$/.test(each));
    const tree = fc.letrec((tie) => ({
      tree: fc.dictionary(named, fc.oneof({ maxDepth: 3 }, fc.string({ maxLength: 5 }), tie('tree')), { maxKeys: 4 }),
    })).tree;
    const write = (at: string, value: unknown): void => {
      if (typeof value === 'string') writeFileSync(at, value);
      else {
        mkdirSync(at, { recursive: true });
        for (const [each, inside] of Object.entries(value as object)) write(join(at, each), inside);
      }
    };
    const read = (at: string): unknown =>
      statSync(at).isFile()
        ? readFileSync(at, 'utf8')
        : Object.fromEntries(
            readdirSync(at)
              .sort()
              .map((each) => [each, read(join(at, each))]),
          );
    await fc.assert(
      fc.asyncProperty(tree, async (value) => {
        for (const each of ['up', 'down']) rmSync(path(each), { recursive: true, force: true });
        write(path('up'), value);
        for (const key of await keys()) await s3.delete(bucket, key);
        expect((await mirror(folder('up'), remote())).failed).toEqual([]);
        expect((await mirror(remote(), folder('down'))).failed).toEqual([]);
        expect(read(path('down'))).toEqual(read(path('up')));
        expect((await mirror(remote(), folder('down'), { isRemoving: true })).removed).toEqual([]);
      }),
      { seed: 7, numRuns: 10 },
    );
  });

  it('restores an entire server from a directory, with its buckets', async () => {
    const name = `n${'é'.repeat(127)}`;
    file(`saved/fresh-one/${name}`, 'long');
    mkdirSync(path('saved/fresh-empty'));
    file('saved/No Bucket/f', '1');
    const alias = { ...remote(''), text: 'loc/' } as Location & { kind: 'remote' };
    const options = { transfer: {}, exclude: [], excludeBuckets: [], signal: new AbortController().signal } as never;
    const made: unknown[] = [];
    for await (const each of mirrorBuckets(folder('saved'), alias, options, 'us-east-1'))
      made.push([each.name, each.error === undefined]);
    expect(made).toEqual([
      ['No Bucket', false],
      ['fresh-empty', true],
      ['fresh-one', true],
    ]);
    expect((await mirror(folder('saved'), alias)).failed).toHaveLength(1);
    await mirror(alias, folder('back'), { excludeBuckets: ['bucket-*'] });
    expect([readdirSync(path('back')).sort(), readFileSync(path(`back/fresh-one/${name}`), 'utf8')]).toEqual([
      ['fresh-empty', 'fresh-one'],
      'long',
    ]);
  });

  it('reports keys that cannot be files, and copies the others', async () => {
    for (const key of ['a', 'a/b', 'c/', 'z']) await s3.put(bucket, key, Buffer.from('x'));
    const { failed } = await mirror(remote(), folder('down'));
    expect(failed).toHaveLength(2);
    expect(readFileSync(path('down/z'), 'utf8')).toBe('x');
  });

  it('nothing is written through a link that leads out of the target', async () => {
    for (const key of ['dir/f', 'file', 'ok']) await s3.put(bucket, key, Buffer.from('new'));
    file('outside/f', 'old');
    folder('down');
    symlinkSync(path('outside'), path('down/dir'));
    symlinkSync(path('outside/f'), path('down/file'));
    symlinkSync(path('outside/none'), path('down/ok'));
    const { failed } = await mirror(remote(), folder('down'));
    expect(failed).toHaveLength(3);
    expect([readFileSync(path('outside/f'), 'utf8'), readdirSync(path('outside'))]).toEqual(['old', ['f']]);
  });

  it('a watched change is not written or removed through a link that leads out of the target', async () => {
    await s3.put(bucket, 'first', Buffer.from('1'));
    file('outside/f', 'old');
    const [stop, report] = [new AbortController(), emptyReport()];
    const watching = mirror(remote(), folder('down'), { isRemoving: true, signal: stop.signal }, report, watchMirror);
    // This key arrives as an event, after the initial run.
    await expect.poll(() => report.copied, WAIT).toContain('first');
    await s3.put(bucket, 'second', Buffer.from('1'));
    await expect.poll(() => report.copied, WAIT).toContain('second');
    symlinkSync(path('outside'), path('down/dir'));
    symlinkSync(path('outside/f'), path('down/file'));
    symlinkSync(path('outside/none'), path('down/broken'));
    for (const key of ['dir/f', 'dir/g', 'file', 'broken']) await s3.put(bucket, key, Buffer.from('new'));
    await s3.delete(bucket, 'dir/f');
    await s3.put(bucket, 'last', Buffer.from('1'));
    await expect.poll(() => readdirSync(path('down')), WAIT).toContain('last');
    stop.abort();
    await watching.catch(() => undefined);
    expect([readdirSync(path('outside')), readFileSync(path('outside/f'), 'utf8')]).toEqual([['f'], 'old']);
    expect([...report.passed, ...report.failed]).toContainEqual(
      expect.stringContaining('outside the target directory'),
    );
  });

  it('a dry run with --watch reports changes and makes none', async () => {
    await s3.put(bucket, 'first', Buffer.from('1'));
    file('down/last', 'other');
    const [stop, report] = [new AbortController(), emptyReport()];
    const options = { isDryRun: true, isRemoving: true, signal: stop.signal };
    const watching = mirror(remote(), folder('down'), options, report, watchMirror);
    await expect.poll(() => report.removed, WAIT).toHaveLength(1);
    await s3.put(bucket, 'last', Buffer.from('1'));
    await expect.poll(() => report.copied, WAIT).toContain('last');
    await s3.delete(bucket, 'last');
    await expect.poll(() => report.removed, WAIT).toHaveLength(2);
    stop.abort();
    await watching.catch(() => undefined);
    expect([readdirSync(path('down')), readFileSync(path('down/last'), 'utf8')]).toEqual([['last'], 'other']);
  });

  it('the directory of an excluded bucket is neither emptied nor uploaded', async () => {
    await s3.put(bucket, 'f', Buffer.from('remote'));
    await s3.createBucket(`included-${count}`);
    await s3.put(`included-${count}`, 'f', Buffer.from('1'));
    file(`backup/${bucket}/f`, 'local');
    file(`backup/${bucket}/g`, 'local');
    const excludeBuckets = ['bucket-*', 'fresh-*'];
    await mirror(remote(''), folder('backup'), { excludeBuckets, isRemoving: true });
    await mirror(folder('backup'), remote(''), { excludeBuckets });
    expect([readdirSync(path(`backup/${bucket}`)).sort(), await keys(), await text('f')]).toEqual([
      ['f', 'g'],
      ['f'],
      'remote',
    ]);
  });

  it('reports and skips pipes and dangling links in a directory', async () => {
    file('src/f', '1');
    execFileSync('mkfifo', [path('src/pipe')]);
    symlinkSync('nowhere', path('src/link'));
    expect(await mirror(folder('src'), remote())).toMatchObject({
      failed: [],
      passed: [expect.stringMatching(/broken symbolic link/), expect.stringMatching(/named pipe/)],
    });
    expect(await keys()).toEqual(['f']);
  });
});

describe('selection', () => {
  it('copies and removes only included names', async () => {
    for (const name of ['a.jpg', 'a.txt', 'd/b.jpg', 'tmp/c.jpg']) file(`src/${name}`, '1');
    for (const key of ['old.jpg', 'old.txt', 'tmp/old.jpg']) await s3.put(bucket, key, Buffer.from('1'));
    await mirror(folder('src'), remote(), { include: ['*.jpg'], exclude: ['tmp/*'], isRemoving: true });
    expect(await keys()).toEqual(['a.jpg', 'd/b.jpg', 'old.txt', 'tmp/old.jpg']);
  });

  it('does not list the remaining pages of an excluded prefix', async () => {
    for (const key of ['a', ...'12345678'.split('').map((each) => `tmp/${each}`), 'tmp0', 'y', 'z'])
      await s3.put(bucket, key, Buffer.from('1'));
    const listed: string[] = [];
    const listObjects: S3['listObjects'] = async (name, options) => {
      const page = await s3.listObjects(name, { ...options, maxKeys: 2 });
      listed.push(...page.entries.map(({ key }) => key));
      return page;
    };
    const paged = Object.create(s3, { listObjects: { value: listObjects }, product: { value: 'other' } }) as S3;
    await mirror({ ...remote(), s3: paged } as Location, folder('down'), { exclude: ['tmp/*'], isDryRun: true });
    expect(listed).toEqual(['a', 'tmp/1', 'tmp0', 'y', 'z']);
  });

  it('skips existing entries silently with --no-overwrite', async () => {
    for (const name of ['src/f', 'src/g']) file(name, 'new');
    await s3.put(bucket, 'f', Buffer.from('old'));
    const report = await mirror(folder('src'), remote(), { isOverwriting: false, isKeepingExisting: true });
    expect([report.passed, await text('f'), await text('g')]).toEqual([[], 'old', 'new']);
  });

  it('continues after names that are not UTF-8, but removes nothing', async () => {
    file('src/f\uFFFD', '1');
    for (const byte of [0xfe, 0xff]) writeFileSync(Buffer.concat([Buffer.from(path('src/f')), Buffer.of(byte)]), '1');
    await s3.put(bucket, 'stale', Buffer.from('1'));
    const report = await mirror(folder('src'), remote(), { isRemoving: true });
    expect([report.passed.length, await keys()]).toEqual([2, ['f\uFFFD', 'stale']]);
    await s3.delete(bucket, 'stale');
    const codes: number[] = [];
    const { signal } = new AbortController();
    for await (const { code } of compareFolders(
      folder('src'),
      remote(),
      path('memory'),
      transferContext(path('config'), signal),
      () => codes.push(0),
    ))
      codes.push(code);
    expect(codes).toEqual([5, 5]);
  });
});

describe('watching', () => {
  it('mirrors buckets that are created later, and the removal of the last object', async () => {
    await s3.put(bucket, 'first', Buffer.from('1'));
    const stop = new AbortController();
    const options = { isRemoving: true, include: [`${bucket}*`], signal: stop.signal };
    const watching = mirror(remote(''), folder('down'), options, emptyReport(), watchMirror);
    await expect.poll(() => existsSync(path(`down/${bucket}/first`)), WAIT).toBe(true);
    await s3.createBucket(`${bucket}-late`);
    await s3.put(`${bucket}-late`, 'f', Buffer.from('1'));
    await expect.poll(() => existsSync(path(`down/${bucket}-late/f`)), WAIT).toBe(true);
    await s3.delete(`${bucket}-late`, 'f');
    await expect.poll(() => existsSync(path(`down/${bucket}-late/f`)), WAIT).toBe(false);
    stop.abort();
    await watching.catch(() => undefined);
  });

  it('does not follow a new link to a directory, and with --dangerous empties the target once the source is empty', async () => {
    file('src/first', '1');
    file('private/key', '1');
    const [stop, report] = [new AbortController(), emptyReport()];
    const options = { isRemoving: true, allowsEmptySource: true, signal: stop.signal };
    const watching = mirror(folder('src'), remote(), options, report, watchMirror);
    await expect.poll(keys, WAIT).toEqual(['first']);
    symlinkSync(path('private'), path('src/link'));
    await expect.poll(() => report.passed.join(), WAIT).toContain('link to a directory');
    for (const name of ['src/link', 'src/first']) rmSync(path(name));
    await expect.poll(keys, WAIT).toEqual([]);
    stop.abort();
    await watching.catch(() => undefined);
    expect(report.copied).toHaveLength(1);
  });

  it('copies a file again if it was still being written during its first copy, but overwrites nothing else without --overwrite', async () => {
    for (const name of ['appended', 'edited', 'foreign']) file(`src/${name}`, 'begin');
    await s3.put(bucket, 'foreign', Buffer.from('other'));
    const [stop, report] = [new AbortController(), emptyReport()];
    const watching = mirror(
      folder('src'),
      remote(),
      { isOverwriting: false, signal: stop.signal },
      report,
      watchMirror,
    );
    await expect.poll(keys, WAIT).toEqual(['appended', 'edited', 'foreign']);
    file('src/preallocated', '.....');
    await expect.poll(keys, WAIT).toContain('preallocated');
    for (const name of ['appended', 'foreign']) file(`src/${name}`, 'begin, end');
    for (const name of ['edited', 'preallocated']) file(`src/${name}`, 'final');
    await expect.poll(() => Promise.all(['appended', 'preallocated'].map(text)), WAIT).toEqual(['begin, end', 'final']);
    await expect.poll(() => report.passed.length, WAIT).toBeGreaterThanOrEqual(3);
    stop.abort();
    await watching.catch(() => undefined);
    expect([await text('edited'), await text('foreign')]).toEqual(['begin', 'other']);
  });
});

describe('removal', () => {
  it('removes nothing at all if the number of removals would exceed --max-delete', async () => {
    for (const name of ['src/f', 'down/d/a', 'down/d/b']) file(name, '1');
    const refused = await mirror(folder('src'), folder('down'), { isRemoving: true, deleteMax: 1 });
    expect(refused).toMatchObject({ removed: [], failed: [expect.stringContaining('2 removals exceed')] });
    await mirror(folder('src'), folder('down'), { isRemoving: true, deleteMax: 2 });
    expect(readdirSync(path('down'))).toEqual(['f']);
  });

  it('removes an object whose file became a directory', async () => {
    file('src/notes/today', '1');
    await s3.put(bucket, 'notes', Buffer.from('1'));
    expect((await mirror(folder('src'), remote(), { isRemoving: true })).failed).toEqual([]);
    expect(await keys()).toEqual(['notes/today']);
  });

  it('treats a source directory that contains only lost+found as empty, and therefore removes nothing', async () => {
    folder('src/lost+found');
    await s3.put(bucket, 'f', Buffer.from('1'));
    expect((await mirror(folder('src'), remote(), { isRemoving: true })).removed).toEqual([]);
  });

  it('removes what the source lacks, including directories, and entries whose names conflict', async () => {
    await s3.put(bucket, 'a/b', Buffer.from('1'));
    file('down/a', 'in the way');
    file('down/old/deep/f', '1');
    const reported = await mirror(remote(), folder('down'), { isRemoving: true });
    expect([reported.failed, readdirSync(path('down'), { recursive: true }).sort()]).toEqual([[], ['a', 'a/b']]);
  });

  it('waits for the complete listing, and removes nothing if the source is empty or incomplete', async () => {
    file('down/f', '1');
    file('down/g', '1');
    const empty = await mirror(remote(), folder('down'), { isRemoving: true });
    expect(empty).toMatchObject({ removed: [], failed: [expect.stringMatching(/is empty/)] });
    await s3.put(bucket, 'f', Buffer.from('1'));
    await s3.put(bucket, 'g', Buffer.from('1'));
    const cut = Object.create(s3, {
      listObjects: {
        value: async (...given: Parameters<S3['listObjects']>) => {
          const page = await s3.listObjects(...given);
          return { ...page, entries: page.entries.slice(0, 1), next: undefined };
        },
      },
      product: { value: 'other' },
      head: { value: s3.head.bind(s3) },
      get: { value: s3.get.bind(s3) },
      plainUrl: { value: s3.plainUrl.bind(s3) },
    }) as S3;
    const reported = await mirror({ ...remote(), s3: cut } as Location, folder('down'), { isRemoving: true });
    expect(reported).toMatchObject({ removed: [] });
    expect(existsSync(path('down/g'))).toBe(true);
  });

  it('removes nothing if a source directory cannot be read', async () => {
    file('src/locked/f', '1');
    file('src/g', '1');
    await mirror(folder('src'), remote());
    rmSync(path('src/g'));
    file('src/h', '1');
    chmodSync(path('src/locked'), 0);
    const command = [
      ...WITHOUT_ROOT_FILE_ACCESS,
      process.execPath,
      MTS,
      'mirror',
      '--remove',
      path('src'),
      `loc/${bucket}`,
    ];
    const host = server.url.replace('//', `//${server.accessKey}:${server.secretKey}@`);
    const run = promisify(execFile)(command[0]!, command.slice(1), { env: { ...process.env, MC_HOST_loc: host } });
    await expect(run).rejects.toMatchObject({ code: 1, stderr: expect.stringContaining('locked') as string });
    chmodSync(path('src/locked'), 0o755);
    expect(await keys()).toEqual(['g', 'h', 'locked/f']);
  });
});
