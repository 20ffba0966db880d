/** Caches converge although every notification is lost. The oracle is a map of the acknowledged values. */
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from 'vitest';

import { silentLog, StorageError, SystemClock, systemRandom } from '../../../src/shared/base/index.js';
import { LocalLocker } from '../../../src/engine/cluster/index.js';
import { CacheSync } from '../../../src/server/main/node/cache-sync.js';
import { scaled } from '../../support/soak.js';
import { memoryDocuments } from '../../support/doubles/memory-documents.js';

const LOG = 'mts/config-changes.json';
const offline = (): StorageError => new StorageError('read-quorum', 'too few drives');

beforeEach(() => void vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] }));
afterEach(() => void vi.useRealTimers());

class Drives {
  readonly files = new Map<string, Uint8Array>();
  readonly values = new Map<string, number>();
  readonly locker = new LocalLocker();
}

async function startProcess(drives: Drives) {
  const state = { isCutOff: false, fullReloads: 0, cached: new Map(drives.values) };
  const reach = <T>(access: () => T): Promise<T> =>
    state.isCutOff ? Promise.reject(offline()) : Promise.resolve(access());
  const sync = await CacheSync.open({
    role: 'peer',
    documents: memoryDocuments(drives.files, {
      locker: drives.locker,
      onAccess() {
        if (state.isCutOff) throw offline();
      },
    }),
    clock: new SystemClock(),
    random: systemRandom,
    log: silentLog,
  });
  sync.follow('iam/', {
    reload(paths) {
      for (const path of paths) state.cached.set(path, drives.values.get(path)!);
      return Promise.resolve();
    },
    reloadAll: () =>
      reach(() => Object.assign(state, { cached: new Map(drives.values), fullReloads: state.fullReloads + 1 })),
  });
  sync.start();
  onTestFinished(() => sync.close());
  const change = (...paths: string[]): Promise<void> => {
    for (const path of paths) drives.values.set(path, (drives.values.get(path) ?? 0) + 1);
    return sync.record(paths.map((path) => `iam/${path}`));
  };
  return { sync, state, change };
}

it('a process that was unreachable applies every missed change within 5 s of its return', async () => {
  for (let seed = 1; seed <= scaled(20, 500); seed++) {
    let word = seed;
    const below = (limit: number): number => ((word = (word * 48_271) % 2_147_483_647) >> 4) % limit;
    const drives = new Drives();
    const all = [await startProcess(drives), await startProcess(drives), await startProcess(drives)];
    for (let round = 0; round < 5; round++) {
      for (let step = below(12); step > 0; step--) {
        for (const { state } of all) state.isCutOff = below(3) === 0;
        const paths = Array.from({ length: [1, 1, 3, 60, 200][below(5)]! }, () => `user-${below(300)}`);
        // A change that cannot be logged is not acknowledged, but its documents are written.
        await all[below(3)]!.change(...paths).catch(() => undefined);
        await vi.advanceTimersByTimeAsync(below(3000));
      }
      for (const { state } of all) state.isCutOff = false;
      await vi.advanceTimersByTimeAsync(5000);
      for (const { state } of all) expect(state.cached, `seed ${seed}`).toEqual(drives.values);
    }
    await Promise.all(all.map(({ sync }) => sync.close()));
  }
});

it('a process that was cut off from the drives holds its next request until it has loaded the IAM changes that it missed, without a full reload', async () => {
  const drives = new Drives();
  const [writer, reader] = [await startProcess(drives), await startProcess(drives)];
  await vi.advanceTimersByTimeAsync(60_000);
  expect(reader.sync.overdue()).toBeUndefined();
  reader.state.isCutOff = true;
  await writer.change('alice');
  await vi.advanceTimersByTimeAsync(5000);
  await Promise.all([reader.sync.overdue(), vi.advanceTimersByTimeAsync(2200)]);
  expect(reader.state.cached.size).toBe(0);
  reader.state.isCutOff = false;
  await reader.sync.overdue();
  expect(reader.state).toMatchObject({ cached: drives.values, fullReloads: 0 });
});

it('a process fails a change that cannot be written to the change log', async () => {
  const writer = await startProcess(new Drives());
  writer.state.isCutOff = true;
  await expect(writer.change('alice')).rejects.toThrow('too few drives');
});

it.each(['{"version":2}', 'not JSON'])(
  'caches converge and leave alone a change log that has the invalid content %s',
  async (text) => {
    const drives = new Drives();
    drives.files.set(LOG, Buffer.from(text));
    const [writer, reader] = [await startProcess(drives), await startProcess(drives)];
    await vi.advanceTimersByTimeAsync(10_000);
    await writer.change('alice');
    await vi.advanceTimersByTimeAsync(5000);
    expect(reader.state.cached).toEqual(drives.values);
    expect(String(drives.files.get(LOG))).toBe(text);
  },
);

it('a process repeats a requested full reload until the drives are back', async () => {
  const drives = new Drives();
  const { sync, state } = await startProcess(drives);
  drives.values.set('changed by an older release', 1);
  state.isCutOff = true;
  sync.reloadAll();
  await vi.advanceTimersByTimeAsync(20_000);
  state.isCutOff = false;
  await vi.advanceTimersByTimeAsync(5000);
  expect(state.cached).toEqual(drives.values);
});

it('a process reads a changed document soon after its drives are back', async () => {
  const { sync } = await startProcess(new Drives());
  const document = { isReadable: false, isLoaded: false };
  sync.follow('other/', {
    reload: () => Promise.resolve(void (document.isLoaded = document.isReadable)),
    isBehind: () => !document.isLoaded,
    reloadAll: () => Promise.resolve(),
  });
  await vi.advanceTimersByTimeAsync(4100);
  document.isReadable = true;
  await vi.advanceTimersByTimeAsync(300);
  expect(document.isLoaded).toBe(true);
});

it('a process holds requests after a suspension until the other nodes are reachable again', async () => {
  const drives = new Drives();
  const [writer, reader] = [await startProcess(drives), await startProcess(drives)];
  reader.state.isCutOff = true;
  await writer.change('alice');
  await vi.advanceTimersByTimeAsync(5000);
  const served = reader.sync.overdue()?.then(() => new Map(reader.state.cached));
  await vi.advanceTimersByTimeAsync(700);
  reader.state.isCutOff = false;
  await vi.advanceTimersByTimeAsync(1300);
  expect(await served).toEqual(drives.values);
});

it('while a changed system document cannot be read, a process delays requests for a short time, and then serves them without further delay', async () => {
  const { sync } = await startProcess(new Drives());
  await vi.advanceTimersByTimeAsync(100);
  const document = { isReadable: false, isLoaded: false };
  sync.follow('other/', {
    reload: () => Promise.resolve(void (document.isLoaded = document.isReadable)),
    isBehind: () => !document.isLoaded,
    reloadAll: () => Promise.resolve(),
  });
  const served = Promise.resolve(sync.overdue()).then(() => document.isLoaded);
  await vi.advanceTimersByTimeAsync(700);
  document.isReadable = true;
  await vi.advanceTimersByTimeAsync(1300);
  expect(await served).toBe(true);

  Object.assign(document, { isReadable: false, isLoaded: false });
  const first = sync.overdue();
  await vi.advanceTimersByTimeAsync(2500);
  await Promise.all([first, sync.overdue()]);
});
