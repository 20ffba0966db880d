/**
 * replication: the source side of bucket replication. The store marks each change PENDING in the commit that makes it,
 * so the versions themselves are the durable backlog. This module keeps remote targets and rules, and sends the changes.
 * The sending code and the S3 client are loaded when the first bucket needs them.
 */
export type { BucketReplication, NewTarget, ReplicationConfiguration } from './configuration.js';
export { ReplicationError } from './errors.js';
export { Replication } from './replication.js';
export type * from './status.js';
export type { RemoteTarget } from './targets.js';
