/**
 * sites: site replication with mts and MinIO peers, over MinIO's admin protocol. One site, the primary, owns identities
 * and buckets, and the others copy it. Temporary credentials are sent from a durable queue (the outbox), and objects by
 * bucket replication. A deployment without peers does not load `service.ts`, and thus most of this module.
 */
export { SiteError } from './errors.js';
export { SiteRecorder, type BucketRequest, type SiteCalls } from './recorder.js';
export { Sites, type SiteApi } from './sites.js';
export type { Setting } from './buckets/settings.js';
export type { SiteContext } from './context.js';
export type { PreparedJoin } from './membership.js';
export const loadJoinParts = () => import('./join-parts.js');
