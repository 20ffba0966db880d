/**
 * Uploads an object: with one PUT, as a multipart upload of ranges that a later run can resume, or, if the source must be
 * read in order, as a multipart upload of parts in memory.
 */
import { assert, forEachParallel, OBJECT_SIZE_MAX, PUT_SIZE_MAX, UsageError } from '../../../../shared/base/index.js';
import {
  checksumHeader,
  isEtagMd5,
  isS3Error,
  originHeaders,
  type Headers,
  type VersionLayout,
  type VersionOrigin,
} from '../../../../shared/client/index.js';
import type { Segment } from '../body-digest.js';
import type { TransferContext } from '../context.js';
import { TargetExists } from '../errors.js';
import { ATTRIBUTES_HEADER } from '../file-attributes.js';
import { choosePartSize, PART_SIZE_MIN, partSize, type PartRange } from '../parts.js';
import type { RangeReader } from '../range-reader.js';
import type { ObjectLocation } from '../source/object-state.js';
import type { Source } from '../source/source.js';
import { bufferedParts, bufferedPartSize } from './buffered-parts.js';
import { clearUploads, ResumableUpload } from './resumable-upload.js';
import { sessionStamp } from './sessions.js';
import type { Sink } from './sink.js';
import { sendBytes, sendRange, type Send } from './verified-request.js';

/** One part is filled while another is sent. */
const BUFFER_COUNT_DEFAULT = 2;
/** Cloudflare R2 refuses to complete an upload whose parts differ in size. */
const EQUAL_PARTS_ONLY = /\.r2\.cloudflarestorage\.com(?::\d+)?\/?$/;

export interface ObjectSinkOptions {
  readonly headers: Readonly<Record<string, string>>;
  /** Throw TargetExists instead of replacing an object. */
  readonly keepsExisting?: boolean | undefined;
  /** The number of parts that are held in memory at once, for a source that must be read in order. */
  readonly bufferCount?: number;
  /** The user has chosen the part size, so it does not grow with a source of unknown size. */
  readonly hasFixedParts?: boolean;
  /** Reuse the part boundaries of the source even if its parts differ in size, so that the ETag stays the same. */
  readonly keepsParts?: boolean;
  /**
   * The parts and the checksum of the source. The checksum is sent only if this upload has the same part sizes, or if
   * it is one PUT and the checksum covers the whole object.
   */
  readonly layout?: VersionLayout | undefined;
  /** The ID and time of the new version, on MinIO and mts. An empty ID replaces the object of an unversioned bucket. */
  readonly origin?: VersionOrigin | undefined;
  /**
   * With `origin`: the ETag that the new version should get, if the server cannot compute it from the content, as for
   * an encrypted source. It is sent only if its suffix (`-3` for three parts, none for a PUT) matches this upload.
   */
  readonly etag?: string | undefined;
  readonly isOnePart?: boolean;
}

/** The header that makes a write fail if the object exists. */
export const writeCondition = (keepsExisting: boolean | undefined): Record<string, string> =>
  keepsExisting === true ? { 'if-none-match': '*' } : {};

export class ObjectSink implements Sink {
  readonly isRemote = true;
  readonly takesRanges = true;
  /** True once the checksum of `layout` has been sent. */
  hasChecksum = false;
  #upload: ResumableUpload | undefined;
  #isBuffered = false;
  #sizeBytes = 0;
  #etag = '';
  /** The expected end of the ETag: empty for a PUT, `-3` for three parts, and `-` if the number of parts is unknown. */
  #etagSuffix = '';

  constructor(
    private readonly target: ObjectLocation,
    private readonly options: ObjectSinkOptions,
    private readonly context: TransferContext,
  ) {}

  get needsMd5(): boolean {
    return !this.#isBuffered && !this.target.s3.hasVerifiedChunks;
  }

  get isOnePart(): boolean {
    return this.options.isOnePart === true;
  }

  takesParts(parts: readonly PartRange[]): boolean {
    const [first = 0, ...others] = parts.map(partSize);
    const last = others.pop() ?? Infinity;
    if (this.options.keepsParts === true && !EQUAL_PARTS_ONLY.test(this.target.s3.alias.url))
      return last <= PUT_SIZE_MAX && [first, ...others].every((size) => size >= PART_SIZE_MIN && size <= PUT_SIZE_MAX);
    return first >= PART_SIZE_MIN && last <= first && others.every((size) => size === first);
  }

  async store(bytes: Uint8Array): Promise<string> {
    await clearUploads(this.target, '', this.context);
    return (await sendBytes(bytes, this.#put, this.context)).etag;
  }

  async begin(source: Source, ranges: readonly PartRange[]): Promise<ReadonlyMap<number, Segment>> {
    const { target, context } = this;
    const { sizeBytes } = source;
    this.#refuseSize(source);
    const fitsRequest = context.isMultipartDisabled || (sizeBytes ?? Infinity) <= context.partSizeBytes;
    const isWhole = ranges.length === 1 && !this.isOnePart;
    if (isWhole && fitsRequest) {
      await clearUploads(target, '', context);
      return new Map();
    }
    this.#isBuffered = isWhole;
    this.#etagSuffix = `-${isWhole ? '' : ranges.length}`;
    this.#sizeBytes = sizeBytes ?? 0;
    const headers = { ...this.options.headers, ...context.checksum?.uploadHeaders };
    // Leave the access time out of what identifies a resumable upload, because reading the file changes it.
    const stable = { ...headers, [ATTRIBUTES_HEADER]: headers[ATTRIBUTES_HEADER]?.replace(/^atime:[^/]*/, '') };
    const { layout, origin } = this.options;
    const lengths = layout?.checksum && layout.parts?.map(({ length }) => length);
    this.hasChecksum = !this.#isBuffered && lengths?.join() === ranges.map(partSize).join();
    const location = {
      ...target,
      versionId: origin?.versionId || undefined,
      layout: this.hasChecksum ? layout : undefined,
    };
    const checksum = context.checksum?.name ?? location.layout?.checksum?.algorithm;
    const settings = [
      stable,
      checksum,
      target.s3.encryptionStamp(target.bucket, target.key),
      ...(origin ? [origin] : []),
    ];
    this.#upload = await ResumableUpload.open(location, headers, sessionStamp(source, ranges, settings), context);
    return this.#upload.resumed;
  }

  async write({ number }: PartRange, reader: RangeReader): Promise<void> {
    const { target, context } = this;
    const upload = this.#upload;
    const kind = { isEncrypted: this.#isEncrypted, isPart: upload !== undefined };
    if (upload === undefined) this.#etag = (await sendRange(target, reader, this.#put, kind, context)).etag;
    else if (this.#isBuffered) await context.bufferedUploads.run(() => this.#sendBuffered(upload, reader));
    else {
      const sent = await sendRange(target, reader, upload.sender(number), kind, context);
      const [segment] = await reader.segments();
      assert(segment, 'a range has a digest');
      upload.add(number, sent, segment);
    }
  }

  async commit(): Promise<string> {
    if (this.#upload === undefined) return this.#etag;
    const headers = { ...this.#originHeaders, ...writeCondition(this.options.keepsExisting) };
    return this.#upload.complete(this.#sizeBytes, headers).catch(this.#explain);
  }

  async abort(mayResume: boolean): Promise<void> {
    await this.#upload?.abort(mayResume);
  }

  get #isEncrypted(): boolean {
    const { s3, bucket, key } = this.target;
    return !isEtagMd5(this.options.headers) || s3.encryptionStamp(bucket, key) !== '';
  }

  get #originHeaders(): Headers | undefined {
    const { origin, etag = '' } = this.options;
    const fits = etag.replace(/^[\da-f]{32}/, '') === this.#etagSuffix;
    return origin && originHeaders({ protocol: 'copy' }, origin.modTime, fits ? etag : '');
  }

  readonly #put: Send = (body, own, isRepair) => {
    const { s3, bucket, key } = this.target;
    const { layout, origin } = this.options;
    const checksum = layout?.checksum?.isFullObject ? checksumHeader(layout.checksum) : undefined;
    this.hasChecksum = checksum !== undefined;
    const headers = {
      ...this.options.headers,
      ...this.#originHeaders,
      ...checksum,
      ...own,
      ...writeCondition(this.options.keepsExisting && !isRepair),
    };
    return s3
      .put(bucket, key, body, { headers, versionId: origin?.versionId || undefined, signal: this.context.signal })
      .catch(this.#explain);
  };

  readonly #explain = (error: unknown): never => {
    const { s3, bucket, key } = this.target;
    const isThere = this.options.keepsExisting === true && isS3Error(error, 'PreconditionFailed');
    throw isThere ? new TargetExists(s3.plainUrl(bucket, key)) : error;
  };

  #refuseSize({ name, sizeBytes }: Source): void {
    if ((sizeBytes ?? 0) > OBJECT_SIZE_MAX)
      throw new UsageError(`${name} exceeds the maximum S3 object size of 5 TiB.`);
    if (!this.context.isMultipartDisabled || sizeBytes !== undefined) return;
    throw new UsageError(
      `The size of ${name} is unknown, but a single PUT request must state it.`,
      'Omit --disable-multipart.',
    );
  }

  async #sendBuffered(upload: ResumableUpload, reader: RangeReader): Promise<void> {
    const { target, options, context } = this;
    const firstBytes = choosePartSize(this.#sizeBytes, context.partSizeBytes);
    const isOpenEnded = reader.range.last === Infinity;
    const mayGrow = isOpenEnded && options.hasFixedParts !== true && !EQUAL_PARTS_ONLY.test(target.s3.alias.url);
    const parts = bufferedParts(reader.chunks(), (number) => bufferedPartSize(number, firstBytes, mayGrow));
    this.#sizeBytes = 0;
    // Race each read against `failure`, so that a failed part is reported even while the source delivers no data.
    let fail: (error: unknown) => void;
    const failure = new Promise<never>((_, reject) => (fail = reject));
    failure.catch(() => undefined);
    const untilFailure = { [Symbol.asyncIterator]: () => ({ next: () => Promise.race([failure, parts.next()]) }) };
    try {
      await forEachParallel(untilFailure, options.bufferCount ?? BUFFER_COUNT_DEFAULT, async (part) => {
        const sending = sendBytes(part.bytes, upload.sender(part.number), context);
        sending.catch(fail);
        upload.add(part.number, await sending);
        this.#sizeBytes += part.bytes.length;
        part.release();
      });
    } finally {
      // Do not await the end of the generator, which may be blocked in a read from an idle source.
      parts.return().catch(() => undefined);
    }
  }
}
