/** Sends a version from drives without a server through the replication module's transfer, decrypted. */
import type { Destination } from '../../../shared/client/index.js';
import { findName, type ChecksumRecord, type ObjectVersion } from '../../../shared/format/index.js';
import { loadTransfer } from '../../../server/replication/index.js';
import type { ByteRange } from '../../../engine/store/index.js';

interface PlainObject {
  readonly key: string;
  readonly version: ObjectVersion;
  /** Empty if the server is to compute it. */
  readonly etag: string;
  readonly size: number;
  /** Undefined for a single PUT. */
  readonly parts: readonly { readonly number: number; readonly size: number }[] | undefined;
  readonly checksum?: ChecksumRecord | undefined;
  readonly read: (range: ByteRange) => AsyncIterable<Uint8Array>;
}

/** Returns its version ID on the server. Throws S3Error, ConnectionError, and what reading the object throws. */
export async function sendPlain(destination: Destination, object: PlainObject): Promise<string | undefined> {
  let end = 0;
  const parts = object.parts?.map(({ number, size }) => ({ number, start: (end += size) - size, length: size }));
  const storageClass = findName(object.version.metaUser, 'x-amz-storage-class');
  const outgoing = { ...object, length: object.size, parts, encryption: undefined, checksum: object.checksum };
  const { sendObject } = await loadTransfer();
  return (await sendObject({ ...destination, storageClass, isRetried: true }, outgoing)).versionId;
}
