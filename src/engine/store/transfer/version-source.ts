/**
 * The source from which a version is copied: its complete xl.meta record and its stored bytes, still encrypted and
 * compressed.
 */
import { StorageError } from '../../../shared/base/index.js';
import type { Version } from '../../../shared/format/index.js';
import type { ByteRange, ObjectStore, VersionInfo } from '../types.js';

export interface VersionSource<V extends Version = Version> {
  readonly bucket: string;
  readonly key: string;
  readonly version: V;
  /**
   * The stored bytes of a range. It can be called any number of times; each buffer is valid until the next one is
   * requested.
   */
  readonly read: (range: ByteRange) => AsyncIterable<Uint8Array>;
}

/**
 * A version from `stat` or `listVersions` as the source of a transfer. It holds no lock and nothing to close. Reads are
 * verified against the bitrot hashes and come from the tier if the data is there. They throw what `open` throws, and
 * precondition-failed if the version was overwritten.
 */
export function exportVersion<V extends VersionInfo>(
  store: Pick<ObjectStore, 'open'>,
  bucket: string,
  version: V,
  signal?: AbortSignal,
): VersionSource<V> {
  const { key, versionId } = version;
  async function* read(range: ByteRange): AsyncGenerator<Uint8Array, void> {
    if (version.kind !== 'object' || range.length === 0) return;
    const readsAll = range.start === 0 && range.length === version.size;
    const opened = await store.open(bucket, key, { versionId, readsAll, ...(signal && { signal }) });
    try {
      if (!isSameVersion(opened.info, version)) throw overwrittenError({ bucket, key, version });
      yield* opened.read(range);
    } finally {
      opened.close();
    }
  }
  return { bucket, key, version, read };
}

/** True if both records describe the same write. Their metadata and location may differ. */
export function isSameVersion(a: Version, b: Version): boolean {
  const sizeOf = (version: Version): number => (version.kind === 'object' ? version.size : -1);
  return a.versionId === b.versionId && a.modTimeNs === b.modTimeNs && sizeOf(a) === sizeOf(b);
}

export function overwrittenError({ bucket, key, version }: Omit<VersionSource, 'read'>): StorageError {
  const { versionId } = version;
  const message = `Version ${versionId} of ${bucket}/${key} was overwritten or deleted while it was being copied`;
  return new StorageError('precondition-failed', message, { bucket, key, versionId });
}
