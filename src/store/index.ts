/**
 * store: what happens to buckets and objects on the drives of a deployment. It knows no HTTP and emits no events.
 *
 * read/       which version a set holds, and its bytes from any k good shards
 * write/      put, delete, changes of metadata: shards, then one transaction; what a crash left half done
 * list/       keys in order, as clients see them and as drives have them
 * buckets/    folders and settings of buckets, and what is asked of a bucket before anything is taken into it
 * multipart/  uploads in parts
 * heal/       what drives lack or have damaged is brought to them
 * scan/       the walk over every object, and who joins it
 * fs/         drives without erasure coding, read only
 * salvage/    what can be saved from drives without a quorum
 *
 * Quorum decisions are pure functions in quorum.ts; store.ts opens the parts in order.
 */
export { inOrder } from './in-order.js';
export { isBucketName, isNewBucketName } from './buckets/bucket-name.js';
export * from './heal/types.js';
export { FsStore } from './fs/fs-store.js';
export { findFsDrive, fsFormatOf, openFsStore, type FsDrive } from './fs/open.js';
export { readPoolList } from './pool-list.js';
export { readOnlyStore } from './read-only.js';
export type { RecoveryReport } from './write/recovery.js';
export { createStore, type Expired, type Store, type StoreOptions } from './store.js';
export * from './salvage/index.js';
export type { StoredVersion } from './read/drive-shard.js';
export { EtagCheck, etagOf } from './read/etag-check.js';
export { heldStripes, salvagedRanges } from './read/held-stripes.js';
export { judgeStripe, judgeStripes } from './read/parity.js';
export { lostCopyError, requireOnDrives, whereOnTier } from './read/tiers.js';
export * from './types.js';
