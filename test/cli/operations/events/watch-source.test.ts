import fs from 'node:fs';
import { expect, it, onTestFinished, vi } from 'vitest';
import { ConnectionError } from '../../../../src/shared/client/index.js';
import { EventStream } from '../../../../src/cli/operations/events/listen.js';
import { Changes } from '../../../../src/cli/operations/events/changes.js';
import { FolderWatch } from '../../../../src/cli/operations/events/watch-local.js';
import { WatchedDirectory, WatchedServer } from '../../../../src/cli/operations/events/watch-source.js';
import { onBuiltin } from '../../../support/doubles/builtin-spy.js';
import { s3Error } from '../../../support/doubles/memory-s3.js';
import { Scene } from '../transfer/scene.js';

function watched(entries: string) {
  const [scene, changes, warn] = [new Scene(entries), new Changes(() => {}), vi.fn()];
  const filter = { skipsDirectory: () => false };
  const source = new WatchedDirectory({ kind: 'local', text: scene.path('s') }, filter, changes, warn);
  onTestFinished(() => source.close());
  return { scene, changes, warn, source, watch: onBuiltin(vi.spyOn(fs, 'watch')) };
}

it.each([
  ['ENOSPC', true],
  ['EACCES', false],
])(
  'a watched directory falls back to polling, with one warning, if the system is out of watches, but not on other errors: %s',
  async (code, isPolled) => {
    const { changes, warn, source, watch } = watched('s/');
    watch.mockImplementation(() => {
      throw Object.assign(new Error(code), { code });
    });
    await source.subscribe();
    await source.subscribe();
    expect([source.needsPolling, changes.takeGap(), warn.mock.calls.length]).toEqual([isPolled, isPolled, +isPolled]);
  },
);

it('a watched directory closes its earlier fs.watch handles when it subscribes again, and the new ones when it is closed', async () => {
  const { scene, changes, source, watch } = watched('s/d/');
  await source.subscribe();
  const closes = (): { readonly mock: { readonly calls: unknown[] } }[] =>
    watch.mock.results.splice(0).map(({ value }) => vi.spyOn(value as fs.FSWatcher, 'close'));
  const earlier = closes();
  await source.subscribe();
  const later = closes();
  const counts = (): number[] => [...earlier, ...later].map(({ mock }) => mock.calls.length);
  expect(counts()).toEqual([1, 1, 0, 0]);
  scene.add('s/d/a');
  await expect.poll(() => changes.isBusy('d/a')).toBe(true);
  source.close();
  expect(counts()).toEqual([1, 1, 1, 1]);
});

it('a directory watch that fails with ENOSPC is closed, and the lack of watches is reported once', async () => {
  const { scene, watch } = watched('s/d/');
  const listener = { onChange: () => {}, onShortage: vi.fn() };
  const watching = await FolderWatch.open(scene.path('s'), { skipsDirectory: () => false }, listener);
  const watchers = watch.mock.results.map(({ value }) => value as fs.FSWatcher).reverse();
  const closes = watchers.map((watcher) => vi.spyOn(watcher, 'close'));
  for (const watcher of watchers) watcher.emit('error', Object.assign(new Error(), { code: 'ENOSPC' }));
  const counts = (): number[] => [...closes, listener.onShortage].map(({ mock }) => mock.calls.length);
  expect(counts()).toEqual([1, 1, 1]);
  watching.close();
  expect(counts()).toEqual([1, 1, 1]);
});

it.each([
  [s3Error(403, 'Denied'), true],
  [new ConnectionError('reset', 'ECONNRESET', undefined), true],
  [new Error('bug'), false],
])(
  'a watched server is polled if the event subscription fails with an S3 or connection error, and any other error is thrown: %s',
  async (error, isPolled) => {
    const open = vi.spyOn(EventStream, 'open').mockRejectedValue(error);
    onTestFinished(() => open.mockRestore());
    const source = new WatchedServer(new Scene().x.at('b'), new Changes(() => {}), new AbortController().signal);
    const outcome = await source.subscribe().catch(String);
    expect([outcome, source.needsPolling]).toEqual([isPolled ? undefined : 'Error: bug', isPolled]);
  },
);
