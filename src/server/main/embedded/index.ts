/**
 * Runs the servers that a program starts with `startServer` in a worker thread. The caller is often a test, and its
 * fake timers, clock and other globals must not affect the server. All servers share one thread, so that only the first
 * waits for the code to load.
 */
import { URL } from 'node:url';
import { MessageChannel, SHARE_ENV, type Worker } from 'node:worker_threads';

import { startThread, UsageError } from '../../../shared/base/index.js';
import type { RunningServer, StartServerOptions } from '../start-server.js';
import type { ServerMessage, StartRequest } from './messages.js';

const YOUNG_HEAP_MB = 24;

/**
 * The symbol that a compiled `await using` looks for if `Symbol.asyncDispose` is missing, as it is in a test's VM
 * context before Node.js 24.
 */
const COMPILED_DISPOSE = Symbol.for('Symbol.asyncDispose');

let thread: Worker | undefined;

/**
 * Starts the thread. An uncaught exception in it is rethrown in the caller. The thread itself does not keep the process
 * alive; only the message port of a running server does.
 */
function openThread(): Worker {
  const started = startThread(new URL('./embedded-thread.js', import.meta.url), YOUNG_HEAP_MB, { env: SHARE_ENV });
  started.once('exit', () => (thread = undefined)).unref();
  return started;
}

export function startInThread({ log, ...given }: StartServerOptions): Promise<RunningServer> {
  const { port1: port, port2 } = new MessageChannel();
  // Copy the options through JSON to drop properties that `postMessage` cannot clone, such as functions.
  const options = JSON.parse(JSON.stringify(given)) as StartRequest['options'];
  const request: StartRequest = { options, hasLog: log !== undefined, port: port2 };
  (thread ??= openThread()).postMessage(request, [port2]);
  return new Promise((started, notStarted) => {
    const close = (): Promise<void> => {
      port.postMessage('close');
      return closed;
    };
    const methods = { close, [Symbol.asyncDispose]: close, [COMPILED_DISPOSE]: close };
    const closed = new Promise<void>((resolve, reject) => {
      port.once('close', () => reject(new Error('The thread of the server has ended.')));
      port.on('message', (message: ServerMessage) => {
        if (message.kind === 'log') log?.[message.level](...message.entry);
        else if (message.kind === 'started') started({ ...message.address, ...methods });
        else if (message.kind === 'closed') resolve();
        else reject(message.kind === 'refused' ? new UsageError(message.message, message.hint) : message.error);
      });
    });
    closed.catch(notStarted);
  });
}
