/**
 * wire: encodings that both the server and the client use: AWS event-stream framing, JWTs and the payload
 * encryption of MinIO's admin API. It does no I/O.
 */
export { eventMessage, readEventMessages } from './event-stream.js';
export { decodeJwt, signJwt, verifyJwt, type JwtClaims } from './jwt.js';
export { openChunks, sealChunks, sealPayload, UnsealError, unsealPayload, type SealKind } from './sealed-payload.js';
