/** The complete configuration of a bucket. */
import { nsToMs, ZERO_TIME_NS, type BucketDocumentName, type BucketMetadata } from '../format/index.js';
import { versioningStatus, type VersioningSettings } from './versioning.js';

/**
 * The contents of a bucket's `.metadata.bin` file, as the API handlers see them. The inherited `documents` map has the
 * XML and JSON configuration documents as stored, and no entry for a document that is not set.
 */
export interface BucketSettings extends VersioningSettings {
  readonly createdMs: number;
  /** When a document was changed last. */
  readonly updatedMs: ReadonlyMap<BucketDocumentName, number>;
}

/** `metadata` is undefined if the bucket has none. */
export function settingsOf(metadata: BucketMetadata | undefined): BucketSettings {
  const documents = new Map<BucketDocumentName, Uint8Array>();
  const updatedMs = new Map<BucketDocumentName, number>();
  for (const [name, { bytes, updatedNs }] of metadata?.documents ?? []) {
    if (bytes.length > 0) documents.set(name, bytes);
    updatedMs.set(name, nsToMs(updatedNs));
  }
  return {
    createdMs: nsToMs(metadata?.createdNs ?? ZERO_TIME_NS),
    ...inForce(metadata?.isLockEnabled === true, documents),
    updatedMs,
  };
}

/** The settings with the `changed` documents replaced; an empty document is removed. */
export function withDocuments(settings: BucketSettings, changed: BucketSettings['documents']): BucketSettings {
  const documents = new Map([...settings.documents, ...changed].filter(([, bytes]) => bytes.length > 0));
  return { ...settings, ...inForce(settings.objectLockEnabled, documents) };
}

function inForce(
  wasLocked: boolean,
  documents: BucketSettings['documents'],
): Pick<BucketSettings, 'versioning' | 'objectLockEnabled' | 'documents'> {
  const isLocked = wasLocked || documents.has('ObjectLockConfigXML');
  return {
    versioning: isLocked ? 'enabled' : versioningStatus(documents.get('VersioningConfigXML')),
    objectLockEnabled: isLocked,
    documents,
  };
}
