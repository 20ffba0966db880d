/** The result of the last scan cycle, as every process can read it from the drives. */
import { isStorageError } from '../../base/index.js';
import { decodeUsageJson, type BucketUsage } from '../../format/index.js';
import type { SystemObjects } from '../system-objects.js';

/** Rewritten only when the count differs from the one before. */
export const USAGE_PATH = 'buckets/.usage.json';
/** Rewritten after every cycle. */
export const STATE_PATH = 'mts/scanner.json';

export interface LastCount {
  readonly buckets: ReadonlyMap<string, BucketUsage>;
  /** When a cycle last produced or confirmed this count; 0 before the first. */
  readonly finishedMs: number;
}

/** Throws read-quorum. */
export async function readLastCount(objects: SystemObjects): Promise<LastCount> {
  // The scanner writes the state last: read in this order, the count is never older than the state.
  const state = await optional(objects.read(STATE_PATH).then(parseState));
  const usage = await optional(objects.read(USAGE_PATH).then(decodeUsageJson));
  return {
    buckets: usage?.buckets ?? new Map(),
    finishedMs: Math.max(state?.finishedMs ?? 0, usage?.lastUpdateMs ?? 0),
  };
}

function parseState(bytes: Uint8Array): { readonly finishedMs?: number } {
  return JSON.parse(Buffer.from(bytes).toString()) as { finishedMs?: number };
}

async function optional<T>(reading: Promise<T>): Promise<T | undefined> {
  try {
    return await reading;
  } catch (error) {
    if (error instanceof SyntaxError || isStorageError(error, 'object-not-found', 'metadata-corrupt')) return undefined;
    throw error;
  }
}
