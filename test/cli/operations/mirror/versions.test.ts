/** What `mirror --versions`, `diff --versions` and `mirror --preserve` do between the buckets of a server. */
import { chmodSync, statSync, utimesSync } from 'node:fs';
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';

import { NameFilter } from '../../../../src/cli/operations/filter/name-filter.js';
import { compareVersions, mirrorVersions, runMirror } from '../../../../src/cli/operations/mirror/index.js';
import type { Location } from '../../../../src/cli/operations/transfer/location.js';
import { TransferTotals } from '../../../../src/cli/operations/transfer/totals.js';
import { startServer, type RunningServer } from '../../../../src/server/main/index.js';
import { S3 } from '../../../../src/shared/client/s3.js';
import { s3Error } from '../../../support/doubles/memory-s3.js';
import { Scene } from '../transfer/scene.js';
import { listenerOf, optionsOf, OVERWRITE, REFUSED, type Options } from './scene-runs.js';

let server: RunningServer;
let s3: S3;
let scene: Scene;
let count = 0;
let losses: string[];

beforeAll(async () => {
  server = await startServer({ drives: 1 });
  const { url, accessKey, secretKey } = server;
  s3 = new S3({ name: 'loc', url, accessKey, secretKey, api: 's3v4', path: 'on', source: '' });
});
afterAll(async () => {
  s3.transport.close();
  await server.close();
});
beforeEach(() => {
  [scene, losses] = [new Scene(), []];
  count += 1;
  onTestFinished(() => void vi.restoreAllMocks());
});

type Side = 'from' | 'into';

const bucketOf = (side: string): string => `${side}${count}`;
const context = () => scene.context({ onLoss: (property) => losses.push(property) });

function at(name: string): Location {
  if (name !== 'from' && name !== 'into') return scene.at(name);
  return { kind: 'remote', text: `loc/${name}/`, alias: name, s3, bucket: bucketOf(name), key: '' };
}

/** Writes `key=content`, and a delete marker for `key-`. */
async function write(side: Side, changes: string, headers: Record<string, string> = {}): Promise<void> {
  for (const [key = '', content] of changes.split(' ').flatMap((each) => (each ? [each.split('=')] : [])))
    if (content === undefined) await s3.delete(bucketOf(side), key.slice(0, -1));
    else await s3.put(bucketOf(side), key, Buffer.from(content), { headers });
}

async function buckets(from: string, into = '', withLock = true): Promise<void> {
  for (const side of ['from', 'into']) await s3.createBucket(bucketOf(side), { withLock });
  await write('from', from);
  await write('into', into);
}

const historyOf = async (side: Side): Promise<string[]> =>
  (await s3.listVersions(bucketOf(side))).entries.map(
    ({ key, versionId, etag, modifiedAt }) => `${key} ${versionId} ${etag} ${modifiedAt.getTime()}`,
  );

/** The events, and then the numbers of copied, skipped and failed entries. */
async function run(
  own: Options = {},
  route = 'from into',
  mirror: typeof mirrorVersions | typeof runMirror = mirrorVersions,
) {
  const [listener, totals, options] = [listenerOf(scene), new TransferTotals(), optionsOf(scene, own)];
  const [source, target] = route.split(' ').map(at);
  const all = { ...options, transfer: { ...options.transfer, isPreserving: true }, memoryDir: scene.config };
  await mirror({ source: source!, target: target!, options: all, context: context() }, listener, totals).catch(
    listener.onInterrupted,
  );
  const events = listener.take().replace(/(from|into)\/\1\d+\//g, '');
  return `${events} ${totals.doneCount}/${totals.skippedCount}/${totals.failedCount}`.trim();
}

const diff = (options = {}): Promise<string> =>
  scene.list(
    compareVersions(at('from'), at('into'), scene.config, context(), (error) => losses.push(error.message), options),
    ({ first, second, code }) => `${(first ?? second)!.name}:${code}`,
  );

describe('mirror --versions', () => {
  it('copies the selected versions and delete markers with their IDs and times, as its dry run predicts, and a second run copies nothing', async () => {
    await buckets('a=1 a=22 a- d/= z=1');
    const options = { exclude: ['z'] };
    for (const isDryRun of [true, false]) expect(await run({ ...options, isDryRun })).toBe('+a +a +a +d/ 4/0/0');
    expect((await historyOf('into')).slice(0, 3)).toEqual((await historyOf('from')).slice(0, 3));
    expect([await run(options), await diff(), await diff({ filter: new NameFilter(options) }), losses]).toEqual([
      '0/4/0',
      'z:5',
      '',
      [],
    ]);
  });

  it("reports a conflict if the target has a later version, and with --overwrite copies the source's current version on top of it", async () => {
    await buckets('a=1 same=1', 'a=2 own=1 same=1');
    expect(await run()).toBe('+a +same ~a:content 2/0/1');
    expect([await run(OVERWRITE), await run(OVERWRITE), await diff()]).toEqual([
      '+a 1/2/0',
      '0/2/0',
      'a:6 a:6 own:6 same:6',
    ]);
  });

  it('finds the copies by their content on a server that assigns its own IDs', async () => {
    await buckets('a=1 a- a=1 a=2', 'a=1');
    vi.spyOn(s3, 'runs').mockResolvedValue(false);
    expect([await run(), losses[0], await run(), await diff()]).toEqual([
      '+a +a +a 3/1/0',
      'version ID and time',
      '0/4/0',
      '',
    ]);
  });

  it('continues without version IDs if the server denies them, and stops a key at any other failure', async () => {
    await buckets('a=1 a=2 b=1 b=2');
    const put = s3.put.bind(s3);
    vi.spyOn(s3, 'put').mockImplementation((bucket, key, body, options) =>
      key === 'b' || options?.versionId
        ? Promise.reject(s3Error(key === 'b' ? 409 : 403, key === 'b' ? 'Refused' : 'AccessDenied'))
        : put(bucket, key, body, options),
    );
    expect([await run(), await diff()]).toEqual(['+a +a ?b 2/0/1', 'b:5 b:5']);
  });

  it('stops at a failure that affects all keys, such as a full target, unless --skip-errors is given', async () => {
    await buckets('a=1 b=1');
    vi.spyOn(s3, 'put').mockRejectedValue(s3Error(507, 'XMinioStorageFull'));
    expect([await run(), await run({ isSkippingErrors: true })]).toEqual(['(XMinioStorageFull) 0/0/0', '?a ?b 0/0/2']);
  });

  it('refuses a version whose ID the target has for other content', async () => {
    await buckets('a=1');
    const { versionId } = (await s3.listVersions(bucketOf('from'))).entries[0]!;
    const headers = { 'x-minio-source-mtime': new Date(5000).toISOString() };
    await s3.put(bucketOf('into'), 'a', Buffer.from('22'), { versionId, headers });
    expect([await run(), await diff()]).toEqual(['?a 0/0/1', 'a:2']);
  });

  it('refuses a key whose full name in the target falls under a prefix that is excluded from versioning', async () => {
    await buckets('', '', false);
    for (const side of ['from', 'into'])
      await s3.setVersioning(bucketOf(side), 'Enabled', { excludedPrefixes: ['p/x'] });
    await write('from', 'a=1 x=1 x=2');
    const listener = { ...listenerOf(scene), onObstacle: vi.fn() };
    const target = { ...at('into'), key: 'p/' };
    await mirrorVersions(
      { source: at('from'), target, options: optionsOf(scene, {}), context: context() },
      listener,
      new TransferTotals(),
    );
    expect([listener.take(), listener.onObstacle.mock.calls]).toMatchObject([
      expect.stringMatching(/^\+\S*p\/a$/),
      [[{ key: 'x' }, { message: expect.stringContaining('excludes it from versioning') as string }]],
    ]);
  });

  it('refuses to copy a history into a bucket without versioning', async () => {
    await buckets('a=1', '', false);
    const [entry] = (await s3.listVersions(bucketOf('from'))).entries;
    vi.spyOn(s3, 'listVersions').mockImplementation((bucket) =>
      Promise.resolve({ entries: bucket === bucketOf('from') ? [entry!, entry!] : [], prefixes: [], next: undefined }),
    );
    expect(await run()).toBe('?a 0/0/1');
  });

  it('copies unversioned buckets with their times, and replaces an object only with --overwrite', async () => {
    await buckets('a=1 b=1 c=1', 'b=2 c=1', false);
    expect([await run(), await run(OVERWRITE), await run(OVERWRITE)]).toEqual([
      '+a ~b:content 1/1/1',
      '+b +c 2/1/0',
      '0/3/0',
    ]);
    expect(await historyOf('into')).toEqual(await historyOf('from'));
    await s3.setVersioning(bucketOf('from'), 'Enabled');
    expect(await run()).toContain('requires that versioning is enabled');
  });

  it("adds the source's null version without replacing a different null version of the target", async () => {
    await buckets('a=1 b=1', 'a=2', false);
    for (const side of ['from', 'into']) await s3.setVersioning(bucketOf(side), 'Enabled');
    await run();
    expect((await historyOf('into')).map((each) => each.includes(' null '))).toEqual([true, false, true]);
    expect(await diff()).toBe('a:6');
  });

  it('adds tags and locks of a version only with --overwrite, and fails while a lock is missing', async () => {
    await buckets('a=1');
    await run();
    const { updateVersion } = await (await import('../../../../src/shared/client/index.js')).loadVersionUpdate();
    const version = { s3, bucket: bucketOf('from'), key: 'a', versionId: undefined, signal: context().signal };
    await updateVersion(version, { tags: 'k=v' });
    expect([await run(), await diff(), await run(OVERWRITE), await diff()]).toEqual(['0/1/0', 'a:7', '+a 1/0/0', '']);
    await updateVersion(version, { lock: { legalHold: 'ON' } });
    expect([await run(), await diff(), await run(OVERWRITE), await diff()]).toEqual([
      '?a 0/0/1',
      'a:7',
      '+a 1/0/0',
      '',
    ]);
    expect(await historyOf('into')).toHaveLength(1);
  });

  it.each([
    ['HEAD', false],
    ['the listing', true],
  ])('sends a delete marker again until the target is seen to have it, checked by %s', async (_, isDenied) => {
    await buckets('a=1 a-');
    const [request, head] = [s3.request.bind(s3), s3.head.bind(s3)];
    let sentCount = 0;
    // The first request has no effect, as if another run had undone it.
    vi.spyOn(s3, 'request').mockImplementation((call) =>
      request(call.method === 'DELETE' && ++sentCount === 1 ? { method: 'HEAD', bucket: call.bucket } : call),
    );
    vi.spyOn(s3, 'head').mockImplementation((bucket, ...rest) =>
      isDenied && bucket === bucketOf('into') ? Promise.reject(s3Error(403, 'Denied')) : head(bucket, ...rest),
    );
    expect([await run(), sentCount, await historyOf('into')]).toEqual(['+a +a 2/0/0', 2, await historyOf('from')]);
  });

  it('covers the selected buckets of two servers, and continues after one that fails', async () => {
    const other = await startServer({ drives: 1 });
    const far = new S3({ ...s3.alias, url: other.url, accessKey: other.accessKey, secretKey: other.secretKey });
    onTestFinished(() => (far.transport.close(), other.close()));
    const names = ['absent', 'excluded', 'same'].map(bucketOf);
    for (const name of names) {
      await s3.createBucket(name, { withLock: true });
      await s3.put(name, 'a', Buffer.from('1'));
    }
    for (const name of [...names.slice(1), bucketOf('extra')]) await far.createBucket(name, { withLock: true });
    const sides = [s3, far].map((each, index) => ({ ...at('from'), alias: `s${index}`, s3: each, bucket: '' })) as [
      Location,
      Location,
    ];
    const selection = { include: [...names, bucketOf('extra')].map((name) => `${name}/*`), exclude: ['excluded*'] };
    const events = async (isDryRun: boolean): Promise<string> => {
      const listener = listenerOf(scene);
      await mirrorVersions(
        {
          source: sides[0],
          target: sides[1],
          options: optionsOf(scene, { ...selection, isDryRun }),
          context: context(),
        },
        listener,
        new TransferTotals(),
      );
      return listener.take().replace(/\d/g, '');
    };
    const differences = async (): Promise<string> => {
      const found = compareVersions(...sides, scene.config, context(), () => {}, { filter: new NameFilter(selection) });
      return (await scene.list(found, ({ first, second, code }) => `${(first ?? second)!.name}:${code}`)).replace(
        /\d+\//g,
        '/',
      );
    };
    expect([await differences(), await events(true), await events(false), await differences()]).toEqual([
      'absent/:5 extra/:6 same/a:5',
      '+s/same/a',
      '+s/same/a ?s/absent/',
      'absent/:5 extra/:6',
    ]);
  });

  it('diff reports a version that it cannot read', async () => {
    await buckets('a=1');
    await run();
    vi.spyOn(s3, 'head').mockRejectedValue(s3Error(403, 'Denied'));
    expect([await diff(), losses]).toEqual(['', ['`a` cannot be read: Denied']]);
    vi.spyOn(s3, 'head').mockRejectedValue(REFUSED);
    expect(await diff()).toBe('!refused');
  });

  /** Makes the requests for the lock of a version fail. */
  function refuseLocks(method: string, error: Error): void {
    const request = s3.request.bind(s3);
    vi.spyOn(s3, 'request').mockImplementation((call) =>
      call.method === method && ['legal-hold', 'retention'].some((name) => name in (call.query ?? {}))
        ? Promise.reject(error)
        : request(call),
    );
  }

  it('diff reports a version whose lock it may not read', async () => {
    await buckets('a=1');
    await run();
    // The first run has cached what this client may see.
    const earlier = s3;
    s3 = new S3(earlier.alias);
    onTestFinished(() => (s3.transport.close(), void (s3 = earlier)));
    refuseLocks('GET', s3Error(403, 'AccessDenied'));
    expect([await diff(), losses]).toEqual(['', [expect.stringMatching(/^`a` cannot be read: .*LegalHold/)]]);
  });

  it.each([
    [403, /the server refuses it/],
    [409, /^!a\(Refused\)/],
  ])(
    'reports a failure if the target refuses a legal hold that was added to an already copied version: status %i',
    async (status, expected) => {
      await buckets('a=1');
      await run();
      const { updateVersion } = await (await import('../../../../src/shared/client/index.js')).loadVersionUpdate();
      const version = { s3, bucket: bucketOf('from'), key: 'a', versionId: undefined, signal: context().signal };
      await updateVersion(version, { lock: { legalHold: 'ON' } });
      refuseLocks('PUT', s3Error(status, 'Refused'));
      expect(await run(OVERWRITE, 'from into', runMirror)).toMatch(expected);
    },
  );

  it('fails if the copy of an encrypted version is not encrypted', async () => {
    await buckets('a=1');
    await run();
    const head = s3.head.bind(s3);
    vi.spyOn(s3, 'head').mockImplementation(async (bucket, ...rest) => {
      const found = await head(bucket, ...rest);
      const encryption = bucket === bucketOf('from') && { 'x-amz-server-side-encryption': 'AES256' };
      return { ...found, headers: { ...found.headers, ...encryption } };
    });
    expect(await run(OVERWRITE)).toMatch(/0\/0\/1$/);
  });

  it('does not copy a delete marker, and reports a failure, if the HEAD request that looks for the marker fails', async () => {
    await buckets('a=1 a-');
    const head = s3.head.bind(s3);
    const [marker] = (await s3.listVersions(bucketOf('from'))).entries;
    vi.spyOn(s3, 'head').mockImplementation((bucket, key, options) =>
      options?.versionId === marker!.versionId ? Promise.reject(s3Error(409, 'Refused')) : head(bucket, key, options),
    );
    expect([await run(), (await historyOf('into')).length]).toEqual(['+a ?a 1/0/1', 1]);
  });
});

describe('mirror --preserve onto equal content', () => {
  const preserve = (route: string, options: Options = OVERWRITE): Promise<string> => run(options, route, runMirror);

  it('updates the metadata of an object only with --overwrite, and not again in the next run', async () => {
    await buckets('', 'a=1 d/=', false);
    await write('from', 'a=1 d/=', { 'x-amz-meta-author': 'ada' });
    expect([await preserve('from into', {}), await preserve('from into'), await preserve('from into')]).toEqual([
      '0/1/0',
      '+a +d/ 2/0/0',
      '0/1/0',
    ]);
    expect((await s3.head(bucketOf('into'), 'a')).headers['x-amz-meta-author']).toBe('ada');
  });

  it('warns if a HEAD request for the metadata is denied, and fails for any other error', async () => {
    await buckets('a=1', 'a=1', false);
    const head = vi.spyOn(s3, 'head').mockRejectedValue(s3Error(403, 'Denied'));
    expect([await preserve('from into'), losses.length]).toEqual(['0/1/0', 1]);
    head.mockRejectedValue(s3Error(409, 'Refused'));
    expect(await preserve('from into')).toBe('!a(Refused) 0/0/1');
  });

  it('carries a new mode through a bucket to a restored file, without a transfer or a backup', async () => {
    await buckets('', '', false);
    scene.add('s/a');
    utimesSync(scene.path('s/a'), 1000, 1000);
    for (const route of ['s into', 'into t', 's u']) await preserve(route);
    chmodSync(scene.path('s/a'), 0o600);
    const { ino } = statSync(scene.path('t/a'));
    expect([
      await preserve('s into'),
      await preserve('into t', {}),
      await preserve('into t'),
      await preserve('into t'),
      await preserve('s u', { ...OVERWRITE, backup: 'k' }),
    ]).toEqual(['+a 1/0/0', '0/1/0', '+t/a 1/0/0', '0/1/0', '+u/a 1/0/0']);
    expect([statSync(scene.path('t/a')), scene.state]).toMatchObject([{ ino, mode: 0o100600 }, 's/a t/a u/a']);
  });
});
