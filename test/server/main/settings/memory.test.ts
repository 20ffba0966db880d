import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import os from 'node:os';
import { expect, it, onTestFinished, vi } from 'vitest';
import { processBudget } from '../../../../src/server/main/settings/memory.js';
import { NoSocketError } from '../../../../src/server/main/workers/node-endpoint.js';
import { RequestWorkers } from '../../../../src/server/main/workers/request-workers.js';
import { startListening } from '../../../../src/server/main/workers/start-listening.js';
import { charges, memoryBudget, silentLog } from '../../../../src/shared/base/index.js';
import { withBudget } from '../../../support/drives/slabs.js';
import { AccessServer } from '../../../support/servers/access-fixture.js';

const MIB = 1024 * 1024;

it.each([
  [undefined, 1, 100],
  ['auto', 3, 25],
  ['64MiB', 1, 64],
  ['300MiB', 2, 100],
])(
  "the memory budget, by default a sixth of the machine's memory, is split equally among the processes: %s with %i workers",
  (text, workerCount, expected) => {
    expect(processBudget({ MTS_MEMORY_BUDGET: text }, 600 * MIB, workerCount)).toBe(expected * MIB);
  },
);

it.each([
  ['512', 1, 'each server process needs 16 MiB'],
  ['40MiB', 2, 'each server process needs 16 MiB'],
  ['1GiB', 1, 'has only 600 MiB'],
  ['much', 1, 'MTS_MEMORY_BUDGET'],
])(
  "a memory budget is refused if it is malformed, below 16 MiB for each process, or above the machine's memory: %s with %i workers",
  (text, workerCount, message) => {
    expect(() => processBudget({ MTS_MEMORY_BUDGET: text }, 600 * MIB, workerCount)).toThrow(message);
  },
);

it('a server applies the budget of its environment', async () => {
  using _restored = withBudget(256);
  await AccessServer.start({ MTS_MEMORY_BUDGET: '48MiB' });
  expect(memoryBudget()).toBe(48 * MIB);
});

it('a server that falls back to one process, because its workers cannot get a socket, gives that process all the memory', async () => {
  using _restored = withBudget(256);
  const { residentBytesMax, ownQueryBytes } = charges;
  onTestFinished(() => {
    Object.assign(charges, { residentBytesMax, ownQueryBytes });
    vi.restoreAllMocks();
    syncBuiltinESMExports();
  });
  // A machine that is large enough for workers, and has no cgroup limits.
  const { readFileSync } = fs;
  vi.spyOn(os, 'availableParallelism').mockReturnValue(8);
  vi.spyOn(os, 'totalmem').mockReturnValue(6000 * MIB);
  vi.spyOn(fs, 'readFileSync').mockImplementation((path, options) =>
    path === '/proc/self/cgroup' ? '' : readFileSync(path, options),
  );
  syncBuiltinESMExports();
  const start = vi.spyOn(RequestWorkers, 'start').mockRejectedValue(new NoSocketError('no socket'));
  const tools = { layout: { pools: [] }, front: { answer: vi.fn(), follow: vi.fn() }, environment: {}, log: silentLog };
  const { listener } = await startListening(
    'auto',
    { address: { host: '127.0.0.1', port: 0 } } as never,
    tools as never,
  );
  await listener.close(0);
  expect(start).toHaveBeenCalledOnce();
  expect([memoryBudget(), charges.residentBytesMax]).toEqual([1000 * MIB, 6000 * MIB]);
});
