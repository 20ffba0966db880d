/** What a mirror copies, removes, keeps and reports, and when `--watch` compares again. */
import { getEventListeners } from 'node:events';
import fs, { existsSync, linkSync, renameSync, utimesSync, writeFileSync } from 'node:fs';
import { describe, expect, it, onTestFinished, vi } from 'vitest';

import { ConnectionError } from '../../../src/client/index.js';
import { EventStream } from '../../../src/operations/events/listen.js';
import { NameFilter } from '../../../src/operations/filter/name-filter.js';
import { checkBackupDir } from '../../../src/operations/mirror/backup.js';
import {
  compareFolders,
  mirrorBuckets,
  runMirror,
  watchMirror,
  type MirrorRunOptions,
} from '../../../src/operations/mirror/index.js';
import { KnownPairs } from '../../../src/operations/mirror/known-pairs.js';
import { listFolder, listNames, type MirrorEntry } from '../../../src/operations/mirror/listing.js';
import { estimateCopies } from '../../../src/operations/mirror/plan.js';
import { ContentComparison } from '../../../src/operations/mirror/same-content.js';
import { FolderWatch } from '../../../src/operations/mirror/watch-local.js';
import { DryRun } from '../../../src/operations/transfer/dry-run.js';
import type { Location } from '../../../src/operations/transfer/location.js';
import { TransferTotals } from '../../../src/operations/transfer/totals.js';
import { LinkTrail } from '../../../src/operations/transfer/walk.js';
import { ExactNames } from '../../../src/platform/index.js';
import { onBuiltin } from '../../doubles/builtin-spy.js';
import { responseBody, s3Error } from '../../doubles/memory-s3.js';
import { matching, Scene } from '../transfer/scene.js';

type Options = Partial<MirrorRunOptions> & { readonly isDryRun?: boolean; readonly backup?: string };

const { signal } = new AbortController();
const [OVERWRITE, REMOVE] = [{ isOverwriting: true }, { isRemoving: true }];
const BOTH = { ...OVERWRITE, ...REMOVE };
const REFUSED = new ConnectionError('refused', 'ECONNREFUSED', undefined);

const optionsOf = (scene: Scene, { isDryRun, backup, ...own }: Options): MirrorRunOptions => ({
  transfer: {
    metadata: {},
    isPreserving: false,
    isMove: false,
    itemParallel: 1,
    dryRun: isDryRun ? new DryRun(signal) : undefined,
  },
  ...{
    isOverwriting: false,
    isRemoving: false,
    isSkippingErrors: false,
    excludeBuckets: [],
    excludeStorageClasses: [],
  },
  backupDir: backup === undefined ? undefined : scene.at(backup),
  signal,
  ...own,
});

/** Records `+copy`, `-removal`, `~conflict`, `?obstacle` and `!failure`. */
function listenerOf(scene: Scene) {
  const events: string[] = [];
  const record = (sign: string, { text }: Location, detail = ''): void =>
    void events.push(scene.short(sign + text + detail));
  const reason = (error: unknown): string => `(${(error as Error).message})`;
  return {
    take: (): string => events.splice(0).sort().join(' '),
    onStart: ({ target }: { target: Location }) => record('+', target),
    onFailed: ({ target }: { target: Location }, error: unknown) => record('!', target, reason(error)),
    onRemove: (target: Location) => record('-', target),
    onRemoveFailed: (target: Location, error: unknown) => record('!', target, reason(error)),
    onConflict: (target: Location, kind: string) => record('~', target, `:${kind}`),
    onObstacle: (location: Location) => record('?', location),
    onInterrupted: (error: unknown) => void events.push(reason(error)),
  };
}

async function mirror(
  scene: Scene,
  route: string,
  options: Options = {},
  totals = new TransferTotals(),
): Promise<string> {
  const [source, target] = route.split(' ').map((name) => scene.at(name));
  const listener = listenerOf(scene);
  await runMirror(source!, target!, optionsOf(scene, options), scene.context(), listener, totals).catch(
    listener.onInterrupted,
  );
  return listener.take();
}

it.each<[string, string, Options, string | RegExp, string?]>([
  ['s/a s/b=22 s/c=2 s/d t/b t/c t/d t/e', 's t', {}, '+t/a ~t/b:size ~t/c:content'],
  ['s/a=2 t/a t/e/f', 's t', BOTH, '+t/a -t/e/ -t/e/f', 's/a=2 t/a=2'],
  ['s/a=2 s/b t/a', 's t', { ...OVERWRITE, isKeepingExisting: true }, '+t/b'],
  ['s/a t/e/f t/e/g t/lost+found/', 's t', { ...REMOVE, exclude: ['*g'] }, '+t/a -t/e/f'],
  ['s/a t/a t/d/e t/f', 's t', { ...REMOVE, deleteMax: 2 }, '-t/d/ -t/d/e -t/f'],
  ['s/a t/a t/e t/f', 's t', { ...REMOVE, deleteMax: 1 }, /^!t\(2 removals exceed --max-delete 1, so nothing is/],
  ['s/ t/a', 's t', REMOVE, /^!t\(.*is empty.*mounted/],
  ['t/a', 'x/b t', REMOVE, /^!t\(.*is empty.*intended/],
  ['s/d/ s/e/f', 's x/b/p', {}, '+x/b/p/d/ +x/b/p/e/f'],
  ['x/b/p/ x/b/p/d/ x/b/p/e/ x/b/pp t/e/', 'x/b/p t', {}, '+t/d/'],
  ['s/a s/broken>none s/to>../u u/c x/b/to/c', 's x/b', REMOVE, '+x/b/a ?s/broken ?s/to/'],
  ['s/to>../u u/c', 's x/b', { followsLinks: true }, '+x/b/to/c'],
  [
    's/a s/m>none x/b/a x/b/m/c',
    's x/b',
    { ...REMOVE, followsLinks: true },
    /^!x\/b\(The listing is incomplete.* \?s\/m$/,
  ],
  ['s/a s/m>none x/b/a x/b/m/c', 's x/b', REMOVE, '-x/b/m/c ?s/m'],
  ['s/a=2 t/a>../out out', 's t', OVERWRITE, /^!t\/a\(.*outside the target/, 'out s/a=2'],
  ['s/a=2 t/a>in t/in', 's t', OVERWRITE, '+t/a', 's/a=2 t/in=2'],
  ['s/a t/a>none t/b>none', 's t', BOTH, /^!t\/a\(.*Nothing is written.* \?t\/b$/],
  ['s/e= x/b/e/', 's x/b', REMOVE, '+x/b/e -x/b/e/'],
  ['x/b/d/=1 y/b/d/=2', 'x/b y/b', {}, '~y/b/d/:content'],
  ['s/a/b t/a', 's t', { ...REMOVE, exclude: ['a/*'] }, '-t/a'],
  ['s/a s/m>none t/a t/m', 's t', REMOVE, '?s/m'],
  ['s/a s/m>none s/to>../u u/', 's t', { exclude: ['m', 'to'] }, '+t/a'],
  ['s/old/a s/b/a y/old/k', 's y', { ...REMOVE, excludeBuckets: ['old'] }, '+y/b/a'],
  ['x/b/a x/old/a t/old/k', 'x t', { ...REMOVE, excludeBuckets: ['old'] }, '+t/b/ +t/b/a'],
  ['x/b/a x/empty/k', 'x t', { exclude: ['empty/k'] }, '+t/b/ +t/b/a +t/empty/'],
  ['s/a x/b/a x/b/c//d', 's x/b', REMOVE, '-x/b/c//d'],
  ['s/a s/d/e x/b/a x/b/d x/b/d/e', 's x/b', REMOVE, '-x/b/d'],
  ['x/b/a t/b/a t/gone/k', 'x t', REMOVE, '-t/gone/ -t/gone/k'],
  ['s/a t/a t/e= t/broken>a', 's t', { ...REMOVE, backup: 'k' }, '-t/broken -t/e', 'k/e s/a t/a'],
  ['x/b/a//b x/b/c', 'x/b t', {}, /^!t\/a\/b\(.*empty path element.* \+t\/c$/],
  ['s/f s/b/a y/old/k', 's y', { ...REMOVE, excludeBuckets: ['old'] }, /^!y\/f\/\(.*as a bucket.* \+y\/b\/a$/],
  ['x/b/a x/skip/a y/old/k', 'x y', { ...REMOVE, excludeBuckets: ['skip'] }, '+y/b/a -y/old/k'],
  ['x/b/a x/b/c y/b/a=2', 'x/b y/b', { ...BOTH, afterMs: 20_000 }, '+y/b/c'],
  ['x/b/a x/b/c y/b/a=2 y/b/d', 'x/b y/b', { ...BOTH, excludeStorageClasses: ['STANDARD'] }, '-y/b/d'],
  ['s/a', 's s/t', {}, /subdirectories of each other/],
  ['s/a', 's s/t', { exclude: ['t/*'] }, '+s/t/a'],
  ['x/b/p/a', 'x/b/p x/b', {}, '+x/b/a'],
  ['x/b/p/a', 'x/b/p x/b', REMOVE, /subdirectories of each other/],
  ['x/b/a', 'x/b x/b/', REMOVE, ''],
  [
    's/a=2 s/n t/a t/d/e t/l>a k/a>../out out',
    's t',
    { ...BOTH, backup: 'k' },
    '+t/a +t/n -t/d/ -t/d/e -t/l',
    'k/a k/d/e out s/a=2 s/n t/a=2 t/n',
  ],
  [
    's/a=2 x/b/a x/b/d/ x/b/e x/k/z',
    's x/b',
    { ...BOTH, backup: 'x/k' },
    '+x/b/a -x/b/d/ -x/b/e',
    's/a=2 x/b/a=2 x/k/a x/k/e x/k/z',
  ],
  [
    's/a=2 t/a t/e k',
    's t',
    { ...BOTH, backup: 'k' },
    /^!t\/a\(.*is unchanged.* !t\/e\(.*is unchanged/,
    'k s/a=2 t/a t/e',
  ],
])('with %s, mirrors %s with %j as its dry run says', async (entries, route, options, expected, after) => {
  const scene = new Scene(entries);
  const before = scene.state;
  const [dry, real] = [new TransferTotals(), new TransferTotals()];
  expect(await mirror(scene, route, { ...options, isDryRun: true }, dry)).toMatch(matching(expected));
  expect(scene.state).toBe(before);
  const events = await mirror(scene, route, options, real);
  expect(events).toMatch(matching(expected));
  expect([dry, scene.state]).toEqual([real, after ?? scene.state]);
  const count = (pattern: RegExp): number => events.match(pattern)?.length ?? 0;
  expect(real).toMatchObject({
    doneCount: count(/\+[\w/]+/g),
    removedCount: count(/ ?(?<![\w-])-(?:[xy]\/\S+|t\/\S*\w(?!\S))/g),
    conflictCount: count(/~/g),
    failedCount: count(/!/g),
  });
  for (const [, name] of events.matchAll(/(?:^| )-(\S+)/g))
    expect(scene.state.split(' ').includes(name!) || existsSync(scene.path(name!))).toBe(false);
});

it('counts skipped entries, backups and removals, and copies again after a removal has made way', async () => {
  const [scene, totals] = [new Scene('s/a s/b=22 s/broken>none s/c t/a t/b/d t/c=2'), new TransferTotals()];
  linkSync(scene.path('s/a'), scene.path('c'));
  await mirror(scene, 's t', { ...BOTH, backup: '' }, totals);
  expect(totals).toMatchObject({
    itemCount: 2,
    sizeBytes: 3,
    doneCount: 2,
    skippedCount: 2,
    failedCount: 0,
    failedBytes: 0,
    extraCount: 1,
    backedUpCount: 2,
  });
  expect(scene.state).toBe('b/d c=2 s/a s/b=22 s/c t/a t/b=22 t/c');
});

it.each([
  [s3Error(403, 'AccessDenied'), false, true],
  [s3Error(507, 'XMinioStorageFull'), false, false],
  [s3Error(404, 'NoSuchBucket'), false, false],
  [REFUSED, false, false],
  [REFUSED, true, true],
])('after %s (skipping errors: %s), still removes: %s', async (error, isSkippingErrors, isRemoved) => {
  const scene = new Scene('s/a s/b s/c x/b/z');
  vi.spyOn(scene.x, 'put').mockRejectedValue(error);
  const events = await mirror(scene, 's x/b', { ...REMOVE, isSkippingErrors });
  expect([events.includes('-x/b/z'), events.includes('?s')]).toEqual([
    isRemoved,
    error === REFUSED && !isSkippingErrors,
  ]);
});

it.each([
  [s3Error(403, 'InvalidAccessKeyId'), false],
  [Object.assign(new Error('full'), { code: 'ENOSPC' }), false],
  [REFUSED, false],
  [s3Error(403, 'AccessDenied'), true],
])('after one copy has failed with %s, removes: %s', async (error, isRemoved) => {
  const scene = new Scene('s/a x/b/z');
  vi.spyOn(scene.x, 'put').mockRejectedValue(error);
  expect((await mirror(scene, 's x/b', REMOVE)).includes('-x/b/z')).toBe(isRemoved);
});

it('counts a conflict as skipped, and removes more than one request takes', async () => {
  const extras = Array.from({ length: 1001 }, (_, index) => `y/b/${index}`).join(' ');
  const [scene, totals] = [new Scene(`x/b/a y/b/a=22 ${extras}`), new TransferTotals()];
  const deleteMany = vi.spyOn(scene.y, 'deleteMany');
  await mirror(scene, 'x/b y/b', REMOVE, totals);
  expect([totals.skippedCount, deleteMany.mock.calls.map(([, { length }]) => length), scene.y.contents]).toEqual([
    1,
    [1000, 1],
    ['b/a=22'],
  ]);
});

it.each([
  ['z', /exists but was not listed/],
  ['d/', /exists but was not listed/],
  ['z/', '-x/b/d/ -x/b/z'],
])('looks for each name in a local source again, where %s has appeared', async (name, expected) => {
  const scene = new Scene('s/a x/b/d/ x/b/z');
  const { put } = scene.x;
  vi.spyOn(scene.x, 'put').mockImplementation((...call) => (scene.add(`s/${name}`), put(...call)));
  expect((await mirror(scene, 's x/b', REMOVE)).replace(/ ?\+x\/b\/a ?/, '')).toMatch(matching(expected));
});

it.each([
  ['EACCES', '!t/z(EACCES)'],
  ['ENOENT', ''],
])('after the removal of a file has failed with %s, reports "%s"', async (code, expected) => {
  const scene = new Scene('s/a t/a t/z');
  onBuiltin(vi.spyOn(fs.promises, 'unlink')).mockRejectedValue(Object.assign(new Error(code), { code }));
  expect(await mirror(scene, 's t', REMOVE)).toBe(expected);
});

it('removes nothing if a directory of the source cannot be read, and ends its backups if the server is gone', async () => {
  const scene = new Scene('s/a s/d/ x/b/a x/b/y x/b/z x/k/z');
  const enter = vi
    .spyOn(LinkTrail.prototype, 'enter')
    .mockRejectedValue(Object.assign(new Error('EIO'), { code: 'EIO' }));
  onTestFinished(() => enter.mockRestore());
  expect(await mirror(scene, 's x/b', { ...REMOVE, followsLinks: true })).toMatch(
    /^!x\/b\(The listing is incomplete.* \?s\/d\/$/,
  );
  const excluded = { ...REMOVE, followsLinks: true, backup: 'x/k', exclude: ['d'] };
  vi.spyOn(scene.x, 'copy').mockRejectedValue(REFUSED);
  expect(await mirror(scene, 's x/b', excluded)).toMatch(/^!x\/b\(refused[^!]*$/);
});

it.each(['head', 'deleteMany'] as const)('reports no failed removal if it is interrupted during %s', async (call) => {
  const [scene, stop] = [new Scene('x/b/a y/b/a y/b/z'), new AbortController()];
  vi.spyOn(call === 'head' ? scene.x : scene.y, call).mockImplementation(() => (stop.abort(), Promise.reject(REFUSED)));
  expect(await mirror(scene, 'x/b y/b', { ...REMOVE, signal: stop.signal })).toMatch(/^\(.*aborted.*\)$/);
});

it('goes on with other buckets if one is missing', async () => {
  const scene = new Scene('x/a/k x/b/k y/b/z');
  expect(await mirror(scene, 'x y', REMOVE)).toMatch(/^!y\/a\/k\(NoSuchBucket\) .*\+y\/b\/k -y\/b\/z$/);
});

it.each([
  ['darwin', 't', /^!t\/a\(.*another spelling.* \+t\/a \+t\/b$/],
  ['darwin', 'x/b', '+x/b/a +x/b/b'],
  ['linux', 't', '+t/a +t/b'],
])('on %s, copies to %s a name that exists in another case: %s', async (platform, target, expected) => {
  const scene = new Scene('s/a s/b t/');
  const system = vi.spyOn(process, 'platform', 'get').mockReturnValue(platform as NodeJS.Platform);
  const conflicts = vi.spyOn(ExactNames.prototype, 'conflictIn');
  conflicts.mockImplementation((name) => (name === 'a' ? 'A' : undefined));
  onTestFinished(() => [system, conflicts].forEach((spy) => spy.mockRestore()));
  expect(await mirror(scene, `s ${target}`)).toMatch(matching(expected));
});

it.each<[string, (scene: Scene) => unknown, string | RegExp]>([
  [
    'the source has the name',
    ({ x }) => vi.spyOn(x, 'head').mockResolvedValue({} as never),
    /exists but was not listed/,
  ],
  ['the lookup fails', ({ x }) => vi.spyOn(x, 'head').mockRejectedValue(s3Error(403, 'Denied')), '!y/b(Denied)'],
  ['the source has a delete marker', ({ x }) => vi.spyOn(x, 'head').mockRejectedValue(s3Error(405, '')), '-y/b/z'],
  [
    'the request fails',
    ({ y }) => vi.spyOn(y, 'deleteMany').mockRejectedValue(s3Error(403, 'Denied')),
    '!y/b/z(Denied)',
  ],
  ...['Locked', 'NoSuchKey'].map((code): [string, (scene: Scene) => unknown, string] => [
    `the result is ${code}`,
    ({ y }) => vi.spyOn(y, 'delete').mockResolvedValue({ key: 'z', error: { code, message: '' } } as never),
    code === 'Locked' ? '!y/b/z(Locked)' : '-y/b/z',
  ]),
])('reports a removal if %s', async (_, change, expected) => {
  const scene = new Scene('x/b/a y/b/a y/b/z');
  change(scene);
  expect(await mirror(scene, 'x/b y/b', REMOVE)).toMatch(matching(expected));
});

it.each<[string, string, Options, RegExp?]>([
  ['s t', 'k', {}],
  ['s t', 't/k', { exclude: ['k/*'] }],
  ['s t', 't/k', {}, /overlaps the target/],
  ['s t', '', {}, /overlaps the source/],
  ['s t', 'x/b', {}, /a local directory/],
  ['s x/b/t', 'x/b/tt', {}],
  ['s x/b/t', 'x', {}, /in a bucket/],
  ['s x/b/t', 'x/none', {}, /NoSuchBucket/],
])('mirroring %s, checks the backup directory "%s" with %j', async (route, backup, options, failure) => {
  const scene = new Scene('s/ t/');
  const [source, target] = route.split(' ').map((name) => scene.at(name));
  const result = await checkBackupDir(source!, target!, optionsOf(scene, { ...options, backup })).then(
    () => '',
    String,
  );
  expect(result).toMatch(failure ?? /^$/);
});

it.each<[string, Options, string, number]>([
  ['x', { excludeBuckets: ['e'], exclude: ['d/*'] }, 'b +c', 2],
  ['x', { isDryRun: true }, 'b +c +d +e', 1],
  ['x/c', {}, '', 1],
  ['s', {}, '+c', 2],
  ['s', { followsLinks: true }, '+c +to', 3],
])('creates the buckets of %s with %j', async (source, options, expected, count) => {
  const scene = new Scene('x/c/a x/d/a x/e/a s/c/ s/f s/lost+found/ s/to>c');
  const buckets = mirrorBuckets(scene.at(source), scene.y.at(''), optionsOf(scene, options), '');
  expect([await scene.list(buckets, ({ name, isNew }) => (isNew ? '+' : '') + name), scene.y.buckets.size]).toEqual([
    expected,
    count,
  ]);
});

describe('a bucket that is created like its source', () => {
  const LOCK = '<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled>%</ObjectLockConfiguration>';
  const RULE = '<Rule><DefaultRetention><Mode>GOVERNANCE</Mode><Days>1</Days></DefaultRetention></Rule>';
  const NO_POLICY = s3Error(404, 'NoSuchBucketPolicy');
  const [UNSUPPORTED, DENIED] = [s3Error(501, 'NotImplemented'), s3Error(403, 'Denied')];

  it.each([
    [LOCK.replace('%', RULE), '{}', undefined, 'locked object-lock policy'],
    [LOCK.replace('%', ''), NO_POLICY, undefined, 'locked'],
    [UNSUPPORTED, UNSUPPORTED, undefined, 'plain'],
    [UNSUPPORTED, '{}', DENIED, 'plain policy deleted !Denied'],
    [DENIED, '{}', undefined, '!Denied'],
  ])('gets its object lock and policy, or does not stay (%#)', async (lock, policy, failure, expected) => {
    const [scene, calls] = [new Scene('x/c/a'), [] as string[]];
    const record = (call: string): Promise<unknown> => Promise.resolve(calls.push(call));
    const answer = (text: string | Error): Promise<object> =>
      text instanceof Error ? Promise.reject(text) : Promise.resolve({ body: responseBody([Buffer.from(text)]) });
    Object.assign(scene.x, { request: ({ query }: { query: object }) => answer('policy' in query ? policy : lock) });
    Object.assign(scene.y, {
      createBucket: (_: string, { withLock }: { withLock: boolean }) => record(withLock ? 'locked' : 'plain'),
      deleteBucket: () => record('deleted'),
      request: ({ query }: { query: object }) => record(Object.keys(query)[0]!).then(() => answer(failure ?? '')),
    });
    const options = optionsOf(scene, {});
    const preserving = { ...options, transfer: { ...options.transfer, isPreserving: true } };
    for await (const { error } of mirrorBuckets(scene.at('x'), scene.y.at(''), preserving, ''))
      if (error instanceof Error) calls.push(`!${error.message}`);
    expect(calls.join(' ')).toBe(expected);
  });

  it('is known to the rest of a dry run', async () => {
    const scene = new Scene('x/c/a');
    const options = optionsOf(scene, { isDryRun: true });
    await scene.list(mirrorBuckets(scene.at('x'), scene.y.at(''), options, ''), String);
    await expect(options.transfer.dryRun!.checkTarget(scene.at('y/c/a'))).resolves.toBeUndefined();
  });
});

it('lists a changed object from its HEAD, and neither an excluded bucket nor the pages of an excluded prefix', async () => {
  const scene = new Scene('x/b/a x/b/skip/1 x/b/skip/2 x/b/skip/3 x/c/a');
  const { listObjects } = scene.x;
  const list = vi
    .spyOn(scene.x, 'listObjects')
    .mockImplementation((bucket, options) => listObjects(bucket, { ...options, maxKeys: 1 }));
  const filter = { skipsDirectory: (name: string) => ['c/', 'b/skip/', 'a/'].includes(name) };
  scene.x.set('b/a', '1', { storageClass: '' });
  const describeEntry = ({ name, storageClass }: MirrorEntry): string => `${name}:${storageClass}`;
  expect([await scene.list(listNames(scene.at('x/b'), ['a'], signal, filter), describeEntry), list.mock.calls]).toEqual(
    ['a:STANDARD', []],
  );
  expect(await scene.list(listFolder(scene.at('x'), signal, filter), ({ name }) => name)).toBe('b/ b/a b/skip/1');
  const head = await scene.x.head('c', 'a');
  for (const missing of [{ etag: '' }, { sizeBytes: undefined }, { modifiedAt: undefined }]) {
    vi.spyOn(scene.x, 'head').mockResolvedValueOnce({ ...head, ...missing });
    expect(await scene.list(listNames(scene.at('x/b'), ['a'], signal, filter), describeEntry)).toBe('a:');
  }
  vi.spyOn(scene.x, 'head').mockRejectedValue(REFUSED);
  expect(await scene.list(listNames(scene.at('x/b'), ['a'], signal, filter), describeEntry)).toMatch(/^!refused/);
});

it('estimates the copies after a name by their sizes', async () => {
  const scene = new Scene('s/a s/b s/c=2 s/d=22 t/c t/d t/e');
  const items = estimateCopies(scene.at('s'), scene.at('t'), optionsOf(scene, BOTH), 'a');
  expect(await scene.list(items, ({ target }) => target.text)).toBe('t/b t/d');
});

it.each<[string, Error | object | undefined, string]>([
  ['s', undefined, 'a d/ d/e to/'],
  ['x/b', undefined, 'a d/e'],
  ['x/b', { etag: '' }, 'a d/e'],
  ['x/b', s3Error(403, 'Denied'), 'a d/e'],
  ['x/b', s3Error(405, ''), 'd/e'],
  ['x/b', s3Error(500, 'Failed'), '!Failed'],
])('lists changed names in %s once each, if HEAD gives %j', async (side, head, expected) => {
  const scene = new Scene('s/a s/d/e s/skip/f s/to>d x/b/a x/b/d/e x/b/skip/f');
  if (head)
    vi.spyOn(scene.x, 'head').mockImplementation(() =>
      head instanceof Error ? Promise.reject(head) : Promise.resolve(head as never),
    );
  const names = ['d/e', 'd', 'a', 'skip', 'to/1', 'to/2', '../s/a'];
  const entries = listNames(scene.at(side), names, signal, { skipsDirectory: (name) => name === 'skip/' });
  expect(await scene.list(entries, ({ name }) => name)).toBe(expected);
});

describe('a comparison', () => {
  const compare = (
    scene: Scene,
    route: string,
    options: Parameters<typeof compareFolders>[5] = {},
  ): Promise<string> => {
    const [first, second] = route.split(' ').map((name) => scene.at(name));
    const onUnreadable = (error: Error): never => expect.unreachable(`reported ${error.message}`);
    const differences = compareFolders(first!, second!, scene.config, scene.context(), onUnreadable, options);
    return scene.list(differences, (each) => `${(each.first ?? each.second)!.name}:${each.code}`);
  };

  it('finds missing names and other sizes and contents, apart from directories and excluded names', async () => {
    const scene = new Scene(
      's/a s/b s/c s/d s/e/ s/f= s/link>../u s/none>none u/g x/b/b=22 x/b/c=2 x/b/d x/b/e/ x/b/f= x/b/h',
    );
    for (const isDownloading of [false, true])
      expect(await compare(scene, 's x/b', { isDownloading })).toBe('a:5 b:2 c:7 h:6');
    const filter = new NameFilter({ exclude: ['a', 'h'] });
    expect(await compare(scene, 's x/b', { filter, followsLinks: true })).toBe('b:2 c:7 link/g:5');
  });

  it('reads objects only if ETags and the cache cannot decide, or on request', async () => {
    const scene = new Scene(
      `x/b/same y/b/same x/b/equal x/b/other x/b/large=${'1'.repeat(131_073)} y/b/large=${'2'.repeat(131_073)}`,
    );
    scene.y.set('b/equal', '1', { etag: 'opaque' });
    scene.y.set('b/other', '2', { etag: 'opaque' });
    const get = vi.spyOn(scene.y, 'get');
    for (const [options, keys] of [
      [{}, 'equal,other'],
      [{}, ''],
      [{ isDownloading: true }, 'equal,large,other,same'],
      [{}, ''],
    ] as const) {
      get.mockClear();
      expect([
        await compare(scene, 'x/b y/b', options),
        get.mock.calls
          .map(([, key]) => key)
          .sort()
          .join(),
      ]).toEqual(['large:7 other:7', keys]);
    }
  });

  it('takes a name that is not UTF-8 for a difference, and reports an unreadable directory once', async () => {
    const scene = new Scene('s/d/ t/d/a t/d/b u/');
    for (const side of ['s/', 'u/']) writeFileSync(Buffer.concat([Buffer.from(scene.path(side)), Buffer.of(0xff)]), '');
    expect([await compare(scene, 'u t/none'), await compare(scene, 't/none u')]).toEqual(['\uFFFDff:5', '\uFFFDff:6']);
    expect(await compare(scene, 's u')).toContain('reported');
    const enter = vi
      .spyOn(LinkTrail.prototype, 'enter')
      .mockRejectedValueOnce(Object.assign(new Error('EIO'), { code: 'EIO' }));
    onTestFinished(() => enter.mockRestore());
    const onUnreadable = vi.fn();
    const options = {
      followsLinks: true,
      filter: { selects: (name: string) => /[ab]$/.test(name), skipsDirectory: () => false },
    };
    const differences = compareFolders(
      scene.at('s'),
      scene.at('x/b'),
      scene.config,
      scene.context(),
      onUnreadable,
      options,
    );
    scene.add('x/b/d/a x/b/d/b');
    expect([await scene.list(differences, String), onUnreadable.mock.calls.length]).toEqual(['', 1]);
  });

  it.each([
    [131_072, '', 1],
    [131_073, '', 0],
    [131_073, '-2', 1],
  ])(
    'reads objects of %i bytes whose MD5 ETags differ, with the suffix "%s", %i times',
    async (size, suffix, count) => {
      const scene = new Scene();
      scene.x.set('b/k', Buffer.alloc(size), { etag: '0'.repeat(32) });
      scene.y.set('b/k', Buffer.alloc(size), { etag: '1'.repeat(32) + suffix });
      const get = vi.spyOn(scene.y, 'get');
      expect([await compare(scene, 'x/b y/b'), get.mock.calls.length]).toEqual([count === 0 ? 'k:7' : '', count]);
    },
  );

  it.each(['opaque', `${'0'.repeat(32)}-9`])(
    'reads an object whose ETag %s does not follow from the file',
    async (etag) => {
      const scene = new Scene('s/k');
      scene.x.set('b/k', '1', { etag });
      expect(await compare(scene, 's x/b')).toBe('');
    },
  );

  it.each<[string, (scene: Scene) => unknown]>([
    ['is replaced', (scene) => (fs.rmSync(scene.path('s/k')), scene.add('s/k'), utimesSync(scene.path('s/k'), 1, 1))],
    ['is removed', (scene) => fs.rmSync(scene.path('s/k'))],
    ['becomes a directory', (scene) => (fs.rmSync(scene.path('s/k')), scene.add('s/k/'))],
    ['has a counterpart that is replaced', ({ x }) => x.set('b/k', '1', { etag: 'other' })],
  ])('proves nothing about a file that %s after the listing, and caches nothing', async (_, change) => {
    const [scene, known] = [new Scene('s/k'), KnownPairs.inMemory()];
    scene.x.set('b/k', '1', { etag: 'opaque' });
    const [source, target] = [scene.at('s'), scene.at('x/b')];
    const [from, to] = await Promise.all(
      [source, target].map(async (side) => (await listFolder(side, signal).next()).value as MirrorEntry),
    );
    change(scene);
    const add = vi.spyOn(known, 'add');
    const isEqual = await new ContentComparison(source, target, known, scene.context()).areEqual(from!, to!);
    expect([isEqual, add.mock.calls]).toEqual([false, []]);
  });

  it('writes its cache only if that has changed, and keeps the pairs that a filter has hidden', async () => {
    const scene = new Scene('x/b/a x/b/c');
    for (const key of ['a', 'c']) scene.y.set(`b/${key}`, '1', { etag: 'opaque' });
    const [write, get] = [onBuiltin(vi.spyOn(fs.promises, 'writeFile')), vi.spyOn(scene.y, 'get')];
    const counts: string[] = [];
    for (const step of ['first', 'same', 'filter', 'same', 'change', 'same']) {
      if (step === 'change') scene.y.set('b/a', '1', { etag: 'other' });
      await compare(scene, 'x/b y/b', step === 'filter' ? { filter: new NameFilter({ exclude: ['c'] }) } : {});
      counts.push(`${get.mock.calls.splice(0).length}/${write.mock.calls.splice(0).length}`);
    }
    expect(counts).toEqual(['2/1', '0/0', '0/0', '0/0', '1/1', '0/0']);
  });

  it('reads no object whose size differs', async () => {
    const scene = new Scene('x/b/k y/b/k=22');
    const get = vi.spyOn(scene.x, 'get');
    for (const isDownloading of [false, true])
      expect([await compare(scene, 'x/b y/b', { isDownloading }), get.mock.calls]).toEqual(['k:2', []]);
  });

  it('computes the ETag of a file in the parts of the object', async () => {
    const scene = new Scene('s/k=12345 x/b/single=12345 s/single=12345');
    const id = await scene.x.createUpload('b', 'k');
    const parts = ['12', '345'].map(async (text, at) => ({
      partNumber: at + 1,
      ...(await scene.x.uploadPart('b', 'k', id, at + 1, Buffer.from(text))),
    }));
    await scene.x.completeUpload('b', 'k', id, await Promise.all(parts), {});
    const get = vi.spyOn(scene.x, 'get');
    expect([await compare(scene, 's x/b'), await compare(scene, 'x/b s'), get.mock.calls.length]).toEqual(['', '', 0]);
  });

  it.each([
    [s3Error(403, 'Denied'), false, 'a:7'],
    [s3Error(403, 'Denied'), true, /reported `a` cannot be read/],
    [s3Error(503, 'SlowDown'), false, /^!SlowDown/],
    [REFUSED, true, /^!refused/],
  ])('that fails with %s (strict: %s) gives %s', async (error, isStrict, expected) => {
    const scene = new Scene('s/a x/b/a=2');
    vi.spyOn(scene.x, 'get').mockRejectedValue(error);
    expect(await compare(scene, 's x/b', isStrict ? { isStrict } : {})).toMatch(matching(expected));
  });

  it('caches pairs until a complete run has not seen them', async () => {
    const scene = new Scene();
    const open = (): Promise<KnownPairs> => KnownPairs.open(scene.config, scene.at('s'), scene.at('t'));
    const names = Array.from({ length: 1100 }, (_, index) => String(index));
    let known = await open();
    for (const name of names) known.add(name, 'a', 'b');
    known.add('unknown', '', 'b');
    known.add('unknown', 'a', '');
    await known.save(true);
    await (await open()).save(false);
    known = await open();
    expect([
      names.slice(1).every((name) => known.has(name, 'a', 'b')),
      known.has('unknown', '', 'b'),
      known.has('unknown', 'a', ''),
    ]).toEqual([true, false, false]);
    await known.save(true);
    known = await open();
    expect([known.has('0', 'a', 'b'), known.has('1', 'a', 'b')]).toEqual([false, true]);
  });
});

describe('a watch of a server', () => {
  /** In virtual time. `after` resolves to the events, and a `*` for each complete comparison. */
  async function watch(scene: Scene, route: string, options: Options = {}, hasEvents = true) {
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'hrtime'] });
    const [stop, listener] = [new AbortController(), listenerOf(scene)];
    const stream = { emit: (_event: object): void => {}, end: (): void => {}, open: 0 };
    const spy = vi.spyOn(EventStream, 'open').mockImplementation(() => {
      let end = (): void => {};
      const run = (emit: (event: object) => void): Promise<void> =>
        new Promise((resolve) => Object.assign(stream, { emit, end: (end = resolve) }));
      stream.open += 1;
      return Promise.resolve(hasEvents ? ({ run, close: () => (stream.open--, end()) } as never) : undefined);
    });
    const prepare = vi.fn(() => Promise.resolve());
    const [source, target] = route.split(' ').map((name) => scene.at(name));
    const all = optionsOf(scene, { ...options, signal: stop.signal });
    const ended = watchMirror(source!, target!, all, scene.context(), { ...listener, prepare }).catch(() => {});
    onTestFinished(async () => {
      stop.abort();
      await ended;
      vi.useRealTimers();
      spy.mockRestore();
      expect(stream.open).toBe(hasEvents ? 0 : 1);
    });
    const after = async (ms: number): Promise<string> => {
      await vi.advanceTimersByTimeAsync(ms);
      while (vi.getTimerCount() === 0) await new Promise(setImmediate);
      return '*'.repeat(prepare.mock.calls.splice(0).length) + listener.take();
    };
    const change = async (path: string, content?: string): Promise<string> => {
      if (content === undefined) scene.x.objects.delete(path);
      else scene.x.set(path, content);
      stream.emit({
        ...scene.x.at(path),
        name: content === undefined ? 's3:ObjectRemoved:Delete' : 's3:ObjectCreated:Put',
      });
      return after(300);
    };
    return { first: await after(0), after, change, stream };
  }

  it('compares changed names soon, and everything periodically and after a gap', async () => {
    const scene = new Scene('x/b/p/a x/b/p/c y/b/c=2');
    const { first, after, change, stream } = await watch(scene, 'x/b/p y/b');
    scene.add('x/b/p/silent');
    expect([first, await change('b/p/d', '1'), await change('b/other', '1'), await change('b/p/c', '3')]).toEqual([
      '+y/b/a ~y/b/c:content',
      '+y/b/d',
      '',
      '~y/b/c:content',
    ]);
    expect([await after(29_099), await after(1)]).toEqual(['', '*+y/b/silent']);
    stream.end();
    expect([await after(999), await after(1)]).toEqual(['', '*']);
  });

  it('polls a server without events', async () => {
    const { after } = await watch(new Scene('x/b/a'), 'x/b y/b', {}, false);
    expect([await after(4999), await after(1)]).toEqual(['', '*']);
  });

  it('compares everything for the first change in a bucket', async () => {
    const { change, after } = await watch(new Scene('x/b/a'), 'x y');
    expect([await change('b/c', '1'), await after(700), await change('b/d', '1')]).toEqual(['', '*+y/b/c', '+y/b/d']);
  });

  it('empties the target only after events, and counts removals until the next complete comparison', async () => {
    const scene = new Scene('x/b/a x/b/c');
    const { change, after } = await watch(scene, 'x/b y/b', { ...REMOVE, deleteMax: 1 });
    expect([await change('b/a'), await change('b/c')]).toEqual(['-y/b/a', expect.stringContaining('nothing more')]);
    const other = new Scene('x/b/a x/b/c');
    scene.x.set('b/c', '1');
    await after(60_000);
    expect(await change('b/c')).toBe('-y/b/c');
    await after(60_000);
    scene.y.set('b/d', other.state);
    expect(await after(30_000)).toContain('is empty');
  });

  it('reports a dry run and a refused name once', async () => {
    const { first, after } = await watch(new Scene('x/b/a y/b/z'), 'x/b y/b', {
      ...REMOVE,
      isDryRun: true,
      deleteMax: 1,
    });
    expect([first, await after(30_000)]).toEqual(['+y/b/a -y/b/z', '*']);
  });

  it('reports a conflict again if it has been resolved in between', async () => {
    const scene = new Scene('x/b/a y/b/a=2');
    const { after } = await watch(scene, 'x/b y/b');
    const events: string[] = [];
    for (const content of ['2', '1', '2']) events.push((scene.add(`y/b/a=${content}`), await after(30_000)));
    expect(events).toEqual(['*', '*', '*~y/b/a:content']);
  });

  it('empties the target in a complete comparison after the event of a removal', async () => {
    const scene = new Scene('x/b/a');
    const { after, stream } = await watch(scene, 'x/b y/b', REMOVE);
    scene.x.objects.clear();
    stream.emit({ ...scene.x.at('b/'), name: 's3:ObjectRemoved:Delete' });
    expect(await after(1000)).toBe('*-y/b/a');
  });

  it.each([
    ['copy', (scene: Scene) => vi.spyOn(scene.y, 'put').mockRejectedValueOnce(s3Error(403, 'Denied')), '1', '*+y/b/c'],
    [
      'removal',
      (scene: Scene) => vi.spyOn(scene.y, 'deleteMany').mockRejectedValueOnce(s3Error(403, 'Denied')),
      undefined,
      '*-y/b/c',
    ],
  ])('compares everything soon after the %s of a changed name has failed', async (_, fail, content, expected) => {
    const scene = new Scene(content === undefined ? 'x/b/a x/b/c' : 'x/b/a');
    const { after, change } = await watch(scene, 'x/b y/b', REMOVE);
    fail(scene);
    expect([await change('b/c', content), await after(700)]).toEqual([expect.stringContaining('Denied'), expected]);
  });

  it('waits longer after each listing that fails', async () => {
    const scene = new Scene('x/b/a');
    const { after } = await watch(scene, 'x/b y/b');
    const list = vi.spyOn(scene.y, 'listObjects').mockRejectedValue(s3Error(403, 'Denied'));
    await after(30_000);
    await after(20_000);
    expect(list.mock.calls.length).toBeGreaterThan(3);
    expect(list.mock.calls.length).toBeLessThan(10);
  });

  it('compares a slow source less often', async () => {
    const scene = new Scene('x/b/a y/b/a');
    const { listObjects } = scene.x;
    vi.spyOn(scene.x, 'listObjects').mockImplementationOnce(
      (...call) => (vi.advanceTimersByTime(3000), listObjects(...call)),
    );
    const { after } = await watch(scene, 'x/b y/b');
    expect([await after(59_999), await after(1)]).toEqual(['', '*']);
  });

  it('reports a name that the target cannot have once, without a retry', async () => {
    const { first, after } = await watch(new Scene('x/b/a//b'), 'x/b t');
    expect([first, await after(29_999), await after(1)]).toEqual([
      expect.stringContaining('empty path element'),
      '',
      '*',
    ]);
  });

  it('keeps the target of a source that is empty at first, or whose removals are not recent', async () => {
    const scene = new Scene('y/b/a');
    const { first, after, change, stream } = await watch(scene, 'x/b y/b', REMOVE);
    const isRefused = expect.stringContaining('is empty') as string;
    expect([first, await change('b/other'), await after(10_000)]).toEqual([isRefused, '', isRefused]);
    scene.add('x/b/a');
    await after(60_000);
    scene.x.objects.clear();
    stream.emit({ ...scene.x.at('b/other'), name: 's3:ObjectRemoved:Delete' });
    stream.end();
    expect([await after(60_000), scene.y.contents]).toEqual([isRefused, ['b/a=1']]);
  });

  it('does not remove a changed name that the source has again', async () => {
    const scene = new Scene('x/b/a x/b/c');
    const { change } = await watch(scene, 'x/b y/b', REMOVE);
    vi.spyOn(scene.x, 'head')
      .mockRejectedValueOnce(s3Error(404, 'NoSuchKey'))
      .mockResolvedValueOnce({} as never);
    expect([await change('b/c'), scene.y.contents]).toEqual(['', ['b/a=1', 'b/c=1']]);
  });

  it('retries soon after failures, and reports a vanished source only the second time', async () => {
    const scene = new Scene('x/b/a');
    const get = vi.spyOn(scene.x, 'get').mockRejectedValue(s3Error(404, 'NoSuchKey'));
    const { first, after } = await watch(scene, 'x/b y/b');
    expect([first, await after(1000)]).toEqual(['+y/b/a', expect.stringMatching(/^\*+!y\/b\/a\(NoSuchKey\)/)]);
    get.mockRestore();
    vi.spyOn(scene.y, 'listObjects').mockRejectedValueOnce(s3Error(403, 'Denied'));
    expect(await after(10_000)).toMatch(/^\*\*\(.*Denied.*\) \+y\/b\/a$/);
    expect(await after(15_000)).toBe('');
  });
});

describe('a watch of a directory', () => {
  /** In virtual time, with the events that `change` reports. */
  async function watch(scene: Scene, options: Options = {}) {
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'hrtime'] });
    const [stop, listener, totals] = [new AbortController(), listenerOf(scene), new TransferTotals()];
    const open = vi.spyOn(FolderWatch, 'open').mockResolvedValue({ close: () => {} } as FolderWatch);
    const all = optionsOf(scene, { ...options, signal: stop.signal });
    let hasEnded = false;
    const ended = watchMirror(scene.at('s'), scene.at('x/b'), all, scene.context(), listener, totals)
      .catch((error: unknown) => stop.signal.aborted || listener.onInterrupted(error))
      .finally(() => (hasEnded = true));
    onTestFinished(async () => {
      stop.abort();
      await ended;
      const timerCount = vi.getTimerCount();
      vi.useRealTimers();
      open.mockRestore();
      expect([timerCount, getEventListeners(stop.signal, 'abort'), listener.take()]).toEqual([0, [], '']);
    });
    const after = async (ms: number): Promise<string> => {
      await vi.advanceTimersByTimeAsync(ms);
      while (vi.getTimerCount() === 0 && !hasEnded) await new Promise(setImmediate);
      return listener.take();
    };
    const change = (name: string, content?: string): Promise<string> => {
      if (content === undefined) fs.rmSync(scene.path(`s/${name}`), { force: true });
      else scene.add(`s/${name}=${content}`);
      open.mock.lastCall![2].onChange(name);
      return after(300);
    };
    return { first: await after(0), after, change, totals };
  }

  it('overwrites its own copies and the beginnings of files, and nothing else', async () => {
    const scene = new Scene('s/old s/log=12 x/b/log');
    const { first, change } = await watch(scene);
    expect([first, await change('new', '1'), await change('new', '2'), await change('old', '2')]).toEqual([
      '+x/b/log +x/b/old',
      '+x/b/new',
      '+x/b/new',
      '~x/b/old:content',
    ]);
  });

  it.each([
    [true, '+x/b/silent'],
    [false, ''],
  ])(
    'polls only if it follows links (%s), and reports and counts a skipped entry once',
    async (followsLinks, expected) => {
      const scene = new Scene('s/broken>none');
      const { first, after, totals } = await watch(scene, { followsLinks });
      scene.add('s/silent');
      expect([first, await after(5000)]).toEqual(['?s/broken', expected]);
      fs.rmSync(scene.path('s/silent'));
      expect([await after(25_000), totals.skippedCount]).toEqual(['', 1]);
    },
  );

  it('removes nothing for an event of a directory that was replaced', async () => {
    const scene = new Scene('s/a');
    const { change } = await watch(scene, REMOVE);
    renameSync(scene.path('s'), scene.path('old'));
    scene.add('s/');
    expect([await change('a'), scene.x.contents]).toEqual([expect.stringContaining('unmounted'), ['b/a=1']]);
  });
});

it('ends the watch of a directory that was replaced', async () => {
  const [scene, stop] = [new Scene('s/a'), new AbortController()];
  const listener = listenerOf(scene);
  const onStart = ({ target }: { target: Location }): void => {
    if (target.text.endsWith('a')) return scene.add('s/b');
    renameSync(scene.path('s'), scene.path('old'));
    scene.add('s/ old/c');
  };
  const options = optionsOf(scene, { ...REMOVE, signal: stop.signal });
  await expect(
    watchMirror(scene.at('s'), scene.at('x/b'), options, scene.context(), { ...listener, onStart }),
  ).rejects.toThrow('unmounted or replaced');
  expect(scene.x.contents).toEqual(['b/a=1']);
});

it('removes abandoned temporary files of the target, except in a dry run and after a failure', async () => {
  const scene = new Scene('s/a t/a>none');
  const path = scene.path('t/.0000000000000000.part.mts');
  scene.add('t/.0000000000000000.part.mts');
  utimesSync(path, 1, 1);
  const keptAfter = async (options: Options): Promise<boolean> => (
    await mirror(scene, 's t', options),
    existsSync(path)
  );
  const skipping = { exclude: ['a'] };
  expect([await keptAfter({}), await keptAfter({ ...skipping, isDryRun: true }), await keptAfter(skipping)]).toEqual([
    true,
    true,
    false,
  ]);
});

it('reads nothing that an earlier run has copied, and a dry run caches nothing', async () => {
  const scene = new Scene();
  scene.x.set('b/k', '1', { etag: 'opaque' });
  await mirror(scene, 'x/b y/b', { memoryDir: scene.config });
  const get = vi.spyOn(scene.y, 'get');
  const readsWith = async (options: Options): Promise<number> => (
    await mirror(scene, 'x/b y/b', options),
    get.mock.calls.splice(0).length
  );
  const other = { memoryDir: scene.path('other') };
  const runs = [{ memoryDir: scene.config }, { ...other, isDryRun: true }, other, other];
  const reads: number[] = [];
  for (const options of runs) reads.push(await readsWith(options));
  expect(reads).toEqual([0, 1, 1, 0]);
});

it('keeps the cached pairs that a failed run has not reached', async () => {
  const scene = new Scene();
  scene.x.set('b/k', '1', { etag: 'opaque' });
  const options = { memoryDir: scene.config };
  await mirror(scene, 'x/b y/b', options);
  vi.spyOn(scene.x, 'listObjects').mockRejectedValueOnce(s3Error(403, 'Denied'));
  const get = vi.spyOn(scene.y, 'get');
  const events = [await mirror(scene, 'x/b y/b', options), await mirror(scene, 'x/b y/b', options)];
  expect([events, get.mock.calls]).toEqual([[expect.stringContaining('Denied'), ''], []]);
});

it.each([
  ['12', true],
  ['13', false],
  ['123', false],
])('takes the object %s for the beginning of the file 123: %s', async (content, isPrefix) => {
  const scene = new Scene(`s/k=123 x/b/k=${content}`);
  const [source, target] = [scene.at('s'), scene.at('x/b')];
  const [from, to] = await Promise.all(
    [source, target].map(async (side) => (await listFolder(side, signal).next()).value as MirrorEntry),
  );
  const comparison = new ContentComparison(source, target, KnownPairs.inMemory(), scene.context());
  const now = vi.spyOn(Date, 'now').mockReturnValue(Date.now() + 3000);
  onTestFinished(() => now.mockRestore());
  const get = vi.spyOn(scene.x, 'get');
  expect([await comparison.isPrefix(from!, to!), await comparison.isPrefix(from!, to!)]).toEqual([isPrefix, isPrefix]);
  expect(get.mock.calls).toHaveLength(content === '123' ? 0 : 1 + +isPrefix);
});
