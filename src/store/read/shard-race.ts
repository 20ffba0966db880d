/** Hedged reads of any k of n shards: preferred shards go first, and each failed or late read starts the next. */
import { StorageError } from '../../base/index.js';
import type { Drive } from '../../drive/index.js';
import { isLate, markLate } from './late-drives.js';
import type { Latency } from './latency.js';

export interface RaceParticipant {
  readonly drive: Drive;
  /** Set after a late or corrupted read: other entrants are preferred from then on. */
  isSlow: boolean;
  /** Set by the attempt on a permanent failure: the entrant is not tried again. */
  failure: unknown;
}

/**
 * Runs `attempt` on entrants in order until `needed` have succeeded, and returns their results. Attempts still in
 * progress continue and keep their memory. Throws read-quorum, with each failure, when too few are left.
 */
export function raceShards<Entrant extends RaceParticipant, Result>(
  needed: number,
  entrants: readonly Entrant[],
  attempt: (entrant: Entrant) => Promise<Result>,
  latency: Latency,
): Promise<Result[]> {
  const usable = entrants.filter((entrant) => entrant.failure === undefined);
  const isSlow = (entrant: Entrant): boolean => entrant.isSlow || isLate(entrant.drive);
  const queue = [...usable.filter((entrant) => !isSlow(entrant)), ...usable.filter(isSlow)];
  const good: Result[] = [];
  const failures = entrants.flatMap(({ failure }): unknown[] => (failure === undefined ? [] : [failure]));
  const running = new Map<Entrant, Promise<Result>>();
  let timer: NodeJS.Timeout | undefined;
  return new Promise((resolve, reject) => {
    let isOver = false;
    const finish = (act: () => void): void => {
      isOver = true;
      clearTimeout(timer);
      act();
    };
    const start = (): boolean => {
      const entrant = queue.shift();
      if (entrant === undefined) return false;
      const startedMs = performance.now();
      const piece = attempt(entrant);
      running.set(entrant, piece);
      piece.then(
        (result) => {
          running.delete(entrant);
          if (isOver) return;
          latency.add(performance.now() - startedMs);
          good.push(result);
          if (good.length === needed) finish(() => resolve(good));
        },
        (error: unknown) => {
          failures.push(error);
          running.delete(entrant);
          if (!isOver && !start() && good.length + running.size < needed)
            finish(() => reject(tooFew(needed, good.length, entrants.length, failures)));
        },
      );
      return true;
    };
    const watch = (): void => {
      timer = setTimeout(() => {
        for (const [entrant, piece] of running) {
          entrant.isSlow = true;
          markLate(entrant.drive, piece);
        }
        for (let late = running.size; late > 0 && start(); late--);
        if (queue.length > 0) watch();
      }, latency.lateMs);
    };
    for (let i = 0; i < needed; i++) start();
    if (running.size < needed) {
      isOver = true;
      reject(tooFew(needed, 0, entrants.length, failures));
    } else if (queue.length > 0) watch();
  });
}

function tooFew(needed: number, good: number, count: number, failures: readonly unknown[]): StorageError {
  return new StorageError(
    'read-quorum',
    `${needed} shards are required to continue reading; ${good} are intact, ${failures.length} of ${count} are ` +
      'missing or corrupted',
    {
      cause: new AggregateError(failures),
    },
  );
}
