/** The transfer of one version to another server. It knows no rules and records no status. */
export { checksumOf, describeStored, openOutgoing, type OutgoingObject } from './outgoing.js';
export { sendObject } from './send-object.js';
export { deleteVersion, sendDeleteMarker } from './send-deletion.js';
export { deleteNullVersion } from './null-version.js';
export { inspectVersion } from './inspect.js';
