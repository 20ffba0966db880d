import { expect, it } from 'vitest';
import { processBudget } from '../../../../src/server/main/settings/memory.js';
import { memoryBudget } from '../../../../src/shared/base/index.js';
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
