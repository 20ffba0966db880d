/**
 * Access to the records of versions (their entries in xl.meta) for replication, including deleted versions that clients
 * no longer see.
 *
 * A free version is a hidden record of data on a tier that awaits deletion.
 */
import { assert, inSlices, isStorageError, orUndefined } from '../../../shared/base/index.js';
import { mayBeSuperseded, type XlVersionEntry, type Version } from '../../../shared/format/index.js';
import type { Held } from '../../cluster/index.js';
import { poolsToList, locate, objectRef, tracked, type ObjectRef, type StoreContext } from '../context.js';
import { listKeys, type KeyPage } from '../list/list.js';
import { keyVersions } from '../commit/key-versions.js';
import { removeFrom, replaceWithMarker } from '../commit/remove-from.js';
import { KeyBatches, type Waiting } from '../commit/key-batches.js';
import { takesSeveral, VERSIONS_PER_TURN } from '../commit/several.js';
import { otherVersion } from '../read/other-versions.js';
import { writeRecords, type RecordUpdate } from '../repair/write-in-place.js';
import { isOnlyPool } from '../transfer/only-pool.js';
import { passMarkDown } from '../write/superseded.js';
import { rewriteVersion } from '../write/update-metadata.js';

/** Returns the version's new record, 'remove', or undefined for no change. */
type RecordChange = (current: Version | undefined) => Version | 'remove' | undefined;

interface Update {
  readonly ref: ObjectRef & { readonly versionId: string };
  readonly change: RecordChange;
}

type WaitingUpdate = Waiting<Update, void>;

export interface VersionRecords {
  /** The key's versions in all pools, newest first, without free versions. Throws read-quorum. */
  ofKey(bucket: string, key: string): Promise<readonly XlVersionEntry[]>;
  /** One version, of any pool. Throws read-quorum. */
  find(bucket: string, key: string, versionId: string): Promise<Version | undefined>;
  /** The keys after `after`, in order. Throws read-quorum. */
  list(
    bucket: string,
    page: { readonly prefix: string; readonly after: string; readonly limit: number },
  ): Promise<KeyPage>;
  /**
   * Replaces a version's record under the object's lock, without checking S3 Object Lock (retention and legal hold). If
   * the version does not exist, the only record that `change` may return is a delete marker. Concurrent updates of a
   * key share a transaction; `change` can then be called twice, and its last result is stored.
   */
  update(bucket: string, key: string, versionId: string, change: RecordChange): Promise<void>;
}

export function versionRecords(context: StoreContext): VersionRecords {
  return {
    ofKey: (bucket, key) => keyVersions(context, objectRef(bucket, key)),
    find: async (bucket, key, versionId) =>
      (await locate(context, objectRef(bucket, key, versionId), { inline: false }))?.version,
    list: async (bucket, page) => tracked(context, listKeys(await poolsToList(context, bucket), bucket, page)),
    update: (bucket, key, versionId, change) => {
      const ref = { ...objectRef(bucket, key, versionId), versionId };
      return updates.run(context, ref, { ref, change });
    },
  };
}

const updates = new KeyBatches<Update, void>({ alone: updateOne, together: updateTogether });

async function updateOne(context: StoreContext, { ref, change }: Update, lock: Held): Promise<void> {
  const { versionId } = ref;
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
    await rewriteVersion(context, { ref, found, lock }, next);
  }
}

/**
 * Applies together the removals, and the updates that keep the kind of their version (object or delete marker). Returns
 * the updates that are left for `updateOne`.
 */
async function updateTogether(
  context: StoreContext,
  ref: ObjectRef,
  batch: readonly WaitingUpdate[],
  lock: Held,
): Promise<readonly WaitingUpdate[]> {
  const options = { inline: true, withAllData: true, isForChange: true };
  const lookup = await orUndefined(locate(context, { ...ref, versionId: undefined }, options), 'read-quorum');
  // With several pools, use `updateOne`, because a change must also remove the version's copy in another pool.
  if (lookup === undefined || !(await isOnlyPool(context, ref, lookup.set))) return batch;
  if (!(await takesSeveral(lookup.queried.drives))) return batch;
  const [rewritten, removed] = [[] as RecordUpdate[], [] as string[]];
  const [shared, alone] = [[] as WaitingUpdate[], [] as WaitingUpdate[]];
  const seen = new Set<string>();
  for await (const waiting of inSlices(batch, VERSIONS_PER_TURN)) {
    const {
      ref: { versionId },
      change,
    } = waiting.change;
    const found = seen.has(versionId) ? 'unclear' : otherVersion(lookup, versionId);
    seen.add(versionId);
    if (typeof found === 'string' || mayBeSuperseded(found.version)) {
      alone.push(waiting);
      continue;
    }
    try {
      const next = change(found.version);
      const changesKind = typeof next === 'object' && next.kind !== found.version.kind;
      (changesKind ? alone : shared).push(waiting);
      if (next === 'remove') removed.push(versionId);
      else if (next !== undefined && !changesKind) rewritten.push({ found, next });
    } catch (error) {
      waiting.reject(error);
    }
  }
  try {
    await writeRecords(context, { ref, lock }, rewritten);
  } catch (error) {
    // Without a write quorum, pass all updates to `updateOne`, which heals the drives that lack a version and retries.
    if (!isStorageError(error, 'write-quorum')) throw error;
    return [...shared, ...alone];
  }
  await removeFrom(context, ref, lookup.queried, removed, lock);
  for (const { resolve } of shared) resolve();
  return alone;
}
