/** Drives with an overdue read. Readers prefer other drives, and wait for these only if they must. */
import type { Drive } from '../../drive/index.js';

/** The number of overdue responses per drive. */
const owed = new WeakMap<Drive, number>();

export function isLate(drive: Drive | undefined): boolean {
  return drive !== undefined && owed.has(drive);
}

/** Counts the drive as late until `answer` settles. */
export function markLate(drive: Drive, answer: Promise<unknown>): void {
  owed.set(drive, (owed.get(drive) ?? 0) + 1);
  const settled = (): void => {
    const left = (owed.get(drive) ?? 0) - 1;
    if (left > 0) owed.set(drive, left);
    else owed.delete(drive);
  };
  answer.then(settled, settled);
}
