import fs from 'node:fs';
import { expect, it, onTestFinished, vi } from 'vitest';
import { Changes } from '../../../src/operations/mirror/changes.js';
import { WatchedDirectory } from '../../../src/operations/mirror/watch-source.js';
import { onBuiltin } from '../../doubles/builtin-spy.js';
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
])('if a watch fails with %s, polls the directory after one warning: %s', async (code, isPolled) => {
  const { changes, warn, source, watch } = watched('s/');
  watch.mockImplementation(() => {
    throw Object.assign(new Error(code), { code });
  });
  await source.subscribe();
  await source.subscribe();
  expect([source.needsPolling, changes.takeGap(), warn.mock.calls.length]).toEqual([isPolled, isPolled, +isPolled]);
});

it('expects removals only after an event, and closes the watches that it replaces', async () => {
  const { scene, changes, source, watch } = watched('s/d/');
  await source.subscribe();
  const closes = (): { readonly mock: { readonly calls: unknown[] } }[] =>
    watch.mock.results.splice(0).map(({ value }) => vi.spyOn(value as fs.FSWatcher, 'close'));
  const earlier = closes();
  await source.subscribe();
  const later = closes();
  const counts = (): number[] => [...earlier, ...later].map(({ mock }) => mock.calls.length);
  expect([source.hasRemovals, counts()]).toEqual([false, [1, 1, 0, 0]]);
  scene.add('s/d/a');
  await expect.poll(() => changes.isBusy('d/a')).toBe(true);
  source.close();
  expect([source.hasRemovals, counts()]).toEqual([true, [1, 1, 1, 1]]);
});
