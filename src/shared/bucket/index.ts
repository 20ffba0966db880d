/**
 * bucket: bucket configuration, with one file per document (type, parser and serializer). The store enforces these
 * documents, and the S3 handlers return and replace them. It does no I/O; the store reads and writes `.metadata.bin`.
 */
export { defaultEncryption, encryptionDocument, parseEncryption } from './encryption.js';
export { bucketCors, corsDocument, corsRuleFor, parseCors, type CorsRule } from './cors.js';
export {
  datedVersion,
  DAY_MS,
  dueNow,
  expiries,
  expiryRules,
  midnightAfter,
  uploadDueMs,
  type DatedVersion,
  type Expiry,
} from './expiry.js';
export { lifecycleDocument, storedLifecycle, type Lifecycle, type LifecycleRule } from './lifecycle.js';
export { checkLifecycle } from './lifecycle-check.js';
export { lifecycleFromJson, lifecycleJson, lifecycleSchema } from './lifecycle-json.js';
export { bucketLifecycle, parseLifecycle } from './lifecycle-xml.js';
export { isEventIn, isEventPattern, removalEvent, unknownEventMessage, type EventName } from './event-names.js';
export { isLegalHold, legalHoldDocument, parseLegalHold, type LegalHold } from './legal-hold.js';
export { bucketLogging, loggingDocument, parseLogging, type BucketLogging } from './logging.js';
export * from './notification.js';
export * from './object-lock.js';
export * from './ownership.js';
export { parsePublicAccessBlock, publicAccessBlock, publicAccessBlockDocument } from './public-access.js';
export { bucketQuota, quotaBytes, type Quota } from './quota.js';
export * from './replication.js';
export { updatedReplica, weakensLock, type ReplicaUpdate } from './replica-update.js';
export {
  afterLocalChange,
  allRemoteVersions,
  awaitsReplication,
  isExpiryMarker,
  changeTimeNs,
  deliveriesOf,
  keptMarkerMetadata,
  keptUntilMs,
  unsentChanges,
  PLACEHOLDER_TIME_NS,
  purgeStatusOf,
  remoteVersionOf,
  REPLICATED_PROPERTIES,
  sentTimeNs,
  statusOf,
  tagRemovalNs,
  wasChanged,
  withoutFormerTargets,
  withPurgeStatus,
  withRemoteVersion,
  withStatus,
  isReplica,
  markedAsReplica,
  purgeStatus,
  replicationStatus,
  withChangeTime,
  withReplicaStatus,
  type ReplicatedProperty,
  targetStatuses,
  withUnsentChanges,
  withoutReplicationState,
} from './replication-state.js';
export * from './minio-deliveries.js';
export * from './replication-work.js';
export * from './site-state.js';
export {
  isRetentionMode,
  parseRetention,
  retentionDocument,
  retentionTime,
  type Retention,
  type RetentionMode,
} from './retention.js';
export { settingsOf, withDocuments, type BucketSettings } from './settings.js';
export { checkTags, parseTagging, taggingDocument, type Tag } from './tags.js';
export { changedLock, isLocked, lockOf, lockText, withLock, type VersionLock } from './version-lock.js';
export {
  hasExcludedPrefix,
  isExcludedFromVersioning,
  keyVersioning,
  NEW_VERSIONING_DOCUMENTS,
  parseVersioning,
  versioningDocument,
  type Versioning,
  isBelowAny,
} from './versioning.js';
export { parseRestoreDays } from './restore-request.js';
export { dueTier, tiersOfRule, transitionRules, transitionsAtOnce } from './transition.js';
export * from './website.js';
export { checkNewBucketName, isBucketName, isNewBucketName } from './bucket-name.js';
export * from './website-json.js';
