/**
 * Finds out whether a client has deleted a lost version, one that no heal can restore. The version's absence from its
 * bucket does not prove a deletion, because a heal may have moved its remaining files to the quarantine directory. So
 * each drive gets a small file for the version, its mark, and renames that file when it receives a deletion of the
 * version (drive/lost-mark.ts).
 */
import { encodeObjectPath, NULL_VERSION_ID, SYSTEM_VOLUME } from '../../../shared/format/index.js';
import { lostMarkOf, type Drive } from '../../drive/index.js';
import { setsOf, type StoreContext } from '../context.js';
import { onEachDrive } from '../outcomes.js';
import type { LossRecord } from './records.js';

type Mark = ReturnType<typeof lostMarkOf>;

/** Marks the version as lost on the drives. Never rejects. */
export async function markLost(context: StoreContext, record: LossRecord): Promise<void> {
  await onMarks(context, record, (drive, { lost }) =>
    drive.writeFile(SYSTEM_VOLUME, lost, Buffer.from(record.modTimeNs)),
  );
}

/** True if a drive's mark shows that a client has deleted the lost version. Never rejects. */
export async function isMarkedDeleted(context: StoreContext, record: LossRecord): Promise<boolean> {
  const times = await onMarks(context, record, (drive, { deleted }) => timeIn(drive, deleted));
  return times.some((modTimeNs) => modTimeNs !== undefined && modTimeNs >= BigInt(record.modTimeNs));
}

/** Removes the version's marks, but not those of a later loss of the same key. Never rejects. */
export async function removeMarks(context: StoreContext, record: LossRecord): Promise<void> {
  for (const kind of ['lost', 'deleted'] as const)
    await onMarks(context, record, async (drive, mark) => {
      if (((await timeIn(drive, mark[kind])) ?? 0n) <= BigInt(record.modTimeNs))
        await drive.remove(SYSTEM_VOLUME, mark[kind]);
    });
}

/**
 * Reads the mod time that a mark contains. The time tells apart the versions of a key in an unversioned bucket, which
 * all have the null version ID and thus the same mark path.
 */
async function timeIn(drive: Drive, path: string): Promise<bigint | undefined> {
  const text = Buffer.from(await drive.readFile(SYSTEM_VOLUME, path)).toString();
  return /^-?\d+$/.test(text) ? BigInt(text) : undefined;
}

/**
 * Calls `work` for each drive of the key's erasure sets, with the paths of the version's mark. Objects in `.minio.sys`
 * get no marks: they stay on the list of lost versions until they are rewritten or an operator acknowledges the loss.
 */
async function onMarks<T>(
  context: StoreContext,
  { bucket, key, versionId }: LossRecord,
  work: (drive: Drive, mark: Mark) => Promise<T>,
): Promise<(T | undefined)[]> {
  if (bucket === SYSTEM_VOLUME) return [];
  const path = encodeObjectPath(key);
  const mark = lostMarkOf({ volume: bucket, path }, versionId || NULL_VERSION_ID);
  const sets = setsOf(context, { bucket, key, path }).map((set) => onEachDrive(set, (drive) => work(drive, mark)));
  return (await Promise.all(sets)).flat().map(({ value }) => value);
}
