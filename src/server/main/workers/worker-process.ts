/** Entry of a request worker's process. */
import { assert } from '../../../shared/base/index.js';
import { limitHeaps } from '../../../shared/platform/index.js';
import type { WorkerCall, WorkerCalls, WorkerMessage } from './messages.js';
import { RequestWorker } from './request-worker.js';

assert(process.send !== undefined, 'this module is the entry of a process that the server starts');

// The main process stops its workers, so ignore signals that a terminal or init system sends to the process group.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(signal, () => undefined);

/** Returns false if the IPC channel is full. If it is broken, the process is about to exit. */
const sendToMain = (message: WorkerMessage): boolean =>
  process.send?.(message, undefined, undefined, () => undefined) === true;
const calls = new RequestWorker(sendToMain) as unknown as Record<
  keyof WorkerCalls,
  (...args: readonly unknown[]) => unknown
>;
limitHeaps();

// A worker cannot lock or commit without its main process.
process.on('disconnect', () => process.exit(0));

process.on('message', ({ id, name, args }: WorkerCall, handle: unknown) => {
  Promise.resolve()
    .then(() => calls[name](...args, handle))
    .then(
      (value) => sendToMain({ kind: 'answer', id, value }),
      (error: unknown) => {
        const { message, hint } = error as Error & { readonly hint?: string };
        sendToMain({ kind: 'failure', id, message, hint });
      },
    );
});
if (!process.connected) process.exit(0);
sendToMain({ kind: 'ready' });
