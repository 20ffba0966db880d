/** What the server does from time to time, whatever the requests. */
import type { Log, Random } from '../../base/index.js';

/** The part of the store that needs it. */
interface TidyStore {
  /** Removes uploads begun longer ago than this. */
  expireUploads(olderThanMs: number): Promise<unknown>;
  recover(options: { readonly abandonedMs: number }): Promise<unknown>;
}

const HOUR_MS = 3_600_000;

/** A change that nobody has touched for so long was cut off by a server or a drive that went away: it takes less than a second. */
const ABANDONED_MS = 60_000;
/** How often that is looked for: nearly always the work areas are empty, and reading them costs nothing to speak of. */
const TIDY_PAUSE_MS = 10_000;

interface HousekeepingOptions {
  /** The age at which an upload that nobody completed is given up. */
  readonly staleUploadMs: () => number;
  /** How long a day lasts in the rules of buckets, which end uploads too; undefined where it is none. */
  readonly lifecycleDayMs?: number | undefined;
  readonly random: Random;
  readonly log: Log;
}

/** Begins; the result stops it and waits for what is under way. */
export function startHousekeeping(store: TidyStore, options: HousekeepingOptions): () => Promise<void> {
  let timer: NodeJS.Timeout | undefined;
  let running: Promise<void> | undefined;
  let isStopped = false;
  const plan = (): void => {
    if (isStopped) return;
    // Servers that were started together shall not all work at the same minute.
    const delayMs =
      Math.min(HOUR_MS, (options.lifecycleDayMs ?? Infinity) / 4) * (0.75 + options.random.fraction() / 2);
    timer = setTimeout(() => void (running = run()), delayMs);
    timer.unref();
  };
  const run = async (): Promise<void> => {
    try {
      await store.expireUploads(options.staleUploadMs());
    } catch (error) {
      options.log.warn('removing stale uploads failed; retrying in an hour', {
        reason: error instanceof Error ? error.message : String(error),
      });
    }
    plan();
  };
  const tidy = async (): Promise<void> => {
    try {
      await store.recover({ abandonedMs: ABANDONED_MS });
    } catch (error) {
      options.log.warn('recovery of interrupted writes failed; retrying shortly', {
        reason: error instanceof Error ? error.message : String(error),
      });
    }
  };
  let tidying: Promise<void> | undefined;
  // A look that waits for locks or drives is not overtaken by the next.
  const tidyTimer = setInterval(() => void (tidying ??= tidy().finally(() => (tidying = undefined))), TIDY_PAUSE_MS);
  tidyTimer.unref();
  plan();
  return async () => {
    isStopped = true;
    clearTimeout(timer);
    clearInterval(tidyTimer);
    await Promise.all([running, tidying]);
  };
}
