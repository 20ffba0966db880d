/** Entry point of the worker thread that runs every server started through the library function `startServer`. */
import { once } from 'node:events';
import { parentPort } from 'node:worker_threads';

import { assert, toError, UsageError, type Log } from '../../../shared/base/index.js';
import { startServer } from '../start-server.js';
import type { ServerMessage, StartRequest } from './messages.js';

async function serve({ options, hasLog, port }: StartRequest): Promise<void> {
  const send = (message: ServerMessage): void => port.postMessage(message);
  const logger =
    (level: keyof Log): Log['info'] =>
    (...entry) => {
      try {
        send({ kind: 'log', level, entry });
      } catch {
        // A field of the entry cannot be cloned for the other thread, so send the message alone.
        send({ kind: 'log', level, entry: [entry[0]] });
      }
    };
  const log = { info: logger('info'), warn: logger('warn'), error: logger('error') };
  try {
    const server = await startServer({ ...options, ...(hasLog && { log }) });
    const { url, endpoint, host, accessKey, secretKey } = server;
    send({ kind: 'started', address: { url, endpoint, host, port: server.port, accessKey, secretKey } });
    await once(port, 'message');
    await server.close();
    send({ kind: 'closed' });
  } catch (error) {
    if (error instanceof UsageError) send({ kind: 'refused', message: error.message, hint: error.hint });
    else send({ kind: 'failed', error: new Error(toError(error).message) });
  } finally {
    port.close();
  }
}

assert(parentPort, 'embedded-thread runs as a worker thread');
parentPort.on('message', (request: StartRequest) => void serve(request));
