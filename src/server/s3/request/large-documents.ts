/**
 * Limits the total cost of large XML and JSON request bodies (documents) in a process: the memory that they hold while
 * they arrive, and the time for which parsing them blocks the event loop.
 */
import { setImmediate, setTimeout as sleep } from 'node:timers/promises';
import { Slots } from '../../../shared/base/index.js';
import { S3Error } from '../errors.js';

/** A document up to this size costs no more than its connection does, and is never refused or delayed. */
const SMALL_BYTES_MAX = 32 * 1024;
const BUFFERED_BYTES_MAX = 256 * 1024 * 1024;
/**
 * If parsing a document took `min` or more, the next large document waits equally long, but at most `max`. Other
 * requests are served in that pause.
 */
const REST_MS = { min: 20, max: 250 };

let bufferedBytes = 0;
const parsers = new Slots(1);

/**
 * Collects a document in one buffer, whatever the size of its chunks. Large documents are returned one at a time, each
 * in its own iteration of the event loop, so the caller may parse the result at once without starving other requests.
 *
 * @param sizeMax the stream must not exceed it
 * @throws S3Error SlowDown
 */
export async function collectDocument(stream: AsyncIterable<Uint8Array>, sizeMax: number): Promise<Buffer> {
  let buffer = Buffer.alloc(0);
  let [size, reserved] = [0, 0];
  try {
    for await (const piece of stream) {
      if (size + piece.length > buffer.length) {
        const capacity = Math.min(Math.max(size + piece.length, 2 * buffer.length), sizeMax);
        if (capacity > SMALL_BYTES_MAX) {
          bufferedBytes += capacity - reserved;
          reserved = capacity;
          if (bufferedBytes > BUFFERED_BYTES_MAX)
            throw new S3Error('SlowDown', 'The server is receiving too many large documents; retry later.');
        }
        buffer = Buffer.concat([buffer], capacity);
      }
      buffer.set(piece, size);
      size += piece.length;
    }
    if (size > SMALL_BYTES_MAX) await ownTurn();
    return buffer.subarray(0, size);
  } finally {
    bufferedBytes -= reserved;
  }
}

/** Resolves when the caller may block the event loop briefly. Other requests are served between such turns. */
export function ownTurn(): Promise<void> {
  return new Promise((begin) => {
    void parsers.run(async () => {
      const startedMs = performance.now();
      begin();
      await setImmediate();
      const busyMs = performance.now() - startedMs;
      if (busyMs >= REST_MS.min) await sleep(Math.min(busyMs, REST_MS.max));
    });
  });
}
