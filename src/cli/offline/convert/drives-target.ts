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
  SEVERAL_MAX,
  type ObjectInfo,
  type ObjectStore,
  type Store,
  type VersionInfo,
  type VersionSource,
} from '../../../engine/store/index.js';
import { counted, type OnBytes } from '../content/counted.js';
import type { SourceStore } from './open-drives.js';
import {
  ALREADY_CONFIGURED,
  occupied,
  sizeOf,
  type ConvertTarget,
  type KeyTarget,
  type SettingNote,
} from './target.js';

/**
 * The size limit of a batch, a group of versions of one key that are imported in one transaction. The shards of small
 * versions, which are stored inline in xl.meta, stay in memory until the batch commits.
 */
const BATCH_BYTES_MAX = 32 * 1024 * 1024;

export function drivesTarget(source: SourceStore, target: Store): ConvertTarget {
  return {
    passCount: 1,
    beginBucket: (bucket, settings) => importBucket(target, bucket, settings),
    endBucket: () => Promise.resolve(),
    key: (bucket, _, versions) => openKey({ source, target, bucket }, versions),
  };
}

/**
 * Creates the bucket with its settings. An import replaces all settings at once, so a bucket that already has any on
 * the target is left unchanged, and a note is returned for each setting that differs.
 */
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

interface Stores {
  readonly source: SourceStore;
  readonly target: Store;
  readonly bucket: string;
}

/** `Stores`, plus readers for the versions of one key: `from` reads the source, and `copies` reads the target. */
interface KeyStores extends Stores {
  readonly from: Pick<ObjectStore, 'open'>;
  readonly copies: Pick<ObjectStore, 'stat' | 'open'>;
}

/** @param versions newest first */
async function openKey(stores: Stores, versions: readonly VersionInfo[]): Promise<KeyTarget> {
  const { source, target, bucket } = stores;
  const key = versions[0]?.key ?? '';
  if (versions.length <= 1) return new KeyImport({ ...stores, from: source, copies: target }, []);
  try {
    const held = new Set((await target.keyVersions(bucket, key)).map(({ header }) => header.versionId));
    const from = (await source.readHistory?.(bucket, key)) ?? source;
    const copies = held.size === 0 ? target : await target.readHistory(bucket, key);
    const missing = versions.filter(({ versionId }) => !held.has(versionId));
    return new KeyImport({ ...stores, from, copies }, missing);
  } catch (error) {
    if (!isStorageError(error)) throw error;
    // Fall back to copying without batches. If the error persists, each version fails with it and is reported
    // separately.
    return new KeyImport({ ...stores, from: source, copies: target }, []);
  }
}

/**
 * Imports the versions of one key that the target lacks. It uses batches, because each transaction rewrites the xl.meta
 * that lists all versions of the key.
 */
class KeyImport implements KeyTarget {
  readonly #imported = new Set<VersionInfo>();
  /** The most versions in the next batch. It halves when a batch fails, until the version at fault is alone. */
  #batchLimit = SEVERAL_MAX;

  /** @param missing the versions that the target is known to lack and that no batch has taken yet, newest first */
  constructor(
    private readonly stores: KeyStores,
    private readonly missing: VersionInfo[],
  ) {}

  async take(version: VersionInfo, onBytes: OnBytes): ReturnType<KeyTarget['take']> {
    if (this.missing.at(-1) === version) await this.#importBatch();
    const isFound = !this.#imported.has(version) && (await takeVersion(version, this.stores, onBytes));
    return { isFound, differences: [] };
  }

  /**
   * Imports the oldest missing versions in one batch. After a failure, it retries with half as many. If the batch would
   * have fewer than two versions, the oldest version is only removed from `missing`, and `take` copies it alone.
   */
  async #importBatch(): Promise<void> {
    for (let batch = this.#nextBatch(); batch.length > 1; batch = this.#nextBatch()) {
      try {
        await this.stores.target.importVersions(batch.map((version) => sourceOf(version, this.stores)));
      } catch (error) {
        if (!isStorageError(error) || error.code === 'aborted') throw error;
        this.#batchLimit = Math.floor(batch.length / 2);
        continue;
      }
      for (const version of batch) this.#imported.add(version);
      this.missing.length -= batch.length;
      this.#batchLimit = Math.min(2 * this.#batchLimit, SEVERAL_MAX);
      return;
    }
    this.missing.pop();
    this.#batchLimit = Math.max(this.#batchLimit, 2);
  }

  #nextBatch(): VersionInfo[] {
    let bytes = 0;
    const oldest = this.missing.slice(-this.#batchLimit).reverse();
    return oldest.filter((version) => (bytes += sizeOf(version)) <= BATCH_BYTES_MAX);
  }
}

/**
 * Imports one version, unless the target already has it with the same metadata. In that case, it compares the data,
 * throws if that differs, and returns true.
 */
async function takeVersion(version: VersionInfo, stores: KeyStores, onBytes: OnBytes): Promise<boolean> {
  const { from, copies, target, bucket } = stores;
  const found = await findCopy(copies, bucket, version);
  if (found !== undefined && version.kind === 'delete-marker') return true;
  if (typeof found !== 'object' || version.kind === 'delete-marker' || !hasSameMetadata(found, version)) {
    await target.importVersion(sourceOf(version, stores, onBytes));
    return false;
  }
  const all = { start: 0, length: version.size };
  const written = counted(exportVersion(from, bucket, version).read(all), onBytes);
  if ((await digestOf(exportVersion(copies, bucket, found).read(all))) !== (await digestOf(written)))
    throw new StorageError('checksum-mismatch', 'the data read back from the target does not match the data written');
  return true;
}

/** Throws if the version's data is not on the source's drives. */
function sourceOf(version: VersionInfo, { source, from, bucket }: KeyStores, onBytes?: OnBytes): VersionSource {
  const stored = exportVersion(from, bucket, version);
  if (version.kind === 'delete-marker') return stored;
  requireOnDrives(version);
  const read: VersionSource['read'] = onBytes ? (range) => counted(stored.read(range), onBytes) : stored.read;
  return withEtagCheck({ ...stored, version, read }, source);
}

/**
 * Makes the last read throw, so that the import fails before its commit, if the bytes do not match the ETag. A mismatch
 * is accepted if the source's shards agree with their parity. The check relies on the import reading each range once,
 * in order.
 */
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

/**
 * The target's copy of a version: `'marker'` for a delete marker, undefined if there is none. Throws
 * precondition-failed if the target has a different version under the same key and version ID.
 */
async function findCopy(
  target: Pick<ObjectStore, 'stat'>,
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
