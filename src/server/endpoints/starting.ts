/** Requests that come before anybody can answer them: a balancer sends them as soon as somebody listens. */
import type { IncomingMessage, ServerResponse } from 'node:http';

import { pause } from '../../base/index.js';
import type { RequestHandler } from '../../net/index.js';

/** How long a request waits for a server that starts: a node is seldom longer about it, and a clear refusal is owed within ten seconds. */
const START_WAIT_MS = 5000;

const NOT_READY =
  '<?xml version="1.0" encoding="UTF-8"?>\n<Error><Code>XMinioServerNotInitialized</Code><Message>Server not initialized yet, please try again.</Message></Error>';

/** Has requests wait until the server can answer them. Their bodies stay with the clients meanwhile. */
export class StartupHandler {
  #handler: RequestHandler | undefined;
  /** Aborted when requests are served, or never will be. */
  readonly #started = new AbortController();

  readonly answer: RequestHandler = (request, response) => {
    if (this.#handler === undefined) void this.#wait(request, response);
    else this.#handler(request, response);
  };

  /** Requests go to this one from here on, those that wait included. */
  open(handler: RequestHandler): void {
    this.#handler = handler;
    this.#started.abort();
  }

  /** Refuses who waits, and all who come, unless it was opened before. */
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
