/** A worker thread that derives one Argon2id key for each message that it receives. */
import { parentPort } from 'node:worker_threads';
import { argon2id } from 'hash-wasm';
import type { Argon2Request } from './argon2.js';

parentPort?.on('message', (input: Argon2Request) => {
  const cost = { iterations: 1, memorySize: 64 * 1024, parallelism: 4 };
  // Leave a rejection unhandled: it ends this worker, and the parent thread receives the error.
  void argon2id({ ...input, ...cost, hashLength: 32, outputType: 'binary' }).then((key) =>
    parentPort?.postMessage(key),
  );
});
