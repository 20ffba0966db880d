/**
 * xl.meta between bytes and versions: an entry keeps header and record encoded, so that a drive can insert, compare and
 * remove versions without decoding what is in them.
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
  /** 0 for what is not an object. */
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
  /** The encoded header (msgpack array): equal on all drives for the same version (see signature), so comparing bytes compares versions. */
  readonly headerBytes: Uint8Array;
  /** The encoded record (msgpack map). It differs between drives only in the shard index and the order of its maps. */
  readonly record: Uint8Array;
}

export interface XlMeta {
  /** Newest first, as xl.meta sorts them. */
  readonly versions: readonly XlVersionEntry[];
  /** Version id -> shard stream (bitrot frames included). */
  readonly inline: ReadonlyMap<string, Uint8Array>;
}
