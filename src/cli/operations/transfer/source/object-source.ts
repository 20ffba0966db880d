/**
 * A snapshot of an object: its version or ETag. Requests have `If-Match` where possible, and every response is
 * compared with the snapshot, because not every server honors the condition.
 */
import { assert } from '../../../../shared/base/index.js';
import {
  chunksOf,
  isS3Error,
  isTransient,
  readBytes,
  withRetry,
  type GetOptions,
  type ObjectBody,
  type ObjectHead,
} from '../../../../shared/client/index.js';
import type { ReadContext } from '../context.js';
import { Mismatch, Repeatable, SourceChanged } from '../errors.js';
import type { ByteRange, PartRange } from '../parts.js';
import { throttled } from '../rate-limit.js';
import { findParts } from './object-parts.js';
import { isSameEtag, listedInstead, stateOfEntry, type ObjectLocation, type ObjectState } from './object-state.js';
import { collect, type Source } from './source.js';
import { storedDigests, type StoredDigest } from './stored-digests.js';

/**
 * From this size, requests set `isLargeDownload`. The client then reads the response in a way that saves CPU time but
 * may need a connection of its own. For a smaller object, opening that connection would cost more than it saves.
 */
const LARGE_BYTES_MIN = 8 * 1024 * 1024;

/** The request that fetches the headers. The body of a GET is kept for the first read of the whole object. */
export type FirstRequest = 'GET' | 'HEAD';

export class ObjectSource implements Source {
  readonly name: string;
  /** The ETag. */
  readonly state: string;
  readonly sizeBytes: number | undefined;
  readonly isRemote = true;
  /** Empty until the headers are fetched. */
  digests: readonly StoredDigest[] = [];
  modifiedMs: number | undefined;
  #head: ObjectHead | undefined;
  #held: ObjectBody | undefined;
  #versionId: string | undefined;
  #parts: Promise<PartRange[] | undefined> | undefined;

  /** The object in a state that a listing or a HEAD reported. Sends no request. */
  constructor(
    readonly location: ObjectLocation,
    { etag, sizeBytes, modifiedMs }: ObjectState,
    private readonly context: ReadContext,
  ) {
    const { s3, bucket, key, versionId } = location;
    this.name = `${s3.plainUrl(bucket, key)}${versionId === undefined ? '' : `?versionId=${versionId}`}`;
    this.state = etag;
    this.sizeBytes = sizeBytes;
    this.modifiedMs = modifiedMs;
    this.#versionId = versionId;
  }

  /** The object in its current state, with its headers. */
  static async current(location: ObjectLocation, method: FirstRequest, context: ReadContext): Promise<ObjectSource> {
    const head = await requestWhole(location, method, { versionId: location.versionId }, context);
    const source = new ObjectSource(location, stateOfEntry(head), context);
    source.#keep(head);
    try {
      const listed = await listedInstead(location, head, context.signal);
      if (listed === undefined) return source;
      await source.close();
      const other = new ObjectSource(location, listed, context);
      await other.head(method);
      return other;
    } catch (error) {
      await source.close();
      throw error;
    }
  }

  get hasRanges(): boolean {
    return this.#isPinned && !this.location.s3.support.lacks(this.location.bucket, 'ranges');
  }

  /** The headers of the snapshot, fetched once. */
  async head(method: FirstRequest = 'HEAD'): Promise<ObjectHead> {
    return (
      this.#head ?? this.#keep(await this.#request((all) => requestWhole(this.location, method, all, this.context)))
    );
  }

  parts(): Promise<PartRange[] | undefined> {
    const count = /-(\d+)$/.exec(this.state)?.[1];
    if (count === undefined || this.sizeBytes === undefined) return Promise.resolve(undefined);
    return (this.#parts ??= findParts(this.sizeBytes, Number(count), (number) => this.#partSize(number)));
  }

  /** The byte range of one part. An object that was not uploaded in parts counts as a single part. */
  async partRange(partNumber: number): Promise<ByteRange> {
    const { s3, bucket, key } = this.location;
    const answer = await this.#request((all) => s3.get(bucket, key, { ...all, partNumber }), false);
    answer.body.destroy();
    const { firstByte, bodyBytes } = answer;
    return bodyBytes === undefined ? this.#whole : { first: firstByte, last: firstByte + bodyBytes - 1 };
  }

  open(range: ByteRange): AsyncIterable<Uint8Array> {
    return throttled(this.#resuming(range), this.context.downloadLimit, this.context.signal);
  }

  async read(): Promise<Buffer> {
    const { sizeBytes } = this;
    assert(sizeBytes !== undefined && sizeBytes < LARGE_BYTES_MIN, 'only a small source is read into memory');
    const held = this.#takeHeld();
    if (held !== undefined) {
      try {
        // `readBytes` uses stream listeners, which cost much less than async generators.
        const bytes = await readBytes(held.body, sizeBytes);
        if (bytes?.length === sizeBytes) return bytes;
        throw this.#wrongLength();
      } catch (error) {
        if (!isTransient(error)) throw error;
      }
    }
    return sizeBytes === 0 ? Buffer.alloc(0) : collect(this.#resuming(this.#whole));
  }

  /** Nothing to check: each response was compared with the snapshot when it arrived. */
  confirm(): Promise<void> {
    return Promise.resolve();
  }

  close(): Promise<void> {
    this.#takeHeld()?.body.destroy();
    return Promise.resolve();
  }

  get #whole(): ByteRange {
    return { first: 0, last: (this.sizeBytes ?? Infinity) - 1 };
  }

  /**
   * True if an ETag or version ID identifies the snapshot. Otherwise an overwrite between requests can go unnoticed.
   */
  get #isPinned(): boolean {
    return this.state !== '' || (this.#versionId ?? 'null') !== 'null';
  }

  #keep(head: ObjectHead | ObjectBody): ObjectHead {
    if ('body' in head) {
      this.#held = head;
      // Prevent an unhandled 'error' event while the body is held. The error surfaces when the body is read.
      head.body.on('error', () => undefined);
    }
    this.digests = storedDigests(this.state, head.headers);
    this.modifiedMs = head.modifiedAt?.getTime() ?? this.modifiedMs;
    return (this.#head = head);
  }

  #takeHeld(): ObjectBody | undefined {
    const held = this.#held;
    this.#held = undefined;
    return held;
  }

  /**
   * Sends a request for the snapshot. If the object has been overwritten and the snapshot's version ID is known,
   * repeats the request for that version. Throws SourceChanged if the snapshot is no longer available.
   */
  async #request<T extends ObjectHead | ObjectBody>(
    send: (options: GetOptions) => Promise<T>,
    statesSize = true,
    isConditional = this.state !== '',
  ): Promise<T> {
    const [versionId, { signal }] = [this.#versionId, this.context];
    const headers = isConditional ? { 'if-match': `"${this.state}"` } : {};
    const isLargeDownload = (this.sizeBytes ?? 0) >= LARGE_BYTES_MIN;
    let answer: T;
    try {
      answer = await send({ versionId, headers, signal, isLargeDownload });
    } catch (error) {
      const isFallback = versionId !== this.location.versionId;
      if (!isS3Error(error) || !(error.status === 412 || (isFallback && !isTransient(error)))) throw error;
      // SeaweedFS applies If-Match to the current version instead of the named one. Repeat without the condition; the
      // response's ETag is still compared.
      if (this.location.versionId !== undefined && isConditional) return this.#request(send, statesSize, false);
      const known = this.#head?.versionId ?? 'null';
      if (versionId !== undefined || known === 'null') throw new SourceChanged(this.name);
      this.#versionId = known;
      return this.#request(send, statesSize);
    }
    const isOther = (answer.etag !== '' || !isConditional) && this.state !== '' && !isSameEtag(answer.etag, this.state);
    const hasOtherSize = statesSize && (answer.sizeBytes ?? this.sizeBytes) !== (this.sizeBytes ?? answer.sizeBytes);
    if (!isOther && !hasOtherSize) return answer;
    if ('body' in answer) answer.body.destroy();
    throw isOther || !this.#isPinned ? new SourceChanged(this.name) : this.#wrongLength();
  }

  async #partSize(partNumber: number): Promise<number | undefined> {
    const { s3, bucket, key } = this.location;
    const { signal, retry } = this.context;
    const send = (all: GetOptions): Promise<ObjectHead> => s3.head(bucket, key, { ...all, partNumber });
    try {
      const { headers } = await withRetry(() => this.#request(send, false), signal, retry);
      const [, first, last] = /^bytes (\d+)-(\d+)\//.exec(headers['content-range'] ?? '') ?? [];
      const size = first === undefined ? Number(headers['content-length']) : Number(last) + 1 - Number(first);
      return Number.isSafeInteger(size) ? size : undefined;
    } catch (error) {
      if (isS3Error(error) && !isTransient(error)) return undefined;
      throw error;
    }
  }

  /** Yields the bytes of a range. After an interruption, requests only the remaining bytes. */
  async *#resuming({ first, last }: ByteRange): AsyncGenerator<Uint8Array> {
    const { signal, retry } = this.context;
    for (let position = first; ;) {
      // `begin` includes the first chunk, so a response that fails before it counts against the limit of `withRetry`.
      // Every pass of this loop therefore makes progress, and the loop cannot run forever.
      const begin = async () => {
        const answer = await this.#get({ first: position, last });
        const chunks = this.#chunksOf(answer, { first: position, last });
        try {
          return { answer, chunks, next: await chunks.next() };
        } catch (error) {
          answer.body.destroy();
          throw error;
        }
      };
      const { answer, chunks, next: start } = await withRetry(begin, signal, retry);
      try {
        for (let next = start; next.done !== true; next = await chunks.next()) {
          position += next.value.length;
          yield next.value;
        }
        return;
      } catch (error) {
        if (!isTransient(error)) throw error;
        // Offsets in a response that a proxy has compressed are not those of the object.
        const mayBeEncoded = answer.bodyBytes === undefined && answer.headers['content-encoding'] !== undefined;
        if (!this.#isPinned || mayBeEncoded)
          throw new Repeatable(`The download of \`${this.name}\` was interrupted and cannot be resumed.`);
      } finally {
        answer.body.destroy();
      }
    }
  }

  async #get({ first, last }: ByteRange): Promise<ObjectBody> {
    const { s3, bucket, key } = this.location;
    const isWhole = first === 0 && last === this.#whole.last;
    const held = this.#takeHeld();
    if (held !== undefined && isWhole) return held;
    held?.body.destroy();
    const range = isWhole ? undefined : { first, ...(last !== Infinity && { last }) };
    const answer = await this.#request((all) => s3.get(bucket, key, { ...all, range, acceptsWholeObject: true }));
    if (!isWhole && isWholeObject(answer)) s3.support.learn(bucket, 'ranges');
    return answer;
  }

  /**
   * Yields the requested range from a response. Withholds the last chunk until the response has ended, so that a
   * response with too many bytes fails before the consumer has a seemingly complete range.
   */
  async *#chunksOf(answer: ObjectBody, { first, last }: ByteRange): AsyncGenerator<Uint8Array, void> {
    const endsLater = isWholeObject(answer) && last < this.#whole.last;
    // A chunk that reaches the Content-Length need not be withheld, because HTTP ends the body there.
    const framedEnd = answer.firstByte + Number(answer.body.headers['content-length']);
    let position = answer.firstByte;
    let final: Uint8Array | undefined;
    for await (const chunk of chunksOf(answer.body)) {
      const start = position;
      position += chunk.length;
      if (position > last + 1 && !endsLater) throw this.#wrongLength();
      if (position <= first) continue;
      const wanted = chunk.subarray(Math.max(first - start, 0), Math.min(last + 1 - start, chunk.length));
      if (position <= last || position === framedEnd) yield wanted;
      else final = Buffer.from(wanted);
      if (final !== undefined && endsLater) break;
    }
    if (final !== undefined) yield final;
    else if (last === Infinity ? position < first : position <= last) throw this.#wrongLength();
  }

  #wrongLength(): Mismatch {
    return new Mismatch(
      this.name,
      `does not have the stated length${this.sizeBytes === undefined ? '' : ` of ${this.sizeBytes} bytes`}`,
    );
  }
}

const isWholeObject = ({ firstByte, bodyBytes, sizeBytes }: ObjectBody): boolean =>
  firstByte === 0 && bodyBytes === sizeBytes;

/** Requests the whole object or its headers, with its checksums if the server has them. */
function requestWhole(
  { s3, bucket, key }: ObjectLocation,
  method: FirstRequest,
  options: GetOptions,
  { signal, retry }: ReadContext,
): Promise<ObjectHead | ObjectBody> {
  const send = (mode: GetOptions['headers']): Promise<ObjectHead | ObjectBody> =>
    s3[method === 'GET' ? 'get' : 'head'](bucket, key, {
      ...options,
      headers: { ...options.headers, ...mode },
      signal,
    });
  return withRetry(() => s3.support.withChecksums(bucket, send), signal, retry);
}
