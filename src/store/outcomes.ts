/** What becomes of calls to a set's drives, and how long to wait for it: a drive that hangs must not hold up the others. */
import { StorageError, isStorageError } from '../base/index.js';
import type { ErasureSet } from '../cluster/index.js';
import type { Drive } from '../drive/index.js';
import type { Outcome } from './quorum.js';

/** A promise's outcome as a value; it never rejects. */
export async function outcomeOf<T>(promise: Promise<T>): Promise<Outcome<T>> {
  try {
    return { ok: true, value: await promise };
  } catch (error) {
    return { ok: false, error };
  }
}

export interface TimeoutPolicy {
  /** The least time that a drive has after the others reached the quorum. */
  readonly graceMinMs: number;
  readonly graceMaxMs: number;
  /** False: outcome i is not waited for once there is a quorum. */
  readonly isWaitedFor: (index: number) => boolean;
}

/** Where nothing is amiss without a late drive. */
export const SHORT_GRACE = { graceMinMs: 100, graceMaxMs: 1000 } as const;
/** Where a late drive would lack something. */
export const LONG_GRACE = { graceMinMs: 2000, graceMaxMs: 5000 } as const;

/**
 * Waits until every outcome is there, or until `quorum` of them are good (or none can be any more) and those still missing
 * had three times as long as that took, within the limits. A missing outcome is undefined.
 */
export async function gather<T>(
  votes: readonly Promise<Outcome<T>>[],
  quorum: number,
  patience: TimeoutPolicy,
): Promise<(Outcome<T> | undefined)[]> {
  const outcomes: (Outcome<T> | undefined)[] = votes.map(() => undefined);
  const startedMs = performance.now();
  let missing = votes.length;
  let good = 0;
  let timer: NodeJS.Timeout | undefined;
  return new Promise((resolve) => {
    const look = (): void => {
      if (missing > 0) {
        if ((good < quorum && good + missing >= quorum) || timer !== undefined) return;
        if (outcomes.some((outcome, i) => outcome === undefined && patience.isWaitedFor(i))) {
          const graceMs = Math.min(
            Math.max(2 * (performance.now() - startedMs), patience.graceMinMs),
            patience.graceMaxMs,
          );
          timer = setTimeout(() => resolve([...outcomes]), graceMs);
          return;
        }
      }
      clearTimeout(timer);
      resolve([...outcomes]);
    };
    votes.forEach((vote, i) => {
      void vote.then((outcome) => {
        outcomes[i] = outcome;
        missing--;
        if (outcome.ok) good++;
        look();
      });
    });
    if (missing === 0) look();
  });
}

/**
 * Decides by what drives answer, `quorum` of them at least: without those that are much later than the rest, and only where that
 * is too little (`decide` throws read-quorum) with all. A missing answer is undefined.
 */
export async function decideInTime<T, Decision>(
  questions: readonly Promise<Outcome<T>>[],
  quorum: number,
  grace: Omit<TimeoutPolicy, 'isWaitedFor'>,
  decide: (answers: readonly (Outcome<T> | undefined)[]) => Decision,
): Promise<Decision> {
  const inTime = await gather(questions, quorum, { ...grace, isWaitedFor: () => true });
  try {
    return decide(inTime);
  } catch (error) {
    if (!inTime.includes(undefined) || !isStorageError(error, 'read-quorum')) throw error;
    return decide(await Promise.all(questions));
  }
}

export interface DriveOutcome<T> {
  readonly drive: Drive | undefined;
  readonly value?: T;
  readonly error?: unknown;
}

/** Runs a call on every drive of a set; a drive that is not there fails with drive-not-found. */
export async function onEachDrive<T>(set: ErasureSet, call: (drive: Drive) => Promise<T>): Promise<DriveOutcome<T>[]> {
  return Promise.all(
    set.drives.map(async (drive): Promise<DriveOutcome<T>> => {
      if (drive?.state !== 'online') return { drive, error: offlineError(drive) };
      try {
        return { drive, value: await call(drive) };
      } catch (error) {
        return { drive, error };
      }
    }),
  );
}

export function offlineError(drive: Drive | undefined): StorageError {
  return new StorageError('drive-not-found', 'The drive is offline', { drive: drive?.endpoint });
}
