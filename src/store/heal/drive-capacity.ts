/** Checks whether a drive can hold as much as the other drives of its set. */
import { formatSize } from '../../base/index.js';
import type { ErasureSet } from '../../cluster/index.js';
import type { Drive, DriveInfo } from '../../drive/index.js';
import { outcomeOf } from '../outcomes.js';

export interface DriveCapacity {
  readonly hasBytes: number;
  readonly hasFiles: number;
  /** The lowest usage among the other drives, whose file systems may also hold unrelated files. 0 if unknown. */
  readonly needsBytes: number;
  readonly needsFiles: number;
}

/** undefined if the drive does not report its capacity. */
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
  const { usedBytes, freeBytes, totalInodes } = own.value;
  return {
    hasBytes: usedBytes + freeBytes,
    hasFiles: totalInodes,
    needsBytes: least((info) => info.usedBytes),
    needsFiles: least((info) => info.totalInodes - info.freeInodes),
  };
}

/** Why a drive is too small, and the remedy; undefined if there is no sign that it is. */
export function tooSmall(drive: Drive, room: DriveCapacity): string | undefined {
  const { hasBytes, needsBytes, hasFiles, needsFiles } = room;
  const what = `drive ${drive.endpoint} is too small for its set`;
  if (needsBytes > hasBytes)
    return (
      `${what}: it has ${formatSize(hasBytes)} and needs ${formatSize(needsBytes)} to match the other drives; ` +
      'replace it with a larger drive'
    );
  // File systems that allocate inodes dynamically report 0.
  if (hasFiles > 0 && needsFiles > hasFiles)
    return (
      `${what}: it has ${hasFiles} inodes and needs ${needsFiles} to match the other drives; recreate its file ` +
      'system with more inodes'
    );
  return undefined;
}

/** Like `tooSmall`, for a drive that ran out of space during its rebuild. */
export function fullTooSoon(drive: Drive, room: DriveCapacity): string {
  const { hasBytes, needsBytes } = room;
  return (
    tooSmall(drive, room) ??
    `drive ${drive.endpoint} ran out of space during healing: it has ${formatSize(hasBytes)}, and the other ` +
      `drives of its set hold ${formatSize(needsBytes)}; delete unrelated files from it, or replace it with a ` +
      'larger drive'
  );
}
