/**
 * Sends a delete marker or an object version to another bucket. A version keeps its part boundaries and its
 * description: metadata, tags, object lock and encryption settings.
 */
import { createHash } from 'node:crypto';
import { isS3Error } from '../errors.js';
import type { S3Body } from '../s3-request.js';
import {
  activeLock,
  descriptionHeaders,
  type VersionDescription,
  type VersionLayout,
  type VersionPart,
} from './description.js';
import {
  exchange,
  originHeaders,
  protocolHeaders,
  TransferRefusal,
  type Destination,
  type Headers,
  type Outcome,
} from './destination.js';
import { checksumHeader, MultipartUpload } from './multipart-upload.js';

type ByteRange = Omit<VersionPart, 'number'>;

export interface VersionOrigin {
  readonly versionId: string;
  /** In RFC 3339, with up to nine fraction digits. */
  readonly modTime: string;
}

export interface VersionContent extends VersionLayout {
  readonly key: string;
  /** The ETag that clients see, or for SSE-C the stored one. If it is empty, the destination computes it. */
  readonly etag: string;
  /** The size that clients see. */
  readonly size: number;
  /** The number of bytes that are sent. */
  readonly length: number;
  /** Reads a range of the content. Each buffer is valid only until the next is requested. */
  readonly read: (range: ByteRange) => AsyncIterable<Uint8Array>;
}

interface OutgoingVersion extends VersionContent, VersionOrigin {
  readonly description: VersionDescription;
  /** Further headers of the request that creates the version. */
  readonly headers?: Headers;
}

/** Up to this size a body is read before it is sent, which costs less than a stream. */
const BUFFERED_BYTES_MAX = 256 * 1024;
const THROTTLED_PIECE_BYTES = 16 * 1024;

/**
 * Sends the version without locking the source against concurrent writes. Throws S3Error, ConnectionError,
 * TransferRefusal, or the error from `given.read`.
 */
export async function sendVersion(destination: Destination, given: OutgoingVersion): Promise<Outcome> {
  const isPlain = destination.protocol === 'plain';
  const ownId = isPlain || destination.assignsVersionId === true ? undefined : given.versionId;
  const checksum = !isPlain || destination.acceptsChecksums === true ? given.checksum : undefined;
  const object = { ...given, checksum, description: acceptedBy(destination, given.description) };
  const bodies = new Bodies(destination, object);
  const transfer = { destination, object, bodies, ownId };
  let versionId: string | undefined;
  try {
    versionId = object.parts === undefined ? await sendWhole(transfer) : await sendParts(transfer, object.parts);
  } catch (error) {
    if (!isPlain && isS3Error(error, 'PreconditionFailed')) return { wasSent: false, versionId: ownId };
    // The S3 client reports a failure to read the body as a broken connection, so prefer the original read error.
    throw bodies.failure ?? error;
  }
  if (ownId !== undefined && ownId !== 'null' && versionId !== ownId)
    throw new TransferRefusal(
      'the target did not keep the version ID: check that its bucket is versioned for this key',
    );
  return { wasSent: true, versionId };
}

/** Adapts a description to what the destination accepts. */
export function acceptedBy(
  { protocol, storageClass }: Destination,
  description: VersionDescription,
): VersionDescription {
  const { lock, encryption } = description;
  return {
    ...description,
    // Only a replica may have a retention that has ended.
    lock: protocol === 'replica' ? lock : { ...lock, retention: activeLock(lock)?.retention },
    // Another service does not have this server's key names, and uses its default key.
    encryption: protocol === 'plain' ? encryption && { kind: encryption.kind } : encryption,
    // Of the source's storage classes, keep only REDUCED_REDUNDANCY. Other nonstandard classes name remote tiers, or
    // exist only in the source's service.
    storageClass:
      storageClass || (description.storageClass === 'REDUCED_REDUNDANCY' ? 'REDUCED_REDUNDANCY' : undefined),
  };
}

/**
 * Creates a delete marker with the given ID and time. Call this only if the destination is known to lack the marker: on
 * MinIO, the same request removes a marker that exists.
 */
export async function sendMarker(
  destination: Destination,
  key: string,
  { versionId, modTime }: VersionOrigin,
): Promise<void> {
  const headers = {
    ...protocolHeaders(destination),
    ...originHeaders(destination, modTime),
    'x-minio-source-deletemarker': 'true',
  };
  await exchange(destination, key, { method: 'DELETE', query: { versionId }, headers, attempts: 1 });
}

/**
 * Derives a UUID from `facts`, for a version whose original ID the destination cannot keep. The same facts give the
 * same ID, so repeating a copy adds no second version.
 */
export function derivedVersionId(...facts: readonly (string | number)[]): string {
  const hex = createHash('sha256').update(JSON.stringify(facts)).digest('hex');
  return `${hex.slice(0, 8)}-${hex.slice(8, 12)}-4${hex.slice(13, 16)}-8${hex.slice(17, 20)}-${hex.slice(20, 32)}`;
}

interface Transfer {
  readonly destination: Destination;
  readonly object: OutgoingVersion;
  readonly bodies: Bodies;
  readonly ownId: string | undefined;
}

const creationHeaders = (
  destination: Destination,
  { description, headers, modTime, etag }: OutgoingVersion,
): Headers => ({
  ...descriptionHeaders(description),
  ...headers,
  ...destination.customerKey,
  ...protocolHeaders(destination),
  ...originHeaders(destination, modTime, etag),
});

async function sendWhole({ destination, object, bodies, ownId }: Transfer): Promise<string | undefined> {
  const { checksum } = object;
  const range = { start: 0, length: object.length };
  const headers: Headers = {
    ...creationHeaders(destination, object),
    ...(checksum !== undefined && checksum.partCount === undefined && checksumHeader(checksum)),
    ...(await bodies.md5Header(range)),
  };
  // If the destination assigns the version ID (`ownId` is undefined), a retry could create a second version.
  const attempts = destination.isRetried === true ? undefined : ownId === undefined ? 1 : 2;
  const request = { query: { versionId: ownId }, headers, body: await bodies.of(range), attempts };
  return (await exchange(destination, object.key, { method: 'PUT', ...request }))['x-amz-version-id']?.toString();
}

async function sendParts(
  { destination, object, bodies, ownId }: Transfer,
  parts: readonly VersionPart[],
): Promise<string | undefined> {
  const { s3, bucket, key = object.key, signal } = destination;
  const later = { ...protocolHeaders(destination), 'x-amz-replication-status': undefined };
  // Send the version's time only with the completion. An upload that began with an old time would look abandoned.
  const creation = { ...creationHeaders(destination, object), 'x-minio-source-mtime': undefined };
  const upload = await MultipartUpload.create({ s3, bucket, key, signal, layout: object }, creation, ownId);
  try {
    for (const part of parts) {
      // Send an SSE-C part without the replication headers. With them, MinIO would treat the part as already encrypted,
      // and store it unchanged.
      const headers = { ...(destination.customerKey ?? later), ...(await bodies.md5Header(part)) };
      const { etag } = await upload.send(part.number, await bodies.of(part), headers);
      upload.add({ partNumber: part.number, etag });
    }
    const headers = {
      ...later,
      ...destination.customerKey,
      ...originHeaders(destination, object.modTime, object.etag),
      ...(ownId !== undefined && { 'x-minio-replication-actual-object-size': String(object.size) }),
    };
    return (await upload.complete(object.size, headers)).versionId;
  } catch (error) {
    await upload.abort();
    throw error;
  }
}

class Bodies {
  /** Why the object could not be read. */
  failure: Error | undefined;

  constructor(
    private readonly destination: Destination,
    private readonly object: OutgoingVersion,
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

  /**
   * Returns the Content-MD5 header if the version has a retention or legal hold, because S3 then requires it, except
   * for replicas. Computing it costs a second read of the range.
   */
  async md5Header(range: ByteRange): Promise<Headers> {
    const { destination, object } = this;
    const isLocked = (object.description.lock?.retention ?? object.description.lock?.legalHold) !== undefined;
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
          // Copy the bytes, because the reader reuses its buffer while the socket may still hold this piece.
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
