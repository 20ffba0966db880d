/**
 * s3: the S3 protocol on top of the store: signatures, router, documents, errors, one handler per operation. It turns HTTP
 * requests into calls of the store; it knows no drives, listens on no port and keeps no state but a cache of signing keys
 * and the counts of what it served. Doors beside it use its signature check and its table of errors.
 */
export { AuthorizationContext } from './access/context.js';
export type { RequestDetails } from './access/request-keys.js';
export { createAuthenticator, type SignedRequest } from './signature/authenticator.js';
export { corsHeaders, isPreflight } from './answer/cors.js';
export { createS3Handler } from './door.js';
export type { SettingsContext, TakeDocument } from './handlers/bucket-document.js';
export { TAKE_DOCUMENT } from './handlers/documents.js';
export { listensForEvents } from './handlers/notification.js';
export { wholePolicy } from './handlers/policy.js';
export { OwnRequests, type Credentials } from './signature/own-requests.js';
export { S3Error, toS3Error } from './errors.js';
export { decodeComponent, encodePath, parseQuery, parseTarget, type Query } from './request/query.js';
export { DOCUMENT_BYTES_MAX } from './request/document-body.js';
export type { Identity } from './request/request.js';
export { reasonOf } from './sts/service.js';
export {
  endedTraffic,
  FIRST_BYTE_BOUNDS_SECONDS,
  sumTraffic,
  Traffic,
  type OperationCounts,
  type TrafficReport,
} from './traffic.js';
