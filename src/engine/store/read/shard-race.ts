/**
 * Reads any k of n shards, where k is the number of data shards. Preferred shards go first, and each failed or late
 * read starts the read of another shard (a hedged read).
 */
import { StorageError } from '../../../shared/base/index.js';
import type { Drive } from '../../drive/index.js';
import { isLate, markLate } from './late-drives.js';
import type { Latency } from './latency.js';
import { readDelayMs, trackRead } from './read-delays.js';

/** The longest that a large read (see `isLarge`) waits before it hedges, even if no drive has delivered yet. */
const OVERLOADED_MS_MAX = 500;
/**
 * A late read is hedged only on a spare (not yet tried) drive that is expected to be this many times as fast. If all
 * drives are equally busy, further reads would only slow them down.
 */
const SPARE_SPEEDUP_MIN = 2;
/** After this time any spare drive is tried, because one that looks busy may have only a single stuck read. */
const STUCK_MS = 10_000;

export interface RaceParticipant {
  readonly drive: Drive;
  /** Set after a late or corrupted read: other participants are preferred from then on. */
  isSlow: boolean;
  /** Set by the attempt on a permanent failure: the participant is not tried again. */
  failure: unknown;
}

/**
 * Runs `attempt` on participants in order until `needed` have succeeded, and returns their results. Attempts still in
 * progress continue and keep their memory. Throws read-quorum, with each failure, when too few participants are left.
 *
 * @param isLarge true if each attempt takes much memory. A burst of requests for one object delays all of its drives
 * alike, and hedging every read would double that memory. So a large read is hedged only when `latency.lateMs` has
 * passed since the first result, or `OVERLOADED_MS_MAX` since the start.
 */
export function raceShards<Entrant extends RaceParticipant, Result>(
  needed: number,
  participants: readonly Entrant[],
  attempt: (participant: Entrant) => Promise<Result>,
  latency: Latency,
  isLarge = false,
): Promise<Result[]> {
  const usable = participants.filter((participant) => participant.failure === undefined);
  const isSlow = (participant: Entrant): boolean => participant.isSlow || isLate(participant.drive);
  const queue = [...usable.filter((participant) => !isSlow(participant)), ...usable.filter(isSlow)];
  const good: Result[] = [];
  const failures = participants.flatMap(({ failure }): unknown[] => (failure === undefined ? [] : [failure]));
  const running = new Map<
    Entrant,
    { readonly piece: Promise<Result>; readonly startedMs: number; isHedged: boolean }
  >();
  const begunMs = performance.now();
  let firstResultMs = Infinity;
  let timer: NodeJS.Timeout | undefined;
  return new Promise((resolve, reject) => {
    let isOver = false;
    const finish = (act: () => void): void => {
      isOver = true;
      clearTimeout(timer);
      act();
    };
    const start = (at = 0): boolean => {
      const [participant] = queue.splice(at, 1);
      if (participant === undefined) return false;
      const startedMs = performance.now();
      const piece = attempt(participant);
      running.set(participant, { piece, startedMs, isHedged: false });
      trackRead(participant.drive, piece);
      piece.then(
        (result) => {
          running.delete(participant);
          if (isOver) return;
          latency.add(performance.now() - startedMs);
          if (good.push(result) === 1) firstResultMs = performance.now();
          if (good.length === needed) finish(() => resolve(good));
        },
        (error: unknown) => {
          failures.push(error);
          running.delete(participant);
          if (!isOver && !start() && good.length + running.size < needed)
            finish(() => reject(tooFew(needed, participants.length, failures)));
        },
      );
      return true;
    };
    const watch = (waitMs = latency.lateMs): void => {
      timer = setTimeout(() => {
        const { lateMs } = latency;
        const dueMs = Math.min(firstResultMs + lateMs, begunMs + OVERLOADED_MS_MAX);
        const leftMs = Math.ceil(dueMs - performance.now());
        if (isLarge && needed > 1 && leftMs > 0) return watch(Math.min(leftMs, lateMs));
        for (const [participant, read] of [...running].filter(([, { isHedged }]) => !isHedged)) {
          const elapsedMs = performance.now() - read.startedMs;
          const spare = queue.findIndex(
            ({ drive }) => Math.min(SPARE_SPEEDUP_MIN * readDelayMs(drive), STUCK_MS) <= elapsedMs,
          );
          if (spare < 0 && queue.length > 0) continue;
          participant.isSlow = read.isHedged = true;
          markLate(participant.drive, read.piece);
          start(spare);
        }
        if (queue.length > 0) watch();
      }, waitMs);
    };
    for (let i = 0; i < needed; i++) start();
    if (running.size < needed) {
      isOver = true;
      reject(tooFew(needed, participants.length, failures));
    } else if (queue.length > 0) watch();
  });
}

function tooFew(needed: number, count: number, failures: readonly unknown[]): StorageError {
  return new StorageError(
    'read-quorum',
    `${needed} shards are required to continue reading; ${failures.length} of ${count} are missing or corrupted`,
    {
      cause: new AggregateError(failures),
    },
  );
}
