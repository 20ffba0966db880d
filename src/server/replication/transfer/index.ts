/** The transfer of one version to another server. It knows no rules and records no status. */
export type { Destination, Outcome } from './destination.js';
export { evenParts, openOutgoing, type OutgoingObject } from './outgoing.js';
export { sendObject } from './send-object.js';
export { deleteVersion, sendDeleteMarker, writeDeleteMarker } from './send-deletion.js';
export { deleteNullVersion } from './null-version.js';
export { inspectVersion } from './inspect.js';
