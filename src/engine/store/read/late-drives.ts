/** Drives with an overdue read. Readers prefer other drives, and wait for these only if they must. */
import type { Drive } from '../../drive/index.js';

/** The number of overdue responses per drive. */
const outstanding = new WeakMap<Drive, number>();

export function isLate(drive: Drive | undefined): boolean {
  return drive !== undefined && outstanding.has(drive);
}

/** Counts the drive as late until `response` settles. */
export function markLate(drive: Drive, response: Promise<unknown>): void {
  outstanding.set(drive, (outstanding.get(drive) ?? 0) + 1);
  const settled = (): void => {
    const left = (outstanding.get(drive) ?? 0) - 1;
    if (left > 0) outstanding.set(drive, left);
    else outstanding.delete(drive);
  };
  response.then(settled, settled);
}
