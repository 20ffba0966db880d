/**
 * Uploads an object from a file or another server, as a single PUT or as a parallel, resumable multipart upload.
 */
import { hash } from 'node:crypto';
import { Readable } from 'node:stream';
import { forEachParallel, PUT_SIZE_MAX, UsageError, type Slots } from '../../base/index.js';
import {
  compositeEtag,
  isS3Error,
  isTransient,
  md5OfEtag,
  withRetry,
  type CompletedPart,
  type RetryPolicy,
  type S3,
  type S3Body,
  type Written,
} from '../../client/index.js';
import type { ByteSource, ObjectLocation } from './byte-source.js';
import type { Checksum } from './checksum.js';
import { BodyDigest } from './body-digest.js';
import { Meter } from './metered.js';
import {
  choosePartSize,
  OBJECT_SIZE_MAX,
  partSize,
  planParts,
  SMALL_BYTES_MAX,
  type ByteRange,
  type PartRange,
} from './parts.js';
import type { RateLimit } from './rate-limit.js';
import type { Session, SessionStore } from './sessions.js';

/** What all transfers of one command share. */
export interface TransferContext {
  readonly signal: AbortSignal;
  readonly sessions: SessionStore;
  /** Parts in flight over all objects. */
  readonly slots: Slots;
  readonly partSizeBytes: number;
  readonly partParallel: number;
  readonly isMultipartDisabled: boolean;
  readonly uploadLimit?: RateLimit | undefined;
  readonly downloadLimit?: RateLimit | undefined;
  readonly checksum?: Checksum | undefined;
  /** Headers for the request that creates an object. */
  readonly writeCondition?: Readonly<Record<string, string>> | undefined;
  readonly retry: RetryPolicy;
  /** Reports transferred bytes; a negative count means they must be transferred again. */
  readonly onBytes: (count: number) => void;
}

const EMPTY_MD5 = hash('md5', '');

/**
 * Stores all of `source` as `target` with the given headers and resolves to the ETag. Verifies the length, and the content
 * by its signature or by the ETag. If the signal fires after a part was stored, or retries of a network or server failure run out,
 * the upload and its session are kept for the next run.
 */
export async function sendObject(
  source: ByteSource,
  target: ObjectLocation,
  headers: Readonly<Record<string, string>>,
  context: TransferContext,
): Promise<string> {
  if (source.sizeBytes > OBJECT_SIZE_MAX) {
    throw new UsageError(`${source.identity} exceeds the maximum S3 object size of 5 TiB.`);
  }
  if (source.sizeBytes <= SMALL_BYTES_MAX && context.uploadLimit === undefined)
    return sendSmall(source, target, headers, context);
  if (source.sizeBytes <= context.partSizeBytes || context.isMultipartDisabled) {
    return context.slots.run(() => sendWhole(source, target, headers, context));
  }
  return new MultipartSend(source, target, headers, context).run();
}

async function sendSmall(
  source: ByteSource,
  { s3, bucket, key }: ObjectLocation,
  headers: Readonly<Record<string, string>>,
  { checksum, onBytes, retry, signal, writeCondition = {} }: TransferContext,
): Promise<string> {
  const attempt = async (): Promise<string> => {
    const bytes = source.sizeBytes === 0 ? Buffer.alloc(0) : await source.read(signal);
    const md5 = hash('md5', bytes);
    const all = { ...headers, ...(await checksum?.compute([bytes]))?.headers };
    const send = (proof: Readonly<Record<string, string>>): Promise<Written> =>
      s3.put(bucket, key, bytes, { headers: { ...all, ...proof }, signal });
    const { etag } = await verified(s3, await send(writeCondition), md5, send);
    onBytes(bytes.length);
    return etag;
  };
  return withRetry(attempt, signal, retry);
}

async function sendWhole(
  source: ByteSource,
  target: ObjectLocation,
  headers: Readonly<Record<string, string>>,
  context: TransferContext,
): Promise<string> {
  if (source.sizeBytes > PUT_SIZE_MAX) {
    throw new UsageError(
      `${source.identity} exceeds the 5 GiB limit for a single PUT request.`,
      'Omit --disable-multipart.',
    );
  }
  const range = { first: 0, last: source.sizeBytes - 1 };
  return withRetry(
    async () => {
      const checksum = await context.checksum?.compute(await openRange(source, range, context.signal));
      const written = await attemptSend(target.s3, source, range, context, (body, proof) =>
        target.s3.put(target.bucket, target.key, body, {
          // A repetition with Content-MD5 replaces this upload's own object.
          headers: { ...headers, ...checksum?.headers, ...('content-md5' in proof ? proof : context.writeCondition) },
          signal: context.signal,
        }),
      );
      return written.etag;
    },
    context.signal,
    context.retry,
  );
}

/** Servers that accepted a Content-MD5 but returned a different ETag. Their ETags cannot verify uploads. */
const SERVERS_WITH_OTHER_ETAGS = new WeakSet<S3>();

/** Compares the ETag of an upload with the MD5 of what was sent. Resolves to the result of the upload that counts. */
async function verified(
  s3: S3,
  written: Written,
  md5: string,
  send: (proof: Readonly<Record<string, string>>) => Promise<Written>,
): Promise<Written> {
  const stored = md5OfEtag(written.etag, written.headers);
  if (stored === undefined || stored === md5 || SERVERS_WITH_OTHER_ETAGS.has(s3)) return written;
  // Either corrupted in transit or the ETag is not an MD5. Resend with Content-MD5, so the server rejects a mismatch.
  const checked = await send({ 'content-md5': Buffer.from(md5, 'hex').toString('base64') });
  if (checked.etag !== md5) SERVERS_WITH_OTHER_ETAGS.add(s3);
  return checked;
}

/**
 * Sends a range as a request body and verifies that the stored data has the same MD5, unless the server checks a stronger
 * digest. The S3 client may open the body several times; each open resets the count and the hash.
 */
async function attemptSend(
  s3: S3,
  source: ByteSource,
  range: ByteRange,
  context: TransferContext,
  send: (body: S3Body, proof: Readonly<Record<string, string>>) => Promise<Written>,
): Promise<Written> {
  const sizeBytes = range.last - range.first + 1;
  const limits = [context.uploadLimit].filter((limit) => limit !== undefined);
  let sent: { readonly meter: Meter; readonly md5: BodyDigest | undefined } | undefined;
  const read = (): AsyncIterable<Uint8Array> => lazily(() => openRange(source, range, context.signal));
  const open = (): AsyncIterable<Uint8Array> => {
    sent?.meter.undo();
    sent?.md5?.close();
    const md5 = s3.hasVerifiedChunks ? undefined : new BodyDigest('md5', sizeBytes);
    const meter = new Meter({ sizeBytes, limits, onBytes: context.onBytes, signal: context.signal });
    sent = { meter, md5 };
    return meter.chunks(lazily(() => source.open(range, context.signal, md5)));
  };
  try {
    const body =
      sizeBytes === 0 ? new Uint8Array(0) : { sizeBytes, open, read, isFast: limits.length === 0 && source.isLocal };
    const written = await send(body, {});
    const md5 = sent === undefined ? EMPTY_MD5 : await sent.md5?.finish();
    return md5 === undefined ? written : await verified(s3, written, md5, (proof) => send(body, proof));
  } catch (error) {
    sent?.meter.undo();
    throw error;
  } finally {
    sent?.md5?.close();
  }
}

async function* lazily(open: () => Promise<AsyncIterable<Uint8Array>>): AsyncGenerator<Uint8Array> {
  yield* await open();
}

async function openRange(
  source: ByteSource,
  range: ByteRange,
  signal: AbortSignal,
): Promise<AsyncIterable<Uint8Array>> {
  return range.last < range.first ? Readable.from([]) : source.open(range, signal);
}

class MultipartSend {
  readonly #parts: PartRange[];
  readonly #partSizeBytes: number;
  readonly #finished = new Map<number, CompletedPart>();

  constructor(
    private readonly source: ByteSource,
    private readonly target: ObjectLocation,
    private readonly headers: Readonly<Record<string, string>>,
    private readonly context: TransferContext,
  ) {
    this.#partSizeBytes = choosePartSize(source.sizeBytes, context.partSizeBytes);
    this.#parts = planParts(source.sizeBytes, this.#partSizeBytes);
  }

  async run(): Promise<string> {
    const { signal } = this.context;
    const { session, uploadId } = await this.#open();
    try {
      const missing = this.#parts.filter((part) => !this.#finished.has(part.number));
      await forEachParallel(missing, this.context.partParallel, (part) =>
        this.context.slots.run(() => this.#sendPart(uploadId, part, session)),
      );
      await this.source.confirmUnchanged();
      const etag = await this.#complete(uploadId);
      session?.remove();
      return etag;
    } catch (error) {
      if (session === undefined || (signal.aborted ? this.#finished.size === 0 : !isTransient(error))) {
        await this.target.s3.dropUpload(this.target.bucket, this.target.key, uploadId);
        session?.remove();
      }
      throw error;
    }
  }

  /** Resumes an earlier run's upload if the server still has it, or creates a new one. */
  async #open(): Promise<{ session: Session | undefined; uploadId: string }> {
    const { source, target, context } = this;
    const key = {
      kind: 'upload' as const,
      source: source.identity,
      target: target.s3.plainUrl(target.bucket, target.key),
      sizeBytes: source.sizeBytes,
      stamp:
        source.stamp +
        (context.checksum?.name ?? '') +
        JSON.stringify(this.headers) +
        target.s3.encryptionStamp(target.bucket, target.key),
      partSizeBytes: this.#partSizeBytes,
    };
    const kept = context.sessions.resume(key);
    if (kept !== undefined && kept !== 'busy' && (await this.#adopt(kept)))
      return { session: kept, uploadId: kept.uploadId };
    const uploadId = await withRetry(
      () =>
        target.s3.createUpload(target.bucket, target.key, {
          headers: { ...this.headers, ...context.checksum?.uploadHeaders },
          signal: context.signal,
        }),
      context.signal,
      context.retry,
    );
    return { session: kept === 'busy' ? undefined : context.sessions.create(key, uploadId), uploadId };
  }

  /** Reuses the parts that the server stored exactly as sent. Returns false if the upload cannot be resumed. */
  async #adopt(session: Session): Promise<boolean> {
    const { target, context } = this;
    let present;
    try {
      present = await withRetry(
        () => target.s3.listParts(target.bucket, target.key, session.uploadId, context.signal),
        context.signal,
        context.retry,
      );
    } catch (error) {
      if (isS3Error(error, 'NoSuchUpload')) return false;
      if (!isS3Error(error, 'AccessDenied')) throw error;
      // Uploading does not require s3:ListMultipartUploadParts.
      await target.s3.dropUpload(target.bucket, target.key, session.uploadId);
      return false;
    }
    const stored = new Map(present.map((part) => [part.partNumber, part]));
    for (const range of this.#parts) {
      const part = stored.get(range.number);
      const sent = session.parts.get(range.number);
      if (!part || !sent || part.etag !== sent.etag || part.sizeBytes !== partSize(range)) continue;
      this.#finished.set(range.number, { partNumber: range.number, etag: part.etag, checksum: sent.checksum });
      context.onBytes(part.sizeBytes);
    }
    return true;
  }

  async #sendPart(uploadId: string, range: PartRange, session: Session | undefined): Promise<void> {
    const { source, target, context } = this;
    await withRetry(
      async () => {
        const checksum = await context.checksum?.compute(await openRange(source, range, context.signal));
        const written = await attemptSend(target.s3, source, range, context, (body, proof) =>
          target.s3.uploadPart(target.bucket, target.key, uploadId, range.number, body, {
            headers: { ...checksum?.headers, ...proof },
            signal: context.signal,
          }),
        );
        const part = { etag: written.etag, checksum: checksum?.element ?? {} };
        this.#finished.set(range.number, { partNumber: range.number, ...part });
        session?.add({ number: range.number, md5: '', ...part });
      },
      context.signal,
      context.retry,
    );
  }

  async #complete(uploadId: string): Promise<string> {
    const { source, target, context } = this;
    const parts = [...this.#finished.values()].sort((a, b) => a.partNumber - b.partNumber);
    const { signal } = context;
    const options = {
      headers: { ...context.checksum?.completeHeaders, ...context.writeCondition },
      sizeBytes: source.sizeBytes,
      startedMs: Date.now(),
      signal,
    };
    const written = await withRetry(
      () => target.s3.completeUpload(target.bucket, target.key, uploadId, parts, options),
      signal,
      context.retry,
    );
    if (written.etag === compositeEtag(parts.map((part) => part.etag))) return written.etag;
    // The multipart ETag algorithm varies by server, so verify the length instead.
    const { versionId } = written;
    const { sizeBytes } = await target.s3.head(target.bucket, target.key, { versionId, signal });
    if (sizeBytes !== source.sizeBytes) {
      const url = target.s3.plainUrl(target.bucket, target.key);
      throw new Error(`${url} was stored with ${sizeBytes} bytes instead of the ${source.sizeBytes} that were sent.`);
    }
    return written.etag;
  }
}
