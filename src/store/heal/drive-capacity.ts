/** Whether a drive has room for what it should hold: as much as the other drives of its set do. */
import { formatSize } from '../../base/index.js';
import type { ErasureSet } from '../../cluster/index.js';
import type { Drive, DriveInfo } from '../../drive/index.js';
import { outcomeOf } from '../outcomes.js';

export interface DriveCapacity {
  readonly hasBytes: number;
  readonly freeBytes: number;
  readonly hasFiles: number;
  readonly freeFiles: number;
  /** What the other drives hold, the least of them: their file systems may have files of others as well. 0 where none can tell. */
  readonly needsBytes: number;
  readonly needsFiles: number;
}

/** undefined where the drive does not say. */
export async function capacityOf(set: ErasureSet, drive: Drive): Promise<DriveCapacity | undefined> {
  const own = await outcomeOf(drive.info());
  if (!own.ok) return undefined;
  const others = await Promise.all(
    set.drives
      .filter((other): other is Drive => other?.state === 'online' && other !== drive && !set.isHealing(other))
      .map((other) => outcomeOf(other.info())),
  );
  const infos = others.flatMap((info) => (info.ok ? [info.value] : []));
  const least = (of: (info: DriveInfo) => number): number => (infos.length === 0 ? 0 : Math.min(...infos.map(of)));
  const { usedBytes, freeBytes, totalInodes, freeInodes } = own.value;
  return {
    hasBytes: usedBytes + freeBytes,
    freeBytes,
    hasFiles: totalInodes,
    freeFiles: freeInodes,
    needsBytes: least((info) => info.usedBytes),
    needsFiles: least((info) => info.totalInodes - info.freeInodes),
  };
}

/** Why a drive cannot hold what it should, and what to do; undefined where nothing says that it cannot. */
export function tooSmall(drive: Drive, room: DriveCapacity): string | undefined {
  const { hasBytes, needsBytes, hasFiles, needsFiles } = room;
  const what = `drive ${drive.endpoint} is too small for its set`;
  if (needsBytes > hasBytes)
    return (
      `${what}: it has ${formatSize(hasBytes)} and needs ${formatSize(needsBytes)} to match the other drives; ` +
      'replace it with a larger drive'
    );
  // File systems that make inodes as they need them say 0.
  if (hasFiles > 0 && needsFiles > hasFiles)
    return (
      `${what}: it has ${hasFiles} inodes and needs ${needsFiles} to match the other drives; recreate its file ` +
      'system with more inodes'
    );
  return undefined;
}

/** The same of a drive that is full before it has everything. */
export function fullTooSoon(drive: Drive, room: DriveCapacity): string {
  const { hasBytes, needsBytes } = room;
  return (
    tooSmall(drive, room) ??
    `drive ${drive.endpoint} ran out of space during healing: it has ${formatSize(hasBytes)}, and the other ` +
      `drives of its set hold ${formatSize(needsBytes)}; delete unrelated files from it, or replace it with a ` +
      'larger drive'
  );
}
