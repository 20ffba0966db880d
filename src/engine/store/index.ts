/**
 * store: bucket and object operations on the drives of a deployment. It knows no HTTP and emits no events.
 * docs/internals/architecture.md lists its parts, in the order in which they may import each other.
 */
export * from './heal/types.js';
export * from './repair/types.js';
export * from './scan/types.js';
export { Documents } from './documents.js';
export { FsStore } from './fs/fs-store.js';
export { findFsDrive, fsFormatOf, openFsStore, type FsDrive } from './fs/open.js';
export { readPoolList } from './pools/pool-list.js';
export { PoolError, type PlannedSet, type PoolMoves, type Pools, type PoolStatus } from './pools/types.js';
export { readOnlyStore } from './read-only.js';
export { createStore, type Expired, type Store, type StoreOptions } from './store.js';
export * from './salvage/index.js';
export type { StoredVersion } from './read/drive-shard.js';
export { EtagCheck, etagOf } from './read/etag-check.js';
export { heldStripes, salvagedRanges } from './read/held-stripes.js';
export { areStripesProven, checkStripe } from './read/parity.js';
export type { DocumentLoss, LostDocuments } from './losses/lost-documents.js';
export { lostCopyError, requireOnDrives, describeTier } from './read/tiers.js';
export type { RecordedChange } from './write/change-recorder.js';
export { walkSet, type WalkedKey } from './list/walk-set.js';
export type { ScanHook } from './scan/hooks.js';
export { countDrive } from './space/one-drive.js';
export { exportVersion, type VersionSource } from './transfer/version-source.js';
export { SEVERAL_MAX } from './commit/several.js';
export { DEFAULT_SPEEDS, type Speeds } from './speeds.js';
export * from './types.js';
export type { TierActivity, TierEvent, TransitionCount } from './tier/types.js';
export type { QuotaLedger, QuotaLedgers } from './buckets/quota.js';
export type { HealNotices } from './context.js';
export { DROPPED_PREFIX } from './repair/quarantine-entry.js';
