/**
 * A partly decoded xl.meta. Each version is an entry with a header (a short summary) and a record (its full metadata).
 * The record stays encoded, so that a drive can insert, compare and remove versions without decoding it.
 */

/** `legacy`: an object that was converted from the xl.json of a MinIO release before 2020. */
export type XlVersionType = 'object' | 'delete-marker' | 'legacy';

export interface XlVersionHeader {
  /** UUID in lower case, or NULL_VERSION_ID. */
  readonly versionId: string;
  readonly modTimeNs: bigint;
  readonly type: XlVersionType;
  readonly isFreeVersion: boolean;
  readonly usesDataDir: boolean;
  readonly isInline: boolean;
  /** 0 unless `type` is `object`, as is `parityShards`. */
  readonly dataShards: number;
  readonly parityShards: number;
  /**
   * A four-byte hash of the record, equal on all drives for the same version. That of a legacy version can differ,
   * because MinIO includes the hashes of the drive's own part files.
   */
  readonly signature: Uint8Array;
}

export interface XlVersionEntry {
  readonly header: XlVersionHeader;
  /**
   * The encoded header (msgpack array). It is equal on all drives for the same version, so versions can be compared by
   * these bytes. The exception is a legacy version: see `XlVersionHeader.signature`.
   */
  readonly headerBytes: Uint8Array;
  /**
   * The encoded record (msgpack map). It differs between drives only in the shard index, in the order of its maps and,
   * for a legacy version, in the hashes of the part files.
   */
  readonly record: Uint8Array;
}

export interface XlMeta {
  /** Newest first, as xl.meta sorts them. */
  readonly versions: readonly XlVersionEntry[];
  /** The data that is stored inside xl.meta: version ID -> this drive's shard, including its bitrot hashes. */
  readonly inline: ReadonlyMap<string, Uint8Array>;
}
