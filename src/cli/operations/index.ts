/**
 * The logic of the commands that work against a server: aliases, listings, transfers, mirroring, bucket configuration
 * and cluster status. It reaches S3 servers only through `shared/client` and prints nothing. Large parts are loaded on
 * demand, so that small commands start quickly.
 */
export { defaultConfigDir, SERVICE_ALIAS } from './session/alias-config.js';
export type { LocalService } from './session/local-service.js';
export const loadFailover = () => import('./session/failover.js');
export const loadKnownNodes = () => import('./session/known-nodes.js');
export { contentsOf, emptyBucket, isBucketEmpty, removeEmptiedBucket } from './buckets/empty-bucket.js';
export { FirstLines } from './objects/first-lines.js';
export { isFolderObject, kindOf, list, type Listed, type ListingOptions } from './objects/list.js';
export { chooseVersion } from './objects/choose-version.js';
export { refuseAmbiguousPreset, type LocationUse } from './session/location-guard.js';
export { Session } from './session/session.js';
export { saveRetryFile } from './input/retry-file.js';
export { readSettings } from './input/settings-file.js';
export { parseCutoff, parseEnd, parseRewind, zoneName } from './input/time-arguments.js';
export type { LocalLocation, Location, RemoteLocation } from './transfer/location.js';
export type {
  CopyRun,
  ReadChoice,
  RemovalOptions,
  RemovalResult,
  RunOptions,
  TransferContext,
  TransferListener,
} from './transfer/index.js';
export { TransferTotals, type ActiveFile } from './transfer/totals.js';
export type { MirrorListener, MirrorRunOptions } from './mirror/index.js';
export { PERF_OPS, runPerf, type PerfEndpoint, type PerfOp, type PerfResult, type PerfRow } from './perf/start.js';
/** Uploads, downloads and copies. */
export const loadTransfers = () => import('./transfer/index.js');
export const loadMirror = () => import('./mirror/index.js');
export const loadFilters = () => import('./filter/index.js');
export { selectionBelow, type NamePatterns, type Selection } from './filter/name-filter.js';
export type { SelectionUse } from './filter/selection.js';
export type { NameList } from './filter/name-list.js';
export { PrefixOnlyError, relativeName } from './transfer/location.js';
export const loadDiskUsage = () => import('./objects/disk-usage.js');
export const loadFolderSizes = () => import('./objects/folder-sizes.js');
export type { Folder, FolderEntry, Tally } from './objects/folder-sizes.js';
export type { Usage } from './objects/disk-usage.js';
export const loadProbe = () => import('./session/probe.js');
export const loadFind = () => import('./objects/find.js');
export type { Found } from './objects/find.js';
export { writeFully } from './transfer/sink/block-writer.js';
export { PRIVATE_MODE, writeLocalFile } from './transfer/sink/local-file.js';
export { TargetTree } from './transfer/sink/target-tree.js';
export { temporaryPath } from './transfer/sink/temporary-files.js';
export const loadShare = () => import('./objects/share.js');
export { ShareLinks, timeLeftMs, type ShareLink } from './objects/share-links.js';
export const loadStat = () => import('./objects/stat.js');
export type { ObjectStat } from './objects/stat.js';
/** A bucket's full configuration, for `stat`. Loading this module also loads the AWS SDK. */
export const loadBucketDetails = () => import('./buckets/bucket-details.js');
export type { BucketDetails } from './buckets/bucket-details.js';
export { checkArchivePath, saveArchive } from './cluster/archive-file.js';
export * from '../../shared/bucket/anonymous.js';
export { getBucketPolicy, putBucketPolicy } from './buckets/policy.js';
/** S3 Select queries. */
export const loadSelect = () => import('./objects/select.js');
/** Retention and legal hold. */
export const loadObjectLock = () => import('./object-lock/index.js');
export type * from './object-lock/index.js';
/** Bucket lifecycle rules. */
export const loadLifecycle = () => import('./lifecycle/index.js');
export type * from './lifecycle/index.js';
/** Bucket replication rules. */
export const loadReplicationRules = () => import('./replication/index.js');
export type { ReplicationRule } from './replication/index.js';
/** Tags of buckets and objects. */
export const loadTags = () => import('./objects/tags.js');
export type { Taggable } from './objects/tags.js';
/** The CORS rules of buckets. */
export const loadCors = () => import('./buckets/cors.js');
/** The website configuration of buckets. */
export const loadWebsite = () => import('./buckets/website.js');
/** Bucket notification rules and live event streams. */
export const loadEvents = () => import('./events/index.js');
export type * from './events/index.js';
export const loadUndo = () => import('./objects/undo.js');
/** Remote files over SSH. */
export const loadSsh = () => import('./ssh/index.js');
export type * from './ssh/index.js';
export { completeLocation } from './session/complete-location.js';
/** Cluster status, heal runs, traces, metrics and the dashboard's data. */
export const loadCluster = () => import('./cluster/index.js');
export type * from './cluster/index.js';
export const loadDocumentFile = () => import('./input/document-file.js');
export const loadPolicyFile = () => import('./input/policy-file.js');
/** The `config.json` of old MinIO releases. */
export const loadOldConfig = () => import('./input/old-config.js');
/** Templates and files of batch jobs. */
export const loadBatchFiles = () => import('./batch/index.js');
/** The busiest API calls and drives. */
export const loadTop = () => import('./diagnostics/top.js');
