/**
 * Completes or drops interrupted writes. Runs at startup before requests are served, and periodically for transactions
 * that a failed server left on our drives or that an offline drive could not finish. It reads only the drives' `tmp`
 * and the xl.meta of the objects named there, never all objects. Idempotent.
 *
 * A transaction that is committed on some drive, or whose result shows on drives that have already settled it, may have
 * been acknowledged, so it is committed on the drives that staged it. Any other is dropped, once it is certain that it
 * was not acknowledged.
 *
 * A transaction is one change of one object. Each drive stages it (writes the new xl.meta to `tmp`), commits it
 * (renames that into place) and settles it (removes the rest from `tmp`). Leftovers are the files of an unsettled
 * transaction.
 */
import { errorMessage, isStorageError, StorageError } from '../../../shared/base/index.js';
import { allSets, type ErasureSet, type Held } from '../../cluster/index.js';
import type { Drive, ListStagedOptions } from '../../drive/index.js';
import { withLock, type StoreContext } from '../context.js';
import { outcomeOf } from '../outcomes.js';
import { decideOutcome, isStillNext, type Leftover, type Leftovers } from '../read/interrupted.js';

export interface RecoveryReport {
  /** Transactions carried to their end. */
  readonly completed: number;
  readonly dropped: number;
  /** Drives whose leftovers could not be read; the next recovery tries them again. */
  readonly unread: readonly string[];
}

/** How long recovery waits for an object's lock. After that, it leaves the transaction to the next periodic run. */
const LOCK_WAIT_MS = 5000;

interface RecoverOptions {
  /**
   * Also recover transactions begun on this server's drives since startup and idle for this long, because their server
   * failed or a drive was offline.
   */
  readonly abandonedMs?: number;
}

/**
 * Recovers the transactions on this server's own drives; other servers recover theirs. Each object is locked meanwhile,
 * so the original writer has either finished or lost the lock.
 */
export async function recover(
  context: StoreContext,
  { signal, ...options }: RecoverOptions & { readonly signal?: AbortSignal } = {},
): Promise<RecoveryReport> {
  let completed = 0;
  let dropped = 0;
  const unread: string[] = [];
  for (const set of allSets(context.deployment)) {
    for (const [id, leftovers] of await leftoversOf(set, options, unread)) {
      // Stop between transactions: each can wait seconds for its lock, which would add up and delay a shutdown.
      if (signal?.aborted === true) break;
      const [{ transaction }] = leftovers;
      const name = `${transaction.volume}/${transaction.path}`;
      try {
        const isCompleted = await withLock(
          context,
          name,
          (lock) => recoverOne(context, set, id, leftovers, options, lock),
          AbortSignal.timeout(LOCK_WAIT_MS),
        );
        if (isCompleted === true) completed++;
        else if (isCompleted === false) dropped++;
      } catch (error) {
        if (!(error instanceof StorageError)) throw error;
        context.log.warn('recovery of an interrupted write was postponed', { object: name, reason: error.message });
      }
    }
  }
  if (completed + dropped > 0) context.log.info('recovered interrupted writes', { completed, dropped });
  for (const drive of unread) context.log.warn('listing the interrupted writes on a drive failed', { drive });
  return { completed, dropped, unread };
}

/** A set's transactions with leftovers on this server's drives, by ID, each with its leftovers on all drives. */
async function leftoversOf(
  set: ErasureSet,
  options: ListStagedOptions,
  unread: string[],
): Promise<Map<string, Leftovers>> {
  const online = set.drives.filter((drive): drive is Drive => drive?.state === 'online');
  const byId = new Map<string, [Leftover, ...Leftover[]]>();
  const list = async (drive: Drive): Promise<void> => {
    const listed = await outcomeOf(drive.listStaged(options));
    if (!listed.ok) {
      unread.push(drive.endpoint);
      return;
    }
    for (const transaction of listed.value) {
      const leftovers = byId.get(transaction.id);
      if (leftovers !== undefined) leftovers.push({ drive, transaction });
      else if (drive.isLocal) byId.set(transaction.id, [{ drive, transaction }]);
    }
  };
  await Promise.all(online.filter((drive) => drive.isLocal).map(list));
  if (byId.size > 0) await Promise.all(online.filter((drive) => !drive.isLocal).map(list));
  return byId;
}

/**
 * Returns true if the transaction was completed, false if it was dropped, and undefined if it was resolved elsewhere
 * meanwhile or the decision depends on offline drives.
 */
async function recoverOne(
  context: StoreContext,
  set: ErasureSet,
  id: string,
  before: Leftovers,
  options: RecoverOptions,
  lock: Held,
): Promise<boolean | undefined> {
  // At startup with only local drives, no other server can have changed anything.
  const mayHaveChanged = options.abandonedMs !== undefined || set.drives.some((drive) => drive?.isLocal === false);
  const leftovers = mayHaveChanged ? (await leftoversOf(set, { ...options, only: id }, [])).get(id) : before;
  if (leftovers === undefined) return undefined;
  const decision = await decideOutcome(set, leftovers);
  if (decision === 'open') return undefined;
  await lock.check();
  const isDone = decision === 'done';
  // Add entries to the heal journal (each drive's list of changes that other drives missed) for the drives without
  // leftovers, which either settled the transaction or missed it. For a dropped transaction, only offline drives get an
  // entry: they may have committed it, and without an entry that version would later look like a lost object.
  const missed = set.drives.flatMap((drive, slot) =>
    leftovers.some((leftover) => leftover.drive === drive) || (!isDone && drive?.state === 'online') ? [] : [slot],
  );
  const overtaken: Leftover[] = [];
  await Promise.all(
    leftovers.map(async (leftover) => {
      const { drive, transaction } = leftover;
      const isBehind = isDone && transaction.state === 'staged' && !(await isStillNext(drive, transaction));
      if (isDone && transaction.state === 'staged' && !isBehind) {
        const committed = await outcomeOf(drive.commit(transaction.id));
        if (!committed.ok) {
          const reason = errorMessage(committed.error);
          context.log.warn('a drive could not complete an interrupted write', {
            drive: drive.endpoint,
            object: `${transaction.volume}/${transaction.path}`,
            reason,
          });
          if (isStorageError(committed.error, 'drive-timeout')) overtaken.push(leftover);
          return;
        }
      }
      if (missed.length > 0)
        await outcomeOf(drive.noteMissed(missed, { volume: transaction.volume, path: transaction.path }));
      if (isBehind) overtaken.push(leftover);
      else await outcomeOf(drive.settle(transaction.id));
    }),
  );
  for (const leftover of overtaken) await abandon(set, leftover);
  return isDone;
}

/**
 * Abandons a change that other drives have but this drive can never commit: a later change was staged on the drive, or
 * the drive's xl.meta has changed or is unreadable. Healing brings the drive up to date.
 */
async function abandon(set: ErasureSet, { drive, transaction }: Leftover): Promise<void> {
  const { volume, path } = transaction;
  const slot = set.drives.indexOf(drive);
  const others = set.drives.filter((other): other is Drive => other !== drive && other?.state === 'online');
  const notes = await Promise.all(others.map((other) => outcomeOf(other.noteMissed([slot], { volume, path }))));
  if (notes.some(({ ok }) => ok)) await outcomeOf(drive.settle(transaction.id));
}
