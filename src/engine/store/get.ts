/** GetObject and HeadObject: the version that the drives agree on, and its bytes. */
import { isStorageError, orUndefined, StorageError } from '../../shared/base/index.js';
import type { ErasureSet } from '../cluster/index.js';
import { LEGACY_DATA_DIR, tierOf, type ObjectVersion } from '../../shared/format/index.js';
import { locate, objectRef, requireLocated, type ObjectRef, type StoreContext } from './context.js';
import { objectInfo } from './object-info.js';
import { notFoundError } from './quorum.js';
import { identityOf } from './same-version.js';
import type { ByteRange, ObjectInfo, ObjectStore, OpenedObject, OpenOptions } from './types.js';
import { checkRange } from './read/block-plan.js';
import type { StoredVersion } from './read/drive-shard.js';
import { storedVersionOf } from './read/identify-shards.js';
import { decodeInline } from './read/inline-reader.js';
import { otherVersion } from './read/other-versions.js';
import type { FoundVersion } from './read/read-version.js';
import { StripeReader } from './read/stripe-reader.js';
import { tierReader } from './read/tier-reader.js';
import { lostCopyError, describeTier } from './read/tiers.js';
import { isOnlyPool } from './transfer/only-pool.js';

/** The most attempts to open a version that is being overwritten concurrently. */
const OPEN_TRIES_MAX = 50;

/** Throws object-not-found, version-not-found, delete-marker, read-quorum. */
export async function statObject(
  context: StoreContext,
  bucket: string,
  key: string,
  options: { readonly versionId?: string },
): Promise<ObjectInfo> {
  const ref = objectRef(bucket, key, options.versionId);
  return objectInfo(ref, await requireLocated(context, ref, { inline: false }));
}

/**
 * Looks up a version as `statObject` does, with the same errors, and opens it for reading. The opened object stays
 * readable if it is overwritten or deleted meanwhile.
 *
 * @param known the result of a lookup with `inline: true`, if the caller has already made one
 */
export async function openObject(
  context: StoreContext,
  bucket: string,
  key: string,
  options: OpenOptions,
  known?: FoundVersion,
): Promise<OpenedObject> {
  const ref = objectRef(bucket, key, options.versionId);
  const startedMs = performance.now();
  let found = known ?? (await requireLocated(context, ref, { inline: true }));
  const lookupMs = performance.now() - startedMs;
  // In the legacy format, each drive's record has only the hash of that drive's part file, so query all drives.
  if (isLegacy(found)) found = await requireLocated(context, ref, { inline: true, queryAll: true });
  for (let tries = 1; ; tries++) {
    const info = objectInfo(ref, found);
    if (describeTier(info) !== undefined) return openOnTier(context, found.set, ref, info, options.signal);
    const stored = await storedVersionOf(found, info, ref.bucket, ref.path);
    const opened =
      openInline(context, found.set, stored, info, options.signal) ??
      (await openStriped(context, found.set, stored, info, options, lookupMs));
    if (opened !== undefined) return opened;
    // Shards are missing or corrupted on the queried drives, or the version was just replaced: query all drives.
    const next = await locate(context, ref, { inline: true, queryAll: true });
    if (next === undefined) throw notFoundError(ref);
    const isSame = identityOf(next.entry) === identityOf(found.entry);
    if ((isSame && tries > 1) || tries === OPEN_TRIES_MAX) {
      // The shards cannot be read. If they are only a copy that was restored from a tier, read from the tier instead.
      if (tierOf(info) !== undefined) return openOnTier(context, found.set, ref, info, options.signal);
      throw unreadable(ref, info);
    }
    found = next;
  }
}

/**
 * `stat` and `open` for many versions of one key, from one read of its history. They do not see later changes of those
 * versions. Other keys and versions are looked up as usual.
 */
export async function readHistory(
  context: StoreContext,
  bucket: string,
  key: string,
): Promise<Pick<ObjectStore, 'stat' | 'open'>> {
  const ref = objectRef(bucket, key);
  const options = { inline: true, queryAll: true, withAllData: true };
  const latest = await orUndefined(locate(context, ref, options), 'read-quorum');
  const lookup = latest && (await isOnlyPool(context, ref, latest.set)) ? latest : undefined;
  const known = (inBucket: string, ofKey: string, versionId: string | undefined): FoundVersion | undefined => {
    if (lookup === undefined || inBucket !== bucket || ofKey !== key || versionId === undefined) return undefined;
    const found = otherVersion(lookup, versionId);
    return typeof found === 'string' ? undefined : found;
  };
  return {
    async stat(inBucket, ofKey, { versionId }) {
      const found = known(inBucket, ofKey, versionId);
      if (found !== undefined) return objectInfo({ ...ref, versionId }, found);
      return statObject(context, inBucket, ofKey, versionId === undefined ? {} : { versionId });
    },
    open: (inBucket, ofKey, open) => openObject(context, inBucket, ofKey, open, known(inBucket, ofKey, open.versionId)),
  };
}

/** Opens an object whose metadata is on the drives and whose data is on a tier. */
function openOnTier(
  { tiers, notices }: StoreContext,
  set: ErasureSet,
  { bucket, path }: ObjectRef,
  info: ObjectInfo,
  signal: AbortSignal | undefined,
): OpenedObject {
  const read = tiers && tierReader(tiers, info, signal);
  async function* reporting(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void> {
    try {
      yield* chunks;
    } catch (error) {
      if (isStorageError(error, 'tier-data-lost')) notices.damaged(set, bucket, path, 'deep');
      throw error;
    }
  }
  return {
    info,
    read: (range = { start: 0, length: info.size }) => {
      checkRange(info.size, range);
      if (read === undefined) throw lostCopyError(info) ?? new Error('assertion failed: its data is on a tier');
      return reporting(read(range));
    },
    close: () => undefined,
  };
}

function isLegacy({ version }: FoundVersion): boolean {
  return version.kind === 'object' && version.dataDir === LEGACY_DATA_DIR;
}

function unreadable({ bucket, key }: ObjectRef, { versionId, erasure }: ObjectVersion): StorageError {
  return new StorageError(
    'read-quorum',
    `Fewer than ${erasure.dataShards} drives have intact data for ${bucket}/${key}`,
    {
      bucket,
      key,
      versionId,
    },
  );
}

/** Decodes the object from the inline data already received; undefined if that is not enough. */
function openInline(
  context: StoreContext,
  set: ErasureSet,
  stored: StoredVersion,
  info: ObjectInfo,
  signal: AbortSignal | undefined,
): OpenedObject | undefined {
  const body = decodeInline(stored, () => context.notices.damaged(set, stored.volume, stored.path, 'normal'));
  if (body === undefined) return undefined;
  return {
    info,
    read: (range) => readInline(body, range ?? { start: 0, length: body.length }, signal),
    close: () => undefined,
  };
}

// eslint-disable-next-line @typescript-eslint/require-await -- an async generator like that of larger objects
async function* readInline(
  body: Uint8Array,
  { start, length }: ByteRange,
  signal: AbortSignal | undefined,
): AsyncGenerator<Uint8Array, void> {
  checkRange(body.length, { start, length });
  if (signal?.aborted === true) throw new StorageError('aborted', 'The client disconnected');
  if (length > 0) yield body.subarray(start, start + length);
}

async function openStriped(
  context: StoreContext,
  set: ErasureSet,
  stored: StoredVersion,
  info: ObjectInfo,
  { signal, readsAll = false }: OpenOptions,
  lookupMs: number,
): Promise<OpenedObject | undefined> {
  const reader = new StripeReader(stored, context.dataLatency, {
    onDamage: (scan) => context.notices.damaged(set, stored.volume, stored.path, scan),
    set,
    lookupMs,
  });
  try {
    await reader.check(readsAll);
  } catch (error) {
    reader.close();
    if (error instanceof StorageError && error.code === 'read-quorum') return undefined;
    throw error;
  }
  return {
    info,
    read: (range) => reader.read(range ?? { start: 0, length: info.size }, signal),
    close: () => reader.close(),
  };
}
