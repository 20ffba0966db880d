/** The system data under `.minio.sys` that is worth healing. */
import { SYSTEM_VOLUME } from '../../format/index.js';
import { JOBS_PREFIX } from '../../jobs/index.js';

export const TIER_JOURNAL_PREFIX = 'mts/tier-journal/';

/** In the order it is needed. */
export const SYSTEM_PREFIXES = [
  'config/',
  'pool.bin',
  'buckets/',
  'rebalance.bin',
  'batch-jobs/',
  TIER_JOURNAL_PREFIX,
  'mts/scanner.json',
  JOBS_PREFIX,
] as const;

/** Listing caches are not worth healing. */
export function isListingCache(volume: string, path: string): boolean {
  return volume === SYSTEM_VOLUME && path.includes('/.metacache/');
}
