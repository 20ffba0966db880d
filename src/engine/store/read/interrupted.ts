/**
 * The outcome of a transaction that lost its writer, for crash recovery and for the reads that cannot wait for it.
 *
 * A transaction is one change of one object. Each drive stages it (writes the new xl.meta to `tmp`), commits it
 * (renames that into place) and settles it (removes the rest from `tmp`). A free version is a hidden record of data on
 * a tier that awaits deletion.
 */
import { groupBy, isStorageError } from '../../../shared/base/index.js';
import { majorityOf, type ErasureSet } from '../../cluster/index.js';
import type { ChangedName, Drive, StagedTransaction } from '../../drive/index.js';
import { parseXlMeta, type XlVersionEntry } from '../../../shared/format/index.js';
import { onEachDrive, outcomeOf } from '../outcomes.js';
import { decideVersion } from '../quorum.js';
import { entriesWithId, sameBytes, sameVersions } from '../same-version.js';

export interface Leftover {
  readonly drive: Drive;
  readonly transaction: StagedTransaction;
}

/** What one transaction has left on the drives. */
export type Leftovers = readonly [Leftover, ...Leftover[]];

/**
 * Commits an object's interrupted transactions on the drives that staged them, if another drive shows that the writer
 * had decided to commit. This does not take the key's lock, which the writer may still hold. That is safe, because the
 * commit is the call that the writer would have made, and a drive refuses it once a later change is staged. Settling
 * the transactions is left to crash recovery. Never rejects.
 */
export async function completeInterrupted(set: ErasureSet, { volume, path }: ChangedName): Promise<void> {
  const lists = await onEachDrive(set, (drive) => drive.listStaged());
  const all = lists.flatMap(({ drive, value = [] }) =>
    value.flatMap((transaction): Leftover[] =>
      drive !== undefined && transaction.volume === volume && transaction.path === path ? [{ drive, transaction }] : [],
    ),
  );
  for (const [first, ...rest] of groupBy(all, ({ transaction }) => transaction.id).values()) {
    if (first === undefined || (await decideOutcome(set, [first, ...rest])) !== 'done') continue;
    await Promise.all(
      [first, ...rest].map(async ({ drive, transaction }) => {
        if (transaction.state === 'staged' && (await isStillNext(drive, transaction)))
          await outcomeOf(drive.commit(transaction.id, { leavesTrace: true }));
      }),
    );
  }
}

/**
 * Decides the outcome of an interrupted change.
 *
 * `done`: a drive has committed it, or drives without leftovers show its result. One drive with the new version is
 * enough, because the version that it replaced may exist nowhere else. A removal needs more, because an object can be
 * absent for other reasons: the drives without it and those that staged the removal must form a majority.
 *
 * `dropped`: every drive has responded and the change is not `done`, or a majority agrees on a state without the change
 * and the version that it would replace has a read quorum. The change is also dropped if its staged xl.meta is
 * unreadable.
 *
 * `open`: neither is known. Offline drives may have committed the change and so replaced the old version. Dropping the
 * change could then leave too few shards of either version.
 */
export async function decideOutcome(set: ErasureSet, leftovers: Leftovers): Promise<'done' | 'dropped' | 'open'> {
  if (leftovers.some(({ transaction }) => transaction.state === 'committed')) return 'done';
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
  if (showing > 0 && (added.length > 0 || showing + leftovers.length >= majorityOf(set.size))) return 'done';
  const known = looks.filter((current) => current !== undefined);
  if (known.length === set.size) return 'dropped';
  const agreed = known.find((one) => known.filter((other) => sameVersions(one, other)).length >= majorityOf(set.size));
  if (agreed === undefined) return 'open';
  // Keep the transaction open if a version that it would replace has no read quorum now. With little parity, that
  // quorum is more than the majority that was checked above.
  const responses = looks.map((current) => current ?? 'unknown');
  const isAtRisk = (entry: XlVersionEntry): boolean =>
    !contains(target, entry) && decideVersion(responses, entry.header.versionId).kind === 'unknown';
  return agreed.some(isAtRisk) ? 'open' : 'dropped';
}

/**
 * False if the object has changed on the drive since staging, so that committing would undo a later change. For a
 * change of several versions, the drive has checked that itself (`isBaseCurrent`). Any other change affects one
 * version, so the staged and the current xl.meta may differ only in that version and in free versions.
 */
export async function isStillNext(drive: Drive, transaction: StagedTransaction): Promise<boolean> {
  if (transaction.isBaseCurrent === true) return true;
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
  return entriesWithId(entries, wanted.header.versionId).some((entry) =>
    sameBytes(entry.headerBytes, wanted.headerBytes),
  );
}

/** The versions of a staged xl.meta: empty if the object is being removed, undefined if it is unreadable. */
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
