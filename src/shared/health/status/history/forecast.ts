/** Estimates when each pool will be full, from the daily samples of used space that the server stores. */
import { sum } from '../../../base/values.js';
import type { DailySample } from '../../../history/events.js';

const DAY_MS = 86_400_000;
/** One week of daily samples. A shorter period could miss the difference between working days and the weekend. */
export const SAMPLES_NEEDED = 7;
const BASIS_MS = 30 * DAY_MS;
/** An import or a deletion that happens once, and takes up to this many days, is not growth. */
const BURST_DAYS = 3;
/**
 * A pool's total size counts as unchanged within this fraction, because ZFS and Btrfs report a size that varies a
 * little.
 */
const SAME_SIZE_TOLERANCE = 0.05;
const BUCKETS_SHOWN = 3;

export interface PoolForecast {
  /** Zero-based. */
  readonly pool: number;
  /** The growth in raw bytes, including parity; 0 if the pool does not grow. */
  readonly bytesPerDay: number;
  /** Absent if the pool does not grow. */
  readonly daysLeft?: number;
}

export interface Forecast {
  /** The number of usable daily samples: those of the last 30 days, since a pool was last added, removed or resized. */
  readonly samples: number;
  /** The pool that will be full first comes first. Empty with fewer than `SAMPLES_NEEDED` samples. */
  readonly pools: readonly PoolForecast[];
  /** The fastest-growing buckets. Their growth is in bytes of object data, without parity. */
  readonly buckets: readonly { readonly bucket: string; readonly bytesPerDay: number }[];
}

/** What the forecast needs of the erasure sets' views. */
type Sets = readonly {
  readonly pool: number;
  readonly isRetired?: true;
  readonly drives: readonly {
    readonly isReadable: boolean;
    readonly totalBytes: number | undefined;
    readonly freeBytes: number | undefined;
  }[];
}[];

/** @param sets the current state, so that freed space and an added pool count at once and not with the next sample */
export function forecastOf(samples: readonly DailySample[], sets: Sets, nowMs: number): Forecast {
  const basis = comparableSamples(samples, sets, nowMs);
  const last = basis.at(-1);
  if (last === undefined || basis.length < SAMPLES_NEEDED) return { samples: basis.length, pools: [], buckets: [] };
  const allGrowth = dailyGrowth(basis, ({ pools }) => sum(pools.map(({ usedBytes }) => usedBytes)));
  const pools = last.pools.map(({ pool, usedBytes, totalBytes }): PoolForecast => {
    const growth = dailyGrowth(basis, (sample) => sample.pools.find((one) => one.pool === pool)?.usedBytes);
    // Limit a pool's growth to that of all pools together. More than that comes from a rebalance, which ends by itself.
    const bytesPerDay = Math.max(0, Math.min(growth, allGrowth));
    const freeBytes = totalBytes * (freeFraction(sets, pool) ?? Math.max(0, 1 - usedBytes / totalBytes));
    return { pool, bytesPerDay, ...(bytesPerDay > 0 && { daysLeft: freeBytes / bytesPerDay }) };
  });
  const buckets = last.buckets.map(({ bucket }) => ({
    bucket,
    bytesPerDay: dailyGrowth(basis, (sample) => sample.buckets.find((one) => one.bucket === bucket)?.bytes),
  }));
  return {
    samples: basis.length,
    pools: pools.sort((a, b) => (a.daysLeft ?? Number.MAX_VALUE) - (b.daysLeft ?? Number.MAX_VALUE)),
    buckets: buckets
      .filter(({ bytesPerDay }) => bytesPerDay > 0)
      .sort((a, b) => b.bytesPerDay - a.bytesPerDay)
      .slice(0, BUCKETS_SHOWN),
  };
}

/**
 * The samples of the last 30 days since a pool was last added, removed or resized. Earlier samples are not comparable,
 * because such a change alters each pool's share of new objects.
 */
function comparableSamples(samples: readonly DailySample[], sets: Sets, nowMs: number): DailySample[] {
  const current = new Set(sets.flatMap(({ pool, isRetired }) => (isRetired === true ? [] : pool)));
  const sizes = new Map(samples.at(-1)?.pools.map(({ pool, totalBytes }) => [pool, totalBytes]));
  const isComparable = ({ timeMs, pools }: DailySample): boolean =>
    nowMs - timeMs <= BASIS_MS &&
    pools.length === current.size &&
    pools.every(
      ({ pool, totalBytes }) =>
        current.has(pool) && Math.abs(totalBytes - (sizes.get(pool) ?? 0)) < SAME_SIZE_TOLERANCE * totalBytes,
    );
  const kept: DailySample[] = [];
  // Skip a sample that is less than half a day after the previous one. With samples just before and after midnight, one
  // upload between them would look like an enormous daily rate.
  for (const sample of samples.slice(samples.findLastIndex((one) => !isComparable(one)) + 1))
    if (sample.timeMs - (kept.at(-1)?.timeMs ?? -Infinity) >= DAY_MS / 2) kept.push(sample);
  return kept;
}

/**
 * The fraction of the pool's space that is free; undefined if no drive reports its space. Only readable drives count,
 * because a drive that is being rebuilt is emptier than the rest of its pool.
 */
function freeFraction(sets: Sets, pool: number): number | undefined {
  const drives = sets.flatMap((set) => (set.pool === pool ? set.drives.filter(({ isReadable }) => isReadable) : []));
  const total = sum(drives.map(({ totalBytes = 0 }) => totalBytes));
  return total === 0 ? undefined : sum(drives.map(({ freeBytes = 0 }) => freeBytes)) / total;
}

/**
 * The mean growth in bytes a day, without the largest burst of growth and the largest burst of deletion; 0 if too few
 * samples have the value. The median would also ignore a one-time import, but it would report no growth for a bucket
 * that receives one backup a week.
 */
function dailyGrowth(samples: readonly DailySample[], bytesOf: (sample: DailySample) => number | undefined): number {
  const points = samples.flatMap((sample) => {
    const bytes = bytesOf(sample);
    return bytes === undefined ? [] : { day: sample.timeMs / DAY_MS, bytes };
  });
  if (points.length < SAMPLES_NEEDED) return 0;
  const steps = points.slice(1).map((point, index) => {
    const before = points[index] ?? point;
    return { days: point.day - before.day, rate: (point.bytes - before.bytes) / (point.day - before.day) };
  });
  const negated = (rates: readonly number[]): number[] => rates.map((rate) => -rate);
  const rates = negated(withoutBurst(negated(withoutBurst(steps.map(({ rate }) => rate)))));
  return Math.round(
    sum(steps.map(({ days }, index) => days * (rates[index] ?? 0))) / sum(steps.map(({ days }) => days)),
  );
}

/**
 * Finds the run of `BURST_DAYS` consecutive rates that exceeds the median most, and caps it at the highest rate outside
 * the run. A burst that recurs is thus kept, because its other occurrence sets the cap.
 */
function withoutBurst(rates: readonly number[]): number[] {
  const median = rates.toSorted((a, b) => a - b)[Math.floor(rates.length / 2)] ?? 0;
  const excesses = rates.map((_, start) =>
    sum(rates.slice(start, start + BURST_DAYS).map((rate) => Math.max(0, rate - median))),
  );
  const limit = Math.max(...rates.toSpliced(excesses.indexOf(Math.max(...excesses)), BURST_DAYS));
  return rates.map((rate) => Math.min(rate, limit));
}
