/** Copies versions to drives, preserving their IDs, times, parts, metadata and ETags. */
import { digestOf, isStorageError, orUndefined, StorageError } from '../../../shared/base/index.js';
import type { BucketSettings } from '../../../shared/bucket/index.js';
import { isTransformed } from '../../../engine/content/index.js';
import { findName } from '../../../shared/format/index.js';
import {
  EtagCheck,
  etagOf,
  exportVersion,
  requireOnDrives,
  type ObjectInfo,
  type Store,
  type VersionInfo,
  type VersionSource,
} from '../../../engine/store/index.js';
import { counted, type OnBytes } from '../content/counted.js';
import type { SourceStore } from './open-drives.js';
import { ALREADY_CONFIGURED, occupied, type ConvertTarget, type SettingNote } from './target.js';

export function drivesTarget(source: SourceStore, target: Store): ConvertTarget {
  return {
    passCount: 1,
    beginBucket: (bucket, settings) => importBucket(target, bucket, settings),
    endBucket: () => Promise.resolve(),
    key: (bucket) => ({
      take: async (version, onBytes) => ({
        isFound: await takeVersion(version, { source, target, bucket, onBytes }),
        differences: [],
      }),
    }),
  };
}

/** An import replaces all settings at once, so a bucket that has any is left unchanged. */
async function importBucket(target: Store, bucket: string, settings: BucketSettings): Promise<SettingNote[]> {
  const there = await orUndefined(target.bucketSettings(bucket), 'bucket-not-found');
  if (there === undefined || there.documents.size === 0) {
    await target.importBucket(bucket, settings);
    return [];
  }
  return [...settings.documents]
    .filter(([document, bytes]) => Buffer.compare(bytes, there.documents.get(document) ?? new Uint8Array()) !== 0)
    .map(([document]) => ({ bucket, document, reason: ALREADY_CONFIGURED }));
}

interface Work {
  readonly source: SourceStore;
  readonly target: Store;
  readonly bucket: string;
  readonly onBytes: OnBytes;
}

/** Returns true if the version already existed. */
async function takeVersion(version: VersionInfo, { source, target, bucket, onBytes }: Work): Promise<boolean> {
  const stored = exportVersion(source, bucket, version);
  const exported: VersionSource = { ...stored, read: (range) => counted(stored.read(range), onBytes) };
  const found = await findCopy(target, bucket, version);
  if (version.kind === 'delete-marker') {
    if (found === undefined) await target.importVersion(exported);
    return found !== undefined;
  }
  if (found === undefined || found === 'marker' || !hasSameMetadata(found, version)) {
    requireOnDrives(version);
    await target.importVersion(withEtagCheck({ ...exported, version }, source));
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
      if (isLast && !check.matches() && (await source.isConsistent?.(bucket, key, version.versionId)) !== true)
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

function hasSameMetadata(found: ObjectInfo, wanted: ObjectInfo): boolean {
  return (
    found.metaUser.size === wanted.metaUser.size &&
    [...wanted.metaUser].every(([name, value]) => findName(found.metaUser, name.toLowerCase()) === value)
  );
}

/** The target's copy of a version. Throws precondition-failed if another write has the same key and version ID. */
async function findCopy(
  target: Store,
  bucket: string,
  version: VersionInfo,
): Promise<ObjectInfo | 'marker' | undefined> {
  const { key, versionId, modTimeNs } = version;
  try {
    const found = await target.stat(bucket, key, { versionId });
    if (version.kind === 'object' && found.modTimeNs === modTimeNs && found.size === version.size) return found;
  } catch (error) {
    if (isStorageError(error, 'object-not-found', 'version-not-found')) return undefined;
    if (!isStorageError(error, 'delete-marker')) throw error;
    if (version.kind === 'delete-marker' && error.modTimeNs === modTimeNs) return 'marker';
  }
  throw occupied({ bucket, key });
}
