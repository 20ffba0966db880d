/**
 * Reads take no lock, and a commit reaches the drives one by one. Where the data shards are more than half of the set,
 * there is a moment in which neither the old nor the new state has a read quorum. A read that falls into that moment is
 * repeated. If the writer has crashed, the read completes the commit.
 */
import { withLimit } from '../../../shared/base/index.js';

/** Drives that disagree in the same way for this long are not in the middle of a commit. */
const UNCHANGED_MS = 2000;
/** The longest time that a read is repeated, even if the drives' state of the key keeps changing. */
const TOTAL_MS = 10_000;
/** A commit that has not moved for this long may have lost its writer. */
const STALLED_MS = 100;
const PAUSE_MAX_MS = 250;

export interface Reading<T> {
  /** What each drive holds, if a commit in progress could explain why they have no quorum; otherwise undefined. */
  readonly split: string | undefined;
  /** Returns or throws the result of these responses. */
  readonly conclude: () => T;
}

/**
 * Repeats `read` while the drives are split, and returns the conclusion of its last result.
 *
 * @param complete completes an interrupted commit, and never rejects
 */
export async function acrossCommits<T>(read: () => Promise<Reading<T>>, complete?: () => Promise<void>): Promise<T> {
  let reading = await read();
  if (reading.split === undefined) return reading.conclude();
  const startedMs = performance.now();
  let [changedMs, readMs] = [startedMs, startedMs];
  while (reading.split !== undefined && readMs - changedMs < UNCHANGED_MS && readMs - startedMs < TOTAL_MS) {
    // Unlike `pause`, this timer keeps the process alive, so a CLI command does not exit during the wait.
    await withLimit(new Promise(() => undefined), Math.min(1 + (performance.now() - startedMs) / 2, PAUSE_MAX_MS));
    if (complete !== undefined && readMs - changedMs >= STALLED_MS) await withLimit(complete(), UNCHANGED_MS);
    const { split } = reading;
    readMs = performance.now();
    reading = await read();
    if (reading.split !== split) changedMs = performance.now();
  }
  return reading.conclude();
}
