/** A version as its client wrote it: decompressed and, given the keys, decrypted for sending to a server. */
import { clientEtag, Content, isTransformed } from '../../../engine/content/index.js';
import {
  etagOf,
  exportVersion,
  requireOnDrives,
  type ObjectInfo,
  type VersionSource,
} from '../../../engine/store/index.js';
import { loadTransfer } from '../../../server/replication/index.js';
import type { ChecksumRecord } from '../../../shared/format/index.js';
import { counted, type OnBytes } from '../content/counted.js';
import type { KeysFor } from '../content/keys.js';
import type { SourceStore } from './open-drives.js';

/** Describes the content as the client uploaded it, before any compression or encryption. */
interface ClientObject {
  readonly size: number;
  readonly parts: readonly { readonly number: number; readonly size: number }[];
  readonly etag: string;
  /** False for SSE-C and SSE-KMS. Their ETag is not the MD5 of the content, so the target must compute its own. */
  readonly isEtagKept: boolean;
  readonly checksum: ChecksumRecord | undefined;
  readonly read: VersionSource['read'];
}

/**
 * Throws a StorageError with the code kms-key-missing, customer-key-missing, key-wrong, content-unknown,
 * content-corrupt or object-on-tier.
 */
export async function clientObject(
  source: SourceStore,
  bucket: string,
  version: ObjectInfo,
  keysFor: KeysFor,
  onBytes?: OnBytes,
): Promise<ClientObject> {
  const { key } = version;
  requireOnDrives(version);
  const { read } = exportVersion(source, bucket, version);
  const stored: VersionSource['read'] = (range) => counted(read(range), onBytes);
  const { checksumOf } = await loadTransfer();
  if (!isTransformed(version))
    return {
      size: version.size,
      parts: version.parts,
      etag: etagOf(version),
      isEtagKept: true,
      checksum: checksumOf(version, undefined),
      read: stored,
    };
  const name = { bucket, key };
  const keys = keysFor(version, name);
  const content = await Content.open(version, name, keys);
  return {
    size: content.size,
    parts: content.parts,
    etag: await clientEtag(version, name, keys),
    isEtagKept: content.encryption === undefined || content.encryption === 'SSE-S3',
    checksum: checksumOf(version, content),
    read: (range) => content.read(stored, range),
  };
}
