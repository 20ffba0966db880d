/**
 * Entry of a thread that makes the file calls of drives. It keeps the normal scheduling priority: with a lower one,
 * other busy processes on the machine would starve the drives.
 */
import { parentPort } from 'node:worker_threads';

import { assert } from '../../../shared/base/index.js';
import { Mailbox, type BatchEnvelope } from '../mailbox.js';
import type { ResponseBatch, RequestBatch, ThreadData } from '../messages.js';
import { AlignedMemory } from './parts/aligned-memory.js';
import { Responder } from './responder.js';

/** Adds a drive, or removes it if `data` is absent. */
interface OpenMessage {
  readonly channel: number;
  readonly data?: ThreadData;
}

/** The longest that one drive's responses wait for those of other drives. */
const WAIT_MS_MAX = 1;

assert(parentPort !== null, 'this module is the entry of a worker thread');
const mailbox = new Mailbox<ResponseBatch>(parentPort);
const drives = new Map<number, Responder>();
/** Buffers for direct I/O, shared by the drives of this thread. Those drives are all on one disk. */
const memory = new AlignedMemory();

parentPort.on('message', (message: OpenMessage | BatchEnvelope<RequestBatch>) => {
  if ('channel' in message) {
    const { channel, data } = message;
    if (data === undefined) drives.delete(channel);
    else drives.set(channel, new Responder((write) => mailbox.schedule(channel, write), data, memory));
    mailbox.send();
    return;
  }
  let sentMs = performance.now();
  for (const [channel, batch] of message) {
    drives.get(channel)?.receive(batch);
    if (performance.now() - sentMs < WAIT_MS_MAX) continue;
    mailbox.send();
    sentMs = performance.now();
  }
  mailbox.send();
});
