/**
 * replication: the source side of bucket replication. The store marks each change PENDING in the commit that makes it,
 * so the versions themselves are the durable backlog. This module keeps remote targets and rules, and sends the
 * changes. The sending code and the S3 client are loaded when the first bucket needs them.
 */
export type { BucketReplication, NewTarget } from './configuration.js';
export { ReplicationError } from './errors.js';
export { keyPages } from './pending.js';
export { TargetProxy, type ProxiedOperation, type TargetCopy } from './proxy.js';
export { Replication, type PendingVersion, type ReplicationOptions } from './replication.js';
export type { ResyncRequest, ResyncStatus } from './resync.js';
export { TRANSFER_WAIT_MS } from './senders.js';
export { senderName, TargetClients } from './target-clients.js';
export type * from './status.js';
export { targetName, type RemoteTarget } from './targets.js';
/** Loads the code that transfers one version to another server. */
export const loadTransfer = () => import('./transfer/index.js');
export type { OutgoingObject } from './transfer/index.js';
