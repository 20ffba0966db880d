/**
 * Reads and verifies one drive's shard of a version, inline or in part files. A shard consists of frames: one piece for
 * each block of the object, preceded by its bitrot hash. A part file from before 2019 has a single hash instead, so it
 * is verified as a whole before any of it is used.
 */
import { StorageError } from '../../../shared/base/index.js';
import type { DataReader } from '../../drive/index.js';
import { FRAME_HASH_SIZE, shardFileSize, type Block } from '../../../shared/erasure/index.js';
import type { FileHash, ObjectVersion } from '../../../shared/format/index.js';
import { createFileHash } from '../../../shared/hash/index.js';
import { sameBytes } from '../same-version.js';
import type { DriveShard } from './drive-shard.js';
import { intactPiece } from './inline-frame.js';

/** Bytes hashed before yielding to the event loop. */
const SLICE_BYTES = 1024 * 1024;

const SAMPLE_BYTES = 1024;

export interface PartBlock extends Block {
  readonly partNumber: number;
}

export class ShardReader {
  readonly #verified = new Map<number, Promise<void>>();
  readonly #reader: DataReader;
  readonly #own: ObjectVersion;
  readonly #outdatedParts: DriveShard['outdatedParts'];

  /**
   * Opens the part files, so that they stay readable until `close` even if the object is replaced. With `isDeferrable`,
   * a remote drive may open them slightly later, which saves a message (see `Drive.openData`).
   */
  constructor({ drive, own, inline, outdatedParts }: DriveShard, volume: string, path: string, isDeferrable = false) {
    const onlyPart = own.parts.length === 1 ? own.parts[0]?.number : undefined;
    this.#reader =
      inline === undefined ? drive.openData(volume, path, own.dataDir, onlyPart, isDeferrable) : inlineReader(inline);
    this.#own = own;
    this.#outdatedParts = outdatedParts;
  }

  /**
   * Fills `pieces`, in shared memory, with the drive's pieces of `block` and of the blocks that follow it in its part.
   * Throws frame-corrupt, and what the drive throws.
   */
  async read(block: PartBlock, pieces: readonly Uint8Array[]): Promise<void> {
    const { partNumber, index, frameOffset } = block;
    if (this.#outdatedParts?.has(partNumber) === true)
      throw new StorageError('frame-corrupt', `part.${partNumber} belongs to another write`);
    const part = this.#own.parts.find(({ number }) => number === partNumber);
    if (part?.fileHash === undefined) return this.#reader.readFrames(partNumber, frameOffset, pieces);
    let offset = frameOffset - index * FRAME_HASH_SIZE;
    for (const piece of pieces) {
      const isWhole = shardFileSize(part.size, this.#own.erasure) === piece.length;
      if (!isWhole) await this.#verify(partNumber, part.size, part.fileHash);
      await this.#reader.read(partNumber, offset, piece);
      if (isWhole && !sameBytes(hashOf(piece, part.fileHash), part.fileHash.hash)) throw damaged(partNumber);
      offset += piece.length;
    }
  }

  /** The first bytes of the drive's piece of a block, not verified. Throws what the drive throws. */
  async sample({ partNumber, index, frameOffset, shardSize }: PartBlock): Promise<Uint8Array> {
    const hasFrames = this.#own.parts[0]?.fileHash === undefined;
    const bytes = new Uint8Array(Math.min(shardSize, SAMPLE_BYTES));
    await this.#reader.read(partNumber, frameOffset + (hasFrames ? 1 : -index) * FRAME_HASH_SIZE, bytes);
    return bytes;
  }

  /** Checks that a part exists. */
  async check(partNumber: number): Promise<void> {
    const part = this.#own.parts.find(({ number }) => number === partNumber);
    if (part?.fileHash === undefined) await this.#reader.read(partNumber, 0, new Uint8Array(FRAME_HASH_SIZE));
    else await this.#verify(partNumber, part.size, part.fileHash);
  }

  close(): void {
    this.#reader.close();
  }

  #verify(partNumber: number, partSize: number, fileHash: FileHash): Promise<void> {
    let verified = this.#verified.get(partNumber);
    if (verified === undefined) {
      verified = verifyFile(this.#reader, partNumber, shardFileSize(partSize, this.#own.erasure), fileHash);
      verified.catch(() => undefined);
      this.#verified.set(partNumber, verified);
    }
    return verified;
  }
}

/** Checks a part file of `fileSizeBytes` against its hash. Throws frame-corrupt where it does not match, and what the drive throws. */
export async function verifyFile(
  reader: DataReader,
  partNumber: number,
  fileSizeBytes: number,
  fileHash: FileHash,
): Promise<void> {
  const hasher = createFileHash(fileHash.algorithm);
  // Use a buffer that is never reused elsewhere, because a hung drive call may still write into it at any time.
  const memory = new Uint8Array(new SharedArrayBuffer(Math.min(SLICE_BYTES, fileSizeBytes)));
  for (let at = 0; at < fileSizeBytes; at += memory.length) {
    const slice = memory.subarray(0, Math.min(memory.length, fileSizeBytes - at));
    await reader.read(partNumber, at, slice);
    hasher.update(slice);
  }
  if (!sameBytes(hasher.digest(), fileHash.hash)) throw damaged(partNumber);
}

/** An inline stream has the same frames as a part file. */
function inlineReader(stream: Uint8Array): DataReader {
  const fill = (partNumber: number, target: Uint8Array, bytes: Uint8Array | undefined): Promise<void> => {
    if (bytes?.length !== target.length) return Promise.reject(damaged(partNumber));
    target.set(bytes);
    return Promise.resolve();
  };
  return {
    read: (partNumber, offset, target) => fill(partNumber, target, stream.subarray(offset, offset + target.length)),
    async readFrames(partNumber, offset, pieces) {
      let frameOffset = offset;
      for (const piece of pieces) {
        await fill(partNumber, piece, intactPiece(stream, { frameOffset, shardSize: piece.length }));
        frameOffset += FRAME_HASH_SIZE + piece.length;
      }
    },
    close: () => undefined,
  };
}

function hashOf(bytes: Uint8Array, { algorithm }: FileHash): Uint8Array {
  const hasher = createFileHash(algorithm);
  hasher.update(bytes);
  return hasher.digest();
}

function damaged(partNumber: number): StorageError {
  return new StorageError('frame-corrupt', `part.${partNumber} does not match its bitrot hash`);
}
