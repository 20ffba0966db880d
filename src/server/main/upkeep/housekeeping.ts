/** Periodic cleanup: stale multipart uploads and interrupted writes. */
import { errorMessage, scheduleByTimers, type Log, type Random } from '../../../shared/base/index.js';
import { PeriodicTask } from '../../../engine/jobs/index.js';

interface TidyStore {
  /** Removes the multipart uploads that were started more than `olderThanMs` ago. */
  expireUploads(olderThanMs: number): Promise<unknown>;
  recover(options: { readonly abandonedMs: number; readonly signal: AbortSignal }): Promise<unknown>;
}

const HOUR_MS = 3_600_000;
/** A write commits within a second. One that is untouched for this long was interrupted, and is recovered. */
const ABANDONED_MS = 60_000;
/** Recovery can run this often, because the directories of unfinished writes that it reads are nearly always empty. */
const RECOVERY_PAUSE_MS = 10_000;

interface HousekeepingOptions {
  /** The age at which an incomplete upload is aborted. */
  readonly staleUploadMs: () => number;
  /**
   * The shortened day of lifecycle rules in test mode; otherwise undefined. Lifecycle rules can abort uploads too, so a
   * short day makes the cleanup of uploads run more often.
   */
  readonly lifecycleDayMs?: number | undefined;
  readonly random: Random;
  readonly log: Log;
}

/** Returns a function that stops the periodic tasks and waits for them to end. */
export function startHousekeeping(store: TidyStore, options: HousekeepingOptions): () => Promise<void> {
  const { lifecycleDayMs = Infinity, random, log } = options;
  const loops = [
    new PeriodicTask(
      scheduleByTimers,
      // Jitter keeps servers that started together from working in the same minute.
      () => Math.min(HOUR_MS, lifecycleDayMs / 4) * (0.75 + random.fraction() / 2),
      async () => void (await store.expireUploads(options.staleUploadMs())),
      (error) => log.warn('removing stale uploads failed; retrying in an hour', { reason: errorMessage(error) }),
    ),
    new PeriodicTask(
      scheduleByTimers,
      RECOVERY_PAUSE_MS,
      async (signal) => void (await store.recover({ abandonedMs: ABANDONED_MS, signal })),
      (error) => log.warn('recovery of interrupted writes failed; retrying shortly', { reason: errorMessage(error) }),
    ),
  ];
  for (const loop of loops) loop.start({ isDelayed: true });
  return async () => void (await Promise.all(loops.map((loop) => loop.close())));
}
