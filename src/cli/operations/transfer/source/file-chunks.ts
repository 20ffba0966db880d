/**
 * Reads a range of a file into reused buffers. A new buffer for each chunk would cost page faults and full garbage
 * collections.
 */
import { read } from 'node:fs';
import { promisify } from 'node:util';
import type { ByteRange } from '../parts.js';

/** Equals the chunk size of a chunk-signed upload from a local file, so that the upload need not copy the chunks. */
const CHUNK_BYTES = 512 * 1024;

/**
 * Reusable buffers, one for each range that was read concurrently. Each holds two chunks: the one in use and the one
 * that is read ahead. Consumers may pass a chunk to `freeMemory`, which releases a buffer at once. That does no harm
 * here, because `freeMemory` ignores a view of a larger buffer.
 */
const spare: Buffer[] = [];

/** Reads one chunk ahead. Each chunk is valid until the next is requested. Ends early if the file is shorter. */
export async function* fileChunks(fd: number, { first, last }: ByteRange): AsyncGenerator<Uint8Array> {
  if (last < first) return;
  const memory = spare.pop() ?? Buffer.allocUnsafeSlow(2 * CHUNK_BYTES);
  let [current, ahead] = [memory.subarray(0, CHUNK_BYTES), memory.subarray(CHUNK_BYTES)];
  let position = first;
  const readAhead = (): Promise<{ readonly bytesRead: number }> => {
    const result = promisify(read)(fd, ahead, 0, Math.min(CHUNK_BYTES, last + 1 - position), position);
    // Prevent an unhandled rejection. The error is thrown when this chunk is requested.
    result.catch(() => undefined);
    return result;
  };
  let reading = readAhead();
  try {
    while (position <= last) {
      const { bytesRead } = await reading;
      if (bytesRead === 0) return;
      position += bytesRead;
      [current, ahead] = [ahead, current];
      if (position <= last) reading = readAhead();
      yield current.subarray(0, bytesRead);
    }
  } finally {
    await Promise.allSettled([reading]);
    spare.push(memory);
  }
}
