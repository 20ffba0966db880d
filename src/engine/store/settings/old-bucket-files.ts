/**
 * Bucket settings as MinIO releases before 2020-05 stored them: one system object per document, in
 * `.minio.sys/buckets/<bucket>/`. They are read if a bucket has no `.metadata.bin` (or has one without a creation time,
 * which a MinIO release of 2020 wrote), and are merged into that file on the bucket's next change.
 */
import { NEW_VERSIONING_DOCUMENTS, OBJECT_LOCK_DOCUMENT } from '../../../shared/bucket/index.js';
import {
  ZERO_TIME_NS,
  type BucketDocument,
  type BucketDocumentName,
  type BucketMetadata,
} from '../../../shared/format/index.js';
import type { Documents } from '../documents.js';

const FILES: readonly (readonly [file: string, document: BucketDocumentName])[] = [
  ['policy.json', 'PolicyConfigJSON'],
  ['notification.xml', 'NotificationConfigXML'],
  ['lifecycle.xml', 'LifecycleConfigXML'],
  ['object-lock.xml', 'ObjectLockConfigXML'],
  ['bucket-encryption.xml', 'EncryptionConfigXML'],
  ['tagging.xml', 'TaggingConfigXML'],
  ['quota.json', 'QuotaConfigJSON'],
  ['replication.xml', 'ReplicationConfigXML'],
  ['bucket-targets.json', 'BucketTargetsConfigJSON'],
];
const LOCK_FILE = 'object-lock-enabled.json';

/**
 * Fills in missing documents from the old files. Returns undefined if there are no settings at all. Throws read-quorum.
 */
export async function withOldFiles(
  bucket: string,
  metadata: BucketMetadata | undefined,
  read: Documents['find'],
): Promise<BucketMetadata | undefined> {
  if (metadata !== undefined && metadata.createdNs !== ZERO_TIME_NS) return metadata;
  const documents = new Map<BucketDocumentName, BucketDocument>(metadata?.documents);
  let createdNs = ZERO_TIME_NS;
  const look = async (file: string): Promise<Uint8Array | undefined> => {
    const found = await read(`buckets/${bucket}/${file}`);
    if (found !== undefined && (createdNs === ZERO_TIME_NS || found.modTimeNs < createdNs)) createdNs = found.modTimeNs;
    return found?.bytes;
  };
  const set = (name: BucketDocumentName, bytes: Uint8Array): void => {
    if (!documents.has(name)) documents.set(name, { bytes, updatedNs: ZERO_TIME_NS });
  };
  for (const [file, name] of FILES) {
    const bytes = await look(file);
    if (bytes !== undefined && bytes.length > 0) set(name, bytes);
  }
  const isLocked = (await look(LOCK_FILE)) !== undefined || documents.has('ObjectLockConfigXML');
  if (isLocked) {
    set('ObjectLockConfigXML', Buffer.from(OBJECT_LOCK_DOCUMENT));
    set('VersioningConfigXML', Buffer.from(NEW_VERSIONING_DOCUMENTS.enabled));
  }
  if (metadata === undefined && documents.size === 0) return undefined;
  return { name: bucket, isLockEnabled: false, ...metadata, createdNs, documents };
}
