/** Derives Argon2id keys, one per message. */
import { parentPort } from 'node:worker_threads';
import { argon2id } from 'hash-wasm';

parentPort?.on('message', (input: { readonly password: string; readonly salt: Uint8Array }) => {
  const cost = { iterations: 1, memorySize: 64 * 1024, parallelism: 4 };
  // A rejection ends the thread, which reports it.
  void argon2id({ ...input, ...cost, hashLength: 32, outputType: 'binary' }).then((key) =>
    parentPort?.postMessage(key),
  );
});
