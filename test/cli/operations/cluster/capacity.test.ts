import { expect, it } from 'vitest';

import { CapacityMeter, type Capacity } from '../../../../src/cli/operations/cluster/capacity.js';
import { clusterState } from '../../../../src/shared/health/status/cluster-state.js';
import { cluster } from '../../../support/doubles/admin-responses.js';

/** Three nodes with two drives of 1,000 bytes each, and parity 3. */
function measure(
  meter: CapacityMeter,
  seconds: number,
  used: readonly number[],
  offline: number[] = [],
  major = 0,
): Capacity | undefined {
  const responses = cluster(
    used.map((usedspace) => ({ usedspace, availspace: 1000 - usedspace, major })),
    offline,
  );
  return meter.add(clusterState({ ...responses, nowMs: 0 }), responses.info.servers, seconds * 1000);
}

it('the capacity history covers one hour of used bytes excluding parity, and shows neither a drive rebuild nor an outage as a change', () => {
  const meter = new CapacityMeter();
  const used = (...args: [number, number[], number[]?]): number[] | undefined =>
    measure(meter, ...args)?.history.map(({ usedBytes }) => usedBytes);
  expect(measure(meter, 0, [100, 100, 100, 100, 100, 0])).toMatchObject({ usedBytes: 300, freeBytes: 2700 });
  expect(used(900, [100, 100, 100, 100, 100, 90])).toEqual([300, 300]);
  const full = Array<number>(6).fill(200);
  expect(used(1000, full)).toEqual([300, 300, 600]);
  expect(used(4525, full)).toEqual([600, 600]);
  expect(used(4540, full, [3])).toEqual([600]);
  expect(used(4550, [], [1, 2, 3])).toBeUndefined();
});

it('the capacity of a cluster counts a file system that two drives share once', () => {
  expect(measure(new CapacityMeter(), 0, Array<number>(6).fill(200), [], 8)).toMatchObject({
    usedBytes: 300,
    freeBytes: 1200,
  });
});
