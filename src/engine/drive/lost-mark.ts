/**
 * A lost version is one with too few shards to be read. Each drive gets a small file for it, called its mark. Healing
 * may move a lost version out of its bucket, so the version's absence does not show that a client has deleted it. To
 * record such a deletion, the drive renames the mark when it prepares to delete the version for a client.
 */
import { createHash } from 'node:crypto';

import type { ChangedName } from './drive.js';

/** The directory of the marks, relative to the system volume (`.minio.sys`). */
export const LOST_MARKS = 'mts/lost';

/** The mark's path in the system volume, before and after the deletion. */
export function lostMarkOf(
  { volume, path }: ChangedName,
  versionId: string,
): { readonly lost: string; readonly deleted: string } {
  const lost = `${LOST_MARKS}/${createHash('sha256').update(`${volume}/${path}\0${versionId}`).digest('hex')}`;
  return { lost, deleted: `${lost}.deleted` };
}
