/**
 * format: codecs for everything stored on a drive. It does no I/O. Decoders accept what any MinIO release wrote and
 * reject other input with a StorageError of code metadata-corrupt. Encoders write what RELEASE.2025-10-15 writes, byte
 * for byte.
 */
export { unframeShard } from './bitrot.js';
export {
  decodeBucketMetadata,
  encodeBucketMetadata,
  type BucketDocument,
  type BucketDocumentName,
  type BucketMetadata,
} from './bucket-metadata.js';
export * from './checksum-record.js';
export {
  decodeFormatJson,
  encodeFormatJson,
  encodeXl1,
  generationName,
  OFFLINE_DRIVE_ID,
  withDriveId,
  type FormatAlgorithm,
  type FormatJson,
} from './format-json.js';
export { decodeFsJson, type FsJson } from './fs-json.js';
export * from './healing-tracker.js';
export * from './object-path.js';
export { decodePartMeta, encodePartMeta, type PartMeta } from './part-meta.js';
export {
  decodePoolBin,
  decommissionRecord,
  encodeDecommission,
  encodePoolBin,
  isDecommissioning,
  isEntryOf,
  NO_DECOMMISSION,
  type DecommissionRecord,
  type PoolState,
} from './pool-bin.js';
export * from './rebalance-bin.js';
export * from './upload-target.js';
export { decodeUploadsJson } from './uploads-json.js';
export {
  decodeUsageJson,
  encodeUsageJson,
  sizeRange,
  versionRange,
  type BucketUsage,
  type TierUsage,
} from './usage-json.js';
export { isUuid, uuidBytes, uuidText, versionIdBytes, versionIdText } from './uuid.js';
export { decodeResyncBin, encodeResyncBin, resyncPath, type ResyncRecord } from './resync-bin.js';
export { listsSites, SITE_REPLICATION_PATH } from './site-replication.js';
export { msToNs, NS_PER_SECOND, nsToMs, nsToRfc3339, ZERO_TIME_NS, rfc3339ToNs } from './time.js';
export * from './model.js';
export { encodeTierConfig, parseTierConfig, type Tier, type TierRemote } from './tier-config.js';
export { decodeXlJson } from './xl-json.js';
export { briefOf, entryInBrief, isBrief, readBrief, type BriefObject } from './xl-meta/brief.js';
export { decodeVersion } from './xl-meta/decode-record.js';
export { encodeVersion, isWrittenByMts, signatureOfVersion, withLegacyMetadata } from './xl-meta/encode-record.js';
export {
  excerptOf,
  hasManyVersions,
  parseExcerpt,
  withNewestVersions,
  type VersionSelection,
  type XlExcerpt,
} from './xl-meta/excerpt.js';
export {
  parseXlMeta,
  parseXlMetaIndex,
  serializeXlMeta,
  versionCountOf,
  versionHeadersOf,
  xlMetaFileVersion,
  xlMetaIndexLength,
} from './xl-meta/file.js';
export { compareHeaders } from './xl-meta/header.js';
export { encodeOldFolder } from './xl-meta/old-folder.js';
export { findName, INLINE_DATA_KEY, isPurged } from './xl-meta/meta-sys.js';
export { LEGACY_DATA_DIR } from './xl-meta/legacy-record.js';
export {
  entryDataDir,
  entryIdentity,
  entryPartCount,
  entryShardIndex,
  withShardIndex,
} from './xl-meta/record-members.js';
export {
  hasMarkedNullVersion,
  hasSupersededMark,
  mayBeSuperseded,
  withoutSupersededMark,
  withSupersededMark,
} from './xl-meta/superseded.js';
export { revisionOf, supersedes, withRevision, type Revision } from './xl-meta/revision.js';
export * from './xl-meta/tiered.js';
export { restoreState, tierChecksum, transitioned, withoutRestoredCopy, withRestore } from './xl-meta/tier-changes.js';
export * from './xl-meta/types.js';
export { SpliceableMeta } from './xl-meta/splice.js';
export { changeVersions, insertVersion, isHidden, removeVersion } from './xl-meta/versions.js';
export * from './maintenance.js';
