/**
 * store: bucket and object operations on the drives of a deployment. It knows no HTTP and emits no events.
 *
 *     read/       version resolution, and decoding from any k intact shards
 *     write/      puts, deletes and metadata updates (shards first, then one transaction); crash recovery
 *     list/       listings, in client order and in drive order
 *     buckets/    bucket directories and configuration; quotas and other checks before a write
 *     multipart/  multipart uploads
 *     transfer/   copies of a version with all of its metadata and its stored bytes
 *     replication/  the replication state of versions, written with each change
 *     pools/      the pool list, decommission and rebalance
 *     heal/       healing of missing and corrupted shards
 *     losses/     the list of versions that no heal can bring back
 *     scan/       the scanner and its visitors
 *     space/      the count of the disk space, and the removal of unused files
 *     tier/       transitions, restores and the deletion of remote data
 *     fs/         read-only access to drives without erasure coding
 *     salvage/    recovery from drives without a quorum
 *
 * Quorum decisions are pure functions in quorum.ts; store.ts opens the parts in order.
 */
export * from './heal/types.js';
export { FsStore } from './fs/fs-store.js';
export { findFsDrive, fsFormatOf, openFsStore, type FsDrive } from './fs/open.js';
export { readPoolList } from './pools/pool-list.js';
export { PoolError, type PlannedSet, type PoolMoves, type Pools, type PoolStatus } from './pools/types.js';
export { readOnlyStore } from './read-only.js';
export { createStore, type Expired, type Store } from './store.js';
export * from './salvage/index.js';
export type { StoredVersion } from './read/drive-shard.js';
export { EtagCheck, etagOf } from './read/etag-check.js';
export { heldStripes, salvagedRanges } from './read/held-stripes.js';
export { areStripesProven, checkStripe } from './read/parity.js';
export { lostCopyError, requireOnDrives, describeTier } from './read/tiers.js';
export type { RecordedChange } from './replication/change-recorder.js';
export { walkSet, type WalkedKey } from './list/walk-set.js';
export type { ScanHook } from './scan/hooks.js';
export { countDrive } from './space/one-drive.js';
export { exportVersion, type VersionSource } from './transfer/version-source.js';
export { DEFAULT_SPEEDS, type Speeds } from './speeds.js';
export * from './types.js';
export type { TierActivity, TierEvent, TransitionCount } from './tier/types.js';
export type { QuotaLedger, QuotaLedgers } from './buckets/quota.js';
export type { HealNotices } from './context.js';
