/**
 * Lets concurrent changes of one key share a lock, a lookup and a transaction. Each transaction rewrites the key's whole
 * history, so changing its versions one by one would take quadratic time.
 */
import { getOrInsert, toError } from '../../../shared/base/index.js';
import type { Held, Locker } from '../../cluster/index.js';
import { lockName, withLock, type ObjectRef, type StoreContext } from '../context.js';
import { SEVERAL_MAX } from './several.js';

/** A change that waits for the lock of its key. */
export interface Waiting<Change, Result> {
  readonly change: Change;
  readonly resolve: (result: Result) => void;
  readonly reject: (error: unknown) => void;
}

interface Steps<Change, Result> {
  alone(context: StoreContext, change: Change, lock: Held): Promise<Result>;
  /**
   * Applies the changes that can share a transaction, and resolves or rejects each of them. Returns the remaining
   * changes, which are then passed to `alone` one by one. If it throws, all changes that are still pending fail with
   * that error.
   */
  together(
    context: StoreContext,
    ref: ObjectRef,
    batch: readonly Waiting<Change, Result>[],
    lock: Held,
  ): Promise<readonly Waiting<Change, Result>[]>;
}

export class KeyBatches<Change, Result> {
  /**
   * The waiting changes by locker, then by lock name. Changes with different lockers must not share a batch, because
   * some lockers also check an outer lock.
   */
  readonly #waiting = new WeakMap<Locker, Map<string, Waiting<Change, Result>[]>>();

  constructor(private readonly steps: Steps<Change, Result>) {}

  /**
   * Adds the change to the batch that is waiting for the key's lock, or starts a new batch. A batch runs as soon as it
   * has the lock, and never waits for more changes to arrive.
   */
  run(context: StoreContext, ref: ObjectRef, change: Change): Promise<Result> {
    const batches = getOrInsert(this.#waiting, context.locker, () => new Map<string, Waiting<Change, Result>[]>());
    const name = lockName(ref);
    return new Promise((resolve, reject) => {
      const open = batches.get(name);
      const waiting = { change, resolve, reject: (error: unknown): void => reject(toError(error)) };
      if (open !== undefined && open.length < SEVERAL_MAX) return void open.push(waiting);
      const batch = [waiting];
      batches.set(name, batch);
      void this.#make(context, ref, batch, () => batches.get(name) === batch && batches.delete(name));
    });
  }

  /** @param close keeps further changes from joining the batch */
  async #make(
    context: StoreContext,
    ref: ObjectRef,
    batch: readonly Waiting<Change, Result>[],
    close: () => void,
  ): Promise<void> {
    const { steps } = this;
    const make = async (lock: Held): Promise<readonly Waiting<Change, Result>[]> => {
      close();
      const [only] = batch;
      if (only === undefined || batch.length > 1) return steps.together(context, ref, batch, lock);
      only.resolve(await steps.alone(context, only.change, lock));
      return [];
    };
    try {
      // The changes that could not be made together each take the lock again, so that other writers can get in between.
      for (const { change, resolve, reject } of await withLock(context, lockName(ref), make))
        await withLock(context, lockName(ref), (lock) => steps.alone(context, change, lock)).then(resolve, reject);
    } catch (error) {
      close();
      for (const { reject } of batch) reject(error);
    }
  }
}
