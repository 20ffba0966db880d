/** Reads a tar archive from a request body. Whatever is wrong with the archive is the client's error, never a 500. */
import { Readable } from 'node:stream';
import { finished } from 'node:stream/promises';
import { setImmediate } from 'node:timers/promises';
import { createGunzip } from 'node:zlib';
import type { Header } from 'tar-stream';
import { ByteFeed, toError } from '../../../shared/base/index.js';
import { decodeFrames } from '../../../engine/content/index.js';
import { S3Error } from '../errors.js';

export interface TarEntry {
  readonly header: Header;
  /** The records of its PAX extended header. */
  readonly pax: Readonly<Record<string, string>>;
  /** Must be read before the next entry is requested. Any unread content is then skipped. */
  readonly content: AsyncIterable<Uint8Array>;
}

const BLOCK_BYTES = 512;
/** The most bytes of tar headers between the contents of two files, including bytes that the reader has read ahead. */
const HEADERS_BYTES_MAX = 512 * 1024;
/** Limits PAX records, because global ones are copied for every file. */
const PAX_RECORDS_MAX = 1000;
const SLICE_BYTES = 64 * 1024;
const ZEROS = Buffer.alloc(SLICE_BYTES);

/** The first bytes of compressed streams, in hex. */
const COMPRESSIONS = [
  ['gzip', /^1f8b08/],
  ['S2', /^ff060000/],
  ['zstd', /^(28b52ffd|5.2a4d18)/],
  ['LZ4', /^04224d18/],
  ['bzip2', /^425a683[1-9]/],
] as const;

/**
 * @param body a tar archive: plain, or compressed with gzip or S2. Its buffers must not be reused, because the tar
 * reader keeps them.
 * @throws S3Error InvalidArgument, NotImplemented, and what `body` throws. Reading the content of an entry can throw
 * the same errors.
 */
export async function* tarEntries(body: AsyncIterable<Uint8Array>): AsyncGenerator<TarEntry, void> {
  const { extract } = await import('tar-stream');
  const archive = extract();
  /** The first error of the request or the decompressor. The tar reader reports only that its stream ended. */
  let failure: Error | undefined;
  const fromRequest = mapErrors(body, (error) => (failure ??= error));
  const explain = (error: Error): Error => (failure ??= error instanceof S3Error ? error : unreadable(error));
  const position = { fed: 0, limit: HEADERS_BYTES_MAX };
  const source = Readable.from(limited(decompressed(fromRequest), position), { objectMode: false });
  source.on('error', (error) => archive.destroy(explain(error)));
  try {
    for await (const entry of mapErrors(source.pipe(archive), explain)) {
      const { header } = entry;
      // A directory has no content, whatever size it states. The reader ends its stream only if that size is 0.
      if (header.type === 'directory') header.size = 0;
      if (!Number.isSafeInteger(header.size) || (header.size ?? 0) < 0)
        throw unreadable(new Error('a size is invalid'));
      position.limit = position.fed + (header.size ?? 0) + HEADERS_BYTES_MAX;
      const pax = (header as { pax?: TarEntry['pax'] | null }).pax ?? {};
      if (Object.keys(pax).length > PAX_RECORDS_MAX)
        throw unreadable(new Error(`a file has more than ${PAX_RECORDS_MAX} PAX records`));
      const chunks = mapErrors(entry as AsyncIterable<Uint8Array>, explain);
      // This iterator has no `return` method, so a consumer that stops early in one file does not destroy the stream of
      // the whole archive.
      const content = { [Symbol.asyncIterator]: () => ({ next: () => chunks.next() }) };
      yield { header, pax, content };
      while ((await chunks.next()).done !== true);
      // Yield to the event loop: skipped entries need no I/O, so a long run of them would block it.
      await setImmediate();
    }
    if (failure !== undefined) throw failure;
  } finally {
    archive.destroy();
    source.destroy();
  }
}

/**
 * Reads a gzip archive to its end, and throws if it is corrupt. gzip has its only checksum at the end, so without this
 * pass corrupt files could be stored before the error is found. Other archives are not checked.
 */
export async function verifyCompression(read: () => AsyncIterable<Uint8Array>): Promise<void> {
  let start = Buffer.alloc(0);
  for await (const chunk of read()) if ((start = Buffer.concat([start, chunk])).length >= BLOCK_BYTES) break;
  if (compressionOf(start) !== 'gzip') return;
  const entries = tarEntries(read());
  while ((await entries.next()).done !== true);
}

/**
 * Passes the archive on, and throws at any byte other than zero padding beyond `position.limit`. The caller moves the
 * limit with each file, which bounds the headers between two files.
 */
async function* limited(
  archive: AsyncIterable<Uint8Array>,
  position: { fed: number; readonly limit: number },
): AsyncGenerator<Uint8Array, void> {
  for await (const chunk of archive)
    for (let at = 0; at < chunk.length; at += SLICE_BYTES) {
      const slice = chunk.subarray(at, at + SLICE_BYTES);
      position.fed += slice.length;
      if (position.fed > position.limit && !ZEROS.subarray(0, slice.length).equals(slice))
        throw new Error(`the headers of a file exceed ${HEADERS_BYTES_MAX} bytes`);
      yield slice;
    }
}

async function* mapErrors<T>(items: AsyncIterable<T>, map: (error: Error) => Error): AsyncGenerator<T, void> {
  try {
    yield* items;
  } catch (error) {
    throw map(toError(error));
  }
}

function unreadable({ message }: Error): S3Error {
  return new S3Error('InvalidArgument', `The body cannot be read as a tar archive: ${message.replace(/\.$/, '')}.`);
}

async function* decompressed(body: AsyncGenerator<Uint8Array, void>): AsyncGenerator<Uint8Array, void> {
  let start = Buffer.alloc(0);
  while (start.length < BLOCK_BYTES) {
    const step = await body.next();
    if (step.done === true) break;
    start = Buffer.concat([start, step.value]);
  }
  const all = (async function* () {
    yield start;
    yield* body;
  })();
  const compression = compressionOf(start);
  if (compression === undefined) yield* all;
  else if (compression === 'gzip') yield* gunzipped(all);
  else if (compression === 'S2') {
    // The decoder frees each chunk when the next one is requested.
    for await (const chunk of decodeFrames(new ByteFeed(all))) yield Buffer.from(chunk);
  } else
    throw new S3Error(
      'NotImplemented',
      `Archives compressed with ${compression} are not supported. Send the archive uncompressed, or use gzip or S2.`,
    );
}

/**
 * Decompresses gzip, and throws if data other than zeros follows the stream. Node.js takes a zero byte after a gzip
 * member for padding and ignores the rest, so files there would be lost without an error.
 */
async function* gunzipped(body: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void> {
  const [packed, gunzip] = [Readable.from(body, { objectMode: false }), createGunzip()];
  let [size, unpaddedSize] = [0, 0];
  packed.on('error', (error) => gunzip.destroy(error));
  packed.on('data', (chunk: Buffer) => {
    const last = chunk.findLastIndex((byte) => byte !== 0);
    if (last >= 0) unpaddedSize = size + last + 1;
    size += chunk.length;
  });
  try {
    yield* packed.pipe(gunzip) as AsyncIterable<Uint8Array>;
    await finished(packed.unpipe(gunzip).resume());
    if (unpaddedSize > gunzip.bytesWritten) throw new Error('data follows the end of the gzip stream');
  } finally {
    packed.destroy();
  }
}

/**
 * Detects compression. It looks for a plain tar header first, because a file name could look like a compressed stream.
 */
function compressionOf(start: Buffer): (typeof COMPRESSIONS)[number][0] | undefined {
  if (start.toString('latin1', 257, 262) === 'ustar') return undefined;
  const hex = start.toString('hex', 0, 4);
  return COMPRESSIONS.find(([, pattern]) => pattern.test(hex))?.[0];
}
