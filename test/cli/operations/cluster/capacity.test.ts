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

it('measures the growth of stored data without parity, and does not mistake a rebuild or an outage for growth', () => {
  const meter = new CapacityMeter();
  expect(measure(meter, 0, [100, 100, 100, 100, 100, 0])).toMatchObject({
    usedBytes: 300,
    freeBytes: 2700,
    bytesPerSecond: undefined,
  });
  expect(measure(meter, 899, [100, 100, 100, 100, 100, 0])?.bytesPerSecond).toBeUndefined();
  expect(measure(meter, 900, [100, 100, 100, 100, 100, 90])?.bytesPerSecond).toBe(0);
  const full = Array<number>(6).fill(200);
  expect(measure(meter, 1000, full)?.bytesPerSecond).toBe(0.3);
  expect(measure(meter, 4525, full)?.bytesPerSecond).toBe(0);
  expect(measure(meter, 4540, full, [3])).toMatchObject({ usedBytes: 600, bytesPerSecond: undefined });
  expect(measure(meter, 4550, [], [1, 2, 3])).toBeUndefined();
});

it('the capacity of a cluster counts a file system that two drives share once', () => {
  expect(measure(new CapacityMeter(), 0, Array<number>(6).fill(200), [], 8)).toMatchObject({
    usedBytes: 300,
    freeBytes: 1200,
  });
});
