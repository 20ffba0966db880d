/** Reads the stored bytes of a version from its tier. */
import { StorageError } from '../../../shared/base/index.js';
import { tierLocation, tierChecksum, type ObjectVersion } from '../../../shared/format/index.js';
import { createCrc } from '../../../shared/hash/index.js';
import type { ByteRange, Tiers } from '../types.js';

/**
 * Returns a function that reads a range. If consecutive calls read the whole version from its start, the data is
 * verified against the checksum that was stored when it was transitioned, if there is one. On a mismatch, the read
 * throws tier-data-lost instead of yielding the last chunk. Reads also throw what `Tiers.read` throws.
 */
export function tierReader(
  tiers: Pick<Tiers, 'read'>,
  version: ObjectVersion,
  signal: AbortSignal | undefined,
): (range: ByteRange) => AsyncIterable<Uint8Array> {
  const buffer = tierLocation(version);
  const expected = tierChecksum(version);
  let sum = { crc: createCrc('crc32'), end: 0 };
  return async function* (range) {
    if (range.start === 0) sum = { crc: createCrc('crc32'), end: 0 };
    if (expected === undefined || range.start !== sum.end) {
      yield* tiers.read(buffer, range, signal);
      return;
    }
    const own = sum;
    for await (const chunk of tiers.read(buffer, range, signal)) {
      own.crc.update(chunk);
      own.end += chunk.length;
      if (own.end === version.size && Buffer.from(own.crc.finish()).toString('hex') !== expected)
        throw new StorageError('tier-data-lost', `The object's data in tier ${buffer.tier} is corrupted`);
      yield chunk;
    }
  };
}
