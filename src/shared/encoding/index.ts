/**
 * encoding: the data formats that both the server and the client use: XML, JSON, zip archives, AWS event-stream framing,
 * JWTs and the payload encryption of MinIO's admin API. It does no I/O and knows no particular document.
 */
export * from './json/index.js';
export * from './xml/index.js';
export * from './zip/index.js';
export { eventMessage, readEventMessages } from './event-stream.js';
export { decodeJwt, signJwt, verifyJwt, type JwtClaims } from './jwt.js';
export { payloadKeysOf } from './payload-keys.js';
export { openChunks, sealChunks, sealPayload, UnsealError, unsealPayload, type SealKind } from './sealed-payload.js';
