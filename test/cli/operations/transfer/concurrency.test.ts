import { expect, it } from 'vitest';
import { Concurrency } from '../../../../src/cli/operations/transfer/concurrency.js';

interface Server {
  readonly roundTripMs: number;
  /** Requests per millisecond. */
  readonly rate: number;
  /** The server throttles if more requests than this are in flight. */
  readonly inFlightMax?: number;
}

/** The limit after each of `count` requests to a server that queues what it cannot serve. */
function limitsWith({ roundTripMs, rate, inFlightMax = Infinity }: Server, count = 3000): number[] {
  const concurrency = new Concurrency();
  return Array.from({ length: count }, () => {
    const { limit } = concurrency;
    concurrency.record(Math.max(roundTripMs, limit / rate), limit > inFlightMax);
    return concurrency.limit;
  });
}

it('the adaptive concurrency limit rises to its maximum within about 120 requests to a server with high latency', () => {
  const limits = limitsWith({ roundTripMs: 50, rate: 10 });
  expect([limits[120], Math.max(...limits)]).toEqual([128, 128]);
});

it('the adaptive concurrency limit stops at twice the number of requests that saturates the server', () => {
  expect(limitsWith({ roundTripMs: 50, rate: 0.8 }).at(-1)).toBe(80);
});

it.each([1, 4, 40])(
  'the adaptive concurrency limit stays near the %i requests that a throttling server accepts',
  (inFlightMax) => {
    const limits = limitsWith({ roundTripMs: 50, rate: 10, inFlightMax }).slice(1000);
    expect(Math.max(...limits)).toBe(inFlightMax + 1);
    expect(Math.min(...limits)).toBeGreaterThanOrEqual(inFlightMax / 2);
  },
);

it('adaptive concurrency keeps a valid limit if requests take no measurable time', () => {
  expect(limitsWith({ roundTripMs: 0, rate: Infinity }).at(-1)).toBe(32);
});
