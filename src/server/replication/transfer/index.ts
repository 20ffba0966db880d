/** Transfers one version to another server. The callers evaluate the replication rules and record the status. */
export { checksumOf, describeStored, openOutgoing, type OutgoingObject } from './outgoing.js';
export { sendObject } from './send-object.js';
export { deleteVersion, sendDeleteMarker } from './send-deletion.js';
export { deleteNullVersion } from './null-version.js';
export { inspectVersion } from './inspect.js';
