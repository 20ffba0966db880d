/**
 * `.minio.sys/buckets/<bucket>/.metadata.bin`: u16 LE 1, u16 LE 1, then a msgpack map. MinIO 2025-10 writes 25 members:
 * `Name` str, `Created` time, `LockEnabled` bool (obsolete), eleven configuration documents (bin, empty if not set),
 * and for each document the time of its last change. Releases of 2020 wrote 10 of these members, and releases of 2021
 * wrote 14. mts can add the documents in OPTIONAL, each with its time.
 */
import { HEAD, readerAfterHead } from './msgpack/head.js';
import { eachMember } from './msgpack/reader.js';
import { MsgpackWriter } from './msgpack/writer.js';
import { ZERO_TIME_NS } from './time.js';

/** MinIO 2025-10 does not know these and skips them. They are written only if they were ever set. */
const OPTIONAL = [
  'CorsConfigXML',
  'PublicAccessBlockXML',
  'OwnershipControlsXML',
  'LoggingConfigXML',
  'ServicePolicyJSON',
  'SiteStateJSON',
  'WebsiteConfigXML',
] as const;
/** The documents in the order of the file, by their member names. */
const DOCUMENTS = [
  'PolicyConfigJSON',
  'NotificationConfigXML',
  'LifecycleConfigXML',
  'ObjectLockConfigXML',
  'VersioningConfigXML',
  'EncryptionConfigXML',
  'TaggingConfigXML',
  'QuotaConfigJSON',
  'ReplicationConfigXML',
  'BucketTargetsConfigJSON',
  'BucketTargetsConfigMetaJSON',
  ...OPTIONAL,
] as const;

/** The times of change in the order of the file, each with its document. */
const CHANGE_TIMES: readonly (readonly [member: string, document: BucketDocumentName])[] = [
  ['PolicyConfigUpdatedAt', 'PolicyConfigJSON'],
  ['ObjectLockConfigUpdatedAt', 'ObjectLockConfigXML'],
  ['EncryptionConfigUpdatedAt', 'EncryptionConfigXML'],
  ['TaggingConfigUpdatedAt', 'TaggingConfigXML'],
  ['QuotaConfigUpdatedAt', 'QuotaConfigJSON'],
  ['ReplicationConfigUpdatedAt', 'ReplicationConfigXML'],
  ['VersioningConfigUpdatedAt', 'VersioningConfigXML'],
  ['LifecycleConfigUpdatedAt', 'LifecycleConfigXML'],
  ['NotificationConfigUpdatedAt', 'NotificationConfigXML'],
  ['BucketTargetsConfigUpdatedAt', 'BucketTargetsConfigJSON'],
  ['BucketTargetsConfigMetaUpdatedAt', 'BucketTargetsConfigMetaJSON'],
  ['CorsConfigUpdatedAt', 'CorsConfigXML'],
  ['PublicAccessBlockUpdatedAt', 'PublicAccessBlockXML'],
  ['OwnershipControlsUpdatedAt', 'OwnershipControlsXML'],
  ['LoggingConfigUpdatedAt', 'LoggingConfigXML'],
  ['ServicePolicyUpdatedAt', 'ServicePolicyJSON'],
  ['SiteStateUpdatedAt', 'SiteStateJSON'],
  ['WebsiteConfigUpdatedAt', 'WebsiteConfigXML'],
];
const DOCUMENT_NAMES: ReadonlySet<string> = new Set(DOCUMENTS);
const DOCUMENT_OF_TIME = new Map(CHANGE_TIMES);

export type BucketDocumentName = (typeof DOCUMENTS)[number];

export interface BucketDocument {
  /** XML or JSON as stored; empty where it is not set. */
  readonly bytes: Uint8Array;
  /** ZERO_TIME_NS if no time was recorded. The document then counts as being as old as the bucket. */
  readonly updatedNs: bigint;
}

export interface BucketMetadata {
  readonly name: string;
  /** ZERO_TIME_NS if unknown. */
  readonly createdNs: bigint;
  /** Obsolete. In files of early 2020, true means that both object lock and versioning are enabled. */
  readonly isLockEnabled: boolean;
  /** A document that is absent from this map is not configured. */
  readonly documents: ReadonlyMap<BucketDocumentName, BucketDocument>;
  /** Members of other releases, encoded, to be written back as they are. */
  readonly unknown?: ReadonlyMap<string, Uint8Array>;
}

export function isBucketDocumentName(name: string): name is BucketDocumentName {
  return DOCUMENT_NAMES.has(name);
}

/** Decodes a file of any release since 2020-05. Throws metadata-corrupt. */
export function decodeBucketMetadata(bytes: Uint8Array): BucketMetadata {
  const reader = readerAfterHead(bytes, '.metadata.bin');
  const head = { name: '', createdNs: ZERO_TIME_NS, isLockEnabled: false };
  const contents = new Map<BucketDocumentName, Uint8Array>();
  const times = new Map<BucketDocumentName, bigint>();
  const unknown = new Map<string, Uint8Array>();
  eachMember(reader, (name) => {
    const timed = DOCUMENT_OF_TIME.get(name);
    if (isBucketDocumentName(name)) contents.set(name, reader.takeNil() ? new Uint8Array(0) : reader.bin());
    else if (timed !== undefined) times.set(timed, reader.time());
    else if (name === 'Name') head.name = reader.text();
    else if (name === 'Created') head.createdNs = reader.time();
    else if (name === 'LockEnabled') head.isLockEnabled = reader.bool();
    else unknown.set(name, reader.raw());
    return true;
  });
  const documents = new Map<BucketDocumentName, BucketDocument>();
  for (const name of DOCUMENTS) {
    const content = contents.get(name);
    const updatedNs = times.get(name);
    if (content !== undefined || updatedNs !== undefined) {
      documents.set(name, { bytes: content ?? new Uint8Array(0), updatedNs: updatedNs ?? ZERO_TIME_NS });
    }
  }
  return { ...head, documents, ...(unknown.size > 0 && { unknown }) };
}

/** Encodes as RELEASE.2025-10-15 does, and adds any OPTIONAL documents and unknown members. */
export function encodeBucketMetadata(metadata: BucketMetadata): Uint8Array {
  const { documents, unknown = new Map<string, Uint8Array>() } = metadata;
  const writer = new MsgpackWriter(1024);
  const isWritten = (name: BucketDocumentName): boolean =>
    !OPTIONAL.some((optional) => optional === name) || documents.has(name);
  writer.raw(HEAD);
  writer.mapLength(3 + 2 * DOCUMENTS.filter(isWritten).length + unknown.size);
  writer.member('Name').text(metadata.name);
  writer.member('Created').time(metadata.createdNs);
  writer.member('LockEnabled').bool(metadata.isLockEnabled);
  for (const name of DOCUMENTS.filter(isWritten)) {
    writer.member(name).bin(documents.get(name)?.bytes ?? new Uint8Array(0));
  }
  for (const [member, name] of CHANGE_TIMES.filter(([, document]) => isWritten(document))) {
    writer.member(member).time(documents.get(name)?.updatedNs ?? ZERO_TIME_NS);
  }
  for (const [name, value] of unknown) {
    writer.member(name).raw(value);
  }
  return writer.view();
}
