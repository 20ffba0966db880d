/** Drives that are known to lack changes, so that a missing version on them proves nothing. */
import { createHash } from 'node:crypto';
import { StorageError } from '../../../shared/base/index.js';
import { SYSTEM_VOLUME } from '../../../shared/format/index.js';
import { halfOf } from '../../cluster/index.js';
import type { ChangedName, Drive } from '../../drive/index.js';
import { SHORT_GRACE, gather, outcomeOf } from '../outcomes.js';
import type { DriveVersions } from '../quorum.js';

/** Drives that had unhealed missed writes when last checked. */
const behind = new WeakSet<Drive>();

/** True if a listing should prefer other drives. */
export function isBehind(drive: Drive): boolean {
  return behind.has(drive);
}

export function setBehind(drive: Drive, lacksChanges: boolean): void {
  if (lacksChanges) behind.add(drive);
  else behind.delete(drive);
}

export const LOSS_MARKS = 'mts/unreadable';

/**
 * If an IAM or bucket metadata document is lost, each drive gets a file that marks the loss. Treating such a document
 * as absent could grant access or end versioning, so reads of it fail until it is rewritten or its loss is
 * acknowledged. Returns the path of that file, or undefined if the object is not such a document.
 */
export function lossMarkOf({ volume, path }: ChangedName, modTimeNs: bigint): string | undefined {
  if (volume !== SYSTEM_VOLUME || !/^config\/iam\/(?!sts\/)|^buckets\/[^/]+\/\.metadata\.bin$/.test(path))
    return undefined;
  return `${LOSS_MARKS}/${createHash('sha256').update(`${path}\0${modTimeNs}`).digest('hex')}`;
}

/**
 * Changes a drive's response to `unknown` if the drive may have lost a version of the object: its rebuild failed for
 * this object, or it has the file of `lossMarkOf`. A drive that merely missed a write keeps its response.
 */
export async function withoutUnhealed(
  reports: readonly DriveVersions[],
  drives: readonly (Drive | undefined)[],
  name: ChangedName,
): Promise<DriveVersions[]> {
  const offline = new StorageError('drive-not-found', 'The drive is offline');
  const times = reports.flatMap((report) => (typeof report === 'string' ? [] : (report[0]?.header.modTimeNs ?? [])));
  const mark = lossMarkOf(
    name,
    times.reduce((newest, time) => (time > newest ? time : newest), 0n),
  );
  const mayHaveLost = async (drive: Drive, slot: number): Promise<boolean> =>
    (await drive.missedBy(name)).includes(slot) ||
    (mark !== undefined && (await outcomeOf(drive.readFile(SYSTEM_VOLUME, mark))).ok);
  const notes = drives.map((drive, slot) =>
    outcomeOf(drive?.state === 'online' ? mayHaveLost(drive, slot) : Promise.reject(offline)),
  );
  const outcomes = await gather(notes, halfOf(drives.length), { ...SHORT_GRACE, isWaitedFor: () => true });
  return reports.map((report, slot) => {
    const noted = outcomes[slot];
    return noted?.ok === true && noted.value ? 'unknown' : report;
  });
}
