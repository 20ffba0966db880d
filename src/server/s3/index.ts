/**
 * s3: the S3 API on top of the object store: signatures, routing, documents, errors and one handler per operation. This
 * module does not access drives itself and does not listen on a port. The admin API and the console share its signature
 * verification and error table.
 */
export { Access, type AccessStore } from './access/access.js';
export { denial, listingOf, refuseDenied, resourceOf, type Permission } from './access/permission.js';
export { namedFolders, sampleBuckets, sampleKeys, storedFolder, usableFolders } from './access/folders.js';
export { authorizedAs, evaluateQuestion, type S3Question } from './access/simulation.js';
export { bucketPolicyFor } from './access/bucket-policies.js';
export { AuthorizationContext } from './access/context.js';
export {
  currentDelegate,
  delegatedClient,
  delegationOf,
  findRequester,
  requestOfClient,
  type Delegate,
  type Delegation,
} from './access/delegation.js';
export type { RequestDetails } from './access/request-keys.js';
export { REQUEST_BYTES, RequestQueue, type Admission, type RequestLimits, type Ticket } from './admission.js';
export { createAuthenticator, type ServerAction, type SignedRequest } from './signature/authenticator.js';
export { corsHeaders, isPreflight } from './response/cors.js';
export { createS3Handler, type S3RequestHandler } from './request-handler.js';
export { FileTransfer, markFileTransfer } from './request/file-transfer.js';
export { websiteBucket } from './website/host.js';
export type { SettingsContext, ApplyDocument } from './handlers/bucket-document.js';
export { APPLY_DOCUMENT } from './handlers/documents.js';
export { listensForEvents } from './handlers/notification.js';
export { isReplicationCall } from './handlers/replication.js';
export { wholePolicy } from './handlers/policy.js';
export { OwnRequests, type Credentials } from './signature/own-requests.js';
export { recordedText, S3Error, toS3Error } from './errors.js';
export { checkKey, trimKey } from './parameters/values.js';
export { decodeComponent, encodePath, parseQuery, parseTarget, type Query } from './request/query.js';
export { DOCUMENT_BYTES_MAX } from './request/document-body.js';
export { ownTurn } from './request/large-documents.js';
export { reasonOf } from './sts/service.js';
export {
  endedTraffic,
  FIRST_BYTE_BOUNDS_SECONDS,
  sumTraffic,
  Traffic,
  type OperationCounts,
  type TrafficReport,
} from './traffic.js';
export { abortedOnHangUp } from './handler-request.js';
export { requireMemberSite, type SenderRefusal, type SiteChecks } from './access/site-sender.js';
export { requestedBy } from './requested.js';
