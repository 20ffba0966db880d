import fc from 'fast-check';
import { expect, it } from 'vitest';
import { forecastOf, type Forecast } from '../../../../../src/shared/health/status/history/forecast.js';
import type { DailySample } from '../../../../../src/shared/history/index.js';
import { NOW_MS } from '../../../../support/doubles/admin-responses.js';
import { dailySamples, DAY_MS, TIB } from '../../../../support/doubles/history.js';
import { scaled } from '../../../../support/soak.js';

/** The pools have no drives here, so the forecast takes the free space from the last sample. */
const forecast = (samples: readonly DailySample[], pools = samples.at(-1)?.pools.length ?? 1): Forecast =>
  forecastOf(
    samples,
    Array.from({ length: pools }, (_, pool) => ({ pool, drives: [] })),
    NOW_MS,
  );

it('the forecast finds the steady growth rate despite missing days, one import that lasts up to three days and one deletion', () => {
  const histories = fc.record({
    days: fc.integer({ min: 14, max: 30 }),
    tibPerDay: fc.integer({ min: 0, max: 5 }),
    missing: fc.uniqueArray(fc.integer({ min: 1, max: 12 }), { maxLength: 4 }),
    importDay: fc.nat(29),
    imported: fc.array(fc.nat(80), { maxLength: 3 }),
    deletionDay: fc.nat(29),
    deleted: fc.nat(200),
  });
  const property = fc.property(histories, ({ days, tibPerDay, missing, importDay, imported, deletionDay, deleted }) => {
    const used = (day: number): number =>
      imported.reduce((total, size, index) => total + (day >= importDay + index ? size : 0), 300 + day * tibPerDay) -
      (day >= deletionDay ? deleted : 0);
    const samples = dailySamples(days, (day) => [used(day)]).filter((_, day) => !missing.includes(day));
    const [pool] = forecast(samples).pools;
    expect(pool!.bytesPerDay / TIB).toBeCloseTo(tibPerDay);
    if (tibPerDay === 0) expect(pool!.daysLeft).toBeUndefined();
    else expect(pool!.daysLeft).toBeCloseTo((1000 - used(days - 1)) / tibPerDay);
  });
  fc.assert(property, { numRuns: scaled(300, 20_000) });
});

it('the forecast counts data that arrives once a week as steady growth', () => {
  const samples = dailySamples(29, (day) => [100 + 70 * Math.floor(day / 7)]);
  expect(forecast(samples).pools[0]!.bytesPerDay).toBe(10 * TIB);
});

it('the forecast needs samples from seven different days within the last 30 days', () => {
  const week = dailySamples(7, (day) => [day]);
  const moved = (timeOf: (sample: DailySample, day: number) => number): DailySample[] =>
    week.map((sample, day) => ({ ...sample, timeMs: timeOf(sample, day) }));
  expect(forecast(week).pools).toHaveLength(1);
  expect(forecast([])).toEqual({ samples: 0, pools: [], buckets: [] });
  expect(forecast(week.slice(1))).toMatchObject({ samples: 6, pools: [] });
  expect(forecast(moved((_, day) => NOW_MS + day * 60_000))).toMatchObject({ samples: 1, pools: [] });
  expect(forecast(moved(({ timeMs }) => timeMs - 25 * DAY_MS))).toMatchObject({ samples: 6, pools: [] });
});

it('the forecast discards the samples from before a pool was added', () => {
  const samples = dailySamples(20, (day) => (day < 13 ? [800 + 10 * day] : [920 + (day - 13), 9 * (day - 13)]));
  expect(forecast(samples.slice(0, 13), 2)).toMatchObject({ samples: 0, pools: [] });
  expect(forecast(samples.slice(0, 19))).toMatchObject({ samples: 6, pools: [] });
  expect(forecast(samples).pools).toMatchObject([
    { pool: 0, bytesPerDay: TIB },
    { pool: 1, bytesPerDay: 9 * TIB },
  ]);
});

it('the forecast does not count data that a rebalance moves between pools as growth', () => {
  const { pools } = forecast(dailySamples(10, (day) => [950 - 50 * day, 50 * day]));
  expect(pools.map(({ daysLeft }) => daysLeft)).toEqual([undefined, undefined]);
});

it('the days left are computed from the current free space of the readable drives only', () => {
  const drives = [
    { isReadable: true, totalBytes: 10, freeBytes: 5 },
    { isReadable: false, totalBytes: 10, freeBytes: 10 },
  ];
  const samples = dailySamples(10, (day) => [900 + 10 * day]);
  expect(forecastOf(samples, [{ pool: 0, drives }], NOW_MS).pools[0]!.daysLeft).toBe(50);
});

it('the forecast names the three buckets that grow fastest, ignoring a large bucket that grew only once and a bucket that has only just appeared', () => {
  const buckets = (day: number): Record<string, number> => ({
    archive: day < 5 ? 100 : 400,
    ...{ a: day, b: 4 * day, c: 2 * day, d: 3 * day },
    ...(day > 7 && { fresh: 20 * day }),
  });
  expect(forecast(dailySamples(10, (day) => [day], buckets)).buckets.map(({ bucket }) => bucket)).toEqual([
    'b',
    'd',
    'c',
  ]);
});
