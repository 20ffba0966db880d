/**
 * The function that validates and stores each bucket configuration. The S3 PUT handlers and the import of bucket
 * settings in the admin API share these functions.
 */
import { parseWebsite, websiteDocument } from '../../../shared/bucket/index.js';
import type { BucketDocumentName } from '../../../shared/format/index.js';
import { storeDocument, type ApplyDocument } from './bucket-document.js';
import { applyBucketCors } from './cors.js';
import { applyBucketEncryption } from './encryption.js';
import { applyBucketLifecycle } from './lifecycle.js';
import { applyBucketLogging } from './logging.js';
import { applyBucketNotification } from './notification.js';
import { applyObjectLockConfiguration } from './object-lock.js';
import { applyBucketPolicy } from './policy.js';
import { applyBucketOwnershipControls, applyPublicAccessBlock } from './public-access.js';
import { applyBucketTagging } from './tagging.js';
import { applyBucketVersioning } from './versioning.js';

export const APPLY_DOCUMENT = {
  /**
   * Receives the whole bucket policy. The statements for AWS service principals, such as `logging.s3.amazonaws.com`,
   * are split off and stored as a separate document.
   */
  PolicyConfigJSON: applyBucketPolicy,
  NotificationConfigXML: applyBucketNotification,
  LifecycleConfigXML: applyBucketLifecycle,
  ObjectLockConfigXML: applyObjectLockConfiguration,
  VersioningConfigXML: applyBucketVersioning,
  EncryptionConfigXML: applyBucketEncryption,
  TaggingConfigXML: applyBucketTagging,
  CorsConfigXML: applyBucketCors,
  PublicAccessBlockXML: applyPublicAccessBlock,
  OwnershipControlsXML: applyBucketOwnershipControls,
  LoggingConfigXML: applyBucketLogging,
  WebsiteConfigXML: storeDocument('WebsiteConfigXML', (sent) => websiteDocument(parseWebsite(sent))),
} as const satisfies Partial<Record<BucketDocumentName, ApplyDocument>>;
