/** Copies versions to drives, preserving their IDs, times, parts, metadata and ETags. */
import { isStorageError, StorageError } from '../../base/index.js';
import { isTransformed } from '../../content/index.js';
import { findName } from '../../format/index.js';
import {
  EtagCheck,
  etagOf,
  exportVersion,
  requireOnDrives,
  type ObjectInfo,
  type Store,
  type VersionInfo,
  type VersionSource,
} from '../../store/index.js';
import { digestOf } from './digest.js';
import type { SourceStore } from './open-drives.js';
import type { ConvertTarget } from './target.js';

export function drivesTarget(source: SourceStore, target: Store): ConvertTarget {
  return {
    async beginBucket(bucket, settings) {
      await target.importBucket(bucket, settings);
      return [];
    },
    endBucket: () => Promise.resolve(),
    key: (bucket) => ({
      take: async (version) => ({
        isFound: await takeVersion(version, { source, target, bucket }),
        differences: [],
      }),
    }),
  };
}

interface Work {
  readonly source: SourceStore;
  readonly target: Store;
  readonly bucket: string;
}

/** Returns true if the version already existed. */
async function takeVersion(version: VersionInfo, { source, target, bucket }: Work): Promise<boolean> {
  const { key, versionId } = version;
  if (version.kind === 'delete-marker') {
    const isThere = await hasMarker(target, bucket, version);
    if (!isThere) await target.importVersion(exportVersion(source, bucket, version));
    return isThere;
  }
  const exported = exportVersion(source, bucket, version);
  const found = await target.stat(bucket, key, { versionId }).catch(ifMissing);
  if (found === undefined || !sameObject(found, version)) {
    requireOnDrives(version);
    await target.importVersion(withEtagCheck(exported, source));
    return false;
  }
  const all = { start: 0, length: version.size };
  if ((await digestOf(exportVersion(target, bucket, found).read(all))) !== (await digestOf(exported.read(all))))
    throw new StorageError('checksum-mismatch', 'the data read back from the target does not match the data written');
  return true;
}

/** Fails the import before its commit if the bytes do not match the ETag. An import reads each range once, in order. */
function withEtagCheck(exported: VersionSource<ObjectInfo>, source: SourceStore): VersionSource<ObjectInfo> {
  const { bucket, key, version } = exported;
  const check = checkOf(version);
  return {
    ...exported,
    async *read(range) {
      if (range.length === 0) return;
      for await (const chunk of exported.read(range)) {
        check.update(chunk);
        yield chunk;
      }
      const isLast = range.start + range.length === version.size;
      if (isLast && !check.isFine() && (await source.isConsistent?.(bucket, key, version.versionId)) !== true)
        throw new StorageError('checksum-mismatch', 'the source data does not match its ETag');
    },
  };
}

/** Encrypted or compressed objects are copied as stored, so their ETag cannot be checked. */
function checkOf(version: ObjectInfo): EtagCheck {
  return new EtagCheck(isTransformed(version) ? '' : etagOf(version), {
    version,
    size: version.size,
    parts: version.parts,
  });
}

function sameObject(found: ObjectInfo, wanted: ObjectInfo): boolean {
  const isSame =
    found.modTimeNs === wanted.modTimeNs && found.size === wanted.size && found.metaUser.size === wanted.metaUser.size;
  return (
    isSame && [...wanted.metaUser].every(([name, value]) => findName(found.metaUser, name.toLowerCase()) === value)
  );
}

async function hasMarker(target: Store, bucket: string, { key, versionId, modTimeNs }: VersionInfo): Promise<boolean> {
  try {
    await target.stat(bucket, key, { versionId });
    return false;
  } catch (error) {
    if (isStorageError(error, 'delete-marker')) return error.modTimeNs === modTimeNs;
    if (isStorageError(error, 'object-not-found', 'version-not-found')) return false;
    throw error;
  }
}

function ifMissing(error: unknown): undefined {
  if (isStorageError(error, 'object-not-found', 'version-not-found', 'delete-marker')) return undefined;
  throw error;
}
