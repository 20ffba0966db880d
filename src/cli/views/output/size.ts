/** Byte counts as mc shows them. */
import { sizeAndUnit } from '../../../shared/base/index.js';

export { formatPreciseSize, formatSize } from '../../../shared/base/index.js';

/** Right-aligned in six columns, with no space before the unit: ` 19MiB`. */
export function formatListingSize(bytes: number): string {
  return formatTightSize(bytes).padStart(6);
}

/** `19MiB`: for `du`. */
export function formatTightSize(bytes: number): string {
  return sizeAndUnit(bytes).join('');
}

/** A fraction as a bar: `█████░░░`. */
export function bar(fraction: number, width: number): string {
  const full = Math.round(Math.min(1, Math.max(0, fraction)) * width);
  return '█'.repeat(full) + '░'.repeat(Math.max(0, width - full));
}
