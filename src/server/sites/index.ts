/**
 * sites: site replication with mts and MinIO peers, over MinIO's admin protocol. One site, the primary, owns identities and
 * buckets, and the others copy it. Temporary credentials travel by a durable outbox, and objects by bucket replication.
 * Only the recorder is loaded on a deployment that has no peers.
 */
export { SiteError } from './errors.js';
export { SiteRecorder, type BucketRequest, type SiteCalls } from './recorder.js';
export { Sites, type SiteApi } from './sites.js';
export type { Setting } from './buckets/settings.js';
export type { SiteContext } from './context.js';
export type { PreparedJoin } from './membership.js';
export const loadJoinParts = () => import('./join-parts.js');
