/** A request body: its length, how it is signed, and its payload as a stream or (for documents) a buffer. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { createHash } from 'node:crypto';
import { BLOCK_SIZE_BYTES, OBJECT_SIZE_MAX } from '../../../shared/base/index.js';
import { MessageReader } from '../../../shared/http/index.js';
import { S3Error } from '../errors.js';
import { fileTransferOf, type FileTransfer } from './file-transfer.js';
import { collectDocument } from './large-documents.js';
import { ChunkParser } from '../signature/sigv4/chunk-parser.js';
import type { ChunkSignatures } from '../signature/sigv4/chunk-signatures.js';
import type { SeedSignature, Verified } from '../signature/sigv4/verify.js';

type PayloadKind =
  | { readonly kind: 'unsigned' }
  | { readonly kind: 'sha256'; readonly hex: string }
  | { readonly kind: 'chunked'; readonly seed?: SeedSignature; readonly hasTrailer: boolean };

/** @throws S3Error if the payload hash is not a known S3 value */
export function payloadKind(verified: Pick<Verified, 'payloadHash' | 'seed'>): PayloadKind {
  const { payloadHash, seed } = verified;
  switch (payloadHash) {
    case 'UNSIGNED-PAYLOAD':
      return { kind: 'unsigned' };
    case 'STREAMING-UNSIGNED-PAYLOAD-TRAILER':
      return { kind: 'chunked', hasTrailer: true };
    case 'STREAMING-AWS4-HMAC-SHA256-PAYLOAD':
    case 'STREAMING-AWS4-HMAC-SHA256-PAYLOAD-TRAILER':
      if (!seed) throw new S3Error('InvalidRequest', 'Signed chunks require Signature Version 4.');
      return { kind: 'chunked', seed, hasTrailer: payloadHash.endsWith('-TRAILER') };
    default:
      if (/^[0-9a-fA-F]{64}$/.test(payloadHash)) return { kind: 'sha256', hex: payloadHash.toLowerCase() };
      if (payloadHash.startsWith('STREAMING-'))
        throw new S3Error('NotImplemented', `The payload encoding ${payloadHash.slice(0, 100)} is not implemented.`);
      throw new S3Error(
        'XAmzContentSHA256Mismatch',
        'x-amz-content-sha256 must be UNSIGNED-PAYLOAD, a STREAMING-* value or a hexadecimal SHA-256 hash.',
      );
  }
}

/** The bytes of an object as a client sends them. */
export interface UploadBody extends Pick<RequestBody, 'sha256Hex' | 'trailerNames' | 'trailers' | 'stream'> {
  /** Undefined if the size is not known in advance. @throws S3Error MissingContentLength, EntityTooLarge */
  uploadSize(): number | undefined;
  readonly signatures?: ChunkSignatures | undefined;
}

/** Content that is not a request's own body, and so has no payload hash and no trailers. */
export function plainBody(size: number | undefined, stream: () => AsyncIterable<Uint8Array>): UploadBody {
  return { uploadSize: () => size, stream, sha256Hex: undefined, trailerNames: [], trailers: new Map() };
}

/** Reads the first block of a body of unknown size, so that a small one has a size and can be stored inline. */
export async function withSizeIfSmall(body: UploadBody): Promise<UploadBody> {
  const source = body.stream()[Symbol.asyncIterator]();
  let first = Buffer.alloc(0);
  let size = 0;
  let step = await source.next();
  for (; step.done !== true && size + step.value.length <= BLOCK_SIZE_BYTES; step = await source.next()) {
    const end = size + step.value.length;
    if (end > first.length) first = Buffer.concat([first], Math.max(end, 2 * first.length));
    first.set(step.value, size);
    size = end;
  }
  const pending: IteratorResult<Uint8Array>[] = [{ value: first.subarray(0, size) }, step];
  const pieces: AsyncIterator<Uint8Array> = {
    next: async () => pending.shift() ?? source.next(),
    return: async () => (await source.return?.()) ?? { done: true, value: undefined },
  };
  return plainBody(step.done === true ? size : undefined, () => ({ [Symbol.asyncIterator]: () => pieces }));
}

export class RequestBody implements UploadBody {
  /** Payload bytes; undefined if the client did not declare them. */
  readonly size: number | undefined;
  /** Hex SHA-256 that the payload must have, if the client signed one. */
  readonly sha256Hex: string | undefined;
  /** Lower-case names of the trailers that were announced. */
  readonly trailerNames: readonly string[];
  #parser: ChunkParser | undefined;
  readonly #isChunked: boolean;

  constructor(
    readonly message: IncomingMessage,
    readonly response: ServerResponse,
    readonly payload: PayloadKind,
    private readonly watch?: { guard<T>(stream: AsyncIterable<T>): AsyncIterable<T>; confirm(): Promise<void> },
  ) {
    const { headers } = message;
    this.sha256Hex = payload.kind === 'sha256' ? payload.hex : undefined;
    this.size =
      payload.kind === 'chunked'
        ? parseLength(headers['x-amz-decoded-content-length'], 'x-amz-decoded-content-length')
        : contentLength(message);
    // minio-go sends an empty object without a chunk, and without the trailer that it announced.
    this.#isChunked = payload.kind === 'chunked' && !(this.size === 0 && headers['content-length'] === '0');
    this.trailerNames =
      this.#isChunked && 'hasTrailer' in payload && payload.hasTrailer ? splitNames(headers['x-amz-trailer']) : [];
  }

  /** The trailers after the last chunk; complete when the stream has ended. */
  get trailers(): ReadonlyMap<string, string> {
    return this.#parser?.trailers ?? new Map<string, string>();
  }

  /** The chunk signatures of a body with signed chunks, once `stream` has been called. */
  get signatures(): ChunkSignatures | undefined {
    return this.#parser?.signatures;
  }

  get fileTransfer(): FileTransfer | undefined {
    return fileTransferOf(this.message);
  }

  /** The payload's size. @throws S3Error MissingContentLength, EntityTooLarge */
  uploadSize(): number | undefined {
    if (this.fileTransfer !== undefined) return this.size;
    if (this.size === undefined) throw new S3Error('MissingContentLength');
    if (this.size > OBJECT_SIZE_MAX) {
      throw new S3Error('EntityTooLarge', undefined, {
        fields: { ProposedSize: String(this.size), MaxSizeAllowed: String(OBJECT_SIZE_MAX) },
      });
    }
    return this.size;
  }

  /**
   * The payload, readable once. Each buffer is valid until the next is requested. Throws on an invalid chunk signature.
   * A caller that has another thread hash the chunks (`signatures.delegate()`) may get no such error from the stream,
   * and must call `signatures.confirm()` before it trusts the data.
   */
  stream(): AsyncIterable<Uint8Array> {
    // Send `100 Continue` even for an empty body. Node.js would otherwise close the connection after the response.
    if (this.message.headers.expect !== undefined) this.response.writeContinue();
    if (this.size === 0 && !this.#isChunked) return NOTHING;
    const source = this.whileAuthorized(new MessageReader(this.message, disconnected));
    if (this.payload.kind !== 'chunked') return this.fileTransfer?.counted(source) ?? source;
    if (this.size === undefined) throw new S3Error('MissingContentLength');
    this.#parser = new ChunkParser({
      ...(this.payload.seed === undefined ? {} : { seed: this.payload.seed }),
      trailerNames: this.trailerNames,
      size: this.size,
    });
    return decodeChunks(source, this.#parser);
  }

  /** Throws if the request's credentials or permissions were revoked. */
  async confirmAuthorized(): Promise<void> {
    await this.watch?.confirm();
  }

  /** The same items, but the stream throws once the request's credentials or permissions are revoked. */
  whileAuthorized<T>(stream: AsyncIterable<T>): AsyncIterable<T> {
    return this.watch?.guard(stream) ?? stream;
  }

  /**
   * The whole payload, for documents, checked against the signed SHA-256.
   *
   * @throws S3Error MalformedXML if it exceeds the limit, IncompleteBody, XAmzContentSHA256Mismatch, SlowDown
   */
  async readAll(sizeMax: number): Promise<Buffer> {
    if (this.size !== undefined && this.size > sizeMax) throw tooLong(sizeMax);
    const bytes = await collectDocument(upTo(this.size ?? sizeMax, this.stream()), this.size ?? sizeMax);
    if (this.size !== undefined && bytes.length !== this.size) throw new S3Error('IncompleteBody');
    if (this.sha256Hex !== undefined && createHash('sha256').update(bytes).digest('hex') !== this.sha256Hex) {
      throw new S3Error('XAmzContentSHA256Mismatch');
    }
    return bytes;
  }
}

async function* decodeChunks(reader: AsyncIterable<Buffer>, parser: ChunkParser): AsyncGenerator<Uint8Array> {
  for await (const bytes of reader) {
    const payload = joinInPlace(bytes, parser.feed(bytes));
    if (payload.length > 0) yield payload;
  }
  parser.finish();
}

/**
 * Joins `slices`, the payload ranges within `bytes`, into one contiguous range by moving them over the chunk headers
 * between them. That costs less than yielding each range separately.
 */
function joinInPlace(bytes: Buffer, slices: readonly Buffer[]): Uint8Array {
  const start = (slices[0] ?? bytes).byteOffset - bytes.byteOffset;
  let end = start;
  for (const { byteOffset, length } of slices) {
    const at = byteOffset - bytes.byteOffset;
    if (at > end) bytes.copyWithin(end, at, at + length);
    end += length;
  }
  return bytes.subarray(start, end);
}

const disconnected = (): S3Error =>
  new S3Error('IncompleteBody', 'The client disconnected before sending the complete body.');

async function* upTo(sizeMax: number, stream: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  let size = 0;
  for await (const piece of stream) {
    if ((size += piece.length) > sizeMax) throw tooLong(sizeMax);
    yield piece;
  }
}

const NOTHING: AsyncIterable<Uint8Array> = {
  [Symbol.asyncIterator]: () => ({ next: () => Promise.resolve({ done: true, value: undefined }) }),
};

function contentLength(message: IncomingMessage): number | undefined {
  const text = message.headers['content-length'];
  if (text !== undefined) return parseLength(text, 'Content-Length');
  // A request with neither Content-Length nor Transfer-Encoding has no body: `curl -X PUT` creates an empty object.
  return message.headers['transfer-encoding'] === undefined ? 0 : undefined;
}

function parseLength(header: string | string[] | undefined, name: string): number | undefined {
  if (header === undefined) return undefined;
  if (typeof header !== 'string' || !/^\d{1,19}$/.test(header))
    throw new S3Error('InvalidArgument', `The header ${name} must be a number of bytes.`);
  return Number(header);
}

function splitNames(header: string | string[] | undefined): string[] {
  const text = typeof header === 'string' ? header : (header ?? []).join(',');
  return text
    .split(',')
    .map((name) => name.trim().toLowerCase())
    .filter((name) => name !== '');
}

function tooLong(sizeMax: number): S3Error {
  return new S3Error('MalformedXML', `The document is longer than ${sizeMax} bytes.`);
}
