/**
 * sites: site replication with mts and MinIO peers, over MinIO's admin protocol. Each change of an identity or a bucket
 * is recorded in a durable outbox and delivered until every peer has it; healing compares the sites. Objects travel by
 * bucket replication. Only the recorder is loaded on a deployment that has no peers.
 */
export { SiteError } from './errors.js';
export { SiteRecorder } from './recorder.js';
export type { SiteService } from './service.js';
export { Sites } from './sites.js';
export type { SettingType } from './buckets/settings.js';
export type { SiteContext } from './context.js';
export type { PreparedJoin } from './membership.js';
export const loadJoinParts = () => import('./join-parts.js');
