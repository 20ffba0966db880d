/** The decision about a version that only the drives which missed its removal still have. */
import type { DanglingAction, DanglingVersion } from '../repair/heal-options.js';

/** Has the heal remove the version. The caller knows that exactly its holders missed what happened to the object. */
export const removeStale = ({ result }: DanglingVersion): Promise<DanglingAction> =>
  Promise.resolve({ ...result, isStale: true });
