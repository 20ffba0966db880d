/** A frame of a part file is a bitrot hash, followed by the piece of a shard that it covers. */
import { StorageError } from '../../shared/base/index.js';
import { HIGHWAY_HASH_SIZE, highwayHash256 } from '../../shared/hash/index.js';

export function isIntact(hash: Uint8Array, piece: Uint8Array): boolean {
  return Buffer.compare(hash, highwayHash256(piece)) === 0;
}

/** Memory for reading consecutive frames of a part file. */
export class FrameTargets {
  /** In the order of the file: each piece follows its hash. */
  readonly all: readonly Uint8Array[];
  readonly #frames: readonly (readonly [hash: Uint8Array, piece: Uint8Array])[];

  constructor(pieces: readonly Uint8Array[]) {
    this.#frames = pieces.map((piece) => [Buffer.allocUnsafe(HIGHWAY_HASH_SIZE), piece]);
    this.all = this.#frames.flat();
  }

  /** Throws frame-corrupt if a piece does not match its hash. */
  check(partNumber: number, drive: string | undefined): void {
    if (!this.#frames.every(([hash, piece]) => isIntact(hash, piece)))
      throw new StorageError('frame-corrupt', `part.${partNumber} does not match its bitrot hash`, { drive });
  }
}
