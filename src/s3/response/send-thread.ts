/** The worker behind `threaded-send.ts`. It responds with the number of bytes that the socket has accepted. */
import { writeSync } from 'node:fs';
import { parentPort, workerData } from 'node:worker_threads';
import { assert } from '../../base/index.js';
import type { SendRequest } from './threaded-send.js';

assert(parentPort, 'send-thread runs as a worker thread');
const port = parentPort;
const memory = new Uint8Array(workerData as SharedArrayBuffer);

port.on('message', (request: SendRequest) => port.postMessage(write(request)));

function write({ fd, offset, length }: SendRequest): number {
  try {
    return writeSync(fd, memory, offset, length);
  } catch {
    // The socket is full or broken. Its stream gets the bytes next, and waits or fails.
    return 0;
  }
}
