/**
 * The source of a transfer: a local file or an object. Both support range reads and change detection.
 */
import type { BigIntStats } from 'node:fs';
import type { Readable } from 'node:stream';
import { crc32 } from 'node:zlib';
import { isS3Error, readBytes, type ObjectHead, type S3 } from '../../client/index.js';
import { createDigest, type DigestName } from '../../hash/index.js';
import { BodyDigest, digestOf, finishHex } from './body-digest.js';
import { fileChunks } from './file-chunks.js';
import type { ByteRange } from './parts.js';
import { readStart, stat } from './quick-files.js';
import { ShortBody } from './short-body.js';
import { storedDigests, type StoredDigest } from './stored-digests.js';

export interface ByteSource {
  /** Absolute path, or URL with version ID. Used to look up the session. */
  readonly identity: string;
  /** Differs when the content may differ. */
  readonly stamp: string;
  readonly sizeBytes: number;
  readonly isLocal: boolean;
  /** Each chunk is valid until the next is requested. `digest` is updated with the chunks as they are read. */
  open(range: ByteRange, signal: AbortSignal, digest?: BodyDigest): Promise<AsyncIterable<Uint8Array>>;
  /** All of a small source. */
  read(signal: AbortSignal): Promise<Buffer>;
  /** The digests that are stored with the content, cheapest first. Costs a request unless all of it was opened before. */
  digests(signal: AbortSignal): Promise<readonly StoredDigest[]>;
  /** Rejects if the source has changed since the transfer began. */
  confirmUnchanged(): Promise<void>;
}

/** The file changed during the copy, so the data read may mix old and new content. */
export class FileChanged extends Error {
  override readonly name = 'FileChanged';

  constructor(path: string) {
    super(
      `\`${path}\` changed while it was being read and was not stored. Run the command again when the file is ` +
        'no longer being modified.',
    );
  }
}

/** A local file as it was when `stats` were taken. */
export function fileSource(path: string, stats: BigIntStats): ByteSource {
  return new FileSource(path, stats);
}

interface ReadRange {
  readonly last: number;
  readonly digest: DigestName;
  readonly hex: string | Promise<string>;
}

class FileSource implements ByteSource {
  readonly identity: string;
  readonly stamp: string;
  readonly sizeBytes: number;
  readonly isLocal = true;
  /** By their first byte. */
  readonly #read = new Map<number, ReadRange>();

  constructor(
    private readonly path: string,
    stats: BigIntStats,
  ) {
    this.identity = path;
    this.stamp = stateOf(stats);
    this.sizeBytes = Number(stats.size);
  }

  open(range: ByteRange, signal: AbortSignal, digest?: BodyDigest): Promise<AsyncIterable<Uint8Array>> {
    return Promise.resolve(this.#steadily(range, signal, digest));
  }

  /**
   * When reading a whole file, withholds the last chunk until it is verified unchanged: an incomplete request stores
   * nothing.
   */
  async *#steadily(range: ByteRange, signal: AbortSignal, given: BodyDigest | undefined): AsyncGenerator<Uint8Array> {
    const isWhole = range.first === 0 && range.last === this.sizeBytes - 1;
    const digest = given ?? createDigest(['crc32'], { threaded: false });
    let position = range.first;
    for await (const chunk of fileChunks(this.path, range)) {
      signal.throwIfAborted();
      await digest.update(chunk);
      position += chunk.length;
      if (position > range.last) {
        const hex = digest instanceof BodyDigest ? digest.finish() : finishHex(digest);
        // A rejection is handled where the digest is awaited.
        hex.catch(() => undefined);
        this.#read.set(range.first, { last: range.last, digest: given?.name ?? 'crc32', hex });
        if (isWhole) await this.confirmUnchanged();
      }
      yield chunk;
    }
    if (position <= range.last) throw new FileChanged(this.path);
  }

  async read(): Promise<Buffer> {
    const bytes = await readStart(this.path, this.sizeBytes);
    if (bytes.length < this.sizeBytes) throw new FileChanged(this.path);
    this.#read.set(0, { last: bytes.length - 1, digest: 'crc32', hex: crc32(bytes).toString(16).padStart(8, '0') });
    await this.confirmUnchanged();
    return bytes;
  }

  digests(): Promise<readonly StoredDigest[]> {
    return Promise.resolve([]);
  }

  /** A file that was only appended to, such as a log, counts as unchanged if the ranges already read still match. */
  async confirmUnchanged(): Promise<void> {
    const now = await stat(this.path);
    if (stateOf(now) === this.stamp) return;
    let position = 0;
    for (let range = this.#read.get(0); range !== undefined; range = this.#read.get(position)) {
      const chunks = fileChunks(this.path, { first: position, last: range.last });
      if (now.size <= range.last || (await digestOf(range.digest, chunks)) !== (await range.hex)) break;
      position = range.last + 1;
      if (position >= this.sizeBytes) return;
    }
    throw new FileChanged(this.path);
  }
}

/** Changes whenever the file is modified, because ctime cannot be set. */
export const stateOf = ({ size, mtimeNs, ctimeNs, ino }: BigIntStats): string => `${size}-${mtimeNs}-${ctimeNs}-${ino}`;

/** Where an object is. */
export interface ObjectLocation {
  readonly s3: S3;
  readonly bucket: string;
  readonly key: string;
  readonly versionId?: string | undefined;
}

/** Required before an object is read; comes from a listing entry or a HEAD response. */
export interface ObjectDetails {
  readonly sizeBytes: number;
  /** Without quotes. */
  readonly etag: string;
}

/** Servers that reject requests for checksums. */
const WITHOUT_CHECKSUM_MODE = new WeakSet<S3>();

/** Reads an object. Every request is conditional on the ETag (If-Match). */
export function objectSource(location: ObjectLocation, info: ObjectDetails): ByteSource {
  const { s3, bucket, key, versionId } = location;
  const headers = { 'if-match': `"${info.etag}"` };
  let digests: readonly StoredDigest[] | undefined;
  const withChecksums = async <T extends ObjectHead>(send: (all: Record<string, string>) => Promise<T>): Promise<T> => {
    const answer = WITHOUT_CHECKSUM_MODE.has(s3)
      ? await send(headers)
      : await send({ ...headers, 'x-amz-checksum-mode': 'ENABLED' }).catch(async (error: unknown) => {
          if (!isS3Error(error) || (error.status !== 400 && error.status !== 501)) throw error;
          const plain = await send(headers);
          WITHOUT_CHECKSUM_MODE.add(s3);
          return plain;
        });
    digests = storedDigests(info.etag, answer.headers);
    return answer;
  };
  const openWhole = async (signal: AbortSignal): Promise<Readable> =>
    (await withChecksums((all) => s3.get(bucket, key, { versionId, headers: all, signal }))).body;
  return {
    identity: `${s3.plainUrl(bucket, key)}${versionId === undefined ? '' : `?versionId=${versionId}`}`,
    stamp: info.etag,
    sizeBytes: info.sizeBytes,
    isLocal: false,
    open: async (range, signal, digest) => {
      const isWhole = range.first === 0 && range.last === info.sizeBytes - 1;
      const body = isWhole
        ? await openWhole(signal)
        : (await s3.get(bucket, key, { versionId, headers, signal, range })).body;
      return digest === undefined ? body : hashed(body, digest);
    },
    read: async (signal) => {
      const bytes = await readBytes(await openWhole(signal), info.sizeBytes);
      if (bytes === undefined)
        throw new ShortBody(`The source returned more than the expected ${info.sizeBytes} bytes.`);
      if (bytes.length < info.sizeBytes)
        throw new ShortBody(`The source ended after ${bytes.length} of ${info.sizeBytes} bytes.`);
      return bytes;
    },
    digests: async (signal) => {
      if (digests === undefined)
        await withChecksums((all) => s3.head(bucket, key, { versionId, headers: all, signal }));
      return digests ?? [];
    },
    confirmUnchanged: () => Promise.resolve(),
  };
}

async function* hashed(chunks: AsyncIterable<Uint8Array>, digest: BodyDigest): AsyncGenerator<Uint8Array> {
  for await (const chunk of chunks) {
    await digest.update(chunk);
    yield chunk;
  }
}
