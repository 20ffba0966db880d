/**
 * Limits a key's number of versions and the size of its xl.meta, because every change rewrites that file, and a heal
 * reads it whole from every drive. The limits are above MinIO's documented maximum of 10,000 versions, which take 170
 * MB with the largest inline shards.
 */
import { StorageError, unlessStorageError } from '../../../../shared/base/index.js';
import { excerptOf, parseExcerpt, versionCountOf } from '../../../../shared/format/index.js';
import type { VersionChange } from '../../drive.js';

const VERSIONS_MAX = 100_000;
const META_MIB_MAX = 256;

/**
 * Throws metadata-full if a change with `isLimited` (a client's write) would add a version to an xl.meta that has
 * reached the limit on versions or size.
 */
export function checkHistoryLimit(current: Uint8Array | undefined, change: VersionChange): void {
  if (current === undefined || change.kind !== 'put' || change.isLimited !== true) return;
  const hasMost = (versionCountOf(current) ?? 0) >= VERSIONS_MAX;
  if (!hasMost && current.length < META_MIB_MAX * 2 ** 20) return;
  const { versionId } = change.entry.header;
  // Do not refuse the put if the file is corrupted, because the put replaces it.
  const meta = unlessStorageError(() => parseExcerpt(excerptOf(current, { versionIds: [versionId] }) ?? current));
  if (meta === undefined || meta.versions.some(({ header }) => header.versionId === versionId)) return;
  const limit = hasMost ? `${VERSIONS_MAX.toLocaleString('en-US')} versions` : `${META_MIB_MAX} MiB of metadata`;
  throw new StorageError('metadata-full', `the key has reached the limit of ${limit}`);
}
