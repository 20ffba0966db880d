/** Handles requests that arrive during startup: a load balancer sends them as soon as the port is open. */
import type { IncomingMessage, ServerResponse } from 'node:http';

import { pause } from '../../base/index.js';
import type { RequestHandler } from '../../net/index.js';

/** How long a request waits for startup. Nodes rarely take longer, and a clear error is due within ten seconds. */
const START_WAIT_MS = 5000;

const NOT_READY =
  '<?xml version="1.0" encoding="UTF-8"?>\n<Error><Code>XMinioServerNotInitialized</Code><Message>Server not initialized yet, please try again.</Message></Error>';

/** Holds requests until the server can handle them. Their bodies are not read meanwhile. */
export class StartupHandler {
  #handler: RequestHandler | undefined;
  /** Aborted when requests are served, or never will be. */
  readonly #started = new AbortController();

  readonly answer: RequestHandler = (request, response) => {
    if (this.#handler === undefined) void this.#wait(request, response);
    else this.#handler(request, response);
  };

  /** Passes waiting and future requests to this handler. */
  open(handler: RequestHandler): void {
    this.#handler = handler;
    this.#started.abort();
  }

  /** Rejects waiting and future requests, unless `open` was called before. */
  giveUp(): void {
    this.#started.abort();
  }

  async #wait(request: IncomingMessage, response: ServerResponse): Promise<void> {
    await pause(START_WAIT_MS, this.#started.signal);
    if (response.destroyed) return;
    if (this.#handler === undefined) refuse(request, response);
    else this.#handler(request, response);
  }
}

function refuse(request: IncomingMessage, response: ServerResponse): void {
  request.resume();
  response.shouldKeepAlive = false;
  response.writeHead(503, {
    'Content-Type': 'application/xml',
    'Content-Length': String(NOT_READY.length),
    'Retry-After': '60',
  });
  response.end(request.method === 'HEAD' ? undefined : NOT_READY);
}
