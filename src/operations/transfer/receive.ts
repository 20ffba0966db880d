/**
 * Downloads an object to a temporary file, which is synced and renamed once it is complete and verified against the
 * object's cheapest digest. Large objects are fetched in concurrent ranges, and a later run can resume them.
 */
import { open, rm, stat, type FileHandle } from 'node:fs/promises';
import { forEachParallel } from '../../base/index.js';
import { isTransient, withRetry } from '../../client/index.js';
import { combineCrcs, createDigest, type CrcName, type DigestName } from '../../hash/index.js';
import { BodyDigest, digestOf, digestOfBytes, finishHex, openDigest } from './body-digest.js';
import type { ByteSource } from './byte-source.js';
import { fileChunks } from './file-chunks.js';
import { openDirect, openStream, openTarget, partialPath, publish, type LocalTarget } from './local-target.js';
import { Meter } from './metered.js';
import { partSize, planParts, SMALL_BYTES_MAX, type ByteRange, type PartRange } from './parts.js';
import { writeSynced } from './quick-files.js';
import { RangeWriter } from './range-writer.js';
import type { TransferContext } from './send.js';
import type { Session, SessionKey } from './sessions.js';
import { ShortBody } from './short-body.js';
import { describeDigest, type StoredDigest } from './stored-digests.js';

/** Ranges larger than this are cut, though a composite ETag can then not be verified part by part. */
const RANGE_SIZE_MAX = 128 * 1024 * 1024;
const RANGE_SIZE_MIN = 1024 * 1024;

/**
 * Stores all of `source` in the file `path`, creating directories as needed. `uploadPartSizeBytes` is the upload's part
 * size if all parts but the last are equal; it allows a composite ETag to be verified. `finish` may set the times and
 * mode of the temporary file before the rename.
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
  } else if (source.sizeBytes <= SMALL_BYTES_MAX && context.downloadLimit === undefined) {
    await receiveSmall(source, target, context, finish);
  } else if (source.sizeBytes <= rangeSizeBytes || context.isMultipartDisabled) {
    await receiveWhole(source, target, context, finish);
  } else {
    const canVerifyParts = rangeSizeBytes === uploadPartSizeBytes;
    await new RangedReceive(source, target, context, rangeSizeBytes, canVerifyParts).run(finish);
  }
}

type FileTarget = LocalTarget & { readonly kind: 'file' };

/** Ranges match the upload's parts if the part size is within bounds. */
function chooseRangeSize(size: number | undefined, context: TransferContext): number {
  return size !== undefined && size >= RANGE_SIZE_MIN && size <= RANGE_SIZE_MAX ? size : context.partSizeBytes;
}

/** Writes to a device or pipe cannot be undone, so a retry requests only the remaining bytes. */
async function receiveStream(source: ByteSource, path: string, context: TransferContext): Promise<void> {
  const target = await openStream(path, context.signal);
  let check: { readonly stored: StoredDigest; readonly digest: BodyDigest } | undefined;
  let position = 0;
  try {
    await withRetry(
      async () => {
        const range = { first: position, last: source.sizeBytes - 1 };
        if (position > 0 && position === source.sizeBytes) return;
        const body = await source.open(range, context.signal);
        const stored = await wholeDigest(source, context);
        check ??= stored && { stored, digest: new BodyDigest(stored.name, source.sizeBytes) };
        for await (const chunk of meterOf(range, context).chunks(body)) {
          await target.write(chunk);
          await check?.digest.update(chunk);
          position += chunk.length;
        }
      },
      context.signal,
      context.retry,
    );
  } catch (error) {
    check?.digest.close();
    throw error;
  } finally {
    await target.close();
  }
  if (check !== undefined) await verifyWhole(source, check.stored, await check.digest.finish(), context);
}

/** The cheapest stored digest that does not depend on the object's parts. */
async function wholeDigest(source: ByteSource, context: TransferContext): Promise<StoredDigest | undefined> {
  return (await source.digests(context.signal)).find(({ partCount }) => partCount === undefined);
}

const meterOf = (range: ByteRange, context: TransferContext): Meter =>
  new Meter({
    sizeBytes: range.last - range.first + 1,
    limits: context.downloadLimit === undefined ? [] : [context.downloadLimit],
    onBytes: context.onBytes,
    signal: context.signal,
  });

async function receiveSmall(
  source: ByteSource,
  target: FileTarget,
  context: TransferContext,
  finish: (temporaryPath: string) => Promise<void>,
): Promise<void> {
  const attempt = async (): Promise<Buffer> => {
    const bytes = await source.read(context.signal);
    const stored = await wholeDigest(source, context);
    if (stored !== undefined) await verifyWhole(source, stored, await digestOfBytes(stored.name, bytes), context);
    return bytes;
  };
  const bytes = await withRetry(attempt, context.signal, context.retry);
  const temporaryPath = partialPath(target.path, process.pid);
  try {
    await writeSynced(temporaryPath, bytes);
    await publish(temporaryPath, target, finish);
  } catch (error) {
    await rm(temporaryPath, { force: true });
    throw error;
  }
  context.onBytes(bytes.length);
}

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
          const direct = await openDirect(temporaryPath, source.sizeBytes);
          try {
            const range = { first: 0, last: source.sizeBytes - 1 };
            const body = await source.open(range, context.signal);
            const stored = await wholeDigest(source, context);
            const digest = stored ? openDigest(stored.name, source.sizeBytes) : createDigest([], { threaded: false });
            const hex = await receiveRange(body, range, new RangeWriter(file, 0, digest, direct), context);
            if (stored !== undefined) await verifyWhole(source, stored, hex, context);
            await file.datasync();
            await file.close();
            await publish(temporaryPath, target, finish);
          } finally {
            await Promise.all([file.close(), direct?.close()]);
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

/** Resolves to the digest of the range's bytes. */
async function receiveRange(
  body: AsyncIterable<Uint8Array>,
  range: ByteRange,
  writer: RangeWriter,
  context: TransferContext,
): Promise<string> {
  const meter = meterOf(range, context);
  try {
    for await (const chunk of meter.chunks(body)) await writer.write(chunk);
    return await writer.finish();
  } catch (error) {
    meter.undo();
    await writer.drop();
    throw error;
  }
}

const mismatch = (source: ByteSource, stored: StoredDigest, detail = ''): ShortBody =>
  new ShortBody(`The data received for ${source.identity} does not match its ${describeDigest(stored)}${detail}.`);

/**
 * A checksum must match. An ETag only looks like an MD5 on some servers (MinIO with --no-compat), so there the bytes are
 * accepted if a second download matches.
 */
async function verifyWhole(
  source: ByteSource,
  stored: StoredDigest,
  hex: string,
  context: TransferContext,
): Promise<void> {
  if (hex === stored.hex) return;
  if (stored.name !== 'md5') throw mismatch(source, stored);
  const again = await source.open({ first: 0, last: source.sizeBytes - 1 }, context.signal);
  if ((await digestOf('md5', again)) !== hex) throw mismatch(source, stored, ' and differs between attempts');
}

class RangedReceive {
  readonly #ranges: PartRange[];
  /** Of the ranges that are in the file, in hex. */
  readonly #digests = new Map<number, string>();
  #stored: StoredDigest | undefined;
  /** The digest computed for each range. If not used for verification, it only validates the range on resume. */
  #rangeDigest: DigestName = 'crc32';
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
    await this.#chooseDigest();
    const key: SessionKey = {
      kind: 'download',
      source: source.identity,
      target: target.path,
      sizeBytes: source.sizeBytes,
      stamp: source.stamp,
      partSizeBytes: this.rangeSizeBytes,
    };
    const kept = context.sessions.resume(key);
    const session = kept === 'busy' ? undefined : (kept ?? context.sessions.create(key, ''));
    const isResumed = session !== undefined && session === kept;
    const temporaryPath = partialPath(target.path, session === undefined ? process.pid : undefined);
    const file = await open(temporaryPath, isResumed ? await existingMode(temporaryPath) : 'w+').catch(
      (error: unknown) => {
        if (!isResumed) session?.remove();
        throw error;
      },
    );
    try {
      if (isResumed) await this.#adopt(session, temporaryPath);
      await file.truncate(source.sizeBytes);
      const missing = this.#ranges.filter((range) => !this.#digests.has(range.number));
      await forEachParallel(missing, context.partParallel, (range) =>
        context.slots.run(() => this.#fetch(range, file, session)),
      );
      await this.#verify(temporaryPath);
      await this.#writingBack;
      await file.datasync();
      await file.close();
      await publish(temporaryPath, target, finish);
      session?.remove();
    } catch (error) {
      await file.close();
      const isResumable = context.signal.aborted
        ? this.#digests.size > 0
        : isTransient(error) && !(error instanceof ShortBody);
      if (session === undefined || !isResumable) {
        await rm(temporaryPath, { force: true });
        session?.remove();
      }
      throw error;
    }
  }

  async #chooseDigest(): Promise<void> {
    const { source, context } = this;
    const digests = await withRetry(() => source.digests(context.signal), context.signal, context.retry);
    const stored = digests.find(
      ({ partCount }) => partCount === undefined || (this.canVerifyParts && partCount === this.#ranges.length),
    );
    this.#stored = stored;
    if (stored !== undefined && (stored.partCount !== undefined || isCrc(stored.name))) this.#rangeDigest = stored.name;
  }

  /** Reuses the ranges in the temporary file that still match their recorded digest. */
  async #adopt(session: Session, path: string): Promise<void> {
    for (const range of this.#ranges) {
      const part = session.parts.get(range.number);
      if (!part || (await digestOf(this.#rangeDigest, fileChunks(path, range))) !== part.md5) continue;
      this.#digests.set(range.number, part.md5);
      this.context.onBytes(partSize(range));
    }
  }

  async #fetch(range: PartRange, file: FileHandle, session: Session | undefined): Promise<void> {
    const { source, context } = this;
    const attempt = async (): Promise<string> => {
      const body = await source.open(range, context.signal);
      const writer = new RangeWriter(file, range.first, openDigest(this.#rangeDigest, partSize(range)));
      return receiveRange(body, range, writer, context);
    };
    const hex = await withRetry(attempt, context.signal, context.retry);
    this.#digests.set(range.number, hex);
    session?.add({ number: range.number, md5: hex, etag: '', checksum: {} });
    this.#writeBack(file);
  }

  /** Syncs during the download to shorten the final sync. The kernel reports a write error only once, possibly here. */
  #writeBack(file: FileHandle): void {
    if (this.#writingBack !== undefined) return;
    const writing = file.datasync().then(() => {
      this.#writingBack = undefined;
    });
    writing.catch(() => undefined);
    this.#writingBack = writing;
  }

  /** Composite digests and CRCs follow from those of the ranges. For any other, the file is read once more. */
  async #verify(path: string): Promise<void> {
    const { source, context } = this;
    const stored = this.#stored;
    if (stored === undefined) return;
    const parts = this.#ranges.map((range) => ({
      crc: Buffer.from(this.#digests.get(range.number) ?? '', 'hex'),
      size: partSize(range),
    }));
    if (stored.partCount === undefined) {
      const hex = isCrc(stored.name)
        ? Buffer.from(combineCrcs(stored.name, parts)).toString('hex')
        : await digestOf(stored.name, fileChunks(path, { first: 0, last: source.sizeBytes - 1 }));
      return verifyWhole(source, stored, hex, context);
    }
    const composite = openDigest(stored.name, 0);
    for (const { crc } of parts) await composite.update(crc);
    if ((await finishHex(composite)) !== stored.hex && !(await this.#matchesSecondDownload()))
      throw mismatch(source, stored, ' and differs between attempts');
  }

  /**
   * The parts may differ from the ranges after all, and some servers compute multipart ETags in other ways. The bytes are
   * accepted if a second download matches.
   */
  async #matchesSecondDownload(): Promise<boolean> {
    const { source, context } = this;
    let isSame = true;
    await forEachParallel(this.#ranges, context.partParallel, (range) =>
      context.slots.run(() =>
        withRetry(
          async () => {
            const hex = await digestOf(this.#rangeDigest, await source.open(range, context.signal));
            if (hex !== this.#digests.get(range.number)) isSame = false;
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

const isCrc = (name: DigestName): name is CrcName => name.startsWith('crc');
