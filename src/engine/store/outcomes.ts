/** Outcomes of calls to a set's drives, and their timeouts: a hung drive must not delay the others. */
import { StorageError, isStorageError } from '../../shared/base/index.js';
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
  /** `graceMinMs` and `graceMaxMs` bound how long the remaining drives are waited for once there is a quorum. */
  readonly graceMinMs: number;
  readonly graceMaxMs: number;
  /** Returns false if the outcome at `index` need not be waited for once there is a quorum. */
  readonly isWaitedFor: (index: number) => boolean;
}

/** For operations that do not need a late drive. */
export const SHORT_GRACE = { graceMinMs: 100, graceMaxMs: 1000 } as const;
/** For operations in which a late drive would miss data. */
export const LONG_GRACE = { graceMinMs: 2000, graceMaxMs: 5000 } as const;

/**
 * Waits for all outcomes, but only for a grace period once `quorum` of them have succeeded or too many have failed for
 * that. The grace period is twice the time that has passed until then, within the bounds of `timeouts`. An outcome that
 * has not arrived is undefined.
 */
export async function gather<T>(
  votes: readonly Promise<Outcome<T>>[],
  quorum: number,
  timeouts: TimeoutPolicy,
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
        if (outcomes.some((outcome, i) => outcome === undefined && timeouts.isWaitedFor(i))) {
          const graceMs = Math.min(
            Math.max(2 * (performance.now() - startedMs), timeouts.graceMinMs),
            timeouts.graceMaxMs,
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
 * Decides from the responses of at least `quorum` drives, ignoring drives that are much slower than the rest. Waits for
 * all only if `decide` then throws read-quorum. A missing response is undefined.
 */
export async function decideInTime<T, Decision>(
  requests: readonly Promise<Outcome<T>>[],
  quorum: number,
  grace: Omit<TimeoutPolicy, 'isWaitedFor'>,
  decide: (responses: readonly (Outcome<T> | undefined)[]) => Decision,
): Promise<Decision> {
  const inTime = await gather(requests, quorum, { ...grace, isWaitedFor: () => true });
  try {
    return decide(inTime);
  } catch (error) {
    if (!inTime.includes(undefined) || !isStorageError(error, 'read-quorum')) throw error;
    return decide(await Promise.all(requests));
  }
}

export interface DriveOutcome<T> {
  readonly drive: Drive | undefined;
  readonly value?: T;
  readonly error?: unknown;
}

/** Runs a call on every drive of a set; a missing or offline drive fails with drive-not-found. */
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
