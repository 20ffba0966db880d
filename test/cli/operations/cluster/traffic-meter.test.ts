import { expect, it } from 'vitest';
import { MINIO_COUNTS_EVERY_MS, TrafficMeter } from '../../../../src/cli/operations/cluster/traffic-meter.js';

const metrics = (requests: number): string =>
  `minio_s3_requests_total{api="getobject",server="127.0.0.1:9000"} ${requests}\n`;

it('the traffic of a server that updates its counters every ten seconds is smoothed', () => {
  const meter = new TrafficMeter();
  const perSecond = Array.from(
    { length: 41 },
    (_, second) =>
      meter.add(metrics(second < 30 ? Math.floor(second / 10) * 50 : 100), second * 1000, MINIO_COUNTS_EVERY_MS)
        ?.requestsPerSecond,
  );
  expect(perSecond.slice(0, 10)).toEqual(Array<undefined>(10).fill(undefined));
  expect(perSecond.slice(10, 30)).toEqual(Array<number>(20).fill(5));
  // The counter stops growing after second 20, so the rate drops to 0.
  expect(perSecond.slice(31)).toEqual(Array<number>(10).fill(0));
});

it('the first traffic sample of a server with delayed counters is not overstated', () => {
  const meter = new TrafficMeter();
  expect(
    [0, 0, 0, 50].map(
      (requests, second) => meter.add(metrics(requests), second * 1000, MINIO_COUNTS_EVERY_MS)?.requestsPerSecond,
    ),
  ).toEqual([undefined, undefined, undefined, 5]);
});

it('the request rate of a server whose counters are always current is computed from the last two polls alone', () => {
  const meter = new TrafficMeter();
  expect(
    [1, 1, 11, 11].map((requests, second) => meter.add(metrics(requests), second * 1000, 0)?.requestsPerSecond),
  ).toEqual([undefined, 0, 10, 0]);
});
