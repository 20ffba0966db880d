/** A frame of a part file: a bitrot hash and the piece of a shard that it belongs to (docs of bitrot in src/format). */
import { StorageError } from '../base/index.js';
import { highwayHash256 } from '../hash/index.js';

export function isIntact(hash: Uint8Array, piece: Uint8Array): boolean {
  return Buffer.compare(hash, highwayHash256(piece)) === 0;
}

/** Throws frame-corrupt if a piece that was read from a part file does not match its hash. */
export function checkFrame(hash: Uint8Array, piece: Uint8Array, partNumber: number, drive: string | undefined): void {
  if (!isIntact(hash, piece))
    throw new StorageError('frame-corrupt', `part.${partNumber} does not match its bitrot hash`, { drive });
}
