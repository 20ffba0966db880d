/**
 * How long the shard reads of each drive take at present. If a read is late, another shard is requested instead, but
 * only from a drive that is faster.
 */
import { getOrInsert } from '../../../shared/base/index.js';
import type { Drive } from '../../drive/index.js';

interface Reads {
  /** The reads in progress, oldest first. */
  readonly running: Set<{ readonly startedMs: number }>;
  lastMs: number;
  lastEndMs: number;
}

const drives = new WeakMap<Drive, Reads>();

export function trackRead(drive: Drive, read: Promise<unknown>): void {
  const reads = getOrInsert(drives, drive, (): Reads => ({ running: new Set(), lastMs: 0, lastEndMs: 0 }));
  const entry = { startedMs: performance.now() };
  const end = (): void => {
    reads.running.delete(entry);
    reads.lastEndMs = performance.now();
    reads.lastMs = reads.lastEndMs - entry.startedMs;
  };
  reads.running.add(entry);
  read.then(end, end);
}

/**
 * How long a new read would probably take. This is the larger of two times: the age of the drive's oldest running read,
 * and the duration of its last read minus the time since that read ended. Zero for a drive that has been idle.
 */
export function readDelayMs(drive: Drive): number {
  const reads = drives.get(drive);
  if (reads === undefined) return 0;
  const nowMs = performance.now();
  const [oldest] = reads.running;
  return Math.max(nowMs - (oldest?.startedMs ?? nowMs), reads.lastMs - (nowMs - reads.lastEndMs));
}

export const runningReadCount = (drive: Drive): number => drives.get(drive)?.running.size ?? 0;
