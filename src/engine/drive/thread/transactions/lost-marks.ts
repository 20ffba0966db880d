/**
 * Records that a client deletes a lost version (one with too few shards to be read), by renaming the file that marks it
 * as lost. See ../../lost-mark.ts.
 */
import { existsSync } from 'node:fs';

import { SYSTEM_VOLUME } from '../../../../shared/format/index.js';
import { renameSync } from '../../../../shared/platform/index.js';
import { partsOf, type ChangedName, type VersionChange } from '../../drive.js';
import { LOST_MARKS, lostMarkOf } from '../../lost-mark.js';
import type { DriveRoot } from '../files/root.js';

export function markDeleted(root: DriveRoot, name: ChangedName, change: VersionChange): void {
  const system = `${root.path}/${SYSTEM_VOLUME}`;
  for (const one of partsOf(change)) {
    if (one.kind !== 'remove' || one.isDeletion !== true || !existsSync(`${system}/${LOST_MARKS}`)) continue;
    const { lost, deleted } = lostMarkOf(name, one.versionId);
    try {
      renameSync(`${system}/${lost}`, `${system}/${deleted}`);
    } catch {
      // Ignore the error. Either the version is not lost, or this drive is failing and the other drives' marks suffice.
    }
  }
}
