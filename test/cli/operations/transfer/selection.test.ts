/** What `rm`, `cp` and `mv` select, and what a run counts and leaves to do. */
import { existsSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { describe, expect, it, onTestFinished, vi } from 'vitest';

import { ConnectionError } from '../../../../src/shared/client/index.js';
import { NameFilter } from '../../../../src/cli/operations/filter/name-filter.js';
import { refusalOf, type CopyPlanOptions } from '../../../../src/cli/operations/transfer/copy-plan.js';
import {
  CopyRun,
  DryRun,
  planCopies,
  removeLocation,
  runTransfers,
  transferContext,
  type RemovalOptions,
  type RunOptions,
} from '../../../../src/cli/operations/transfer/index.js';
import { exists, hasPrefix, relativeName } from '../../../../src/cli/operations/transfer/location.js';
import { temporaryPath } from '../../../../src/cli/operations/transfer/sink/temporary-files.js';
import { TransferTotals } from '../../../../src/cli/operations/transfer/totals.js';
import { deleteVerified } from '../../../../src/cli/operations/transfer/verified-delete.js';
import { LinkTrail, walkFiles, walkPath, walkTree } from '../../../../src/cli/operations/transfer/walk.js';
import { objectsInOrder } from '../../../../src/cli/operations/objects/key-order.js';
import { s3Error } from '../../../support/doubles/memory-s3.js';
import { matching, Scene } from './scene.js';

const { signal } = new AbortController();
const excluding = (...exclude: string[]): { filter: NameFilter } => ({ filter: new NameFilter({ exclude }) });
const ALL = { isRecursive: true };
/** These objects have the modification times 10 s, 20 s and so on, in this order. */
const OBJECTS = 'x/b/a x/b/a/c x/b/a/d x/b/ab x/b/n10 x/c/e';
const FILES = 'd/a d/e/b d/link>a d/broken>none f';

describe('rm', () => {
  const remove = (scene: Scene, name: string, options: Partial<RemovalOptions> = {}): Promise<string> => {
    const flags = { isRecursive: false, isVersions: false, isNonCurrent: false, isIncomplete: false, isDryRun: false };
    return scene.list(
      removeLocation(scene.at(name), { ...flags, isBypassing: false, signal, ...options }),
      ({ name, versionId, isDeleteMarker, isDryRun, error }) =>
        name +
        (versionId && `@${versionId}`) +
        (isDeleteMarker ? '+' : '') +
        (isDryRun === (options.isDryRun ?? false) ? '' : '?') +
        (error ? `!${error.message}` : ''),
    );
  };

  it.each<[string, Partial<RemovalOptions>, string | RegExp]>([
    ['x/b/a', {}, 'x/b/a'],
    ['x/b/a', excluding('a'), ''],
    ['x/b/a', { beforeMs: 10_000 }, ''],
    ['x/b/a', { afterMs: 10_000 }, 'x/b/a'],
    ['x/b/a', { afterMs: 10_001 }, ''],
    ['x/b/a', ALL, 'x/b/a x/b/a/c x/b/a/d'],
    ['x/b/a', { ...ALL, ...excluding('c') }, 'x/b/a x/b/a/d'],
    ['x/b/a/', { ...ALL, beforeMs: 30_000 }, 'x/b/a/c'],
    ['x/b/n', ALL, /longer names/],
    ['x/b/none', ALL, ''],
    ['x', { ...ALL, ...excluding('b/a*') }, 'x/b/n10 x/c/e'],
    ['x/b/n1', ALL, /^!.*such as `n10`/],
    ['x/b/a/', {}, /^!.*is a prefix/],
    ['x/b/none', {}, '!NoSuchKey'],
    ['x/b//a', {}, '!Object does not exist.'],
    ['x/b', {}, /^!.*is a bucket/],
    ['f', {}, 'f'],
    ['f', excluding('f'), ''],
    ['f', { beforeMs: 1 }, ''],
    ['d', ALL, 'd/a d/e/b'],
    ['d', { ...ALL, ...excluding('a') }, 'd/e/b'],
    ['d', { ...ALL, beforeMs: 1 }, ''],
    ['d', {}, /^!.*is a directory/],
    ['none', {}, /^!.*not found/],
    ...[{ isIncomplete: true }, { isNonCurrent: true }, { versionId: '1' }, { rewindMs: 1 }].map(
      (flag): [string, object, RegExp] => ['f', flag, /^!.*do not apply/],
    ),
  ])(
    'removes exactly what its path, filters and flags select, and nothing in a dry run: %s with %j',
    async (name, options, expected) => {
      const scene = new Scene(`d/a d/broken>none d/e/b f ${OBJECTS}`);
      const before = scene.state;
      expect(await remove(scene, name, { ...options, isDryRun: true })).toMatch(matching(expected));
      expect(scene.state).toBe(before);
      const removed = await remove(scene, name, options);
      expect(removed).toMatch(matching(expected));
      expect(scene.state.split(' ')).toEqual(before.split(' ').filter((each) => !removed.split(' ').includes(each)));
      expect(existsSync(scene.path('d'))).toBe(!removed.startsWith('d/a'));
    },
  );

  it.each<[string, Partial<RemovalOptions>, string | RegExp]>([
    ['a', {}, 'x/b/a@v6+'],
    ['gone', { versionId: 'v5' }, 'x/b/gone@v5'],
    ['gone', { versionId: 'v5', beforeMs: 1 }, /^!The age/],
    ['a', { isVersions: true }, 'x/b/a@v2 x/b/a@v1'],
    ['a', { isVersions: true, rewindMs: 10_000 }, 'x/b/a@v1'],
    ['a', { rewindMs: 10_000 }, 'x/b/a@v1'],
    ['a', { ...ALL, isVersions: true }, 'x/b/a@v2 x/b/a@v1'],
    ['', { ...ALL, rewindMs: 50_000 }, 'x/b/a@v2 x/b/ab@v3'],
    ['', { ...ALL, isVersions: true, isNonCurrent: true }, 'x/b/a@v1 x/b/gone@v4 x/b/gone@v5'],
    ['go', { isVersions: true }, ''],
  ])(
    'in a versioned bucket adds a delete marker, or removes exactly the versions that its flags select: key "%s" with %j',
    async (key, options, expected) => {
      const scene = new Scene();
      scene.x.isVersioned = true;
      scene.add('x/b/a x/b/a x/b/ab x/b/gone');
      await scene.x.delete('b', 'gone');
      expect(await remove(scene, `x/b/${key}`, options)).toMatch(matching(expected));
    },
  );

  it.each<[string, Partial<RemovalOptions>, string]>([
    ['x/b/a', {}, 'x/b/a'],
    ['x/b/a', { ...ALL, ...excluding('c') }, 'x/b/a x/b/a/d'],
    ['x/b/a', { afterMs: 6 }, ''],
  ])(
    '--incomplete aborts exactly the multipart uploads that its path and filters select: %s with %j',
    async (name, options, expected) => {
      const scene = new Scene(OBJECTS);
      for (const key of ['a', 'a/c', 'a/d', 'ab']) await scene.x.createUpload('b', key);
      for (const isDryRun of [true, false])
        expect(await remove(scene, name, { ...options, isIncomplete: true, isDryRun })).toBe(expected);
      expect(scene.x.uploads.size).toBe(4 - expected.split(' ').filter(Boolean).length);
    },
  );

  it.each(['x/b/a', 'f'])('reports the size of the object or file that it removes: %s', async (name) => {
    const scene = new Scene(`${name}=123`);
    const results = removeLocation(scene.at(name), { signal } as RemovalOptions);
    expect(await scene.list(results, ({ sizeBytes }) => String(sizeBytes))).toBe('3');
  });

  it('removes an SSE-C object although its HEAD fails, but fails for a named version of it', async () => {
    const scene = new Scene(OBJECTS);
    vi.spyOn(scene.x, 'head').mockRejectedValue(s3Error(400, 'BadRequest'));
    expect([await remove(scene, 'x/b/a', { versionId: 'v1' }), await remove(scene, 'x/b/a')]).toEqual([
      '!BadRequest',
      'x/b/a',
    ]);
  });

  it.each<Partial<RemovalOptions>>([{ beforeMs: 1e9 }, excluding('none'), { isVersions: true, afterMs: 1 }])(
    'with %j keeps objects whose ETag, size or time has changed since the listing',
    async (options) => {
      const scene = new Scene('x/b/a x/b/c x/b/d x/b/e');
      const call = options.isVersions ? 'listVersions' : 'listObjects';
      const page = await scene.x[call]('b');
      vi.spyOn(scene.x, call).mockResolvedValueOnce(page);
      const changes = { a: { etag: 'other' }, c: { data: Buffer.from('12') }, d: { modifiedAt: new Date(1) } };
      for (const [key, change] of Object.entries(changes)) Object.assign(scene.x.objects.get(`b/${key}`)![0]!, change);
      expect((await remove(scene, 'x/b', { ...ALL, ...options })).match(/!It changed/g)).toHaveLength(3);
      expect(scene.state).toBe('x/b/a x/b/c=12 x/b/d');
    },
  );

  it.each([
    ['NotImplemented', { afterMs: 1 }, 'x/b/a'],
    ['AccessDenied', {}, 'x/b/a!AccessDenied'],
    ['PreconditionFailed', { afterMs: 1 }, /^x\/b\/a!It changed/],
  ])(
    'retries without its precondition only if the server does not support preconditions: %s with %j',
    async (code, options, expected) => {
      const scene = new Scene('x/b/a');
      const deleteMany = vi
        .spyOn(scene.x, 'deleteMany')
        .mockResolvedValueOnce([{ key: 'a', error: { code, message: '' } } as never]);
      expect(await remove(scene, 'x/b/a', { ...options, isBypassing: true })).toMatch(matching(expected));
      const [, [item], { headers } = {}] = deleteMany.mock.calls[0]!;
      expect([item!.etag !== undefined, headers]).toEqual([
        'afterMs' in options,
        { 'x-amz-bypass-governance-retention': 'true' },
      ]);
    },
  );

  it('with an age filter lists each page of 1,000 keys again just before it deletes them', async () => {
    const scene = new Scene(Array.from({ length: 2001 }, (_, index) => `x/b/${1000 + index}`).join(' '));
    const [list, deleteMany] = [vi.spyOn(scene.x, 'listObjects'), vi.spyOn(scene.x, 'deleteMany')];
    await remove(scene, 'x/b', { ...ALL, afterMs: 1 });
    expect(deleteMany.mock.calls.flatMap(([, { length }]) => length || [])).toEqual([1000, 1000, 1]);
    expect(list.mock.calls.map(([, options]) => options?.startAfter ?? '').join()).toBe(',,,,1999,2999');
  });

  it('lists at most two pages to check that an object is unchanged, and none if no filter depends on its state', async () => {
    const scene = new Scene('x/b/a');
    const [seen] = (await scene.x.listObjects('b')).entries;
    const page = { entries: Array<unknown>(1000).fill({ key: 'other' }), next: {} } as never;
    const list = vi.spyOn(scene.x, 'listObjects').mockImplementation(() => Promise.resolve(page));
    for (const item of [{ key: 'a' }, { key: 'a', seen }])
      await deleteVerified(scene.x.at('b'), [item], { startAfter: undefined, hasVersions: false }, {});
    expect(list.mock.calls.length).toBeLessThanOrEqual(3);
  });

  it('keeps a file that was rewritten during the walk', async () => {
    const scene = new Scene('d/a');
    utimesSync(scene.path('d/a'), 1, 1);
    const filter = { skipsDirectory: () => false, selects: () => (scene.add('d/a'), true) };
    expect(await remove(scene, 'd', { ...ALL, beforeMs: 5000, filter })).toBe('');
  });
});

it.each<[string, string, Partial<CopyPlanOptions>, string | RegExp]>([
  ['f', 'g', {}, 'f>g'],
  ['f', 'd', {}, 'f>d/f'],
  ['f', 'x/b/a', {}, 'f>x/b/a/f'],
  ['f', 'x/b/ab', {}, 'f>x/b/ab'],
  ['f x/b/ab', 'x/c', {}, 'f>x/c/f x/b/ab>x/c/ab'],
  ['f f', 'g', {}, /^!With multiple sources/],
  ['f f', 'g/', {}, 'f>g/f f>g/f'],
  ['d/a x/b/a', 'g/', { isMove: true }, /^!.*would both be moved/],
  ['y/k/ y/m/', 'g', { ...ALL, isMove: true }, 'y/k/e/>g/e/ y/m/e/>g/e/'],
  ['n/ o/', 'g', { ...ALL, isMove: true }, /^!.*would both be moved/],
  ['l/ l/', 'g', { ...ALL, isMove: true }, 'l/to/>g/to/! l/to/>g/to/!'],
  ['d/a f', 'g/', { isMove: true }, 'd/a>g/a f>g/f'],
  ['f', 'g', excluding('f'), ''],
  ['f/none', 'g', {}, /^!.*not found/],
  ['d', 'g', {}, /^!.*--recursive/],
  ['d', 'g', ALL, 'd/a>g/d/a d/broken>g/d/broken! d/e/b>g/d/e/b d/link>g/d/link'],
  ['d/', 'x', { ...ALL, ...excluding('a', 'broken', 'link') }, 'd/e/b>x/e/b'],
  ['l/', 'g', ALL, 'l/to/>g/to/!'],
  ['l/', 'g', { ...ALL, followsLinks: true }, 'l/to/b>g/to/b'],
  ['l/', 'd/e', { ...ALL, followsLinks: true }, 'l/to/>d/e/to/!'],
  ['x/b/a/', 'g', {}, /^!.*--recursive/],
  ['x/b', 'g', {}, /^!.*--recursive/],
  ['y/b/p', 'g', {}, /^!.*--recursive/],
  ['x/b/none', 'g', {}, '!NoSuchKey'],
  ['x/b//a', 'g', {}, '!Object does not exist.'],
  ['y/b/p/..', 'd', {}, /^!.*would escape/],
  ['y/b/p/..', 'g', {}, 'y/b/p/..>g'],
  ['y/b/p/', 'g', ALL, 'y/b/p/..>.!'],
  ['y/b/p/', 'x/c', ALL, 'y/b/p/..>x/c/..'],
  ['x/b/ab', 'g', { rewindMs: 40_000 }, 'x/b/ab@null>g'],
  ['x/b/n1', 'g', { rewindMs: 90_000 }, /^!Object did not exist/],
  ['x/b/a', 'g', ALL, 'x/b/a/c>g/a/c x/b/a/d>g/a/d'],
  ['x/b/a/', 'g', { ...ALL, ...excluding('c') }, 'x/b/a/d>g/d'],
  ['x/b/a/', 'g', { ...ALL, rewindMs: 20_000 }, 'x/b/a/c@null>g/c x/b/a/d@null>g/d!'],
  ['x/b/a/d', 'g', { rewindMs: 20_000 }, /^!It was written later without versioning/],
  ['x/b/a/', 'g', { ...ALL, afterMs: 30_000 }, 'x/b/a/d>g/d'],
  ['x/b/n1', 'g', ALL, 'x/b/n10>g/n10'],
  ['x/b/n1', 'g', { ...ALL, isMove: true }, /^!.*such as `n10`/],
  ['y/b/k', 'g', ALL, 'y/b/k>g/k'],
  ['x/b/none', 'g', ALL, /^!.*nothing is stored/],
  ['x/b/none', 'g', { ...ALL, beforeMs: 1 }, ''],
  ['x/b/none', 'g', { ...ALL, afterMs: 1 }, ''],
  ['x/c', 'g', ALL, 'x/c/e>g/c/e'],
  ['x/c/', 'g', ALL, 'x/c/e>g/e'],
  ['x', 'y', { ...ALL, ...excluding('b/*') }, 'x/c/e>y/c/e'],
  ['x/c', 'g', { ...ALL, versionId: '1' }, /^!A version ID/],
])(
  'cp maps each source to its target name, or refuses an impossible combination: %s to %s with %j',
  async (sources, target, options, expected) => {
    const scene = new Scene(`${FILES} y/k/e/ y/m/e/ n/e= o/e= l/to>../d/e ${OBJECTS} y/b/p/.. y/b/k y/b/kk`);
    const plan = planCopies(
      sources.split(' ').map((name) => scene.at(name)),
      scene.at(target),
      { isRecursive: false, signal, ...options },
    );
    const text = await scene.list(
      plan,
      (item) =>
        `${item.source.text}${item.versionId ? `@${item.versionId}` : ''}>${item.target.text}${item.refusal ? '!' : ''}`,
    );
    expect(text.replace(scene.root, '.')).toMatch(matching(expected));
  },
);

it.each([
  ['a/', 0, undefined],
  ['a/', 1, 'not empty'],
  ['a//b', 1, 'empty path element'],
  ['a/./b', 1, 'element "."'],
  ['a\0', 1, 'element "a'],
])(
  'a key cannot become a file if it has an empty, "." or NUL element, or ends with a slash and has content: %j of %i bytes',
  (key, size, reason) => {
    expect(refusalOf(key, size)?.message).toEqual(reason && expect.stringContaining(reason));
  },
);

it.each([
  ['', '', 'b/d/e'],
  ['b', '', 'd/e'],
  ['b', 'd', 'e'],
  ['b', 'd/', 'e'],
  ['b', 'd/e', 'e'],
  ['b', 'd/', '/e', 'd//e'],
  ['b', '', '/e', '/e'],
  ['b', 'd', 'de', 'de'],
])(
  'filters are matched against the part of a key below the argument: bucket "%s", prefix "%s" gives %s',
  (bucket, key, expected, found = 'd/e') => {
    expect(relativeName({ bucket, key }, 'b', found)).toBe(expected);
  },
);

it('an existence check fails on an unexpected error instead of reporting that the object is missing', async () => {
  const { x } = new Scene('x/b/a');
  const head = vi.spyOn(x, 'head').mockRejectedValue(s3Error(400, 'BadRequest'));
  expect([
    await exists(x.at('b/a'), signal),
    await exists(x.at('b/c'), signal),
    await hasPrefix(x.at('none'), '', signal),
  ]).toEqual([true, false, false]);
  head.mockRejectedValue(s3Error(403, 'AccessDenied'));
  vi.spyOn(x, 'listObjects').mockRejectedValue(s3Error(500, 'InternalError'));
  await expect(exists(x.at('b/a'), signal)).rejects.toThrow('AccessDenied');
  await expect(hasPrefix(x.at('b'), '', signal)).rejects.toThrow('InternalError');
});

it.each([
  ['d/e/b', false, 'file d/e/b'],
  ['d/e/', false, 'folder d/e/ file d/e/b'],
  ['d/e', false, ''],
  ['f/a', false, ''],
  ['none', false, ''],
  ['to/b', false, 'obstacle to/'],
  ['to/b', true, 'file to/b'],
  ['up/f', true, 'obstacle up/'],
])(
  'a walk to the single path %s yields only that path, or the link in its way (following links: %s)',
  async (name, follows, expected) => {
    const scene = new Scene(`${FILES} to>d/e up>.`);
    const filter = { skipsDirectory: () => false, links: follows ? await LinkTrail.open(scene.root) : undefined };
    expect(await scene.list(walkPath(scene.root, name, signal, filter), (entry) => `${entry.kind} ${entry.name}`)).toBe(
      expected,
    );
  },
);

it('a copy lists no excluded bucket, and refuses a source that is a pipe or whose age is unknown', async () => {
  const scene = new Scene(OBJECTS);
  scene.pipe('pipe');
  const plan = (name: string, options: object): Promise<string> =>
    scene.list(
      planCopies([scene.at(name)], scene.at('g'), { isRecursive: false, signal, ...options }),
      ({ source, refusal }) => refusal?.message ?? source.text,
    );
  const list = vi.spyOn(scene.x, 'listObjects');
  const filter = { skipsDirectory: (name: string) => name === 'b/', selects: () => true };
  expect([await plan('x', { ...ALL, filter }), await plan('pipe', {})]).toEqual([
    'x/c/e',
    expect.stringContaining('neither a file'),
  ]);
  list.mockResolvedValue({ entries: [] } as never);
  vi.spyOn(scene.x, 'head').mockResolvedValue({ ...(await scene.x.head('c', 'e')), modifiedAt: undefined });
  expect(await plan('x/c/e', { beforeMs: 1e9 })).toMatch(/age|time/);
});

it('a recursive copy does not enter an excluded directory', async () => {
  const scene = new Scene('d/a/b d/c');
  const entries = walkTree(scene.path('d'), signal, { skipsDirectory: (name) => name === 'a/' });
  expect(await scene.list(entries, ({ name }) => name)).toBe('c');
});

it('a copy skips the pages of an excluded prefix if the server supports start-after, and refuses repeated keys', async () => {
  const scene = new Scene('x/b/a/1 x/b/a/2 x/b/a/3 x/b/c');
  const { listObjects } = scene.x;
  const spy = vi.spyOn(scene.x, 'listObjects');
  const walk = (changes: object): Promise<string> => {
    spy.mockImplementation((bucket, options) => listObjects(bucket, { ...options, maxKeys: 1, ...changes }));
    return scene.list(
      objectsInOrder({ s3: scene.x.at('').s3, bucket: 'b', prefix: '', signal }, (name) => name === 'a/'),
      ({ key }) => key,
    );
  };
  expect([await walk({}), await walk({ startAfter: '' })]).toEqual(['a/1 c', 'a/1 a/2 a/3 c']);
  expect(await walk({ startAfter: '', marker: undefined })).toContain('in key order');
});

describe('a run of cp or mv', () => {
  async function run(scene: Scene, sources: string, target: string, options: Partial<RunOptions> = {}) {
    const copies = new CopyRun(
      sources.split(' ').map((name) => scene.at(name)),
      scene.at(target),
      { ...ALL, signal },
    );
    const [totals, failures] = [new TransferTotals(), [] as string[]];
    const listener = { onStart: vi.fn(), onFailed: (_: unknown, error: unknown) => failures.push(scene.short(error)) };
    await copies
      .run(
        { metadata: {}, isPreserving: false, isMove: false, itemParallel: 1, ...options },
        scene.context(),
        listener,
        totals,
      )
      .catch((error: Error) => failures.push(error.name));
    const left = copies.remainingSources.map(({ text }) => scene.short(text));
    return {
      ...totals,
      failures,
      left,
      names: copies.remainingNames,
      isBulk: copies.isBulk,
      startCount: listener.onStart.mock.calls.length,
    };
  }

  it('counts the copied, skipped and failed items, and lists the sources and names that remain to be copied', async () => {
    const scene = new Scene('d/a=123 d/b=12 d/broken>none d/c/e g/b=old g/c f');
    expect(await run(scene, 'f d/', 'g', { keepsExisting: true })).toMatchObject({
      ...{ itemCount: 3, sizeBytes: 5, movedBytes: 4, doneCount: 2, skippedCount: 2, failedCount: 1, failedBytes: 1 },
      ...{ isCounted: true, isBulk: true, left: ['d/'], names: ['c/e'] },
    });
    expect(scene.state).toContain('g/a=123 g/b=old');
  });

  it.each([
    ['x/b/a/', ['x/b/a/'], ['c', 'd']],
    ['d/', ['d/'], ['a', 'e/b']],
    ['x/c', ['x/c'], ['e']],
    ['f', ['f'], undefined],
    ['f x/b/a/', ['f', 'x/b/a/'], undefined],
    ['x/b/none', ['x/b/none'], undefined],
  ])(
    'that fails suggests a retry of the sources that are left, with the remaining names if there is one directory or prefix: %s',
    async (sources, left, names) => {
      expect(await run(new Scene(`d/a d/e/b f ${OBJECTS}`), sources, 'y/none')).toMatchObject({ left, names });
    },
  );

  it.each([
    ['f', false, false],
    ['f d/a', false, true],
    ['x/b/a', false, false],
  ])(
    'without --recursive that fails lists no remaining names, and counts as a bulk run only with several sources: %s',
    async (sources, isRecursive, isBulk) => {
      const scene = new Scene(`d/a f ${OBJECTS}`);
      const copies = new CopyRun(
        sources.split(' ').map((name) => scene.at(name)),
        scene.at('y/none/'),
        { isRecursive, signal },
      );
      const options = { metadata: {}, isPreserving: false, isMove: false };
      await copies.run(options, scene.context(), { onStart: vi.fn(), onFailed: vi.fn() }, new TransferTotals());
      expect([copies.isBulk, copies.remainingNames]).toEqual([isBulk, undefined]);
    },
  );

  it('lists no remaining names if one of them cannot be expressed, or if they are below several sources', async () => {
    const scene = new Scene('x/b/a x/b/e/ g/a h/a');
    for (const sources of ['x/b/', 'g/ h/']) expect((await run(scene, sources, 'y/none')).names).toBeUndefined();
  });

  it('with --no-overwrite starts no copy for an existing target, and counts a target that appears just before its copy as skipped', async () => {
    const scene = new Scene('d/a d/b g/a=2');
    const prepare = (): Promise<void> => Promise.resolve(scene.add('g/b=2'));
    expect(await run(scene, 'd/', 'g', { keepsExisting: true, prepare })).toMatchObject({
      startCount: 1,
      skippedCount: 2,
      failures: [],
    });
  });

  it.each(['resolves', 'rejects'])(
    'that is interrupted while it prepares an item reports no failure and prepares no further item, even if the preparation %s',
    async (outcome) => {
      const [scene, stop] = [new Scene('d/a d/b'), new AbortController()];
      const prepare = vi.fn(
        () => (stop.abort(), outcome === 'rejects' ? Promise.reject(new Error('')) : Promise.resolve()),
      );
      const listener = { onStart: vi.fn(), onFailed: vi.fn() };
      const options = {
        metadata: {},
        isPreserving: false,
        isMove: false,
        prepare,
        itemParallel: 1,
        dryRun: new DryRun(signal),
      };
      const items = planCopies([scene.at('d/')], scene.at('g'), { ...ALL, signal });
      await expect(runTransfers(items, options, scene.context({ signal: stop.signal }), listener)).rejects.toThrow(
        'aborted',
      );
      expect([prepare.mock.calls.length, listener.onFailed.mock.calls]).toEqual([1, []]);
    },
  );

  it('ends after three items in a row that could not connect', async () => {
    const scene = new Scene('d/1 d/2 d/3 d/4 d/5 d/6 d/7');
    const prepare = vi.fn((item: { source: { text: string } }) =>
      item.source.text.endsWith('3')
        ? Promise.resolve()
        : Promise.reject(new ConnectionError('', 'ECONNREFUSED', undefined)),
    );
    expect(await run(scene, 'd/', 'g', { prepare })).toMatchObject({ doneCount: 1, failedCount: 5, startCount: 1 });
  });

  it.each<[string, string, RegExp | undefined]>([
    ['f x/b/a/', 'new/g', undefined],
    ['f', 'x/none', /NoSuchBucket/],
    ['f', 'x', /cannot be empty/],
    ['d/a', 'f', /`f` is not a directory/],
    ['f', 'taken', /is a directory and/],
    ['f', '', /same file/],
    ['x/b/ab', 'x/b', /same object/],
  ])(
    'with --dry-run changes nothing, and predicts the totals and failures of the real move: %s to "%s"',
    async (sources, target, failure) => {
      const scene = new Scene(`d/a f taken/f/ ${OBJECTS}`);
      const before = scene.state;
      const dry = await run(scene, sources, target, { isMove: true, dryRun: new DryRun(signal) });
      expect([scene.state, dry.failures]).toEqual([before, failure ? [expect.stringMatching(failure)] : []]);
      const { doneCount, movedBytes, failedCount } = await run(scene, sources, target, { isMove: true });
      expect(dry).toMatchObject({ doneCount, movedBytes, failedCount });
    },
  );

  it('with --dry-run checks later steps as if its simulated removals and bucket creations had happened', async () => {
    const [scene, dryRun] = [new Scene('d/a'), new DryRun(signal)];
    expect(() => dryRun.remove(scene.at('d/'))).toThrow('not empty');
    for (const name of ['d/a', 'd/']) dryRun.remove(scene.at(name));
    dryRun.addBucket('x', 'new');
    vi.spyOn(scene.y, 'listObjects').mockRejectedValue(s3Error(403, 'AccessDenied'));
    for (const name of ['d', 'x/new/a', 'y/b/a']) await dryRun.checkTarget(scene.at(name));
    rmSync(scene.path('d/a'));
    const item = { source: scene.at('d/a'), target: scene.at('g'), etag: '', sizeBytes: 1, modifiedMs: 1 };
    await expect(dryRun.checkCopy(item, false)).rejects.toThrow();
  });
});

describe('the displayed progress totals', () => {
  it('include the files that a separate listing has counted before the transfer reaches them', async () => {
    const [totals, hidden] = [new TransferTotals(true), new TransferTotals()];
    const rest = vi.fn(async function* (_stop: AbortSignal) {
      yield* await Promise.resolve([{ sizeBytes: 2 }, { sizeBytes: 3 }]);
    });
    for (const each of [totals, totals, hidden]) each.countAhead(rest);
    expect([totals.isCounted, rest.mock.calls.length]).toEqual([false, 1]);
    await vi.waitUntil(() => totals.isCounted, { interval: 1 });
    const expected = [2, 9, 1].map((size) => (totals.plan(size), Object.values(totals.expected).join()));
    expect(expected).toEqual(['2,5', '2,11', '3,12']);
    totals.endPlan();
    expect(rest.mock.calls[0]![0].aborted).toBe(true);
  });

  it('show the progress of a comparison of a large file only while it runs', async () => {
    const [totals, sizeBytes] = [new TransferTotals(true), 2 ** 20];
    const seen: number[] = [];
    const late = await totals.whileReading({ name: 'f', sizeBytes }, 2, (onBytes) => {
      for (const count of [10, 4 * sizeBytes]) seen.push((onBytes(count), totals.movedBytes));
      return Promise.resolve(onBytes);
    });
    late(-10);
    expect([seen, totals.movedBytes, totals.active.size, totals.activate('f', sizeBytes - 1)]).toEqual([
      [5, sizeBytes],
      0,
      0,
      undefined,
    ]);
  });
});

it.each([
  ['d/lost+found/', 'EACCES', 'NoFile'],
  ['d/lost+found/', 'EIO', 'Error'],
  ['d/other/', 'EACCES', 'Error'],
  ['d/other/', 'ENOENT', ''],
  ['d/other/', 'ENOTDIR', ''],
])(
  'a walk reports an unreadable directory as an error, except one that has vanished and a lost+found without permission: %s with %s',
  async (name, code, expected) => {
    const scene = new Scene(name);
    const links = { enter: () => Promise.reject(Object.assign(new Error(code), { code })) } as unknown as LinkTrail;
    const entries = walkTree(scene.path('d'), signal, { skipsDirectory: () => false, links });
    expect(await scene.list(entries, (entry) => (entry.kind === 'obstacle' ? entry.reason.name : entry.kind))).toBe(
      expected,
    );
  },
);

it('a directory walk yields names in S3 key order, continues past temporary files and names that are not UTF-8, and stops when aborted', async () => {
  const scene = new Scene('d/a/b d/a.c d/\uFFFD');
  writeFileSync(Buffer.concat([Buffer.from(scene.path('d/')), Buffer.of(0xff)]), '');
  writeFileSync(temporaryPath(scene.path('d/f')), '');
  const onTemporary = vi.fn();
  const entries = walkTree(scene.path('d'), signal, { skipsDirectory: () => false, onTemporary });
  expect(await scene.list(entries, ({ kind, name }) => `${kind[1]}:${name}`)).toBe(
    'i:a.c o:a/ i:a/b i:\uFFFD b:\uFFFDff',
  );
  expect(onTemporary).toHaveBeenCalledOnce();
  expect(await scene.list(walkFiles(scene.path('d'), signal), ({ name }) => name)).toContain('not valid UTF-8');
  expect(await scene.list(walkFiles(scene.path('d'), AbortSignal.abort()), ({ name }) => name)).toMatch(/^!.*aborted/);
});

it('a copy takes the size and number of parts from the environment, if they are valid', () => {
  onTestFinished(() => void vi.unstubAllEnvs());
  const under = (size: string, threads: string): number[] => {
    vi.stubEnv('MC_UPLOAD_MULTIPART_SIZE', size).stubEnv('MC_UPLOAD_MULTIPART_THREADS', threads);
    const { partSizeBytes, partParallel } = transferContext('', signal);
    return [partSizeBytes, partParallel];
  };
  expect([under('5k', '2'), under('', '0'), under('', '1.5')]).toEqual([
    [5000, 2],
    [2 ** 24, 8],
    [2 ** 24, 8],
  ]);
});

it('the progress display lists a large file while it is copied, and the totals use its new size if it changes meanwhile', async () => {
  const scene = new Scene(`f=${'a'.repeat(2 ** 20)}`);
  const totals = new TransferTotals(true);
  const files: { movedBytes: number }[] = [];
  const listener = {
    onStart: () => (files.push(...totals.active), scene.add('f=123')),
    onFailed: vi.fn(),
    onDone: vi.fn(),
  };
  const items = planCopies([scene.at('f')], scene.at('g'), { isRecursive: false, signal });
  await runTransfers(items, { metadata: {}, isPreserving: false, isMove: false }, scene.context(), listener, totals);
  expect([files, totals.active.size, totals.sizeBytes, listener.onDone.mock.calls.length]).toMatchObject([
    [{ movedBytes: 3 }],
    0,
    3,
    1,
  ]);
});
