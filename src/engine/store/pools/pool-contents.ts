/** Everything in an erasure set that a decommission has to move. */
import { sum, unlessStorageError } from '../../../shared/base/index.js';
import type { ErasureSet } from '../../cluster/index.js';
import { SYSTEM_VOLUME, decodeVersion, type Version, type XlVersionEntry } from '../../../shared/format/index.js';
import type { StoreContext } from '../context.js';
import { WITHOUT_OBJECTS, isListingCache } from '../repair/system-prefixes.js';
import { keysOfSet, type SetKey } from '../list/set-keys.js';
import type { WalkRange } from '../list/walk-set.js';
import { directoriesIn } from '../multipart/find-uploads.js';
import { storedBytes } from '../transfer/move-key.js';
import { POOL_LIST_PATH, REBALANCE_PATH } from './pool-list.js';

/** Directories below `.minio.sys` that belong to a drive or a pool, or that are moved in another way. */
const NOT_WALKED = [...WITHOUT_OBJECTS, POOL_LIST_PATH, REBALANCE_PATH];

/**
 * The key ranges to move: each bucket, and the set's directories below `.minio.sys` except `NOT_WALKED`. Throws
 * read-quorum.
 */
export async function rangesToMove(
  context: StoreContext,
  set: ErasureSet,
  buckets: readonly string[],
): Promise<WalkRange[]> {
  const [top, own] = await Promise.all([directoriesIn(context, set, ''), directoriesIn(context, set, 'mts')]);
  const prefixes = [...top.filter((name) => name !== 'mts'), ...own.map((name) => `mts/${name}`)];
  return [
    ...prefixes.filter((name) => !NOT_WALKED.includes(name)).map((prefix) => ({ bucket: SYSTEM_VOLUME, prefix })),
    ...buckets.map((bucket) => ({ bucket })),
  ];
}

/** False for the caches that MinIO keeps in each set and rebuilds by itself, and for the paths in `NOT_WALKED`. */
export function isToBeMoved(bucket: string, key: string): boolean {
  if (bucket !== SYSTEM_VOLUME) return true;
  if (isListingCache(bucket, key) || /^buckets\/(.*\/)?\.usage-cache\.bin(\.bkp)?$/.test(key)) return false;
  return !NOT_WALKED.some((name) => key === name || key.startsWith(`${name}/`));
}

/**
 * Yields the keys in `ranges` that are to be moved, even those that only one drive has. Drives that are offline or
 * being rebuilt are not listed. Throws read-quorum.
 */
export async function* keysToMove(
  set: ErasureSet,
  ranges: readonly WalkRange[],
): AsyncGenerator<SetKey & { readonly bucket: string }, void> {
  for (const { bucket, prefix = '' } of ranges) {
    const drives = set.drives.flatMap((drive) => (drive?.state === 'online' && !set.isHealing(drive) ? [drive] : []));
    const options = { prefix, from: '', drives };
    for await (const key of keysOfSet(set, bucket, options)) if (isToBeMoved(bucket, key.key)) yield { ...key, bucket };
  }
}

/** Decodes the versions, and skips those whose metadata is corrupted. */
export function decodedVersions(versions: readonly XlVersionEntry[]): Version[] {
  return versions.flatMap((entry) => unlessStorageError(() => decodeVersion(entry), 'metadata-corrupt') ?? []);
}

/** The stored bytes of a key's versions. */
export function listedBytes(versions: readonly XlVersionEntry[]): number {
  return sum(decodedVersions(versions).map(storedBytes));
}
