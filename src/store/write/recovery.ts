/**
 * What a crash left half done is completed or dropped: at start, before requests are served, and from time to time what
 * another server that went away left on our drives, or what a drive that was away could not be told. It reads what lies in the
 * drives' `tmp` and, for the objects named there, their xl.meta; never all objects. Repeating it is harmless.
 *
 * A transaction that is committed on some drive, or that drives without it already show (they settled it), may have been
 * acknowledged: it is committed on the drives that staged it. Any other cannot have been: it is dropped, once that is certain.
 */
import { StorageError, isStorageError } from '../../base/index.js';
import { allSets, type ErasureSet } from '../../cluster/index.js';
import type { Drive, StagedTransaction } from '../../drive/index.js';
import { parseXlMeta, type XlVersionEntry } from '../../format/index.js';
import { withLock, type StoreContext } from '../context.js';
import { outcomeOf } from '../outcomes.js';
import { sameBytes, sameVersions } from '../same-version.js';

export interface RecoveryReport {
  /** Transactions carried to their end. */
  readonly completed: number;
  readonly dropped: number;
  /** Drives whose leftovers could not be read; they are looked at again at the next start. */
  readonly unread: readonly string[];
}

interface Leftover {
  readonly drive: Drive;
  readonly transaction: StagedTransaction;
}

/** How long a change that is under way may keep recovery from looking at its object; the next round looks again. */
const LOCK_WAIT_MS = 5000;

interface RecoverOptions {
  /** Also what was begun on this server's drives since it runs and has not been touched for so long: by servers that are gone, or where a drive was away. */
  readonly abandonedMs?: number;
}

/**
 * Looks after what lies on this server's own drives; other servers look after theirs. Each object is locked meanwhile:
 * whoever began the change has lost the lock then, or has finished.
 */
export async function recover(context: StoreContext, options: RecoverOptions = {}): Promise<RecoveryReport> {
  let completed = 0;
  let dropped = 0;
  const unread: string[] = [];
  for (const set of allSets(context.deployment)) {
    for (const [id, leftovers] of await leftoversOf(set, options, unread)) {
      const [{ transaction }] = leftovers;
      const name = `${transaction.volume}/${transaction.path}`;
      try {
        const isCompleted = await withLock(
          context,
          name,
          () => recoverOne(context, set, id, leftovers, options),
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

type Leftovers = readonly [Leftover, ...Leftover[]];

/** Transactions of a set that left something on this server's drives, by id, each with all drives that have something of it. */
async function leftoversOf(
  set: ErasureSet,
  options: RecoverOptions,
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

/** True where the transaction was completed, false where it was dropped, undefined where others have done it meanwhile or drives are away that must be heard. */
async function recoverOne(
  context: StoreContext,
  set: ErasureSet,
  id: string,
  before: Leftovers,
  options: RecoverOptions,
): Promise<boolean | undefined> {
  // At the start of a server whose drives are all its own nobody else can have done anything.
  const mayHaveChanged = options.abandonedMs !== undefined || set.drives.some((drive) => drive?.isLocal === false);
  const leftovers = mayHaveChanged ? (await leftoversOf(set, options, [])).get(id) : before;
  if (leftovers === undefined) return undefined;
  const isCommitted = leftovers.some(({ transaction }) => transaction.state === 'committed');
  const verdict = isCommitted ? 'done' : await judge(set, leftovers);
  if (verdict === 'open') return undefined;
  const isDone = verdict === 'done';
  // Drives of which nothing is left may have settled it, or missed it: healing looks.
  const missed = isDone
    ? set.drives.flatMap((drive, slot) => (leftovers.some((leftover) => leftover.drive === drive) ? [] : [slot]))
    : [];
  const overtaken: Leftover[] = [];
  await Promise.all(
    leftovers.map(async (leftover) => {
      const { drive, transaction } = leftover;
      const isBehind = isDone && transaction.state === 'staged' && !(await isStillNext(drive, transaction));
      if (isDone && transaction.state === 'staged' && !isBehind) {
        const committed = await outcomeOf(drive.commit(transaction.id));
        if (!committed.ok) {
          const reason = committed.error instanceof Error ? committed.error.message : String(committed.error);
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
  for (const leftover of overtaken) await giveUp(set, leftover);
  return isDone;
}

/**
 * A change that others have and that will never be committed on this drive: a later one was staged there since, or its xl.meta is another one
 * now or cannot be read. Healing brings it what the others have.
 */
async function giveUp(set: ErasureSet, { drive, transaction }: Leftover): Promise<void> {
  const { volume, path } = transaction;
  const slot = set.drives.indexOf(drive);
  const others = set.drives.filter((other): other is Drive => other !== drive && other?.state === 'online');
  const notes = await Promise.all(others.map((other) => outcomeOf(other.noteMissed([slot], { volume, path }))));
  if (notes.some(({ ok }) => ok)) await outcomeOf(drive.settle(transaction.id));
}

/**
 * What is to become of a change that nobody is known to have committed. It is done where drives that have nothing of it left show its
 * result. One that has the new version is enough: what it had before may be nowhere else. That something is not there has other causes
 * too, so of a removal they must be a majority with those that staged it.
 *
 * It is dropped where no drive that is away can have committed it, or more than half of all hold the same without it. Else it waits: it
 * may have taken the place of what was there before on that drive, and not enough of either be left without the other.
 */
async function judge(set: ErasureSet, leftovers: Leftovers): Promise<'done' | 'dropped' | 'open'> {
  const [{ drive: first, transaction }] = leftovers;
  const target = versionsOf(transaction.xlMeta);
  if (target === undefined) return 'dropped';
  const looks = await Promise.all(
    set.drives.map(async (drive) =>
      drive?.state === 'online' ? currentVersions(drive, transaction.volume, transaction.path) : undefined,
    ),
  );
  const before = looks[set.drives.indexOf(first)] ?? [];
  const added = target.filter((entry) => !contains(before, entry));
  const isShownBy = (current: readonly XlVersionEntry[]): boolean =>
    added.length > 0 ? added.every((entry) => contains(current, entry)) : sameVersions(current, target);
  const showing = looks.filter(
    (current, slot) =>
      current !== undefined && isShownBy(current) && !leftovers.some(({ drive }) => drive === set.drives[slot]),
  ).length;
  if (showing > 0 && (added.length > 0 || showing + leftovers.length > set.size / 2)) return 'done';
  const known = looks.filter((current) => current !== undefined);
  const isSettled =
    known.length === set.size ||
    known.some((one) => known.filter((other) => sameVersions(one, other)).length > set.size / 2);
  return isSettled ? 'dropped' : 'open';
}

/**
 * False where the drive's object has changed since the transaction was staged there, so that committing would undo a later
 * change: it adds or replaces one version, or takes one away, and nothing else may differ but free versions.
 */
async function isStillNext(drive: Drive, transaction: StagedTransaction): Promise<boolean> {
  const next = versionsOf(transaction.xlMeta);
  const current = await currentVersions(drive, transaction.volume, transaction.path);
  if (next === undefined || current === undefined) return false;
  const added = next.filter((entry) => !entry.header.isFreeVersion && !contains(current, entry));
  const gone = current.filter((entry) => !entry.header.isFreeVersion && !contains(next, entry));
  if (added.length > 1 || gone.length > 1) return false;
  const [newer] = added;
  const [older] = gone;
  if (newer === undefined || older === undefined) return true;
  return newer.header.versionId === older.header.versionId && newer.header.modTimeNs >= older.header.modTimeNs;
}

function contains(entries: readonly XlVersionEntry[], wanted: XlVersionEntry): boolean {
  return entries.some((entry) => sameBytes(entry.headerBytes, wanted.headerBytes));
}

/** Versions of a staged xl.meta; none where the object goes away; undefined where it cannot be read. */
function versionsOf(xlMeta: Uint8Array | undefined): readonly XlVersionEntry[] | undefined {
  if (xlMeta === undefined) return undefined;
  if (xlMeta.length === 0) return [];
  try {
    return parseXlMeta(xlMeta).versions;
  } catch {
    return undefined;
  }
}

async function currentVersions(
  drive: Drive,
  volume: string,
  path: string,
): Promise<readonly XlVersionEntry[] | undefined> {
  const read = await outcomeOf(drive.readXlMeta(volume, path, { inline: false }));
  if (read.ok) return versionsOf(read.value);
  return isStorageError(read.error, 'file-not-found') ? [] : undefined;
}
