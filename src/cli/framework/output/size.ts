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
