/** The heal action for a stale version: one that was deleted, but is still on the drives that missed the deletion. */
import type { DanglingAction, DanglingVersion } from '../repair/heal-options.js';

/** Tells the heal to remove the version. The caller must know that the drives which hold it missed its deletion. */
export const removeStale = ({ result }: DanglingVersion): Promise<DanglingAction> =>
  Promise.resolve({ ...result, isStale: true });
