/**
 * One object version in memory, whichever MinIO release wrote it. The metadata of every release decodes into these
 * types, and only the current format (xl.meta 1.3) is encoded from them.
 */

import type { FileHashAlgorithm } from '../hash/index.js';

/** The ID of the null version (written without versioning) in all layers above the codec. */
export const NULL_VERSION_ID = 'null';

export interface ErasureLayout {
  /** Shards that hold data (k). */
  readonly dataShards: number;
  /** Shards that hold parity (m). */
  readonly parityShards: number;
  /** The number of object bytes that are erasure-coded as one block: 1 MiB since 2021, 10 MiB before. */
  readonly blockSizeBytes: number;
  /** `distribution[i]` is the 1-based index of the shard that the i-th drive of the set holds. */
  readonly distribution: readonly number[];
}

export interface ObjectPart {
  readonly number: number;
  /** Stored bytes (after compression and encryption). */
  readonly size: number;
  /**
   * Size before compression and encryption; -1 if the writer did not know it. It is wrongly 0 in objects of 2017 that a
   * MinIO release of 2025 has healed.
   */
  readonly actualSize: number;
  /** Only in objects and unfinished uploads that old MinIO releases wrote. */
  readonly etag?: string;
  /** S2 index of a compressed part, kept as it is. */
  readonly index?: Uint8Array;
  /**
   * The hash of this drive's whole part file (2016 to 2019); later releases put a hash before each block instead. Only
   * a drive's own metadata says how to verify its file, because another drive may have the part in the other form.
   */
  readonly fileHash?: FileHash;
}

/** Whole-file bitrot protection of one part file. */
export interface FileHash {
  readonly algorithm: FileHashAlgorithm;
  readonly hash: Uint8Array;
}

export interface ObjectVersion {
  readonly kind: 'object';
  /** UUID in lower case, or NULL_VERSION_ID. */
  readonly versionId: string;
  readonly modTimeNs: bigint;
  /** Stored size: the sum of the parts' sizes. */
  readonly size: number;
  /** UUID of the directory that holds the part files; set for inline versions too, where no such directory exists. */
  readonly dataDir: string;
  readonly erasure: ErasureLayout;
  readonly parts: readonly ObjectPart[];
  /** S3 metadata as stored: `etag`, `content-type`, `X-Amz-Meta-Foo` ... Match names case-insensitively. */
  readonly metaUser: ReadonlyMap<string, string>;
  /** MinIO's internal metadata as stored, unknown keys included. Match names case-insensitively. */
  readonly metaSys: ReadonlyMap<string, Uint8Array>;
  /** The release date, in Unix seconds, of the MinIO release that wrote this version's metadata, if recorded. */
  readonly writtenBy?: number;
}

export interface DeleteMarker {
  readonly kind: 'delete-marker';
  readonly versionId: string;
  readonly modTimeNs: bigint;
  readonly metaSys: ReadonlyMap<string, Uint8Array>;
  /** A free version: a hidden marker that only tells the scanner to delete data from a remote tier. */
  readonly isFree: boolean;
  readonly writtenBy?: number;
}

export type Version = ObjectVersion | DeleteMarker;

/** The system volume, which holds all of MinIO's internal data on a drive. */
export const SYSTEM_VOLUME = '.minio.sys';
