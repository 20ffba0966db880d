/**
 * bucket: bucket configuration, with one file per document (type, parser and serializer). The store enforces these
 * documents, and the S3 handlers return and replace them. It does no I/O; the store reads and writes `.metadata.bin`.
 */
export { defaultEncryption, encryptionDocument, parseEncryption, type DefaultEncryption } from './encryption.js';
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
export { lifecycleFromJson, lifecycleJson } from './lifecycle-json.js';
export { bucketLifecycle, parseLifecycle } from './lifecycle-xml.js';
export { isEventIn, isEventPattern, removalEvent, unknownEventMessage, type EventName } from './event-names.js';
export { isLegalHold, legalHoldDocument, parseLegalHold, type LegalHold } from './legal-hold.js';
export { bucketLogging, loggingDocument, parseLogging, type BucketLogging } from './logging.js';
export {
  arnOf,
  checkFilterValue,
  isKeyIn,
  notificationDocument,
  notificationRules,
  parseNotification,
  targetsOf,
  type KeyFilter,
  type NotificationRule,
} from './notification.js';
export {
  defaultRetention,
  OBJECT_LOCK_DOCUMENT,
  objectLockDocument,
  parseObjectLock,
  checkObjectLock,
  retentionEnd,
  type DefaultRetention,
} from './object-lock.js';
export {
  isObjectOwnership,
  objectOwnership,
  ownershipDocument,
  parseOwnership,
  type ObjectOwnership,
} from './ownership.js';
export {
  parsePublicAccessBlock,
  publicAccessBlock,
  publicAccessBlockDocument,
  type PublicAccessBlock,
} from './public-access.js';
export { bucketQuota, quotaBytes, type Quota } from './quota.js';
export {
  checkReplication,
  parseReplication,
  replicationDocument,
  replicationRules,
  type ReplicationRule,
} from './replication.js';
export { updatedReplica, weakensLock, type ReplicaUpdate } from './replica-update.js';
export {
  afterLocalChange,
  awaitsReplication,
  changeTimeNs,
  keptMarkerMetadata,
  keptUntilMs,
  unsentChanges,
  purgeStatusOf,
  remoteVersionOf,
  REPLICATED_PROPERTIES,
  sentTimeNs,
  statusOf,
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
} from './replication-state.js';
export {
  afterCreation,
  afterDeletion,
  afterMarking,
  afterSiteDeletion,
  afterUpdate,
  awaitsDeletion,
  decidingRules,
  isExistingFor,
  isPendingFor,
  notForwarded,
  pendingSinceMs,
  tagsOf,
} from './replication-work.js';
export {
  BUCKET_IDENTITY_HEADER,
  bucketIdentityHeaders,
  bucketSiteState,
  isCatchingUp,
  isSiteRule,
  replaces,
  siteArns,
  siteRuleId,
  siteStateDocuments,
  type BucketIdentity,
  type BucketSiteState,
} from './site-state.js';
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
export {
  changedLock,
  isLocked,
  lockOf,
  lockText,
  withLock,
  type ExpiryContext,
  type VersionLock,
} from './version-lock.js';
export {
  hasExcludedPrefix,
  isExcludedFromVersioning,
  keyVersioning,
  NEW_VERSIONING_DOCUMENTS,
  parseVersioning,
  versioningDocument,
  type Versioning,
} from './versioning.js';
export { parseRestoreDays } from './restore-request.js';
export { dueTier, tiersOfRule, transitionRules, transitionsAtOnce } from './transition.js';
