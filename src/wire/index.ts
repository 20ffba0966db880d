/**
 * wire: encodings that both the server and the client use: AWS event-stream framing and the payload encryption of
 * MinIO's admin API. It does no I/O.
 */
export { eventMessage, readEventMessages } from './event-stream.js';
export { openChunks, sealChunks, sealPayload, UnsealError, unsealPayload, type SealKind } from './sealed-payload.js';
