/** Single copies and moves of objects, with servers that misbehave as a test says. */
import { hash } from 'node:crypto';
import { appendFileSync, chmodSync, readdirSync, readFileSync, rmSync, statSync, utimesSync } from 'node:fs';
import { describe, expect, it, vi } from 'vitest';

import { compositeEtag } from '../../../../src/shared/client/index.js';
import { copyToStream, parseRateLimit, type ReadChoice } from '../../../../src/cli/operations/transfer/index.js';
import { ServerCopy } from '../../../../src/cli/operations/transfer/sink/server-copy.js';
import { findParts } from '../../../../src/cli/operations/transfer/source/object-parts.js';
import { ObjectSource } from '../../../../src/cli/operations/transfer/source/object-source.js';
import { currentState } from '../../../../src/cli/operations/transfer/source/object-state.js';
import { s3Error, type MemoryS3 } from '../../../support/doubles/memory-s3.js';
import { copy } from '../../../support/clients/copy.js';
import { matching, Scene } from './scene.js';
import { alterGets, bodyOf, LARGE, PART, RANGES, run, sessionsOf, stateOf } from './scene-copies.js';

const MOVE = { isMove: true };

describe.each(['12', 'LARGE'])('a file or object with the content %s', (name) => {
  const content = name === 'LARGE' ? LARGE : name;
  const routes = ['f g', 'f x/b/k', 'x/b/k g', 'x/b/k x/b/l', 'x/b/k y/b/k'].map(
    (route) => route.split(' ') as [string, string],
  );

  it.each(routes)('is moved from %s to %s, and its bytes are counted once', async (from, to) => {
    for (const context of [{}, RANGES, { ...RANGES, isMultipartDisabled: true }]) {
      const scene = new Scene(`${from}=${content} ${to}=old`);
      let bytes = 0;
      expect(await run(scene, from, to, { ...MOVE, onBytes: (count) => (bytes += count) }, context)).toBe('copied');
      expect([stateOf(scene), bytes, sessionsOf(scene)]).toEqual([`${to}=${name}`, content.length, []]);
      const parts = [scene.x, scene.y].flatMap(({ objects }) =>
        [...objects.values()].flat().flatMap((each) => each.parts ?? []),
      );
      expect(parts).toEqual(name === 'LARGE' && context === RANGES && to.endsWith('k') ? [PART, PART, PART / 2] : []);
    }
  });

  it.each(routes)('at %s does not replace the existing target %s with --no-overwrite', async (from, to) => {
    const scene = new Scene(`${from}=${content} ${to}=old`);
    const before = stateOf(scene);
    for (const isMove of [false, true])
      expect(await run(scene, from, to, { isMove, keepsExisting: true }, RANGES)).toBe('skipped');
    expect([stateOf(scene), scene.x.uploads.size + scene.y.uploads.size]).toEqual([before, 0]);
  });
});

describe('a move', () => {
  it('with --no-overwrite removes the source if the existing target has the same content, and skips it if the content differs', async () => {
    const scene = new Scene('f=12 g=13 x/b/k=12');
    const move = (from: string): Promise<string> => run(scene, from, 'x/b/k', { ...MOVE, keepsExisting: true });
    expect([await move('g'), await move('f'), scene.state]).toEqual(['skipped', 'copied', 'g=13 x/b/k=12']);
  });

  it.each<[string, (x: MemoryS3) => unknown, string | RegExp, boolean]>([
    ['is replaced', (x) => x.set('b/k', '2', { modifiedAt: new Date(10_000) }), /changed while it was copied/, true],
    ['is rewritten a second later', (x) => x.set('b/k', '1', { modifiedAt: new Date(11_000) }), /changed while/, true],
    ['has a time that is rounded up', (x) => x.set('b/k', '1', { modifiedAt: new Date(10_999) }), 'copied', false],
    ['loses its ETag', (x) => x.set('b/k', '1', { etag: '' }), /without an ETag/, true],
    ['is deleted', (x) => x.objects.clear(), 'copied', false],
    ['takes no condition', (x) => vi.spyOn(x, 'delete').mockRejectedValueOnce(s3Error(501, '')), 'copied', false],
    [
      'fails the condition',
      (x) => vi.spyOn(x, 'delete').mockRejectedValueOnce(s3Error(412, '')),
      /changed while/,
      true,
    ],
    ['may not be deleted', (x) => vi.spyOn(x, 'delete').mockRejectedValueOnce(s3Error(403, 'Denied')), 'Denied', true],
  ])(
    'deletes the source object only if it is unchanged since the copy, and reports why it stays: the object %s',
    async (_, change, expected, isKept) => {
      const scene = new Scene('x/b/k');
      expect(await run(scene, 'x/b/k', 'g', { ...MOVE, onBytes: () => change(scene.x) })).toMatch(matching(expected));
      expect(scene.x.contents).toHaveLength(Number(isKept));
    },
  );

  it('keeps a file that has changed after the copy, and a source whose copy went to a pipe', async () => {
    const scene = new Scene('f');
    const piped = scene.pipe('pipe');
    expect(await run(scene, 'f', 'g', { ...MOVE, onBytes: () => scene.add('f=22') })).toContain(
      'changed while it was copied',
    );
    expect(await run(scene, 'f', 'g', { ...MOVE, onBytes: () => utimesSync(scene.path('f'), 1, 1) })).toContain(
      'changed while it was copied',
    );
    expect([await run(scene, 'f', 'pipe'), await run(scene, 'f', 'pipe', MOVE)]).toEqual([
      'copied',
      expect.stringContaining('not a regular file'),
    ]);
    expect([scene.state, piped()]).toEqual(['f=22 g=22', '2222']);
  });

  it('keeps its source if it is interrupted after the copy, and accepts a file that is gone by then', async () => {
    const [scene, stop] = [new Scene('f g'), new AbortController()];
    expect(await run(scene, 'f', 'x/b/f', { ...MOVE, onBytes: () => stop.abort() }, { signal: stop.signal })).toContain(
      'aborted',
    );
    expect(await run(scene, 'g', 'x/b/g', { ...MOVE, onBytes: () => rmSync(scene.path('g')) })).toBe('copied');
    expect(scene.state).toBe('f x/b/f x/b/g');
  });

  it('keeps a file that was rewritten with its old size and time', async () => {
    const scene = new Scene('f');
    const stamp = (): void => utimesSync(scene.path('f'), 1, 1);
    stamp();
    const onBytes = (): void => (scene.add('f=2'), stamp());
    expect([await run(scene, 'f', 'g', { ...MOVE, onBytes }), scene.state]).toEqual([
      expect.stringContaining('changed while'),
      'f=2 g',
    ]);
  });

  it('keeps an object without a digest that differs between two reads over HTTP', async () => {
    const scene = new Scene();
    Object.assign(scene.x.alias, { url: 'http://x.invalid' });
    scene.x.set('b/k', '1', { etag: 'opaque' });
    alterGets(scene.x, (_, count) => bodyOf(String(count)));
    expect([await run(scene, 'x/b/k', 'g', MOVE), scene.state]).toEqual([
      expect.stringContaining('differs between'),
      'x/b/k',
    ]);
  });

  it('is refused if two URLs lead to the same object', async () => {
    const scene = new Scene('x/b/k');
    Object.assign(scene.y, { objects: scene.x.objects });
    expect([await run(scene, 'x/b/k', 'y/b/k', MOVE), scene.x.contents]).toEqual([
      expect.stringContaining('same object'),
      ['b/k=1'],
    ]);
  });

  it.each([
    ['https', true, 1],
    ['http', false, 1],
    ['http', true, 2],
  ])(
    'an object without a checksum is read a second time for verification only by a move over plain HTTP: %s, move: %s',
    async (scheme, isMove, count) => {
      const scene = new Scene();
      Object.assign(scene.x.alias, { url: `${scheme}://x.invalid` });
      scene.x.set('b/k', '1', { etag: 'opaque' });
      const get = vi.spyOn(scene.x, 'get');
      expect([await run(scene, 'x/b/k', 'g', { isMove }), get.mock.calls.length]).toEqual(['copied', count]);
    },
  );
});

describe('metadata', () => {
  const headers = {
    'content-type': 'a/b',
    'x-amz-meta-a': '1',
    'x-amz-website-redirect-location': '/',
    'x-amz-tagging-count': '1',
  };
  const { 'x-amz-tagging-count': _, ...kept } = headers;
  const CHANGES = { metadata: { 'x-amz-meta-a': '2' }, tags: 'c=d', storageClass: 'COLD' };
  const changed = { ...kept, ...CHANGES.metadata, 'x-amz-tagging': 'c=d', 'x-amz-storage-class': 'COLD' };
  const REPLACE = { 'x-amz-metadata-directive': 'REPLACE' };

  it.each([
    ['y/b/k', {}, { ...kept, 'x-amz-tagging': 'team=a%20b' }],
    ['y/b/k', CHANGES, changed],
    ['x/b/l', {}, {}],
    ['x/b/k', {}, { ...kept, ...REPLACE }],
    ['x/b/l', CHANGES, { ...changed, ...REPLACE, 'x-amz-tagging-directive': 'REPLACE' }],
  ])(
    'is carried over by a copy with the requested changes, and a server-side copy sends it only to replace it: to %s with %j',
    async (target, changes, expected) => {
      const scene = new Scene();
      Object.assign(scene.x, { product: 'amazon' }).set('b/k', '1', { headers });
      await run(scene, 'x/b/k', target, changes);
      const [stored] = scene[target[0] as 'x' | 'y'].objects.get(target.slice(2))!;
      const others = Object.entries(stored!.headers).filter(([name]) => !/md5|if-match/.test(name));
      expect(Object.fromEntries(others)).toStrictEqual(expected);
    },
  );

  it('of a file is preserved only on request', async () => {
    const scene = new Scene('f x/b/plain');
    chmodSync(scene.path('f'), 0o604);
    utimesSync(scene.path('f'), 5, 5);
    const isPreserving = true;
    for (const route of ['f x/b/k', 'x/b/k g', 'f h', 'x/b/plain i'])
      await run(scene, ...(route.split(' ') as [string, string]), { isPreserving });
    await run(scene, 'f', 'x/b/l');
    await run(scene, 'x/b/k', 'j');
    const stats = ['g', 'h', 'i', 'j'].map((name) => statSync(scene.path(name)));
    expect(stats.map(({ mtimeMs, mode }) => [Math.min(mtimeMs, 1e6), (mode & 0o777) === 0o604])).toEqual([
      [5000, true],
      [5000, true],
      [10_000, false],
      [1e6, false],
    ]);
    expect(Object.keys(scene.x.objects.get('b/l')![0]!.headers)).toEqual(['content-type', 'content-md5']);
  });
});

describe('a server-side copy', () => {
  it.each([
    [undefined, 'copied', 2],
    [1, 'copied', 2],
    [2, 'copied', 3],
  ])(
    'whose precondition the server wrongly refuses still copies one consistent state if the source changes at request %s',
    async (changeAt, expected, count) => {
      const scene = new Scene('x/b/k');
      const { copy: real } = scene.x;
      const spy = vi.spyOn(scene.x, 'copy').mockImplementation(async (...call) => {
        const { length } = spy.mock.calls;
        const written = length > 1 && (await real(...call));
        if (length === changeAt) scene.x.set('b/k', '2');
        return written || Promise.reject(s3Error(412, 'PreconditionFailed'));
      });
      expect([await run(scene, 'x/b/k', 'x/b/l'), spy.mock.calls.length]).toEqual([expected, count]);
      expect(scene.state).toBe(changeAt ? 'x/b/k=2 x/b/l=2' : 'x/b/k x/b/l');
    },
  );

  it('is made in parts above 5 GiB, and aborted if one fails', async () => {
    const scene = new Scene('x/b/k');
    const [sizeBytes, context] = [5 * 2 ** 30 + 1, scene.context()];
    const state = { ...(await currentState(scene.x.at('b/k'), context.signal)), sizeBytes };
    vi.spyOn(scene.x, 'head').mockResolvedValue({ ...state, headers: {}, modifiedAt: new Date(0) } as never);
    const uploadPartCopy = vi.fn((_: unknown, part: { uploadId: string; partNumber: number }) =>
      scene.x.uploadPart('b', 'l', part.uploadId, part.partNumber, Buffer.from('p')),
    );
    Object.assign(scene.x, { uploadPartCopy });
    const sink = new ServerCopy(
      new ObjectSource(scene.x.at('b/k'), state, context),
      scene.x.at('b/l'),
      { metadata: {} },
      context,
    );
    let bytes = 0;
    expect([await sink.copy((count) => (bytes += count)), bytes]).toEqual([expect.stringMatching(/-11$/), sizeBytes]);
    uploadPartCopy.mockRejectedValue(s3Error(403, 'Denied'));
    await expect(sink.copy(() => {})).rejects.toThrow('Denied');
    expect(scene.x.uploads.size).toBe(0);
  });
});

it.each<[object, object | Error, number]>([
  [{}, { sizeBytes: 7 }, 1],
  [{ modifiedAt: undefined }, { sizeBytes: 7 }, 7],
  [{ sizeBytes: undefined }, { sizeBytes: 7 }, 7],
  [{ etag: '' }, { sizeBytes: 7 }, 7],
  [{ headers: { 'content-encoding': 'gzip' } }, { sizeBytes: 7 }, 7],
  [{ etag: '' }, { sizeBytes: 7, key: 'kk' }, 1],
  [{ etag: '' }, { sizeBytes: 7, etag: '' }, 1],
  [{ etag: '' }, s3Error(403, 'Denied'), 1],
])(
  'an incomplete or compressed HEAD response is replaced by the listing entry, if that is complete and for the same key: HEAD %j, listing %j',
  async (head, listed, sizeBytes) => {
    const scene = new Scene('x/b/k');
    const [own, { entries }] = [await scene.x.head('b', 'k'), await scene.x.listObjects('b')];
    vi.spyOn(scene.x, 'head').mockResolvedValue({ ...own, ...head });
    const page = { entries: [{ ...entries[0], ...listed }] } as never;
    vi.spyOn(scene.x, 'listObjects').mockImplementation(() =>
      listed instanceof Error ? Promise.reject(listed) : Promise.resolve(page),
    );
    expect((await currentState(scene.x.at('b/k'), scene.context().signal)).sizeBytes).toBe(sizeBytes);
  },
);

it.each<[number, (number | undefined)[], string | undefined, number]>([
  [9, [9], '8', 0],
  [9, [5, 4], '4 8', 1],
  [9, [3, 3, 3], '2 5 8', 2],
  [9, [4, 3, 2], '3 6 8', 4],
  [9, [4, 5], '3 8', 2],
  [8, [4, 2, 2], '3 5 7', 3],
  [9, [9, 9], undefined, 1],
  [9, [0, 9], undefined, 1],
  [9, [undefined, 9], undefined, 1],
  [9, [2, 0, 7], undefined, 3],
  [9, [2, 2, 2], undefined, 3],
  [0, [0], undefined, 0],
  [9, [], undefined, 0],
])(
  'the part boundaries of an object are found with few requests, or are unknown if the part sizes do not add up: %i bytes, parts %j',
  async (size, sizes, ends, count) => {
    const sizeOf = vi.fn((number: number) => Promise.resolve(sizes[number - 1]));
    const parts = await findParts(size, sizes.length, sizeOf);
    expect([parts?.map(({ last }) => last).join(' '), sizeOf.mock.calls.length]).toEqual([ends, count]);
  },
);

it.each<[string, ReadChoice, string | RegExp]>([
  ...['f', 'x/b/k'].flatMap((name): [string, ReadChoice, string | RegExp][] => [
    [name, {}, '12345'],
    [name, { offset: 2 }, '345'],
    [name, { offset: 5 }, ''],
    [name, { offset: 6 }, /bigger than file/],
    [name, { tail: 2 }, '45'],
    [name, { tail: 9 }, '12345'],
  ]),
  ['x/b/k', { partNumber: 2 }, '345'],
  ['x/b/k', { partNumber: 2, tail: 1 }, /applies only/],
  ['f', { partNumber: 1 }, /applies only/],
  ['x/b', {}, /cannot be empty/],
  ['d', {}, /is a folder/],
  ['null', { offset: 0 }, ''],
  ['null', { offset: 1 }, /--offset requires the size/],
  ['null', { tail: 1 }, /--tail requires the size/],
])(
  'cat prints the range that --offset or --tail selects, and refuses an impossible range or a source that is no file or object: %s with %j',
  async (name, choice, expected) => {
    const scene = new Scene('f=12345 d/ null>/dev/null');
    scene.x.set('b/k', '12345', { parts: [2, 3] });
    let text = '';
    const write = (chunk: Uint8Array): Promise<void> => Promise.resolve(void (text += Buffer.from(chunk).toString()));
    await copyToStream(scene.at(name), choice, write, scene.context()).catch((error: Error) => (text = error.message));
    expect(text).toMatch(matching(expected));
  },
);

it.each<[ReadChoice, string | RegExp]>([
  [{ offset: 2 }, '345'],
  [{ tail: 2 }, /--tail requires the size/],
])('cat of an object of unknown size accepts --offset and refuses --tail: %j', async (choice, expected) => {
  const scene = new Scene('x/b/k=12345');
  vi.spyOn(scene.x, 'head').mockResolvedValue({ ...(await scene.x.head('b', 'k')), sizeBytes: undefined });
  vi.spyOn(scene.x, 'listObjects').mockRejectedValue(s3Error(403, 'Denied'));
  let text = '';
  const write = (chunk: Uint8Array): Promise<void> => Promise.resolve(void (text += String(chunk)));
  await copyToStream(scene.at('x/b/k'), choice, write, scene.context()).catch((error: Error) => (text = error.message));
  expect(text).toMatch(matching(expected));
});

it('cat prints a growing file only up to its original size, and verifies a range that covers the whole object', async () => {
  const scene = new Scene(`f=${'a'.repeat(2 ** 21)} x/b/k=12`);
  let bytes = 0;
  const append = ({ length }: Uint8Array): Promise<void> => {
    if (bytes === 0) appendFileSync(scene.path('f'), 'b');
    return Promise.resolve(void (bytes += length));
  };
  await copyToStream(scene.at('f'), {}, append, scene.context());
  expect(bytes).toBe(2 ** 21);
  alterGets(scene.x, ({ bodyBytes }, count) => bodyOf(String(count).repeat(bodyBytes!)));
  await expect(copyToStream(scene.at('x/b/k'), { offset: 0 }, append, scene.context())).rejects.toThrow(
    'does not match',
  );
});

it('a copy to an output stream fails, instead of starting again, if the response breaks off after bytes were written', async () => {
  const scene = new Scene(`x/b/k=${LARGE}`);
  const get = alterGets(scene.x, () => bodyOf('a'));
  await expect(copyToStream(scene.at('x/b/k'), {}, () => Promise.resolve(), scene.context())).rejects.toThrow(
    'stated length',
  );
  expect(get).toHaveBeenCalledOnce();
});

it.each([
  ['f', 'x/b/k', 'uploadLimit'],
  ['x/b/k', 'g', 'downloadLimit'],
  ['f', 'g', 'downloadLimit'],
])('a copy counts each byte once against its rate limit: %s to %s, %s', async (from, to, name) => {
  const scene = new Scene(`${from}=${LARGE.slice(0, 70_000)}`);
  const limit = parseRateLimit('1GiB/s', '')!;
  const take = vi.spyOn(limit, 'take');
  expect(await run(scene, from, to, {}, { [name]: limit })).toBe('copied');
  expect(take.mock.calls.map(([count]) => count)).toEqual([65_536, 4464]);
  expect([parseRateLimit('', ''), parseRateLimit('0', '')]).toEqual([undefined, undefined]);
});

it('a copy stores an empty directory as an empty object, and writes through a dangling link', async () => {
  const scene = new Scene('d/ f link>end');
  for (const route of ['d/ x/b/d/', 'x/b/d/ e/', 'f link']) await run(scene, ...(route.split(' ') as [string, string]));
  expect([scene.state, readdirSync(scene.path('e')), readFileSync(scene.path('link'), 'utf8')]).toEqual([
    'end f x/b/d/',
    [],
    '1',
  ]);
});

it('a download is repeated with the size and ETag from a listing if a proxy has compressed the first response', async () => {
  const scene = new Scene('x/b/k=12');
  const get = alterGets(
    scene.x,
    (_, count) => count === 1 && { ...bodyOf('gzip'), sizeBytes: 4, headers: { 'content-encoding': 'gzip' } },
  );
  expect([await run(scene, 'x/b/k', 'g'), scene.state, get.mock.calls.length]).toEqual(['copied', 'g=12 x/b/k=12', 2]);
  get.mockRestore();
  alterGets(scene.x, () => ({ etag: '' }));
  vi.spyOn(scene.x, 'listObjects').mockRejectedValue(s3Error(503, 'Busy'));
  expect(await run(scene, 'x/b/k', 'h')).toBe('Busy');
});

it.each([
  ['x/b/k g', {}, 'get'],
  ['x/b/k g', { partSizeBytes: 5 }, 'get'],
  ['x/b/k g', { partSizeBytes: 4 }, 'head get'],
  ['x/b/k g', { partSizeBytes: 4, isMultipartDisabled: true }, 'get'],
  // Only the HEAD shows whether the copy must be encrypted.
  ['x/b/k x/b/l', {}, 'head copy'],
  ['x/b/parts g', {}, 'get head'],
  ['x/b/parts y/b/k', {}, 'head head get'],
])(
  'a copy of a listed object sends HEAD only if it needs the part layout or the encryption: %s with %j',
  async (route, context, expected) => {
    const scene = new Scene('x/b/k=12345');
    scene.x.set('b/parts', '12345', { parts: [3, 2], etag: 'opaque-2' });
    const [from = '', to = ''] = route.split(' ');
    const planned = await currentState(scene.x.at(from.slice(2)), scene.context().signal);
    const spies = (['head', 'get', 'copy'] as const).map((name) => [name, vi.spyOn(scene.x, name)] as const);
    await run(scene, from, to, { planned }, context);
    const calls = spies.flatMap(([name, spy]) => spy.mock.invocationCallOrder.map((order) => ({ name, order })));
    expect(
      calls
        .sort((a, b) => a.order - b.order)
        .map(({ name }) => name)
        .join(' '),
    ).toBe(expected);
  },
);

it('after a server rejects x-amz-checksum-mode, the retry and later copies omit that header', async () => {
  const scene = new Scene('x/b/k');
  const get = vi.spyOn(scene.x, 'get').mockRejectedValueOnce(s3Error(400, 'InvalidArgument'));
  for (const name of ['g', 'h']) await run(scene, 'x/b/k', name);
  expect(get.mock.calls.map(([, , options]) => options?.headers?.['x-amz-checksum-mode'])).toEqual([
    'ENABLED',
    undefined,
    undefined,
  ]);
});

it("a copy does not mistake another failure for a server's refusal to return checksums", async () => {
  const scene = new Scene('x/b/k');
  vi.spyOn(scene.x, 'get').mockRejectedValueOnce(s3Error(403, 'Denied'));
  expect(await run(scene, 'x/b/k', 'g')).toBe('Denied');
});

it.each([
  [0, 'copied'],
  [1, 'skipped'],
])(
  'a file that was selected by age is skipped if it has been modified since the listing: %i s newer',
  async (seconds, expected) => {
    const scene = new Scene('f');
    utimesSync(scene.path('f'), 1, 10 + seconds);
    expect(await run(scene, 'f', 'g', { planned: { modifiedMs: 10_000, ages: { beforeMs: 10_001 } } })).toBe(expected);
  },
);

it.each([
  ['f g', RANGES, 1, 'crc32'],
  ['x/b/parts g', {}, 2, 'md5'],
  ['x/b/parts g', { partSizeBytes: 2 ** 20 }, 2, 'md5'],
])(
  'a local copy is verified with one CRC32, and a multipart download with the MD5 of each part: %s with %j',
  async (route, context, count, name) => {
    const scene = new Scene(`f=${LARGE}`);
    const parts = [Buffer.alloc(2 ** 20 + 1), Buffer.alloc(1)];
    const etag = compositeEtag(parts.map((part) => hash('md5', part)));
    scene.x.set('b/parts', Buffer.concat(parts), { etag, parts: parts.map(({ length }) => length) });
    const [from = '', to = ''] = route.split(' ');
    const get = vi.spyOn(scene.x, 'get');
    const evidence = await copy(scene.at(from), scene.at(to), scene.context(context));
    expect(evidence?.segments.map((each) => each.name)).toEqual(Array(count).fill(name));
    expect(get.mock.calls.flatMap(([, , options]) => options?.range?.first ?? [])).toEqual(
      from !== 'f' && 'partSizeBytes' in context ? [0, 2 ** 20 + 1] : [],
    );
  },
);

it('a copy starts again after BadDigest, and a multipart upload that could not be aborted, or whose parts could not be listed, is resumed by a later run', async () => {
  const scene = new Scene(`f=${LARGE}`);
  vi.spyOn(scene.x, 'put').mockRejectedValueOnce(s3Error(400, 'BadDigest'));
  expect(await run(scene, 'f', 'x/b/k')).toBe('copied');
  vi.spyOn(scene.x, 'completeUpload').mockRejectedValueOnce(s3Error(403, 'Denied'));
  vi.spyOn(scene.x, 'dropUpload').mockResolvedValueOnce(false);
  vi.spyOn(scene.x, 'listParts').mockRejectedValueOnce(s3Error(403, 'Expired'));
  const sent = vi.spyOn(scene.x, 'uploadPart');
  const results = [
    await run(scene, 'f', 'x/b/k', {}, RANGES),
    await run(scene, 'f', 'x/b/k', {}, RANGES),
    await run(scene, 'f', 'x/b/k', {}, RANGES),
  ];
  expect([results, sent.mock.calls.length, scene.x.uploads.size]).toEqual([['Denied', 'Expired', 'copied'], 3, 0]);
});
