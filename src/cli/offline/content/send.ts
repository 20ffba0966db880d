/** Sends a version from the drives of a stopped server to another server, which encrypts it again if required. */
import { customerKeyHeaders, TransferRefusal, type Destination, type S3 } from '../../../shared/client/index.js';
import { encryptionKind } from '../../../engine/content/index.js';
import { findName, type ChecksumRecord, type ObjectVersion } from '../../../shared/format/index.js';
import { loadTransfer } from '../../../server/replication/index.js';
import type { ByteRange } from '../../../engine/store/index.js';

interface PlainObject {
  readonly key: string;
  readonly version: ObjectVersion;
  /** The ETag that the copy should keep; empty if the destination server is to compute one. */
  readonly etag: string;
  readonly size: number;
  /** Undefined for a single PUT. */
  readonly parts: readonly { readonly number: number; readonly size: number }[] | undefined;
  /** The key of an SSE-C object. */
  readonly customerKey: Uint8Array | undefined;
  readonly checksum?: ChecksumRecord | undefined;
  readonly read: (range: ByteRange) => AsyncIterable<Uint8Array>;
}

/** The headers with an SSE-C key, if there is one. Throws TransferRefusal if the key would be sent without TLS. */
export function headersWithKey({ alias }: S3, key: Uint8Array | undefined): Record<string, string> | undefined {
  if (key !== undefined && !alias.url.startsWith('https:'))
    throw new TransferRefusal(
      `an SSE-C object stays encrypted, which needs TLS: set the alias ${alias.name} to an https:// URL`,
    );
  return key && customerKeyHeaders(key);
}

/**
 * Uploads the decrypted and decompressed content, and returns the version ID that it has on the destination server.
 * Throws S3Error, ConnectionError, TransferRefusal, and any error of `object.read`.
 */
export async function sendPlain(destination: Destination, object: PlainObject): Promise<string | undefined> {
  let end = 0;
  const parts = object.parts?.map(({ number, size }) => ({ number, start: (end += size) - size, length: size }));
  const storageClass = findName(object.version.metaUser, 'x-amz-storage-class');
  const customerKey = headersWithKey(destination.s3, object.customerKey);
  // For SSE-C, leave `encryption` undefined. With `SSE-C` there, `sendObject` would treat the bytes as ciphertext, but
  // they have already been decrypted.
  const encryption = customerKey === undefined ? encryptionKind(object.version.metaSys) : undefined;
  const outgoing = { ...object, length: object.size, parts, encryption, checksum: object.checksum };
  const { sendObject } = await loadTransfer();
  return (await sendObject({ ...destination, storageClass, customerKey, isRetried: true }, outgoing)).versionId;
}
