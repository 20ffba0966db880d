import { expect, it } from 'vitest';

import { ResourceMeter, type MachineSample } from '../../../src/server/admin/resource-meter.js';

/** The device number of /dev/sdb1: major 8, minor 17. */
const SDB1 = 8 * 256 + 17;

const sampleAt = (uptimeSeconds: number, cpu: string, disk: string, receivedBytes: number): MachineSample => ({
  uptimeSeconds,
  stat: `cpu  ${cpu}\ncpu0 1 1 1 1 1 1 1 1\n`,
  meminfo: 'SwapCached:  9 kB\nCached:      2 kB\n',
  diskstats: `   8       1 sda1 9 9 9 9 9 9 9 9 9 9 9\n   8      17 sdb1 ${disk}\n`,
  process: {
    cpuCount: 4,
    load: [2, 1, 0.5],
    memoryTotalBytes: 1000,
    memoryFreeBytes: 100,
    memoryAvailableBytes: 750,
    networks: [{ name: 'eth0', receivedBytes, sentBytes: 0, receiveErrors: 0, sendErrors: 0 }],
  },
});

it('the resource meter computes CPU, network and disk rates since the previous sample, with their mean and maximum', () => {
  const meter = new ResourceMeter();
  const first = meter.add(sampleAt(100, '10 0 0 90 0 0 0 0', '0 0 0 0 0 0 0 0 0 0 0', 100), [SDB1]);
  expect(meter.add(sampleAt(105, '99 0 0 90 0 0 0 0', '0 0 0 0 0 0 0 0 0 0 0', 999), [SDB1])).toBe(first);
  const report = meter.add(sampleAt(120, '60 0 0 140 0 0 0 0', '40 0 400 80 0 0 0 0 0 5000 0', 300), [SDB1, SDB1, 42]);

  expect(report.cpu).toMatchObject({ user: { latest: 50, mean: 30, maximum: 50 }, load1_perc: { latest: 50 } });
  expect(report.memory).toMatchObject({ used_perc: { latest: 25 }, cache: { latest: 2048 } });
  expect(report.memory.buffers).toBeUndefined();
  expect(report.interfaces).toMatchObject([{ name: 'eth0', values: { rx_bytes: { latest: 600, mean: 330 } } }]);
  expect(report.devices).toEqual([
    {
      deviceId: SDB1,
      reads: { perSecond: 2, kibPerSecond: 10, awaitMs: 2 },
      writes: { perSecond: 0, kibPerSecond: 0, awaitMs: 0 },
      busyPercent: 25,
    },
  ]);
});
