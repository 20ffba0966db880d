/** How each bucket configuration is stored, by a client's PUT or by another API. */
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
  /** The document is the whole policy. Its statements for services are split off and stored separately. */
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
