/**
 * tiers: the remote tiers of a deployment. This module has their configuration, in MinIO's format, and accesses their
 * buckets with the S3 client. The storage engine (`engine/store/tier/`) decides what is written to a tier and what is
 * deleted from it.
 */
export { clusterTiers, type ClusterTiers } from './cluster-tiers.js';
export { TierError } from './errors.js';
export { TIER_READ_BOUNDS_SECONDS, TierReadCounter, type TierReadCounts } from './read-counts.js';
export { RemoteTiers, type TierOptions } from './remote-tiers.js';
export const loadRecallJob = () => import('./recall-job.js');
export type { RecallParams } from './recall-job.js';
