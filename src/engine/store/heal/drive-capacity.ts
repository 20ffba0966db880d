/** Checks whether a drive can hold as much as the other drives of its set. */
import { formatSize } from '../../../shared/base/index.js';
import type { ErasureSet } from '../../cluster/index.js';
import type { Drive, DriveInfo } from '../../drive/index.js';
import { outcomeOf } from '../outcomes.js';

export interface DriveCapacity {
  readonly totalBytes: number;
  readonly totalInodes: number;
  /** The lowest usage among the other drives, whose file systems may also hold unrelated files. 0 if unknown. */
  readonly requiredBytes: number;
  readonly requiredInodes: number;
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
    totalBytes: usedBytes + freeBytes,
    totalInodes,
    requiredBytes: least((info) => info.usedBytes),
    requiredInodes: least((info) => info.totalInodes - info.freeInodes),
  };
}

/** Why a drive is too small, and the remedy; undefined if there is no sign that it is. */
export function describeTooSmall(drive: Drive, capacity: DriveCapacity): string | undefined {
  const { totalBytes, requiredBytes, totalInodes, requiredInodes } = capacity;
  const what = `drive ${drive.endpoint} is too small for its set`;
  if (requiredBytes > totalBytes)
    return (
      `${what}: it has ${formatSize(totalBytes)} and needs ${formatSize(requiredBytes)} to match the other drives; ` +
      'replace it with a larger drive'
    );
  // File systems that allocate inodes dynamically report 0.
  if (totalInodes > 0 && requiredInodes > totalInodes)
    return (
      `${what}: it has ${totalInodes} inodes and needs ${requiredInodes} to match the other drives; recreate its file ` +
      'system with more inodes'
    );
  return undefined;
}

/** Like `describeTooSmall`, for a drive that ran out of space during its rebuild. */
export function describeOutOfSpace(drive: Drive, capacity: DriveCapacity): string {
  const { totalBytes, requiredBytes } = capacity;
  return (
    describeTooSmall(drive, capacity) ??
    `drive ${drive.endpoint} ran out of space during healing: it has ${formatSize(totalBytes)}, and the other ` +
      `drives of its set hold ${formatSize(requiredBytes)}; delete unrelated files from it, or replace it with a ` +
      'larger drive'
  );
}
