/**
 * ssh2 leaves several dead buffers behind for each packet, out of the reach of `freeMemory`. V8 responds with a full
 * collection every 10 MiB, which costs as much as the transfer itself. A minor collection in time frees them cheaply.
 */
import { collectGarbage } from '../../base/index.js';

const BYTES_PER_COLLECTION = 1536 * 1024;

let uncollectedBytes = 0;

export function collectAfter(transferredBytes: number): void {
  uncollectedBytes += transferredBytes;
  if (uncollectedBytes < BYTES_PER_COLLECTION) return;
  uncollectedBytes = 0;
  collectGarbage('minor');
}
