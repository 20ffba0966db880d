/**
 * A hold is a temporary policy that denies everything. It is attached to a user while their permissions change, if a
 * state in between could grant too much.
 */
import { createHash } from 'node:crypto';
import { nameSet, SECTION_NAMES, type Declared } from '../types.js';

export const HOLD_POLICY = 'mts-apply-in-progress';

/** True for the hold policy, and for the results of `markOf`. */
export const isHoldPolicy = (name: string): boolean => /^mts-apply-in-progress(?:-[\da-f]{16})?$/.test(name);

/**
 * The name of a marker policy that shows which provisioning file has put a hold on a user. Applying a file can put a
 * hold on a user whom the file does not declare, such as a former member of one of its groups. That user also gets the
 * marker policy, so that applying the same file again after an interruption recognizes the hold as its own. The name is
 * computed only from the names of the file's entries, so it reveals no secret.
 */
export function markOf(declared: Declared): string {
  const names = SECTION_NAMES.map((section) => nameSet(declared[section].keys()));
  return `${HOLD_POLICY}-${createHash('sha256').update(JSON.stringify(names)).digest('hex').slice(0, 16)}`;
}
