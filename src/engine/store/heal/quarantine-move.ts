/**
 * Moves dangling versions of one key from their bucket into the quarantine. Many versions share one read and one
 * transaction on each drive, because a transaction rewrites the key's whole xl.meta.
 *
 * A data dir is the directory that holds a version's part files. A slot is a drive's position in its erasure set.
 */
import { isStorageError } from '../../../shared/base/index.js';
import { entryDataDir, type XlVersionEntry } from '../../../shared/format/index.js';
import { together, type Drive } from '../../drive/index.js';
import { outcomeOf } from '../outcomes.js';
import { readVersions } from '../read/drive-versions.js';
import { batchSize } from '../repair/drive-changes.js';
import type { DanglingVersion } from '../repair/heal-options.js';
import { DIRECTORY, writeEntry, type EntryInfo } from '../repair/quarantine-entry.js';
import { entriesWithId } from '../same-version.js';
import { changeDrive } from './change-drive.js';

type LockedKey = Pick<DanglingVersion, 'subject' | 'lock'>;

/** A version, and the quarantine entry that it moves into. */
export interface Move {
  readonly id: string;
  readonly info: EntryInfo;
  /** The slots of the drives that have the version. */
  readonly holders: readonly number[];
}

/** Returns the errors of the moves that failed. After a move has failed on one drive, the further drives skip it. */
export async function moveVersions(locked: LockedKey, moves: readonly Move[]): Promise<Map<Move, unknown>> {
  const failures = new Map<Move, unknown>();
  for (const [slot, drive] of locked.subject.set.drives.entries()) {
    if (drive === undefined) continue;
    const left = moves.filter((move) => move.holders.includes(slot) && !failures.has(move));
    const size = await batchSize([drive], left.length);
    while (left.length > 0) {
      const batch = left.splice(0, size);
      const moved = await outcomeOf(moveBatch(locked, drive, batch));
      for (const [move, error] of moved.ok ? moved.value : batch.map((one) => [one, moved.error] as const))
        failures.set(move, error);
    }
  }
  return failures;
}

/**
 * Copies the metadata, moves the data, and only then removes the versions, so a crash loses nothing and can be retried.
 * Returns the errors of single moves, and throws if the whole batch has failed.
 */
async function moveBatch(locked: LockedKey, drive: Drive, batch: readonly Move[]): Promise<Map<Move, unknown>> {
  const { volume, path, context } = locked.subject;
  const versionIds = batch.map(({ info }) => info.versionId);
  const meta = await readVersions(drive, volume, path, true, { versionIds, allRecords: true });
  // If the lock was lost, the metadata that was just read may belong to a newer object.
  await locked.lock.check();
  const users = userCounts(meta.versions);
  const failures = new Map<Move, unknown>();
  const saved: string[] = [];
  for (const move of batch) {
    const { versionId } = move.info;
    const [entry] = entriesWithId(meta.versions, versionId);
    if (entry === undefined) continue;
    const [inline, dataDir] = [meta.inline.get(versionId), entryDataDir(entry)];
    const userCount = users.get(dataDir) ?? 0;
    try {
      await writeEntry(drive, move.id, { entry, inline }, move.info);
      // A data dir that versions share moves with the last of them. Their removal would otherwise delete it.
      if (dataDir !== undefined && userCount === 1 && inline === undefined)
        await moveDataDir(locked, drive, move.id, dataDir);
      users.set(dataDir, userCount - 1);
      saved.push(versionId);
    } catch (error) {
      failures.set(move, error);
    }
  }
  const removals = saved.map((versionId) => ({ kind: 'remove', versionId }) as const);
  if (removals.length > 0) await changeDrive(drive, context.random.uuid(), locked, together(removals));
  return failures;
}

/** How many of the versions use each data dir. */
function userCounts(versions: readonly XlVersionEntry[]): Map<string | undefined, number> {
  const counts = new Map<string | undefined, number>();
  for (const dataDir of versions.map((entry) => entryDataDir(entry)))
    counts.set(dataDir, (counts.get(dataDir) ?? 0) + 1);
  return counts;
}

/** A missing data dir is no failure: the drive has lost it, or an interrupted attempt has moved it. */
async function moveDataDir({ subject, lock }: LockedKey, drive: Drive, id: string, dataDir: string): Promise<void> {
  try {
    await lock.on(drive).moveData(subject.volume, subject.path, dataDir, `${DIRECTORY}/${id}/${dataDir}`);
  } catch (error) {
    if (!isStorageError(error, 'file-not-found')) throw error;
  }
}
