/**
 * Fetching an object into a local file: always into one beside it first, which is synced and renamed when every byte is there
 * and verified. Large objects come in ranges, several at a time, and a later run goes on with what is there.
 */
import { createHash } from 'node:crypto';
import { open, rm, stat, type FileHandle } from 'node:fs/promises';
import { compositeEtag } from '../../client/index.js';
import { BodyMd5 } from './body-md5.js';
import type { ByteSource } from './byte-source.js';
import { openStream, openTarget, partialPath, publish, type LocalTarget } from './local-target.js';
import { Meter } from './metered.js';
import { forEachParallel } from './parallel.js';
import { partSize, planParts, type ByteRange, type PartRange } from './parts.js';
import { isTransient, ShortBody, withRetry } from './retry.js';
import { RangeWriter } from './range-writer.js';
import type { TransferContext } from './send.js';
import type { Session, SessionKey } from './sessions.js';

/** Ranges larger than this are cut, though a composite ETag can then not be verified part by part. */
const RANGE_SIZE_MAX = 128 * 1024 * 1024;
const RANGE_SIZE_MIN = 1024 * 1024;
const VERIFY_CHUNK_BYTES = 1024 * 1024;

/**
 * Stores all of `source` in the file `path`, making folders as needed. `uploadPartSizeBytes` is the size of the parts the
 * object was uploaded in, when all but the last are equal: then a composite ETag can be verified. `finish` may set times
 * and modes of the temporary file before it gets its name.
 */
export async function receiveObject(
  source: ByteSource,
  path: string,
  uploadPartSizeBytes: number | undefined,
  context: TransferContext,
  finish: (temporaryPath: string) => Promise<void>,
): Promise<void> {
  const target = await openTarget(path);
  const rangeSizeBytes = chooseRangeSize(uploadPartSizeBytes, context);
  if (target.kind === 'stream') {
    await context.slots.run(() => receiveStream(source, path, context));
  } else if (source.sizeBytes <= rangeSizeBytes || context.isMultipartDisabled) {
    await receiveWhole(source, target, context, finish);
  } else {
    const canVerifyParts = rangeSizeBytes === uploadPartSizeBytes;
    await new RangedReceive(source, target, context, rangeSizeBytes, canVerifyParts).run(finish);
  }
}

type FileTarget = LocalTarget & { readonly kind: 'file' };

/** Ranges follow the parts of the upload where these have a handy size. */
function chooseRangeSize(size: number | undefined, context: TransferContext): number {
  return size !== undefined && size >= RANGE_SIZE_MIN && size <= RANGE_SIZE_MAX ? size : context.partSizeBytes;
}

/** What was written into a device or pipe cannot be taken back: after a break the rest is asked for. */
async function receiveStream(source: ByteSource, path: string, context: TransferContext): Promise<void> {
  const target = await openStream(path, context.signal);
  const md5 = new BodyMd5(source.sizeBytes);
  let position = 0;
  try {
    await withRetry(
      async () => {
        const range = { first: position, last: source.sizeBytes - 1 };
        if (position > 0 && position === source.sizeBytes) return;
        for await (const chunk of meterOf(range, context).chunks(await source.open(range, context.signal))) {
          await target.write(chunk);
          await md5.update(chunk);
          position += chunk.length;
        }
      },
      context.signal,
      context.retry,
    );
  } catch (error) {
    md5.close();
    throw error;
  } finally {
    await target.close();
  }
  await verifyPlainEtag(source, await md5.finish(), context);
}

const meterOf = (range: ByteRange, context: TransferContext): Meter =>
  new Meter({
    sizeBytes: range.last - range.first + 1,
    limits: context.downloadLimit === undefined ? [] : [context.downloadLimit],
    onBytes: context.onBytes,
    signal: context.signal,
  });

async function receiveWhole(
  source: ByteSource,
  target: FileTarget,
  context: TransferContext,
  finish: (temporaryPath: string) => Promise<void>,
): Promise<void> {
  const temporaryPath = partialPath(target.path, process.pid);
  try {
    await context.slots.run(() =>
      withRetry(
        async () => {
          const file = await open(temporaryPath, 'w');
          try {
            const range = { number: 1, first: 0, last: source.sizeBytes - 1 };
            const md5 = await receiveRange(source, range, file, context);
            await verifyPlainEtag(source, md5, context);
            await publish(file, temporaryPath, target, finish);
          } finally {
            await file.close();
          }
        },
        context.signal,
        context.retry,
      ),
    );
  } catch (error) {
    await rm(temporaryPath, { force: true });
    throw error;
  }
}

/** Writes one range to its place in the file; resolves to the MD5 of its bytes. */
async function receiveRange(
  source: ByteSource,
  range: PartRange,
  file: FileHandle,
  context: TransferContext,
): Promise<string> {
  const meter = meterOf(range, context);
  const writer = new RangeWriter(file, range.first, partSize(range));
  try {
    for await (const chunk of meter.chunks(await source.open(range, context.signal))) await writer.write(chunk);
    return await writer.finish();
  } catch (error) {
    meter.undo();
    await writer.drop();
    throw error;
  }
}

const PLAIN_ETAG = /^[0-9a-f]{32}$/;

/**
 * Compares with the ETag, where that is said to be an MD5. Some servers make it of something else (MinIO with --no-compat): bytes
 * that come a second time as they came are the object's.
 */
async function verifyPlainEtag(source: ByteSource, md5: string, context: TransferContext): Promise<void> {
  const etag = source.md5Etag();
  if (etag === undefined || !PLAIN_ETAG.test(etag) || md5 === etag) return;
  const hash = createHash('md5');
  for await (const chunk of await source.open({ first: 0, last: source.sizeBytes - 1 }, context.signal))
    hash.update(chunk);
  if (hash.digest('hex') !== md5)
    throw new ShortBody(
      `The data received for ${source.identity} does not match its ETag ${etag} and differs between attempts.`,
    );
}

class RangedReceive {
  readonly #ranges: PartRange[];
  readonly #md5s = new Map<number, string>();
  #writingBack: Promise<void> | undefined;

  constructor(
    private readonly source: ByteSource,
    private readonly target: FileTarget,
    private readonly context: TransferContext,
    private readonly rangeSizeBytes: number,
    /** The ranges are the parts of the upload. */
    private readonly canVerifyParts: boolean,
  ) {
    this.#ranges = planParts(source.sizeBytes, rangeSizeBytes);
  }

  async run(finish: (temporaryPath: string) => Promise<void>): Promise<void> {
    const { source, context, target } = this;
    const key: SessionKey = {
      kind: 'download',
      source: source.identity,
      target: target.path,
      sizeBytes: source.sizeBytes,
      stamp: source.stamp,
      partSizeBytes: this.rangeSizeBytes,
    };
    const kept = context.sessions.resume(key);
    const temporaryPath = partialPath(target.path, kept === 'busy' ? process.pid : undefined);
    const file = await open(
      temporaryPath,
      kept === undefined || kept === 'busy' ? 'w+' : await existingMode(temporaryPath),
    );
    let session: Session | undefined;
    try {
      if (kept !== undefined && kept !== 'busy') await this.#adopt(kept, file);
      session = kept === 'busy' ? undefined : (kept ?? context.sessions.create(key, ''));
      await file.truncate(source.sizeBytes);
      const missing = this.#ranges.filter((range) => !this.#md5s.has(range.number));
      await forEachParallel(missing, context.partParallel, (range) =>
        context.slots.run(() => this.#fetch(range, file, session)),
      );
      await this.#verify(file);
      await this.#writingBack;
      await publish(file, temporaryPath, target, finish);
      session?.remove();
    } catch (error) {
      await file.close();
      if (context.signal.aborted || session === undefined || !isTransient(error) || error instanceof ShortBody) {
        await rm(temporaryPath, { force: true });
        session?.remove();
      }
      throw error;
    }
  }

  /** Takes over the ranges whose bytes in the temporary file still have the MD5 they had when they were written. */
  async #adopt(session: Session, file: FileHandle): Promise<void> {
    for (const range of this.#ranges) {
      const part = session.parts.get(range.number);
      if (!part || (await md5OfRange(file, range)) !== part.md5) continue;
      this.#md5s.set(range.number, part.md5);
      this.context.onBytes(partSize(range));
    }
  }

  async #fetch(range: PartRange, file: FileHandle, session: Session | undefined): Promise<void> {
    const { source, context } = this;
    const md5 = await withRetry(() => receiveRange(source, range, file, context), context.signal, context.retry);
    this.#md5s.set(range.number, md5);
    session?.add({ number: range.number, md5, etag: '', checksum: {} });
    this.#writeBack(file);
  }

  /** Has the disk write what has come while more comes, so that the end waits for little. The system tells of a failed write once: here, perhaps. */
  #writeBack(file: FileHandle): void {
    if (this.#writingBack !== undefined) return;
    const writing = file.datasync().then(() => {
      this.#writingBack = undefined;
    });
    writing.catch(() => undefined);
    this.#writingBack = writing;
  }

  /** Plain ETags are the MD5 of all bytes; composite ones of the parts' MD5s, when the ranges were the parts. */
  async #verify(file: FileHandle): Promise<void> {
    const { source } = this;
    const etag = source.md5Etag();
    if (etag === undefined) return;
    if (PLAIN_ETAG.test(etag)) {
      await verifyPlainEtag(
        source,
        await md5OfRange(file, { number: 0, first: 0, last: source.sizeBytes - 1 }),
        this.context,
      );
      return;
    }
    if (!this.canVerifyParts) return;
    const composite = compositeEtag(this.#ranges.map((range) => this.#md5s.get(range.number) ?? ''));
    if (composite !== etag && !(await this.#comesAgain())) {
      throw new ShortBody(
        `The data received for ${source.identity} does not match its ETag ${etag}: the multipart ETag of the ` +
          `received parts is ${composite}.`,
      );
    }
  }

  /** Some servers make the ETags of multipart objects in other ways. When all bytes come a second time as they came, they are the object's. */
  async #comesAgain(): Promise<boolean> {
    const { source, context } = this;
    let isSame = true;
    await forEachParallel(this.#ranges, context.partParallel, (range) =>
      context.slots.run(() =>
        withRetry(
          async () => {
            const hash = createHash('md5');
            const body = await source.open(range, context.signal);
            for await (const chunk of body) hash.update(chunk);
            if (hash.digest('hex') !== this.#md5s.get(range.number)) isSame = false;
          },
          context.signal,
          context.retry,
        ),
      ),
    );
    return isSame;
  }
}

async function existingMode(path: string): Promise<string> {
  const present = await stat(path).catch(() => undefined);
  return present?.isFile() ? 'r+' : 'w+';
}

async function md5OfRange(file: FileHandle, range: PartRange): Promise<string> {
  const hash = createHash('md5');
  const buffer = Buffer.allocUnsafe(VERIFY_CHUNK_BYTES);
  for (let position = range.first; position <= range.last;) {
    const { bytesRead } = await file.read(buffer, 0, Math.min(buffer.length, range.last - position + 1), position);
    if (bytesRead === 0) break;
    hash.update(buffer.subarray(0, bytesRead));
    position += bytesRead;
  }
  return hash.digest('hex');
}
