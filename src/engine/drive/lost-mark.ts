/**
 * The files with which each drive marks a lost version (one with too few shards to be read). Healing may move a lost
 * version out of its bucket, so its absence does not show that a client has deleted it. The drive therefore renames the
 * mark when it prepares a client's deletion of that version.
 */
import { createHash } from 'node:crypto';

import type { ChangedName } from './drive.js';

/** In the system volume. */
export const LOST_MARKS = 'mts/lost';

/** The mark's path in the system volume, before and after the deletion. */
export function lostMarkOf(
  { volume, path }: ChangedName,
  versionId: string,
): { readonly lost: string; readonly deleted: string } {
  const lost = `${LOST_MARKS}/${createHash('sha256').update(`${volume}/${path}\0${versionId}`).digest('hex')}`;
  return { lost, deleted: `${lost}.deleted` };
}
