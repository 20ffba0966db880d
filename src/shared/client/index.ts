/**
 * client: an S3 and admin API client for mts, MinIO and other S3 services. Both the command line and the server use it.
 * It prints nothing and knows no command. The admin APIs are loaded on demand, so that small commands start quickly.
 */
export { acceptsReplicas, hasPeerSites, minioRelease, requireJoinable, unknownLifecycleElement } from './abilities.js';
export { missedHealResults } from './admin/heal-results.js';
export { literalPattern } from './admin/pattern.js';
export * from './alias.js';
export { silenceSdk } from './amazon.js';
export { chunksOf, readBytes, readText } from './body.js';
export { getBucketDocument, putBucketDocument } from './bucket-documents.js';
export { Encryption, customerKeyHeaders, parseCustomerKey } from './encryption.js';
export { ConnectionError, isNodeDown, isS3Error, isUnknownAdminCall, isUnsupported, S3Error } from './errors.js';
export { compositeEtag, isEtagMd5, md5OfEtag } from './etag.js';
export { knownSize, knownTime } from './object-response.js';
export { md5Header, S3 } from './s3.js';
export { entriesOf, pages, versionsOfKey } from './pages.js';
export { isStandard } from './product.js';
export { RateLimit } from './rate-limit.js';
export { isTransient, RETRY_DEFAULT, withRetry, type RetryPolicy } from './retry.js';
export type { S3Options } from './s3-connection.js';
export type { S3Body, S3ClientResponse, S3Request } from './s3-request.js';
export { isAscending } from './s3-listings.js';
export type * from './s3-types.js';
export { encodeStrict, postPolicyFields } from './sign.js';
export type { Feature, Omitted } from './support.js';
export type { ConnectionOptions } from './http-types.js';
export { Transport, type TlsOptions } from './transport.js';
export * from './versions/description.js';
export * from './versions/destination.js';
export * from './versions/fields.js';
export * from './versions/multipart-upload.js';
export * from './versions/remote-version.js';
export * from './versions/send-version.js';
export { childrenOf, escapeXml, parseResponse, textOf, type XmlElement } from './xml.js';
export { metricsPath, type MetricKind, type MetricsEndpoint } from './metrics-path.js';
/** Sent by the checks of `mts doctor`, some of which expect an error. */
export const DOCTOR_USER_AGENT = 'mts-doctor';
/** Updates the tags and object lock of a version. Loaded on demand, because it imports the bucket module. */
export const loadVersionUpdate = () => import('./versions/update-version.js');
/** Server information, healing, traces, logs and metrics. */
export const loadAdmin = () => import('./admin/index.js');
export type * from './admin/index.js';
/** Users, groups, policies and access keys. */
export const loadIdentities = () => import('./identities/index.js');
export type * from './identities/index.js';
/** The comparison of a bucket with its replica. */
export const loadVerify = () => import('./verify/index.js');
export type * from './verify/index.js';
/** Bucket and site replication. */
export const loadReplicationAdmin = () => import('./replication/index.js');
export type * from './replication/index.js';
/** Server configuration. */
export const loadConfiguration = () => import('./configuration/index.js');
export type * from './configuration/index.js';
/** Remote tiers. */
export const loadTiers = () => import('./tiers/index.js');
export type { TierCalls, UnavailableTier } from './tiers/index.js';
/** Batch jobs. */
export const loadBatchCalls = () => import('./batch/index.js');
export type { BatchCalls, BatchStatus } from './batch/index.js';
/** The plan for adding sites to a site replication. */
export const loadJoin = () => import('./join/index.js');
export type * from './join/index.js';

/** Checks policies before they are sent to MinIO. Loaded on demand, because it imports the policy module. */
export const loadPolicyWrites = () => import('./policy-writes.js');
export * from './site-removal.js';
export type { PeerReach } from './identities/peer-sites.js';
