/**
 * The health check `forecast`, which warns that a pool will be full soon, and the sentences that describe any forecast.
 */
import { shell } from '../../../base/shell.js';
import { formatSize } from '../../../base/sizes.js';
import type { Forecast, PoolForecast } from '../history/forecast.js';
import { phrase, type Phrase } from '../phrases.js';
import { problem, type Problem, type ProblemContext } from '../problem.js';
import { byCause } from './subjects.js';

const WARNING_DAYS = 30;
/**
 * Beyond this many days the text says only "more than a year", because one month of samples cannot predict that far.
 */
export const HORIZON_DAYS = 365;

export const wholeDays = (daysLeft: number): number => Math.max(1, Math.floor(daysLeft));

export const isFullSoon = ({ daysLeft = Infinity }: PoolForecast): boolean => daysLeft < WARNING_DAYS;

/**
 * One problem for all pools that will be full soon. Its text describes the pool that will be full first. Pools tend to
 * fill at the same time, because new objects are distributed among them in proportion to their free space.
 */
export function forecastProblems(context: ProblemContext): Problem[] {
  const { state, alias } = context;
  const { forecast, sets } = state;
  if (forecast === undefined) return [];
  // Leave out a pool that is already full. The check `space` reports it, with the same remedy.
  const isFull = (pool: number): boolean =>
    sets.every((set) => set.pool !== pool || set.drives.some(({ refusesWrites }) => refusesWrites === 'full'));
  const pools = forecast.pools.filter((one) => isFullSoon(one) && !isFull(one.pool));
  return byCause(pools, context, () => '').map((group) =>
    problem('warning', outlookOf(group[0], forecast), shell`mts cluster space ${alias}`, {
      subjects: group.map(({ pool }) => `pool ${pool + 1}`),
      effects: growingBuckets(forecast),
      remedy: phrase('freeSpace', { alias }),
    }),
  );
}

/** `Pool 2 will be full in about 21 days, at 1.2 TiB a day with parity`. */
export function outlookOf({ pool, bytesPerDay, daysLeft }: PoolForecast, { pools }: Forecast): Phrase {
  const name = pools.length > 1 ? phrase('poolNamed', { pool: pool + 1 }) : phrase('theStorage');
  if (daysLeft === undefined) return phrase('notGrowing', { name });
  const count = wholeDays(daysLeft);
  const text = phrase(daysLeft > HORIZON_DAYS ? 'fullAfterYear' : 'fullIn', { name, count });
  return phrase('growthRate', { text, size: formatSize(bytesPerDay) });
}

/** One sentence, or none if no bucket grows. */
export function growingBuckets({ buckets }: Forecast): Phrase[] {
  const [first, ...others] = buckets.map(({ bucket, bytesPerDay }) =>
    phrase('bucketGrowth', { bucket, size: formatSize(bytesPerDay) }),
  );
  if (first === undefined) return [];
  return [phrase('growingMost', { buckets: others.reduce((a, b) => phrase('pair', { first: a, second: b }), first) })];
}

/**
 * A sentence for each pool, then one on the fastest-growing buckets. Empty if the forecast has too few daily samples.
 */
export const forecastSentences = (forecast: Forecast): Phrase[] => [
  ...forecast.pools.map((pool) => phrase('sentence', { text: outlookOf(pool, forecast) })),
  ...growingBuckets(forecast),
];
