/** The result of the last scan cycle, as every process can read it from the drives. */
import { orUndefined } from '../../../shared/base/index.js';
import { decodeUsageJson, type BucketUsage } from '../../../shared/format/index.js';
import { readScanState } from './scan-state.js';
import type { Documents } from '../documents.js';

/** The usage count. The file is rewritten only when a cycle's count differs from the previous cycle's. */
export const USAGE_PATH = 'buckets/.usage.json';

export interface LastCount {
  readonly buckets: ReadonlyMap<string, BucketUsage>;
  /** When a cycle last produced or confirmed this count; 0 before the first. */
  readonly finishedMs: number;
}

/** Throws read-quorum. */
export async function readLastCount(objects: Documents): Promise<LastCount> {
  // Read the state first. The scanner writes the count before the state, so the count is then at least as new as the
  // state's `finishedMs`.
  const state = await optional(readScanState(objects));
  const usage = await optional(objects.load(USAGE_PATH, { decode: decodeUsageJson }));
  return {
    buckets: usage?.buckets ?? new Map(),
    finishedMs: Math.max(state?.finishedMs ?? 0, usage?.lastUpdateMs ?? 0),
  };
}

/**
 * Treats an unreadable file as missing. The scanner itself reports an unreadable state. Without the state,
 * `readLastCount` returns the time that is stored in the count.
 */
async function optional<T>(reading: Promise<T>): Promise<T | undefined> {
  return orUndefined(reading, 'metadata-corrupt', 'state-unreadable');
}
