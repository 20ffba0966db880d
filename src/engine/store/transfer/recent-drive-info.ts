/**
 * Briefly caches the free space that each drive reports, so that overwrites and the moves of small versions between
 * pools need not query every drive each time.
 */
import type { Clock } from '../../../shared/base/index.js';
import type { Drive, DriveInfo } from '../../drive/index.js';

/**
 * How long a report is reused. A pool is chosen only if it has some space to spare, and small versions cannot use up
 * that margin in so short a time.
 */
const AGE_MAX_MS = 250;

export function recentDriveInfo(clock: Clock, ageMaxMs = AGE_MAX_MS): (drive: Drive) => Promise<DriveInfo> {
  const recent = new WeakMap<Drive, { readonly atMs: number; readonly info: Promise<DriveInfo> }>();
  return (drive) => {
    const atMs = clock.monotonicMs();
    const known = recent.get(drive);
    if (known !== undefined && atMs - known.atMs < ageMaxMs) return known.info;
    const info = drive.info();
    recent.set(drive, { atMs, info });
    return info;
  };
}
