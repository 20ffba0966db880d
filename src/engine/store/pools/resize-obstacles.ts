/**
 * What would stop a resize (the move of all objects to another layout of drives), or stay behind on the old drives,
 * apart from a lack of space in the new layout.
 */
import { formatSize, orUndefined, plural } from '../../../shared/base/index.js';
import { SYSTEM_VOLUME, targetOf } from '../../../shared/format/index.js';
import { exhausted } from '../../../shared/health/index.js';
import { unshared, writeQuorum, type ErasureSet, type Pool, type SetChooser } from '../../cluster/index.js';
import type { Drive, DriveInfo } from '../../drive/index.js';
import type { StoreContext } from '../context.js';
import { documentsOf } from '../documents.js';
import { uploadsOfSet } from '../multipart/find-uploads.js';
import { fateOfUpload } from '../multipart/old-upload.js';
import { driveInfos } from './move-plan.js';
import { withPool } from './pool-list.js';

/**
 * A drive keeps spare files, whose space it can use once its disk is full. With this many, a full drive can still store
 * the pool list (`pool.bin`, which records the move) and remove versions.
 */
const SPARE_FILES_MIN = 24;
/** With this much free, a drive's next write creates all its spare files. */
const FREE_MIN = { bytes: 1024 * 1024, inodes: 128 };

export interface Obstacles {
  /** The problems on which the move would fail. */
  readonly stops: string[];
  readonly warnings: string[];
}

/** @param targets how each pool of the new layout finds the set of a key. Throws read-quorum. */
export async function obstaclesIn(
  context: StoreContext,
  sources: readonly Pool[],
  targets: readonly SetChooser[],
): Promise<Obstacles> {
  const sets = sources.flatMap((pool) => pool.sets);
  const found: Obstacles = { stops: (await Promise.all(sets.map(unwritable))).flat(), warnings: [] };
  const counts = { moves: 0, stays: 0, 'stops-move': 0, unreadable: 0 };
  for (const set of sets)
    for await (const upload of uploadsOfSet(context, set)) {
      // An upload whose metadata names its object key can always move, because the key determines its new set.
      if (targetOf(upload.version) !== undefined) continue;
      counts[(await orUndefined(fateOfUpload(context, upload, targets), 'read-quorum')) ?? 'unreadable']++;
    }
  if (counts['stops-move'] > 0)
    found.stops.push(
      `${plural(counts['stops-move'], 'open upload')} that MinIO began cannot move to these erasure sets, because ` +
        'MinIO does not record the key. Let the clients complete or abort them, or wait until they expire: the server ' +
        'checks hourly for uploads that are older than the setting `api stale_uploads_expiry`, which you can lower',
    );
  if (counts.stays > 0)
    found.warnings.push(`${plural(counts.stays, 'open upload')} from before 2021 will stay on the old drives`);
  if (counts.unreadable > 0)
    found.warnings.push(
      `${plural(counts.unreadable, 'open upload')} cannot be read and would stop the move; bring offline drives back, ` +
        'or abort them with `mts rm --incomplete`',
    );
  return found;
}

/** Why drives of a source set cannot be written. A move must store the pool list there, and remove each version. */
async function unwritable(set: ErasureSet): Promise<string[]> {
  const infos = await driveInfos(set, set.drives.filter((drive) => drive?.state === 'online').length);
  const reasons = (await Promise.all(set.drives.map((drive, slot) => refusalOf(drive, infos[slot])))).flat();
  const missing = writeQuorum(set.size - set.defaultParity, set.defaultParity) - (set.size - reasons.length);
  if (missing <= 0) return [];
  return [`Set ${set.setIndex + 1} of pool ${set.poolIndex + 1} cannot record the move: ${reasons.join('; ')}`];
}

async function refusalOf(drive: Drive | undefined, info: DriveInfo | undefined): Promise<string[]> {
  if (drive === undefined || info === undefined)
    return [`${drive?.endpoint ?? 'a drive'} is offline, so bring it back`];
  const { refusesWrites, totalBytes, freeBytes, totalInodes, freeInodes } = info;
  if (refusesWrites !== undefined && refusesWrites !== 'full') return [`${drive.endpoint} must be made writable`];
  const lacksBytes = totalBytes > 0 && freeBytes < FREE_MIN.bytes;
  const lacksInodes = totalInodes > 0 && freeInodes < FREE_MIN.inodes;
  if (!(lacksBytes || lacksInodes) || (await hasSpareFiles(drive))) return [];
  const amount = lacksBytes ? formatSize(FREE_MIN.bytes) : `${FREE_MIN.inodes} inodes`;
  return [`the disk of ${drive.endpoint} is full, so free ${amount} there`];
}

async function hasSpareFiles(drive: Drive): Promise<boolean> {
  return ((await orUndefined(drive.listDir(SYSTEM_VOLUME, 'mts/spare'))) ?? []).length >= SPARE_FILES_MIN;
}

/**
 * Makes nearly full drives create their spare files, which any write does. Other programs then cannot take the space
 * that the move needs. Throws what a write throws.
 */
export async function reserveSpace(context: StoreContext, sources: readonly Pool[]): Promise<void> {
  for (const pool of sources)
    for (const set of pool.sets) {
      const needs = (await driveInfos(set)).map(async (info, slot) => {
        const drive = set.drives[slot];
        if (drive === undefined || info === undefined) return false;
        const usedInodes = info.totalInodes - info.freeInodes;
        const isFull = exhausted({ ...info, usedInodes }, true) !== undefined || info.freeBytes < 64 * FREE_MIN.bytes;
        return isFull && !(await hasSpareFiles(drive));
      });
      if (!(await Promise.all(needs)).includes(true)) continue;
      const pathOf = (number: number): string => `mts/resize-check-${number}`;
      let number = 0;
      while (pool.setIndexOf(pathOf(number)) !== set.setIndex) number++;
      const [documents, guard] = [documentsOf(withPool(context, pool)), unshared('nothing reads this document')];
      await documents.write(pathOf(number), Uint8Array.of(0), guard);
      await documents.remove(pathOf(number), guard);
    }
}
