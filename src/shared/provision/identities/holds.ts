/** A hold denies everything to a user whose permissions cannot be changed safely while they are in use. */
import { createHash } from 'node:crypto';
import { nameSet, SECTION_NAMES, type Declared } from '../types.js';

export const HOLD_POLICY = 'mts-apply-in-progress';

/** True for the hold policy, and for the results of `markOf`. */
export const isHoldPolicy = (name: string): boolean => /^mts-apply-in-progress(?:-[\da-f]{16})?$/.test(name);

/**
 * A file can also hold a user whom it does not declare, such as a former member of its group. That user gets a second
 * policy, by whose name a later run of the file recognizes its own hold. The name depends on no secret.
 */
export function markOf(declared: Declared): string {
  const names = SECTION_NAMES.map((section) => nameSet(declared[section].keys()));
  return `${HOLD_POLICY}-${createHash('sha256').update(JSON.stringify(names)).digest('hex').slice(0, 16)}`;
}
