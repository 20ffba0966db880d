/** Downloads that fail, are resumed or meet a server with unusual responses. */
import { hash } from 'node:crypto';
import { readdirSync, rmSync } from 'node:fs';
import { describe, expect, it, vi } from 'vitest';

import { parseRateLimit } from '../../../../src/cli/operations/transfer/index.js';
import { ObjectSource } from '../../../../src/cli/operations/transfer/source/object-source.js';
import { currentState } from '../../../../src/cli/operations/transfer/source/object-state.js';
import { s3Error } from '../../../support/doubles/memory-s3.js';
import { matching, Scene } from './scene.js';
import { alterGets, bodyOf, LARGE, PART, RANGES, RESET, run, sessionsOf, stateOf } from './scene-copies.js';

describe('a download', () => {
  it.each<[string, Parameters<typeof alterGets>[1], string | RegExp, string]>([
    ['is cut', (_, count) => count === 1 && bodyOf(LARGE.slice(0, 9), RESET), 'copied', '- 9'],
    ['is cut without an ETag', (_, count) => ({ etag: '', ...(count === 1 && bodyOf('a', RESET)) }), 'copied', '- -'],
    [
      'is cut while compressed',
      (_, count) =>
        count === 1 && { ...bodyOf('a', RESET), bodyBytes: undefined, headers: { 'content-encoding': 'gzip' } },
      'copied',
      '- -',
    ],
    [
      'is cut, and ranges are ignored',
      (_, count) =>
        count === 1
          ? bodyOf(LARGE.slice(0, 9), RESET)
          : { ...bodyOf(LARGE.slice(0, 5), LARGE.slice(5)), firstByte: 0, bodyBytes: LARGE.length },
      'copied',
      '- 9',
    ],
    [
      'is cut without a stated length',
      (_, count) => count === 1 && { ...bodyOf(LARGE.slice(0, 9), RESET), bodyBytes: undefined },
      'copied',
      '- 9',
    ],
    ['fails for good', () => bodyOf('a', new Error('broken')), 'broken', '-'],
    ['is short', () => bodyOf(LARGE.slice(1)), /stated length of 250000/, '- - -'],
    ['is long', () => bodyOf(LARGE, 'a'), /stated length/, '- - -'],
    [
      'resumes in another object',
      (_, count) => (count % 2 ? bodyOf('a', RESET) : { etag: 'other' }),
      /changed while/,
      '- 1 - 1 - 1',
    ],
    [
      'resumes with another size',
      (_, count) => (count % 2 ? bodyOf('a', RESET) : { sizeBytes: 1 }),
      /stated length/,
      '- 1 - 1 - 1',
    ],
  ])(
    'whose response breaks off resumes at the missing byte if that is safe, and otherwise starts again or fails: the response %s',
    async (name, change, expected, offsets) => {
      const scene = new Scene();
      scene.x.set('b/k', LARGE, name.includes('without an ETag') ? { etag: '' } : {});
      const get = alterGets(scene.x, change);
      let bytes = 0;
      expect(await run(scene, 'x/b/k', 'g', { onBytes: (count) => (bytes += count) })).toMatch(matching(expected));
      expect(get.mock.calls.map(([, , options]) => options?.range?.first ?? '-').join(' ')).toBe(offsets);
      expect([stateOf(scene), bytes]).toEqual(
        expected === 'copied' ? ['g=LARGE x/b/k=LARGE', LARGE.length] : ['x/b/k=LARGE', 0],
      );
    },
  );

  it.each([
    [bodyOf('1', RESET), 'copied'],
    [bodyOf('1'), 'copied'],
    [bodyOf(new Error('broken')), 'broken'],
  ])(
    'of a small object is repeated after a reset or a short body, but not after another error (case %#)',
    async (body, expected) => {
      const scene = new Scene('x/b/k=12');
      const get = alterGets(scene.x, (_, count) => count === 1 && body);
      expect([await run(scene, 'x/b/k', 'g'), get.mock.calls.length]).toEqual([
        expected,
        expected === 'copied' ? 2 : 1,
      ]);
    },
  );

  it.each([true, false])(
    'whose object is replaced midway finishes the old version in a versioned bucket, and otherwise starts again with the new object (versioned: %s)',
    async (isVersioned) => {
      const scene = new Scene();
      scene.x.isVersioned = isVersioned;
      scene.x.set('b/k', LARGE);
      alterGets(scene.x, (_, count) => void (count === 2 && scene.x.set('b/k', 'new')));
      await run(scene, 'x/b/k', 'g', {}, RANGES);
      expect(stateOf(scene)).toBe(`g=${isVersioned ? 'LARGE' : 'new'} x/b/k=new`);
    },
  );

  it.each([
    [s3Error(404, 'NoSuchVersion'), 'g=new'],
    [s3Error(503, 'Busy'), ''],
  ])(
    'of an object that is replaced midway starts again with the new object if the old version is gone, and fails on other errors: %s',
    async (error, expected) => {
      const scene = new Scene();
      scene.x.isVersioned = true;
      scene.x.set('b/k', LARGE);
      const { get } = scene.x;
      vi.spyOn(scene.x, 'get').mockImplementation((bucket, key, options) => {
        if (options?.range?.first === PART) scene.x.set('b/k', 'new');
        return options?.versionId === undefined ? get(bucket, key, options) : Promise.reject(error);
      });
      expect(await run(scene, 'x/b/k', 'g', {}, RANGES)).toBe(expected === '' ? 'Busy' : 'copied');
      expect(scene.state.replace(/\S+part\.mts\S+ | ?x\/b\/k=new/g, '')).toBe(expected);
    },
  );

  it('of a range stops reading at the end of that range if the server sends the whole object', async () => {
    const scene = new Scene('x/b/k=12345');
    alterGets(scene.x, () => ({ ...bodyOf('12', '34', new Error('read on')), firstByte: 0, bodyBytes: 5 }));
    const source = await ObjectSource.current(scene.x.at('b/k'), 'HEAD', scene.context());
    expect(await scene.list(source.open({ first: 1, last: 2 }), String)).toBe('2 3');
  });

  it('marks its temporary file if a later run can resume it', async () => {
    const scene = new Scene(`x/b/k=${LARGE}`);
    const marks = new Set<string | undefined>();
    const onBytes = (): unknown => marks.add(/(r?)\.part\.mts/.exec(readdirSync(scene.root).join())?.[1]);
    for (const context of [RANGES, {}]) await run(scene, 'x/b/k', 'g', { onBytes }, context);
    expect([...marks]).toEqual(['r', '']);
  });

  it('from a server that ignores ranges starts again in one request', async () => {
    const scene = new Scene(`x/b/k=${LARGE}`);
    const get = alterGets(scene.x, () => ({ ...bodyOf(LARGE), firstByte: 0, bodyBytes: LARGE.length }));
    await run(scene, 'x/b/k', 'g', {}, RANGES);
    expect([stateOf(scene), get.mock.calls.map(([, , options]) => options?.range?.first)]).toEqual([
      'g=LARGE x/b/k=LARGE',
      [undefined, 0, undefined],
    ]);
  });

  it.each([
    [RESET, false, [2 * PART]],
    [RESET, true, [0, PART, 2 * PART]],
    [s3Error(403, 'Denied'), false, [0, PART, 2 * PART]],
  ])(
    'that is run again fetches only the missing range after a connection error, and everything after a denial or a replacement: %s, replaced: %s',
    async (error, isReplaced, offsets) => {
      const scene = new Scene(`x/b/k=${LARGE}`);
      const choices = { planned: await currentState(scene.x.at('b/k'), scene.context().signal) };
      const failing = alterGets(scene.x, ({ firstByte }) => firstByte === 2 * PART && bodyOf(error));
      expect(await run(scene, 'x/b/k', 'g', choices, RANGES)).toContain(error.message);
      failing.mockRestore();
      if (isReplaced) choices.planned = { ...choices.planned, etag: scene.x.set('b/k', LARGE, { etag: 'other' }).etag };
      const get = vi.spyOn(scene.x, 'get');
      let bytes = 0;
      await run(scene, 'x/b/k', 'g', { ...choices, onBytes: (count) => (bytes += count) }, RANGES);
      expect([get.mock.calls.map(([, , options]) => options?.range?.first), bytes]).toEqual([offsets, LARGE.length]);
      expect([stateOf(scene), sessionsOf(scene)]).toEqual(['g=LARGE x/b/k=LARGE', []]);
    },
  );

  it('keeps its temporary file after a failure only if this run or an earlier one has completed a range in it', async () => {
    const scene = new Scene(`x/b/k=${LARGE}`);
    const counts: number[] = [];
    for (const failingByte of [0, PART, PART]) {
      const failing = alterGets(scene.x, ({ firstByte }) => firstByte === failingByte && bodyOf(RESET));
      await run(scene, 'x/b/k', 'g', {}, RANGES);
      failing.mockRestore();
      counts.push(readdirSync(scene.root).length);
    }
    expect(counts).toEqual([0, 1, 1]);
    rmSync(scene.path(readdirSync(scene.root)[0]!));
    expect([await run(scene, 'x/b/k', 'g', {}, RANGES), stateOf(scene)]).toEqual(['copied', 'g=LARGE x/b/k=LARGE']);
  });

  it('of a chosen version fetches that version instead of the current one, and its errors name the version ID', async () => {
    const scene = new Scene();
    scene.x.isVersioned = true;
    scene.add('x/b/k=old x/b/k=new');
    const planned = { versionId: 'v1', etag: hash('md5', 'old'), sizeBytes: 3 };
    expect([await run(scene, 'x/b/k', 'g', { planned }), scene.state]).toEqual(['copied', 'g=old x/b/k=new']);
    alterGets(scene.x, () => bodyOf('too long'));
    expect(await run(scene, 'x/b/k', 'g', { planned })).toContain('/b/k?versionId=v1`');
    expect(await run(scene, 'x/b/k', 'g')).toContain('/b/k`');
  });

  it.each([{ sizeBytes: 1 }, { etag: hash('md5', '1') }])(
    'ignores a listing entry that lacks the size or the ETag, and still needs only one GET: %j',
    async (planned) => {
      const scene = new Scene('x/b/k=22');
      const get = vi.spyOn(scene.x, 'get');
      expect([await run(scene, 'x/b/k', 'g', { planned }), get.mock.calls.length]).toEqual(['copied', 1]);
    },
  );

  it('of a directory needs no request, and creates its parents', async () => {
    const scene = new Scene();
    expect(await run(scene, 'x/none/d/', 'a/b/', { planned: { sizeBytes: 0 } })).toBe('copied');
    expect(readdirSync(scene.path('a'))).toEqual(['b']);
  });

  it.each([
    [s3Error(400, 'InvalidArgument'), 'copied'],
    [s3Error(503, 'Busy'), 'Busy'],
  ])(
    'of a multipart object succeeds if the server does not support HEAD of a part, and fails if that HEAD has a server error: %s',
    async (error, expected) => {
      const scene = new Scene();
      scene.x.set('b/k', '12345', { parts: [3, 2], etag: 'opaque-2' });
      vi.spyOn(scene.x, 'head').mockRejectedValue(error);
      expect(await run(scene, 'x/b/k', 'g')).toBe(expected);
    },
  );

  it('to a pipe uses no range requests, and is retried without duplicate output if the failed attempt had written nothing', async () => {
    const scene = new Scene('x/b/k=12345');
    const piped = scene.pipe('pipe');
    const get = alterGets(scene.x, (_, count) => count <= 2 && bodyOf('wrong length'));
    const context = { partSizeBytes: 2, downloadLimit: parseRateLimit('1GiB/s', '') };
    expect([await run(scene, 'x/b/k', 'pipe', {}, context), piped()]).toEqual(['copied', '12345']);
    expect(get.mock.calls.filter(([, , options]) => options?.range !== undefined)).toEqual([]);
  });

  it('is skipped if it was selected by age and the server states no time', async () => {
    const scene = new Scene('x/b/k');
    alterGets(scene.x, () => ({ modifiedAt: undefined }));
    vi.spyOn(scene.x, 'listObjects').mockResolvedValue({ entries: [] } as never);
    expect(await run(scene, 'x/b/k', 'g', { planned: { ages: { beforeMs: 1e9 } } })).toBe('skipped');
  });

  it('starts no further range once it is interrupted', async () => {
    const [scene, stop] = [new Scene(`x/b/k=${LARGE}`), new AbortController()];
    const get = alterGets(scene.x, (_, count) => void (count === 2 && stop.abort()));
    const onBytes = vi.fn();
    expect(await run(scene, 'x/b/k', 'g', { onBytes }, { ...RANGES, signal: stop.signal })).toContain('aborted');
    expect([get.mock.calls.length, onBytes.mock.calls]).toEqual([2, []]);
  });

  it.each([
    [10_999, 'copied'],
    [11_000, 'skipped'],
  ])(
    'of an object that was selected by age is skipped if the object has become newer by a whole second since the listing: %i ms',
    async (nowMs, expected) => {
      const scene = new Scene();
      scene.x.set('b/k', '1', { modifiedAt: new Date(nowMs) });
      expect(await run(scene, 'x/b/k', 'g', { planned: { modifiedMs: 10_000, ages: { beforeMs: 10_001 } } })).toBe(
        expected,
      );
    },
  );
});
