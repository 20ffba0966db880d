/** When `diff` and `mirror` treat two entries as equal, and which data they read to decide that. */
import fs, { utimesSync, writeFileSync } from 'node:fs';
import { describe, expect, it, onTestFinished, vi } from 'vitest';

import { NameFilter } from '../../../../src/cli/operations/filter/name-filter.js';
import { compareFolders } from '../../../../src/cli/operations/mirror/index.js';
import { KnownPairs } from '../../../../src/cli/operations/mirror/known-pairs.js';
import { listFolder, type MirrorEntry } from '../../../../src/cli/operations/mirror/listing.js';
import { ContentComparison } from '../../../../src/cli/operations/mirror/same-content.js';
import { LinkTrail } from '../../../../src/cli/operations/transfer/walk.js';
import { onBuiltin } from '../../../support/doubles/builtin-spy.js';
import { s3Error } from '../../../support/doubles/memory-s3.js';
import { matching, Scene } from '../transfer/scene.js';
import { mirror, OVERWRITE, REFUSED, signal, type Options } from './scene-runs.js';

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

  it('reports names that only one side has and names whose size or content differs, and ignores directories and excluded names', async () => {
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

  it('treats a name that is not UTF-8 as a difference, and reports an unreadable directory once', async () => {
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
    'trusts different MD5 ETags without a download only for single-part objects above 128 KiB: %i bytes, ETag suffix "%s"',
    async (size, suffix, count) => {
      const scene = new Scene();
      scene.x.set('b/k', Buffer.alloc(size), { etag: '0'.repeat(32) });
      scene.y.set('b/k', Buffer.alloc(size), { etag: '1'.repeat(32) + suffix });
      const get = vi.spyOn(scene.y, 'get');
      expect([await compare(scene, 'x/b y/b'), get.mock.calls.length]).toEqual([count === 0 ? 'k:7' : '', count]);
    },
  );

  it.each(['opaque', `${'0'.repeat(32)}-9`])(
    'downloads an object whose ETag %s cannot be computed from the file',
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
  ])('does not report a file as equal, or cache it, if it %s after the listing', async (_, change) => {
    const [scene, known] = [new Scene('s/k'), new KnownPairs()];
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

  it('writes its cache of equal files and objects only if the cache has changed, and keeps the entries of names that a filter excludes', async () => {
    const scene = new Scene('x/b/a x/b/c');
    for (const key of ['a', 'c']) scene.y.set(`b/${key}`, '1', { etag: 'opaque' });
    const [write, get] = [onBuiltin(vi.spyOn(fs, 'writeFileSync')), vi.spyOn(scene.y, 'get')];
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

  it("computes a file's ETag with the part sizes of the multipart object, instead of downloading the object", async () => {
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
  ])(
    'counts an object that it may not read as different, but fails with --exit-code or on other download errors: %s, --exit-code: %s',
    async (error, isStrict, expected) => {
      const scene = new Scene('s/a x/b/a=2');
      vi.spyOn(scene.x, 'get').mockRejectedValue(error);
      expect(await compare(scene, 's x/b', isStrict ? { isStrict } : {})).toMatch(matching(expected));
    },
  );

  it('remembers that a source and a target entry are equal until a complete run no longer sees them', async () => {
    const scene = new Scene();
    const open = (): Promise<KnownPairs> => KnownPairs.open(scene.config, scene.at('s'), scene.at('t'));
    const names = Array.from({ length: 1100 }, (_, index) => String(index));
    let known = await open();
    for (const name of names) known.add(name, 'a', 'b');
    known.add('unknown', '', 'b');
    known.add('unknown', 'a', '');
    known.save(true);
    (await open()).save(false);
    known = await open();
    expect([
      names.slice(1).every((name) => known.has(name, 'a', 'b')),
      known.has('unknown', '', 'b'),
      known.has('unknown', 'a', ''),
    ]).toEqual([true, false, false]);
    known.save(true);
    known = await open();
    expect([known.has('0', 'a', 'b'), known.has('1', 'a', 'b')]).toEqual([false, true]);
  });
});

it('a comparison reads nothing that an earlier run has copied, and a dry run caches nothing', async () => {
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

it('a run that fails keeps the cached comparison results of the names that it has not reached', async () => {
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
])(
  'a comparison treats an object as a truncated copy of the file "123" only if it is a shorter prefix of it: "%s"',
  async (content, isPrefix) => {
    const scene = new Scene(`s/k=123 x/b/k=${content}`);
    const [source, target] = [scene.at('s'), scene.at('x/b')];
    const [from, to] = await Promise.all(
      [source, target].map(async (side) => (await listFolder(side, signal).next()).value as MirrorEntry),
    );
    const comparison = new ContentComparison(source, target, new KnownPairs(), scene.context());
    const now = vi.spyOn(Date, 'now').mockReturnValue(Date.now() + 3000);
    onTestFinished(() => now.mockRestore());
    const get = vi.spyOn(scene.x, 'get');
    expect([await comparison.isPrefix(from!, to!), await comparison.isPrefix(from!, to!)]).toEqual([
      isPrefix,
      isPrefix,
    ]);
    expect(get.mock.calls).toHaveLength(content === '123' ? 0 : 1 + +isPrefix);
  },
);

it.each([
  ['ab', ''],
  ['cd', '+y/b/a'],
])(
  'mirror compares with the ETag of an archived target object, which cannot be read, and copies only if the source differs: "%s"',
  async (content, expected) => {
    const scene = new Scene('y/b/a=ab');
    scene.x.set('b/a', content, { etag: 'opaque' });
    vi.spyOn(scene.y, 'get').mockRejectedValue(s3Error(403, 'InvalidObjectState'));
    expect(await mirror(scene, 'x/b y/b', OVERWRITE)).toBe(expected);
  },
);
