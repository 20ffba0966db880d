/** Access to the records of versions for replication, including deleted versions that clients no longer see. */
import { assert } from '../../../shared/base/index.js';
import type { XlVersionEntry, Version } from '../../../shared/format/index.js';
import { poolsToList, locate, lockName, objectRef, tracked, withLock, type StoreContext } from '../context.js';
import { listKeys, type KeyPage } from '../list/list.js';
import { keyVersions } from '../commit/key-versions.js';
import { removeFrom, replaceWithMarker } from '../commit/remove-from.js';
import { passMarkDown } from '../write/superseded.js';
import { rewriteVersion } from '../write/update-metadata.js';

export interface VersionRecords {
  /** Of all pools, newest first, without free versions. Throws read-quorum. */
  ofKey(bucket: string, key: string): Promise<readonly XlVersionEntry[]>;
  /** The keys after `after`, in order. Throws read-quorum. */
  list(
    bucket: string,
    page: { readonly prefix: string; readonly after: string; readonly limit: number },
  ): Promise<KeyPage>;
  /**
   * Replaces a version's record under the object's lock, without checking its object lock. `change` returns the new
   * record, 'remove', or undefined for no change. Only a delete marker can take the place of a missing version.
   */
  update(
    bucket: string,
    key: string,
    versionId: string,
    change: (current: Version | undefined) => Version | 'remove' | undefined,
  ): Promise<void>;
}

export function versionRecords(context: StoreContext): VersionRecords {
  return {
    ofKey: (bucket, key) => keyVersions(context, objectRef(bucket, key)),
    list: async (bucket, page) => tracked(context, listKeys(await poolsToList(context, bucket), bucket, page)),
    update(bucket, key, versionId, change) {
      const ref = objectRef(bucket, key, versionId);
      return withLock(context, lockName(ref), async (lock) => {
        const found = await locate(context, ref, { inline: true, isForChange: true });
        const next = change(found?.version);
        if (next === undefined) return;
        if (found !== undefined && (next === 'remove' || next.kind !== found.version.kind))
          await passMarkDown(context, { ref, lock }, found);
        if (next === 'remove') {
          if (found !== undefined) await removeFrom(context, ref, found.queried, versionId, lock);
        } else if (next.kind === 'delete-marker') {
          await replaceWithMarker(context, ref, found, next, lock);
        } else {
          assert(found?.version.kind === 'object', 'only an object version takes the metadata of one');
          await rewriteVersion(context, { ref, found, lock }, found.version, next);
        }
      });
    },
  };
}
