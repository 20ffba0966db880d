/** Sends the data and metadata of an object version, in the parts that it has here. */
import { createHash } from 'node:crypto';
import { isS3Error, type CompletedPart, type S3Body } from '../../../shared/client/index.js';
import { NULL_VERSION_ID } from '../../../shared/format/index.js';
import type { ByteRange } from '../../../engine/store/index.js';
import {
  exchange,
  protocolHeaders,
  TransferRefusal,
  type Destination,
  type Headers,
  type Outcome,
} from './destination.js';
import { creationHeaders, lockHeaders, originHeaders } from './headers.js';
import type { OutgoingObject, OutgoingPart } from './outgoing.js';

/** Up to this size a body is read before it is sent, which costs less than a stream. */
const BUFFERED_BYTES_MAX = 256 * 1024;
const THROTTLED_PIECE_BYTES = 16 * 1024;

/** Holds no lock. Throws S3Error, ConnectionError, TransferRefusal, and what reading the object throws. */
export async function sendObject(destination: Destination, object: OutgoingObject): Promise<Outcome> {
  const isPlain = destination.protocol === 'plain';
  const ownId = isPlain || destination.assignsVersionId === true ? undefined : object.version.versionId;
  const checksum = !isPlain || destination.acceptsChecksums === true ? object.checksum : undefined;
  const bodies = new Bodies(destination, object);
  const transfer = { destination, object: { ...object, checksum }, bodies, ownId };
  let versionId: string | undefined;
  try {
    versionId = object.parts === undefined ? await sendWhole(transfer) : await sendParts(transfer, object.parts);
  } catch (error) {
    if (!isPlain && isS3Error(error, 'PreconditionFailed')) return { wasSent: false, versionId: ownId };
    // The client reports a body that cannot be read as a broken connection.
    throw bodies.failure ?? error;
  }
  if (ownId !== undefined && ownId !== NULL_VERSION_ID && versionId !== ownId)
    throw new TransferRefusal(
      'the target did not keep the version ID: check that its bucket is versioned for this key',
    );
  return { wasSent: true, versionId };
}

interface Transfer {
  readonly destination: Destination;
  readonly object: OutgoingObject;
  readonly bodies: Bodies;
  readonly ownId: string | undefined;
}

const base64 = (bytes: Uint8Array): string => Buffer.from(bytes).toString('base64');

async function sendWhole({ destination, object, bodies, ownId }: Transfer): Promise<string | undefined> {
  const { checksum } = object;
  const range = { start: 0, length: object.length };
  const headers: Headers = {
    ...creationHeaders(destination, object),
    ...protocolHeaders(destination),
    ...originHeaders(destination, object),
    ...(await bodies.md5Header(range)),
  };
  if (checksum !== undefined && checksum.partCount === undefined)
    headers[`x-amz-checksum-${checksum.algorithm.toLowerCase()}`] = base64(checksum.checksum);
  // Without its own ID, a repeated request would create a second version.
  const attempts = destination.isRetried === true ? undefined : ownId === undefined ? 1 : 2;
  const request = { query: { versionId: ownId }, headers, body: await bodies.of(range), attempts };
  return (await exchange(destination, object.key, { method: 'PUT', ...request }))['x-amz-version-id']?.toString();
}

async function sendParts(
  { destination, object, bodies, ownId }: Transfer,
  parts: readonly OutgoingPart[],
): Promise<string | undefined> {
  const { s3, bucket, key = object.key, signal } = destination;
  const checksum = object.checksum?.parts?.length === parts.length ? object.checksum : undefined;
  const checksumName = `x-amz-checksum-${checksum?.algorithm.toLowerCase()}`;
  const isFullObject = checksum?.isFullObject === true || checksum?.algorithm === 'CRC64NVME';
  const checksumType = checksum && { 'x-amz-checksum-type': isFullObject ? 'FULL_OBJECT' : 'COMPOSITE' };
  const origin = originHeaders(destination, object);
  const later = { ...protocolHeaders(destination), 'x-amz-replication-status': undefined };
  const uploadId = await s3.createUpload(bucket, key, {
    signal,
    versionId: ownId,
    headers: {
      ...creationHeaders(destination, object),
      ...protocolHeaders(destination),
      ...checksumType,
      'x-amz-checksum-algorithm': checksum?.algorithm,
      'x-minio-source-etag': origin['x-minio-source-etag'],
    },
  });
  try {
    const sent: CompletedPart[] = [];
    for (const [index, part] of parts.entries()) {
      const raw = checksum?.parts?.[index];
      const headers = { ...later, ...(raw && { [checksumName]: base64(raw) }), ...(await bodies.md5Header(part)) };
      const { etag } = await s3.uploadPart(bucket, key, uploadId, part.number, await bodies.of(part), {
        headers,
        signal,
      });
      sent.push({
        partNumber: part.number,
        etag,
        checksum: raw && { [`Checksum${checksum?.algorithm}`]: base64(raw) },
      });
    }
    const headers = {
      ...later,
      ...origin,
      ...checksumType,
      ...(checksum && { [checksumName]: base64(checksum.checksum) }),
      ...(ownId !== undefined && { 'x-minio-replication-actual-object-size': String(object.size) }),
    };
    return (await s3.completeUpload(bucket, key, uploadId, sent, { headers, signal })).versionId;
  } catch (error) {
    await s3.dropUpload(bucket, key, uploadId);
    throw error;
  }
}

class Bodies {
  /** Why the object could not be read. */
  failure: Error | undefined;

  constructor(
    private readonly destination: Destination,
    private readonly object: OutgoingObject,
  ) {}

  async of(range: ByteRange): Promise<S3Body> {
    if (range.length > (this.destination.isThrottled === true ? THROTTLED_PIECE_BYTES : BUFFERED_BYTES_MAX))
      return {
        sizeBytes: range.length,
        open: () => this.#pieces(range),
        read: () => this.object.read(range),
      };
    const pieces: Uint8Array[] = [];
    for await (const piece of this.#pieces(range)) pieces.push(piece);
    return pieces.length === 1 && pieces[0] !== undefined ? pieces[0] : Buffer.concat(pieces);
  }

  /** S3 requires it for an object with a lock, unless that is a replica. It costs a second read. */
  async md5Header(range: ByteRange): Promise<Headers> {
    const { destination, object } = this;
    const isLocked = Object.keys(lockHeaders(object.version, destination)).length > 0;
    if (destination.protocol === 'replica' || !isLocked) return {};
    const hash = createHash('md5');
    for await (const chunk of object.read(range)) hash.update(chunk);
    return { 'content-md5': hash.digest('base64') };
  }

  async *#pieces(range: ByteRange): AsyncGenerator<Uint8Array, void> {
    const { onBytes, isThrottled } = this.destination;
    const chunks = this.object.read(range)[Symbol.asyncIterator]();
    const remember = (error: Error): never => {
      throw (this.failure = error);
    };
    try {
      for (let next = await chunks.next().catch(remember); !next.done; next = await chunks.next().catch(remember)) {
        const chunk = next.value;
        const step = isThrottled === true ? THROTTLED_PIECE_BYTES : chunk.length;
        for (let start = 0; start < chunk.length; start += step) {
          // A copy: the store reuses its buffer while the socket may still hold this piece.
          const piece = Buffer.from(chunk.subarray(start, start + step));
          await onBytes?.(piece.length);
          yield piece;
        }
      }
    } finally {
      await chunks.return?.();
    }
  }
}
