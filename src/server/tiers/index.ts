/**
 * tiers: the remote tiers of a deployment: their configuration in MinIO's format, and their buckets, which are reached
 * with the S3 client. The store decides what is written to and deleted from them (`store/tier/`).
 */
export { clusterTiers, type ClusterTiers } from './cluster-tiers.js';
export { TierError } from './errors.js';
export { TIER_READ_BOUNDS_SECONDS, TierReadCounter, type TierReadCounts } from './read-counts.js';
export { RemoteTiers, type TierOptions } from './remote-tiers.js';
export const loadRecallJob = () => import('./recall-job.js');
export type { RecallParams } from './recall-job.js';
