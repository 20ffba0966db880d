/**
 * Orders and limits the changes sent to each drive. Changes of one object on one drive run in sequence, even if a write
 * was acknowledged before its slowest drive finished. A drive that falls behind is skipped, so that it neither
 * accumulates work nor delays the others.
 */
import { getOrInsert, InFlightMap, StorageError, withLimit } from '../../../shared/base/index.js';
import type { Drive } from '../../drive/index.js';
import { LONG_GRACE, gather } from '../outcomes.js';
import type { Outcome } from '../quorum.js';

/** The most changes queued for a lagging drive; it misses any further ones. */
const PENDING_MAX = 512;
/** The longest wait in `settled`. It is generous: the cleanup after object deletions takes only milliseconds. */
const SETTLED_WAIT_MS = 5000;

/** One drive's unfinished changes. For each object, only the last change in its chain is kept. */
interface DriveQueue {
  readonly last: InFlightMap<string, Promise<void>>;
  pending: number;
  /** Changes that were acknowledged without this drive and are still in progress on it. */
  overdue: number;
}

export class DriveQueues {
  readonly #driveQueues = new WeakMap<Drive, DriveQueue>();

  /** True while the drive is working on something that the others finished long ago: do not wait for it. */
  isOverdue(drive: Drive): boolean {
    return this.#driveQueue(drive).overdue > 0;
  }

  /**
   * Runs a change of an object on a drive, after earlier changes of that object there. The queue has no timeout, so
   * `work` must eventually resolve or reject even if the drive hangs.
   */
  run(drive: Drive, object: string, work: () => Promise<void>): void {
    const driveQueue = this.#driveQueue(drive);
    driveQueue.pending++;
    const before = driveQueue.last.get(object);
    const done = (before === undefined ? work() : before.then(work))
      .catch(() => undefined)
      .then(() => {
        driveQueue.pending--;
        if (driveQueue.last.get(object) === done) driveQueue.last.delete(object);
      });
    driveQueue.last.set(object, done);
  }

  /** The last pending change of an object on a drive. The promise always resolves eventually, and never rejects. */
  pendingChange(drive: Drive, object: string): Promise<void> | undefined {
    return this.#driveQueue(drive).last.get(object);
  }

  /** Returns drive-not-found or drive-timeout if the drive should be skipped. */
  refuse(drive: Drive | undefined): StorageError | undefined {
    if (drive?.state !== 'online') {
      const state = drive?.state ?? 'missing';
      return new StorageError('drive-not-found', `The drive is ${state}`, { drive: drive?.endpoint });
    }
    const { pending, overdue } = this.#driveQueue(drive);
    if (overdue === 0 || pending < PENDING_MAX) return undefined;
    return new StorageError('drive-timeout', `The drive is ${PENDING_MAX} changes behind`, { drive: drive.endpoint });
  }

  /**
   * The outcomes of one step of a change, by slot; undefined for a late drive. After a quorum has responded, the other
   * drives get a grace period, because data on only a quorum may be lost with the next node failure. A drive that
   * exceeds the grace period is not waited for in later changes until it has responded.
   */
  async outcomes<T>(
    drives: readonly (Drive | undefined)[],
    votes: readonly Promise<Outcome<T>>[],
    quorum: number,
  ): Promise<(Outcome<T> | undefined)[]> {
    const isWaitedFor = (slot: number): boolean => drives[slot] !== undefined && !this.isOverdue(drives[slot]);
    const outcomes = await gather(votes, quorum, { isWaitedFor, ...LONG_GRACE });
    outcomes.forEach((outcome, slot) => {
      const [drive, vote] = [drives[slot], votes[slot]];
      if (outcome === undefined && drive !== undefined && vote !== undefined) this.#markOverdue(drive, vote);
    });
    return outcomes;
  }

  /**
   * Resolves when the changes in progress in this bucket have ended, or after five seconds, because a drive may hang.
   */
  async settled(drives: readonly (Drive | undefined)[], volume: string): Promise<void> {
    const inFlight = drives.flatMap((drive) => (drive === undefined ? [] : [...this.#driveQueue(drive).last]));
    await withLimit(
      Promise.all(inFlight.flatMap(([object, change]) => (object.startsWith(`${volume}/`) ? [change] : []))),
      SETTLED_WAIT_MS,
    );
  }

  /** Resolves when no change is in progress on these drives. */
  async idle(drives: readonly (Drive | undefined)[]): Promise<void> {
    for (const drive of drives) {
      while (drive !== undefined && this.#driveQueue(drive).last.size > 0)
        await Promise.all(this.#driveQueue(drive).last.values());
    }
  }

  /** Counts the drive as overdue until `done` settles. */
  #markOverdue(drive: Drive, done: Promise<unknown>): void {
    const driveQueue = this.#driveQueue(drive);
    driveQueue.overdue++;
    const finish = (): void => {
      driveQueue.overdue--;
    };
    done.then(finish, finish);
  }

  #driveQueue(drive: Drive): DriveQueue {
    return getOrInsert(this.#driveQueues, drive, () => ({ last: new InFlightMap(), pending: 0, overdue: 0 }));
  }
}
