/** What a mirror copies, removes, keeps and reports. */
import fs, { existsSync, utimesSync } from 'node:fs';
import { describe, expect, it, onTestFinished, vi } from 'vitest';

import { checkBackupDir } from '../../../../src/cli/operations/mirror/backup.js';
import { mirrorBuckets } from '../../../../src/cli/operations/mirror/index.js';
import { listFolder, listNames, type MirrorEntry } from '../../../../src/cli/operations/mirror/listing.js';
import { estimateCopies } from '../../../../src/cli/operations/mirror/plan.js';
import { TransferTotals } from '../../../../src/cli/operations/transfer/totals.js';
import { LinkTrail } from '../../../../src/cli/operations/transfer/walk.js';
import { ExactNames } from '../../../../src/shared/platform/index.js';
import { onBuiltin } from '../../../support/doubles/builtin-spy.js';
import { responseBody, s3Error } from '../../../support/doubles/memory-s3.js';
import { matching, Scene } from '../transfer/scene.js';
import { BOTH, mirror, optionsOf, OVERWRITE, REFUSED, REMOVE, signal, type Options } from './scene-runs.js';

it.each<[string, string, Options, string | RegExp, string?]>([
  ['s/a s/b=22 s/c=2 s/d t/b t/c t/d t/e', 's t', {}, '+t/a ~t/b:size ~t/c:content'],
  ['s/a=2 t/a t/e/f', 's t', BOTH, '+t/a -t/e/ -t/e/f', 's/a=2 t/a=2'],
  ['s/a=2 s/b t/a', 's t', { ...OVERWRITE, isKeepingExisting: true }, '+t/b'],
  ['s/a t/e/f t/e/g t/lost+found/', 's t', { ...REMOVE, exclude: ['*g'] }, '+t/a -t/e/f'],
  ['s/a t/a t/d/e t/f', 's t', { ...REMOVE, deleteMax: 2 }, '-t/d/ -t/d/e -t/f'],
  ['s/a t/a t/e t/f', 's t', { ...REMOVE, deleteMax: 1 }, /^!t\(2 removals exceed --max-delete 1, so nothing is/],
  ['s/ t/a', 's t', REMOVE, /^!t\(.*is empty/],
  ['s/ t/a', 's t', { ...REMOVE, allowsEmptySource: true }, '-t/a'],
  ['t/a', 'x/b t', REMOVE, /^!t\(.*is empty/],
  ['s/d/ s/e/f', 's x/b/p', {}, '+x/b/p/d/ +x/b/p/e/f'],
  ['x/b/p/ x/b/p/d/ x/b/p/e/ x/b/pp t/e/', 'x/b/p t', {}, '+t/d/'],
  ['s/a s/broken>none s/to>../u u/c x/b/to/c', 's x/b', REMOVE, '+x/b/a ?s/broken ?s/to/'],
  ['s/to>../u u/c', 's x/b', { followsLinks: true }, '+x/b/to/c'],
  [
    's/a s/m>none x/b/a x/b/m/c',
    's x/b',
    { ...REMOVE, followsLinks: true },
    /^!x\/b\(The entries that the source lacks are kept.* \?s\/m$/,
  ],
  ['s/a s/m>none x/b/a x/b/m/c', 's x/b', REMOVE, '-x/b/m/c ?s/m'],
  ['s/a=2 t/a>../out out', 's t', OVERWRITE, /^!t\/a\(.*outside the target/, 'out s/a=2'],
  ['s/a t/a>../out t/z out', 's t', BOTH, '-t/z'],
  ['s/a=2 t/a t/z', 's t', REMOVE, /^!t\(.*because `a` could not be listed or made equal.* ~t\/a:content$/],
  ['s/a=2 t/a t/z', 's t', { ...REMOVE, isIgnoringErrors: true }, '-t/z ~t/a:content'],
  ['s/a t/a/b', 's t', { isKeepingExisting: true }, /^!t\/a\(.*is a directory/],
  ['s/a/b s/a.txt t/a', 's t', OVERWRITE, /^!t\/a\/b\(.*is not a directory.* \+t\/a.txt$/],
  [
    'x/b/a x/b/a.txt x/b/a/b',
    'x/b t',
    { isKeepingExisting: true },
    /^!t\/a\/b\(.*both a file and a dir.* \+t\/a \+t\/a.txt$/,
  ],
  ['x/b/a x/b/a/b t/a/c', 'x/b t', {}, /^!t\/a\(.*is a directory.* \+t\/a\/b$/],
  ['x/b/a x/b/a/', 'x/b t', {}, '+t/a'],
  ['x/b/a x/b/a/b', 'x/b t', { exclude: ['a'] }, '+t/a/b'],
  ['s/a/b=2 t/a/b k/a=old', 's t', { ...BOTH, backup: 'k' }, '+t/a/b', 'k/a.~dir~/b k/a=old s/a/b=2 t/a/b=2'],
  ['s/a=2 t/a>in t/in', 's t', OVERWRITE, '+t/a', 's/a=2 t/a=2 t/in'],
  ['s/a t/a>none t/b>none', 's t', BOTH, /^!t\/a\(.*Nothing is written.* \?t\/b$/],
  ['s/e= x/b/e/', 's x/b', REMOVE, '+x/b/e -x/b/e/'],
  ['x/b/d/=1 y/b/d/=2', 'x/b y/b', {}, '~y/b/d/:content'],
  ['s/a/b s/c t/a t/c', 's t', { ...REMOVE, exclude: ['a/*'] }, '-t/a'],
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
  ['x/b/a x/b/c y/b/a=2 y/b/d=3', 'x/b y/b', { ...BOTH, excludeStorageClasses: ['STANDARD'] }, '-y/b/d'],
  ['s/a', 's s/t', {}, /subdirectories of each other/],
  ['s/a', 's s/t', { exclude: ['t/*'] }, '+s/t/a'],
  ['x/b/p/a', 'x/b/p x/b', {}, '+x/b/a'],
  ['x/b/p/a', 'x/b/p x/b', REMOVE, /subdirectories of each other/],
  ['x/b/a', 'x/b x/b/', REMOVE, ''],
  [
    's/a=2 s/n t/a t/d/e t/l>a out',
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
    /^!t\(The entries that the source lacks are kept.* !t\/a\(.*is unchanged/,
    'k s/a=2 t/a t/e',
  ],
])(
  'a real run does what its dry run predicts (entries: %s, source and target: %s, options: %j)',
  async (entries, route, options, expected, after) => {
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
      failedCount: count(/[!~]/g),
    });
    for (const [, name] of events.matchAll(/(?:^| )-(\S+)/g))
      expect(scene.state.split(' ').includes(name!) || existsSync(scene.path(name!))).toBe(false);
  },
);

it('mirror counts skipped entries, backups and removals, and copies a file after the directory in its way is removed', async () => {
  const [scene, totals] = [new Scene('s/a s/b=22 s/broken>none s/c t/a t/b/d t/c=2'), new TransferTotals()];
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
  [s3Error(403, 'AccessDenied'), false],
  [s3Error(507, 'XMinioStorageFull'), false],
  [s3Error(404, 'NoSuchBucket'), false],
  [REFUSED, false],
  [REFUSED, true],
])(
  'mirror --remove removes nothing after an upload has failed with %s (--skip-errors: %s)',
  async (error, isSkippingErrors) => {
    const scene = new Scene('s/a s/b s/c x/b/z');
    vi.spyOn(scene.x, 'put').mockRejectedValue(error);
    const events = await mirror(scene, 's x/b', { ...REMOVE, isSkippingErrors });
    expect([events.includes('-x/b/z'), events.includes('?s')]).toEqual([false, error === REFUSED && !isSkippingErrors]);
  },
);

it('mirror keeps a target entry that the source lacks if its backup fails', async () => {
  const scene = new Scene('s/a t/a t/e k');
  expect(await mirror(scene, 's t', { ...REMOVE, backup: 'k' })).toMatch(/^!t\/e\(.*is unchanged/);
  expect(scene.state).toBe('k s/a t/a t/e');
});

it('mirror fails for a target object that differs and may not be overwritten, and removes more objects than fit in one delete request', async () => {
  const extras = Array.from({ length: 1001 }, (_, index) => `y/b/${index}=3`).join(' ');
  const [scene, totals] = [new Scene(`x/b/a y/b/a=22 ${extras}`), new TransferTotals()];
  const deleteMany = vi.spyOn(scene.y, 'deleteMany');
  await mirror(scene, 'x/b y/b', { ...REMOVE, isIgnoringErrors: true }, totals);
  expect([totals.failedCount, deleteMany.mock.calls.map(([, { length }]) => length), scene.y.contents]).toEqual([
    1,
    [1000, 1],
    ['b/a=22'],
  ]);
});

it.each([
  ['z', '-x/b/d/'],
  ['d/', '-x/b/z'],
  ['z/', '-x/b/d/ -x/b/z'],
])('mirror leaves %s to the next run if it appears in a local source after the listing', async (name, expected) => {
  const scene = new Scene('s/a x/b/d/ x/b/z');
  const { put } = scene.x;
  vi.spyOn(scene.x, 'put').mockImplementation((...call) => (scene.add(`s/${name}`), put(...call)));
  expect((await mirror(scene, 's x/b', REMOVE)).replace(/ ?\+x\/b\/a ?/, '')).toMatch(matching(expected));
});

it.each([
  ['EACCES', '!t/z(EACCES)'],
  ['ENOENT', ''],
])(
  'mirror reports a file that it cannot remove as a failure, unless the file is already gone: %s',
  async (code, expected) => {
    const scene = new Scene('s/a t/a t/z');
    onBuiltin(vi.spyOn(fs.promises, 'unlink')).mockRejectedValue(Object.assign(new Error(code), { code }));
    expect(await mirror(scene, 's t', REMOVE)).toBe(expected);
  },
);

it('mirror removes nothing if a directory of the source cannot be read, and tries no further backups once the server refuses connections', async () => {
  const scene = new Scene('s/a s/d/ x/b/a x/b/y x/b/z x/k/z');
  const enter = vi
    .spyOn(LinkTrail.prototype, 'enter')
    .mockRejectedValue(Object.assign(new Error('EIO'), { code: 'EIO' }));
  onTestFinished(() => enter.mockRestore());
  expect(await mirror(scene, 's x/b', { ...REMOVE, followsLinks: true })).toMatch(
    /^!x\/b\(The entries that the source lacks are kept.* \?s\/d\/$/,
  );
  const excluded = { ...REMOVE, followsLinks: true, backup: 'x/k', exclude: ['d'] };
  vi.spyOn(scene.x, 'copy').mockRejectedValue(REFUSED);
  expect(await mirror(scene, 's x/b', excluded)).toMatch(/^!x\/b\(refused[^!]*$/);
});

it.each(['head', 'deleteMany'] as const)(
  'mirror reports no failed removal if it is interrupted during %s',
  async (call) => {
    const [scene, stop] = [new Scene('x/b/a y/b/a y/b/z'), new AbortController()];
    vi.spyOn(call === 'head' ? scene.x : scene.y, call).mockImplementation(
      () => (stop.abort(), Promise.reject(REFUSED)),
    );
    expect(await mirror(scene, 'x/b y/b', { ...REMOVE, signal: stop.signal })).toMatch(/^\(.*aborted.*\)$/);
  },
);

it('a mirror of all buckets continues with the other buckets if one is missing', async () => {
  const scene = new Scene('x/a/k x/b/k y/b/z');
  expect(await mirror(scene, 'x y', REMOVE)).toMatch(/!y\/a\/k\(NoSuchBucket\) .*\+y\/b\/k$/);
});

it.each([
  ['darwin', 't', /^!t\/a\(.*another spelling.*\) \+t\/b$/],
  ['darwin', 'x/b', '+x/b/a +x/b/b'],
  ['linux', 't', '+t/a +t/b'],
])(
  'mirror refuses a name that the target has in another letter case only for a local directory on macOS: %s, target %s',
  async (platform, target, expected) => {
    const scene = new Scene('s/a s/b t/');
    const system = vi.spyOn(process, 'platform', 'get').mockReturnValue(platform as NodeJS.Platform);
    const conflicts = vi.spyOn(ExactNames.prototype, 'conflictIn');
    conflicts.mockImplementation((name) => (name === 'a' ? 'A' : undefined));
    onTestFinished(() => [system, conflicts].forEach((spy) => spy.mockRestore()));
    expect(await mirror(scene, `s ${target}`)).toMatch(matching(expected));
  },
);

it.each<[string, (scene: Scene) => unknown, string | RegExp]>([
  [
    'the source has the name but does not list it',
    ({ x }) => vi.spyOn(x, 'head').mockResolvedValue({} as never),
    /^!y\/b\(.*`z` could not be listed.* \?x\/b\/z$/,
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
])('mirror reports an entry instead of removing it if %s', async (_, change, expected) => {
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
])(
  'mirror accepts a backup directory only if it is on the target\'s storage and overlaps neither the source nor the mirrored names: %s, backup "%s", %j',
  async (route, backup, options, failure) => {
    const scene = new Scene('s/ t/');
    const [source, target] = route.split(' ').map((name) => scene.at(name));
    const result = await checkBackupDir(source!, target!, optionsOf(scene, { ...options, backup })).then(
      () => '',
      String,
    );
    expect(result).toMatch(failure ?? /^$/);
  },
);

it.each<[string, Options, string, number]>([
  ['x', { excludeBuckets: ['e'], exclude: ['d/*'] }, 'b +c', 2],
  ['x', { isDryRun: true }, 'b +c +d +e', 1],
  ['x/c', {}, '', 1],
  ['s', {}, '+c', 2],
  ['s', { followsLinks: true }, '+c +to', 3],
])(
  'mirroring the buckets of %s with the options %j creates those that are selected and missing',
  async (source, options, expected, count) => {
    const scene = new Scene('x/c/a x/d/a x/e/a s/c/ s/f s/lost+found/ s/to>c');
    const buckets = mirrorBuckets(scene.at(source), scene.y.at(''), optionsOf(scene, options), '');
    expect([await scene.list(buckets, ({ name, isNew }) => (isNew ? '+' : '') + name), scene.y.buckets.size]).toEqual([
      expected,
      count,
    ]);
  },
);

describe('a target bucket that mirror creates', () => {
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
  ])(
    "gets the source's object lock and policy with --preserve, and is removed again if they cannot be set (case %#)",
    async (lock, policy, failure, expected) => {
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
    },
  );

  it('is treated as existing for the rest of a dry run', async () => {
    const scene = new Scene('x/c/a');
    const options = optionsOf(scene, { isDryRun: true });
    await scene.list(mirrorBuckets(scene.at('x'), scene.y.at(''), options, ''), String);
    await expect(options.transfer.dryRun!.checkTarget(scene.at('y/c/a'))).resolves.toBeUndefined();
  });
});

it('mirror looks up a changed object with HEAD, and skips excluded buckets and the pages of an excluded prefix when listing', async () => {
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

it("the estimate of a mirror's remaining copies includes the later names that are missing or differ in size, and compares no contents", async () => {
  const scene = new Scene('s/a s/b s/c=2 s/d=22 t/c t/d t/e');
  const items = estimateCopies(
    { source: scene.at('s'), target: scene.at('t'), options: optionsOf(scene, BOTH), context: scene.context() },
    'a',
  );
  expect(await scene.list(items, ({ name }) => name)).toBe('b d');
});

it.each<[string, Error | object | undefined, string]>([
  ['s', undefined, 'a d/ d/e to/'],
  ['x/b', undefined, 'a d/e'],
  ['x/b', { etag: '' }, 'a d/e'],
  ['x/b', s3Error(403, 'Denied'), 'a d/e'],
  ['x/b', s3Error(405, ''), 'd/e'],
  ['x/b', s3Error(500, 'Failed'), '!Failed'],
])(
  'looking up the changed names of a watch yields each existing entry once, and uses a listing if HEAD is denied or incomplete: %s, HEAD %j',
  async (side, head, expected) => {
    const scene = new Scene('s/a s/d/e s/skip/f s/to>d x/b/a x/b/d/e x/b/skip/f');
    if (head)
      vi.spyOn(scene.x, 'head').mockImplementation(() =>
        head instanceof Error ? Promise.reject(head) : Promise.resolve(head as never),
      );
    const names = ['d/e', 'd', 'a', 'skip', 'to/1', 'to/2', '../s/a'];
    const entries = listNames(scene.at(side), names, signal, { skipsDirectory: (name) => name === 'skip/' });
    expect(await scene.list(entries, ({ name }) => name)).toBe(expected);
  },
);

it('mirror removes abandoned temporary files of the target, except in a dry run and after a failure', async () => {
  const scene = new Scene('x/b/a');
  vi.spyOn(scene.x, 'get').mockRejectedValue(s3Error(403, 'Denied'));
  const path = scene.path('t/.0000000000000000.part.mts');
  scene.add('t/.0000000000000000.part.mts');
  utimesSync(path, 1, 1);
  const keptAfter = async (options: Options): Promise<boolean> => (
    await mirror(scene, 'x/b t', options),
    existsSync(path)
  );
  const skipping = { exclude: ['a'] };
  expect([await keptAfter({}), await keptAfter({ ...skipping, isDryRun: true }), await keptAfter(skipping)]).toEqual([
    true,
    true,
    false,
  ]);
});
