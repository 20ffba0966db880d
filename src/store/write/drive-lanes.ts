/**
 * Order and limits of what a set's drives are asked to change. Changes of one object on one drive follow each other even
 * when a write was answered before its slowest drive was done, and a drive that does not keep up is left out instead of
 * piling up work or holding up the others.
 */
import { InFlightMap, StorageError, withLimit } from '../../base/index.js';
import type { Drive } from '../../drive/index.js';
import { LONG_GRACE, gather } from '../outcomes.js';
import type { Outcome } from '../quorum.js';

/** Changes that may wait for a drive that is behind the others; it misses the next ones. */
const PENDING_MAX = 512;
/** What removed objects leave drives to do takes milliseconds. */
const SETTLED_WAIT_MS = 5000;

/** One drive's unfinished changes, by object; the last of each object. */
interface Lane {
  readonly last: InFlightMap<string, Promise<void>>;
  pending: number;
  /** Changes that were answered without this drive and are still under way on it. */
  overdue: number;
}

export class DriveLanes {
  readonly #lanes = new WeakMap<Drive, Lane>();

  /** True while the drive has not finished something that others finished long ago: do not wait for it. */
  isOverdue(drive: Drive): boolean {
    return this.#lane(drive).overdue > 0;
  }

  /** Runs a change of an object on a drive, after earlier changes of that object there. The work must end by itself. */
  run(drive: Drive, object: string, work: () => Promise<void>): void {
    const lane = this.#lane(drive);
    lane.pending++;
    const before = lane.last.get(object);
    const done = (before === undefined ? work() : before.then(work))
      .catch(() => undefined)
      .then(() => {
        lane.pending--;
        if (lane.last.get(object) === done) lane.last.delete(object);
      });
    lane.last.set(object, done);
  }

  /** The change of an object that is under way on a drive, the last one of several; it ends by itself. */
  underWay(drive: Drive, object: string): Promise<void> | undefined {
    return this.#lane(drive).last.get(object);
  }

  /** Throws drive-not-found or drive-timeout where the drive should not be asked. */
  refuse(drive: Drive | undefined): StorageError | undefined {
    if (drive?.state !== 'online') {
      const state = drive?.state ?? 'missing';
      return new StorageError('drive-not-found', `The drive is ${state}`, { drive: drive?.endpoint });
    }
    const { pending, overdue } = this.#lane(drive);
    if (overdue === 0 || pending < PENDING_MAX) return undefined;
    return new StorageError('drive-timeout', `The drive is ${PENDING_MAX} changes behind`, { drive: drive.endpoint });
  }

  /**
   * What becomes of a step of a change on a set's drives, by slot; undefined where a drive is late. All are waited for, for a while: what only
   * a quorum has may be lost with the next machine. A drive is late once, then nobody waits for it until it has answered.
   */
  async outcomes<T>(
    drives: readonly (Drive | undefined)[],
    votes: readonly Promise<Outcome<T>>[],
    quorum: number,
  ): Promise<(Outcome<T> | undefined)[]> {
    const isWaitedFor = (slot: number): boolean => drives[slot] !== undefined && !this.isOverdue(drives[slot]);
    const outcomes = await gather(votes, quorum, { ...LONG_GRACE, isWaitedFor });
    outcomes.forEach((outcome, slot) => {
      const [drive, vote] = [drives[slot], votes[slot]];
      if (outcome === undefined && drive !== undefined && vote !== undefined) this.#markOverdue(drive, vote);
    });
    return outcomes;
  }

  /** Resolves when the changes of a volume's objects that are under way now have ended, or after five seconds: a drive may hang. */
  async settled(drives: readonly (Drive | undefined)[], volume: string): Promise<void> {
    const underWay = drives.flatMap((drive) => (drive === undefined ? [] : [...this.#lane(drive).last]));
    await withLimit(
      Promise.all(underWay.flatMap(([object, change]) => (object.startsWith(`${volume}/`) ? [change] : []))),
      SETTLED_WAIT_MS,
    );
  }

  /** Resolves when nothing is under way on these drives any more. */
  async idle(drives: readonly (Drive | undefined)[]): Promise<void> {
    for (const drive of drives) {
      while (drive !== undefined && this.#lane(drive).last.size > 0) await Promise.all(this.#lane(drive).last.values());
    }
  }

  /** Counts the drive as overdue until `done` settles. */
  #markOverdue(drive: Drive, done: Promise<unknown>): void {
    const lane = this.#lane(drive);
    lane.overdue++;
    const finish = (): void => {
      lane.overdue--;
    };
    done.then(finish, finish);
  }

  #lane(drive: Drive): Lane {
    let lane = this.#lanes.get(drive);
    if (lane === undefined) {
      lane = { last: new InFlightMap(), pending: 0, overdue: 0 };
      this.#lanes.set(drive, lane);
    }
    return lane;
  }
}
