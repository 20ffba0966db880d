/**
 * Reads the original content of an object that is stored compressed, encrypted or both (compressed first). Each part is
 * a separate stream. Range reads fetch only the stored bytes that they need.
 */
import { ByteFeed, StorageError, unlessStorageError } from '../../../shared/base/index.js';
import { findName, CHECKSUM_RECORD_KEY } from '../../../shared/format/index.js';
import { packagesOf } from '../dare.js';
import { clientParts, isCompressed, type ClientPart, type StoredObject } from '../content-info.js';
import {
  encryptionKind,
  isEncryptedInParts,
  openObjectKey,
  openValue,
  partKey,
  type ContentKeys,
  type EncryptionKind,
  type ObjectName,
} from '../object-key.js';
import { openPackages } from './packages.js';
import { decodeFrames } from './s2/frames.js';
import { findInIndex } from './s2/seek.js';

/** A compressed part's seek index maps original offsets to compressed offsets. It is ignored up to this part size. */
const INDEXED_BYTES_MIN = 8 * 1024 * 1024;

export interface ContentRange {
  readonly start: number;
  readonly length: number;
}

/** Reads stored bytes; called once, for one range. Each buffer is valid until the next is requested. */
export type ReadStored = (range: ContentRange) => AsyncIterable<Uint8Array>;

/** A part and its requested range [from, to), in original bytes. */
interface Piece extends ClientPart {
  readonly storedStart: number;
  readonly from: number;
  readonly to: number;
}

/**
 * Where to start reading a part. `start` and `end` are the range of its stored bytes. An encrypted part is a series of
 * 64 KiB packages, and `firstPackage` is the number of the one at `start`. A compressed part is a series of chunks, and
 * decompression must begin at the start of one: `skipOpened` is the number of decrypted bytes before that chunk. `skip`
 * is the number of original bytes that are produced before the requested range, and dropped.
 */
interface Entry {
  readonly start: number;
  readonly end: number;
  readonly firstPackage: number;
  readonly skipOpened: number;
  readonly skip: number;
}

export class Content {
  readonly size: number;
  /** The object's parts, with their sizes before compression and encryption. */
  readonly parts: readonly ClientPart[];
  readonly encryption: EncryptionKind | undefined;
  readonly #isCompressed: boolean;
  readonly #objectKey: Uint8Array | undefined;
  readonly #stored: StoredObject;

  private constructor(stored: StoredObject, encryption: EncryptionKind | undefined, objectKey: Uint8Array | undefined) {
    this.#stored = stored;
    this.encryption = encryption;
    this.#objectKey = objectKey;
    this.#isCompressed = isCompressed(stored);
    this.parts = clientParts(stored);
    this.size = this.parts.reduce((sum, { size }) => sum + size, 0);
  }

  /** Throws kms-key-missing, customer-key-missing, customer-key-needless, key-wrong, content-unknown, content-corrupt. */
  static async open(stored: StoredObject, name: ObjectName, keys: ContentKeys): Promise<Content> {
    const kind = encryptionKind(stored.metaSys);
    if (keys.customer !== undefined && kind !== 'SSE-C') {
      throw new StorageError(
        'customer-key-needless',
        `${name.bucket}/${name.key} is not encrypted with a customer-provided key (SSE-C)`,
        name,
      );
    }
    return new Content(stored, kind, kind && (await openObjectKey(kind, stored.metaSys, name, keys)));
  }

  /**
   * The metadata value that holds the object's S3 checksum (`x-amz-checksum-*`), decrypted; undefined if there is none.
   * Throws content-corrupt.
   */
  checksumRecord(): Uint8Array | undefined {
    const kept = findName(this.#stored.metaSys, CHECKSUM_RECORD_KEY);
    return kept === undefined || this.#objectKey === undefined || kept.length === 0
      ? kept
      : openValue(this.#objectKey, 'object-checksum', kept);
  }

  /**
   * Yields a range of the original content; each buffer is valid until the next is requested. Throws range-invalid,
   * content-corrupt and errors from `read`.
   */
  async *read(
    read: ReadStored,
    range: ContentRange = { start: 0, length: this.size },
  ): AsyncGenerator<Uint8Array, void> {
    if (range.start < 0 || range.start + range.length > this.size)
      throw new StorageError(
        'range-invalid',
        `Bytes ${range.start} to ${range.start + range.length} are not within the ${this.size} bytes of the object`,
      );
    const pieces = this.#piecesOf(range).map((piece) => ({ piece, entry: this.#entryOf(piece) }));
    const [first, last] = [pieces[0], pieces.at(-1)];
    if (first === undefined || last === undefined) return;
    const start = first.piece.storedStart + first.entry.start;
    const feed = new ByteFeed(read({ start, length: last.piece.storedStart + last.entry.end - start }));
    try {
      for (const { piece, entry } of pieces) {
        const isLast = piece === last.piece;
        yield* this.#readPiece(feed, piece, entry, isLast);
      }
    } finally {
      await feed.close();
    }
  }

  #piecesOf({ start, length }: ContentRange): Piece[] {
    const pieces: Piece[] = [];
    let [at, storedStart] = [0, 0];
    for (const part of this.parts) {
      const [from, to] = [Math.max(0, start - at), Math.min(part.size, start + length - at)];
      if (from < to) pieces.push({ ...part, storedStart, from, to });
      at += part.size;
      storedStart += part.storedSize;
    }
    return pieces;
  }

  #entryOf({ from, to, size, storedSize, index }: Piece): Entry {
    if (!this.#isCompressed) {
      const { start, end, firstPackage, skip } = packagesOf(storedSize, from, to);
      return { start, end, firstPackage, skipOpened: 0, skip };
    }
    // Ignore the index of a part of up to 8 MiB. MinIO releases of 2023-12 to 2024-10 wrote wrong indexes for such
    // parts, and decoding them from the start costs little.
    const seek = from === 0 || index === undefined || size <= INDEXED_BYTES_MIN ? undefined : this.#find(index, from);
    const { compressed, uncompressed } = seek ?? { compressed: 0, uncompressed: 0 };
    const skip = from - uncompressed;
    if (this.#objectKey === undefined)
      return { start: compressed, end: storedSize, firstPackage: 0, skipOpened: 0, skip };
    const { start, firstPackage, skip: skipOpened } = packagesOf(storedSize, compressed, compressed + 1);
    return { start, end: storedSize, firstPackage, skipOpened, skip };
  }

  /** Undefined if the index is unreadable. The part is then decoded from its start. */
  #find(index: Uint8Array, from: number): { readonly compressed: number; readonly uncompressed: number } | undefined {
    const key = this.#objectKey;
    return unlessStorageError(() =>
      findInIndex(key === undefined ? index : openValue(key, 'compression-index', index), from),
    );
  }

  /** Reads one part's range. Every part but the last is read to its end, because the next part follows it in `feed`. */
  async *#readPiece(feed: ByteFeed, piece: Piece, entry: Entry, isLast: boolean): AsyncGenerator<Uint8Array, void> {
    const { number, from, to, size, storedSize } = piece;
    const stored = feed.take(entry.end - entry.start);
    const opened =
      this.#objectKey === undefined ? undefined : openPackages(stored, this.#keyOf(number), storedSize, entry);
    let bytes: AsyncGenerator<Uint8Array, void>;
    if (this.#isCompressed) {
      const compressed = new ByteFeed(opened ?? stored);
      await compressed.skip(entry.skipOpened);
      bytes = decodeFrames(compressed);
    } else if (opened !== undefined) bytes = opened;
    else throw new StorageError('content-unknown', 'The object is neither encrypted nor compressed');
    let at = from - entry.skip;
    for await (const chunk of bytes) {
      const wanted = chunk.subarray(Math.max(0, from - at), Math.max(0, to - at));
      at += chunk.length;
      if (at > size) throw wrongSize(number);
      if (wanted.length > 0) yield wanted;
      if (at >= to && isLast && to < size) return;
    }
    if (at < size && (at < to || this.#isCompressed)) throw wrongSize(number);
  }

  #keyOf(partNumber: number): Uint8Array {
    if (this.#objectKey === undefined) throw new StorageError('content-unknown', 'The object is not encrypted');
    return isEncryptedInParts(this.#stored.metaSys) ? partKey(this.#objectKey, partNumber) : this.#objectKey;
  }
}

function wrongSize(partNumber: number): StorageError {
  return new StorageError('content-corrupt', `The size of part ${partNumber} does not match its metadata`);
}
