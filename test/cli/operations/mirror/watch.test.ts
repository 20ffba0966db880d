/** When `mirror --watch` compares again. */
import { getEventListeners } from 'node:events';
import fs, { renameSync } from 'node:fs';
import { describe, expect, it, onTestFinished, vi } from 'vitest';

import { EventStream } from '../../../../src/cli/operations/events/listen.js';
import { watchMirror } from '../../../../src/cli/operations/mirror/index.js';
import { FolderWatch } from '../../../../src/cli/operations/events/watch-local.js';
import type { Location } from '../../../../src/cli/operations/transfer/location.js';
import { TransferTotals } from '../../../../src/cli/operations/transfer/totals.js';
import { s3Error } from '../../../support/doubles/memory-s3.js';
import { Scene } from '../transfer/scene.js';
import { listenerOf, optionsOf, REMOVE, type Options } from './scene-runs.js';

describe('a watch of a server', () => {
  /**
   * Starts a watch with fake timers. `after` resolves to the reported events, with a `*` for each complete comparison.
   */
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
    const ended = watchMirror(
      { source: source!, target: target!, options: all, context: scene.context() },
      { ...listener, prepare },
    ).catch(() => {});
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

  it('copies a changed object soon after its event, and compares everything every 30 seconds and after the event stream breaks', async () => {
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

  it('polls every five seconds if the server does not provide events', async () => {
    const { after } = await watch(new Scene('x/b/a'), 'x/b y/b', {}, false);
    expect([await after(4999), await after(1)]).toEqual(['', '*']);
  });

  it('of all buckets runs a complete comparison for the first event in a bucket, and then copies single changes', async () => {
    const { change, after } = await watch(new Scene('x/b/a'), 'x y');
    expect([await change('b/c', '1'), await after(700), await change('b/d', '1')]).toEqual(['', '*+y/b/c', '+y/b/d']);
  });

  it('counts removals against --max-delete until the next complete comparison', async () => {
    const scene = new Scene('x/b/a x/b/c x/b/z');
    const { change, after } = await watch(scene, 'x/b y/b', { ...REMOVE, deleteMax: 1 });
    expect([await change('b/a'), await change('b/c')]).toEqual(['-y/b/a', expect.stringContaining('nothing more')]);
    scene.x.set('b/c', '1');
    await after(60_000);
    expect(await change('b/c')).toBe('-y/b/c');
  });

  it('does not repeat the predictions of a dry run in later comparisons', async () => {
    const { first, after } = await watch(new Scene('x/b/a y/b/z'), 'x/b y/b', {
      ...REMOVE,
      isDryRun: true,
      deleteMax: 1,
    });
    expect([first, await after(30_000)]).toEqual(['+y/b/a -y/b/z', '*']);
  });

  it('reports differing content in the target again only if the two sides were equal in between', async () => {
    const scene = new Scene('x/b/a y/b/a=2');
    const { after } = await watch(scene, 'x/b y/b');
    const events: string[] = [];
    for (const content of ['2', '1', '2']) events.push((scene.add(`y/b/a=${content}`), await after(30_000)));
    expect(events).toEqual(['*', '*', '*~y/b/a:content']);
  });

  it.each([
    [false, /is empty/],
    [true, /^-y\/b\/a$/],
  ])(
    'removes the last target object after the source becomes empty only with --dangerous (given: %s)',
    async (allowsEmptySource, expected) => {
      const { change } = await watch(new Scene('x/b/a'), 'x/b y/b', { ...REMOVE, allowsEmptySource });
      expect(await change('b/a')).toMatch(expected);
    },
  );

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

  it('waits longer between complete comparisons if listing the source is slow', async () => {
    const scene = new Scene('x/b/a y/b/a');
    const { listObjects } = scene.x;
    vi.spyOn(scene.x, 'listObjects').mockImplementationOnce(
      (...call) => (vi.advanceTimersByTime(3000), listObjects(...call)),
    );
    const { after } = await watch(scene, 'x/b y/b');
    expect([await after(59_999), await after(1)]).toEqual(['', '*']);
  });

  it('reports a key that cannot be a file name in the target only once, and does not retry it early', async () => {
    const { first, after } = await watch(new Scene('x/b/a//b'), 'x/b t');
    expect([first, await after(29_999), await after(1)]).toEqual([
      expect.stringContaining('empty path element'),
      '',
      '*',
    ]);
  });

  it('keeps the target of a source that is empty at first, and says so once', async () => {
    const scene = new Scene('y/b/a');
    const { first, after } = await watch(scene, 'x/b y/b', REMOVE);
    expect([first, await after(10_000), scene.y.contents]).toEqual([
      expect.stringContaining('is empty'),
      expect.stringMatching(/^\*+$/),
      ['b/a=1'],
    ]);
  });

  it('does not remove the copy of an object that is missing after its event, but exists again just before the removal', async () => {
    const scene = new Scene('x/b/a x/b/c');
    const { change } = await watch(scene, 'x/b y/b', REMOVE);
    vi.spyOn(scene.x, 'head')
      .mockRejectedValueOnce(s3Error(404, 'NoSuchKey'))
      .mockResolvedValueOnce({} as never);
    expect([await change('b/c'), scene.y.contents]).toEqual(['', ['b/a=1', 'b/c=1']]);
  });

  it('repeats the comparison within seconds after a failed copy or listing, instead of waiting for the regular interval', async () => {
    const scene = new Scene('x/b/a');
    const get = vi.spyOn(scene.x, 'get').mockRejectedValue(s3Error(403, 'Denied'));
    const { first, after } = await watch(scene, 'x/b y/b');
    expect([first, await after(1000)]).toEqual([
      '!y/b/a(Denied) +y/b/a',
      expect.stringMatching(/^\*+!y\/b\/a\(Denied\)/),
    ]);
    get.mockRestore();
    vi.spyOn(scene.y, 'listObjects').mockRejectedValueOnce(s3Error(403, 'Denied'));
    expect(await after(10_000)).toMatch(/^\*\*\(.*Denied.*\) \+y\/b\/a$/);
    expect(await after(15_000)).toBe('');
  });
});

describe('a watch of a directory', () => {
  /** Starts a watch with fake timers. Its only file system events are those that the test reports with `change`. */
  async function watch(scene: Scene, options: Options = {}) {
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'hrtime'] });
    const [stop, listener, totals] = [new AbortController(), listenerOf(scene), new TransferTotals()];
    const open = vi.spyOn(FolderWatch, 'open').mockResolvedValue({ close: () => {} } as FolderWatch);
    const all = optionsOf(scene, { ...options, signal: stop.signal });
    let hasEnded = false;
    const ended = watchMirror(
      { source: scene.at('s'), target: scene.at('x/b'), options: all, context: scene.context() },
      listener,
      totals,
    )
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
    const report = (name: string): void => open.mock.lastCall![2].onChange(name);
    return { first: await after(0), after, change, report, totals };
  }

  it('without --overwrite, replaces only its own earlier copies and truncated copies of a file', async () => {
    const scene = new Scene('s/old s/log=12 x/b/log');
    const { first, change } = await watch(scene);
    expect([first, await change('new', '1'), await change('new', '2'), await change('old', '2')]).toEqual([
      '+x/b/log +x/b/old',
      '+x/b/new',
      '+x/b/new',
      '~x/b/old:content',
    ]);
  });

  it('backs up each replaced content of a file, except content that is only the beginning of the new content', async () => {
    const scene = new Scene('s/f=original x/k/z');
    const { change } = await watch(scene, { isOverwriting: true, backup: 'x/k' });
    for (const content of ['half', 'half-done', 'again']) await change('f', content);
    expect(scene.x.contents.map((each) => each.replace(/~.*~/, ''))).toEqual([
      'b/f=again',
      'k/f.=half-done',
      'k/f=original',
      'k/z=1',
    ]);
  });

  it('keeps copying a file that grows beyond the size limit after its first copy, but skips a new file of that size', async () => {
    const scene = new Scene('s/');
    const { change } = await watch(scene, { sizes: { min: 0, max: 1 } });
    expect([await change('f', '1'), await change('f', '12'), await change('g', '12')]).toEqual([
      '+x/b/f',
      '+x/b/f',
      '',
    ]);
  });

  it('does not remove the copy of a deleted file while another changed file could not be copied', async () => {
    const scene = new Scene('s/a=ab s/b=cd');
    const { change, after } = await watch(scene, REMOVE);
    await change('b', 'ab');
    expect((await change('a')) + (await after(700))).toMatch(/`b` could not be listed or made equal/);
    expect(scene.x.contents).toEqual(['b/a=ab', 'b/b=cd']);
  });

  it('does not remove the only copy of a renamed file whose new name is reported later', async () => {
    const scene = new Scene('s/a=ab s/b=cd');
    const { report, after } = await watch(scene, REMOVE);
    renameSync(scene.path('s/a'), scene.path('s/b'));
    report('a');
    await after(10);
    report('b');
    expect((await after(290)) + (await after(300)) + (await after(700))).toMatch(
      /`b` could not be listed or made equal/,
    );
    expect(scene.x.contents).toEqual(['b/a=ab', 'b/b=cd']);
  });

  it('stores the new name of a renamed directory before it removes the old one', async () => {
    const scene = new Scene('s/old/f s/z');
    const { report, after } = await watch(scene, { ...REMOVE, isOverwriting: true });
    renameSync(scene.path('s/old'), scene.path('s/new'));
    report('old');
    await after(10);
    report('new');
    expect(await after(290)).toBe('');
    for (const ms of [300, 700]) await after(ms);
    expect(scene.x.contents).toEqual(['b/new/f=1', 'b/z=1']);
  });

  it.each([
    [true, '+x/b/silent'],
    [false, ''],
  ])(
    'also polls the directory only if it follows symbolic links, and reports a broken link once (follows links: %s)',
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

it('mirror --watch ends the watch of a directory that was replaced', async () => {
  const [scene, stop] = [new Scene('s/a'), new AbortController()];
  const listener = listenerOf(scene);
  const onStart = ({ target }: { target: Location }): void => {
    if (target.text.endsWith('a')) return scene.add('s/b');
    renameSync(scene.path('s'), scene.path('old'));
    scene.add('s/ old/c');
  };
  const options = optionsOf(scene, { ...REMOVE, signal: stop.signal });
  await expect(
    watchMirror(
      { source: scene.at('s'), target: scene.at('x/b'), options, context: scene.context() },
      { ...listener, onStart },
    ),
  ).rejects.toThrow('unmounted or replaced');
  expect(scene.x.contents).toEqual(['b/a=1']);
});
