/** Handles requests that arrive during startup: a load balancer sends them as soon as the port is open. */
import type { IncomingMessage, ServerResponse } from 'node:http';

import { pause } from '../../../shared/base/index.js';
import type { RequestHandler } from '../../../shared/net/index.js';

/**
 * How long a request waits for startup before it gets a 503. Startup rarely takes longer, and a client should get a
 * clear error within ten seconds.
 */
const START_WAIT_MS = 5000;

const NOT_READY =
  '<?xml version="1.0" encoding="UTF-8"?>\n<Error><Code>XMinioServerNotInitialized</Code><Message>Server not initialized yet, please try again.</Message></Error>';

/** Handles a request during startup and returns true, or returns false to leave it to the started server. */
export type EarlyHandler = (request: IncomingMessage, response: ServerResponse) => boolean;

/** Holds requests until the server can handle them. Their bodies are not read meanwhile. */
export class StartupHandler {
  #handler: RequestHandler | undefined;
  #early: EarlyHandler | undefined;
  readonly #held = new Map<IncomingMessage, ServerResponse>();
  /** Aborted by `open` or `giveUp`, which ends the wait of the held requests. */
  readonly #started = new AbortController();

  readonly answer: RequestHandler = (request, response) => {
    if (this.#handler !== undefined) this.#handler(request, response);
    else if (this.#early?.(request, response) !== true) void this.#wait(request, response);
  };

  /** Offers waiting and future requests to this handler until the server has started. */
  offerTo(early: EarlyHandler | undefined): void {
    this.#early = early;
    for (const [request, response] of this.#held) if (early?.(request, response) === true) this.#held.delete(request);
  }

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
    this.#held.set(request, response);
    await pause(START_WAIT_MS, this.#started.signal);
    if (!this.#held.delete(request) || response.destroyed) return;
    if (this.#handler === undefined) refuse(request, response);
    else this.#handler(request, response);
  }
}

function refuse(request: IncomingMessage, response: ServerResponse): void {
  request.resume();
  response.setHeader('Connection', 'close');
  response.writeHead(503, {
    'Content-Type': 'application/xml',
    'Content-Length': String(NOT_READY.length),
    'Retry-After': '60',
    'X-Minio-Error-Code': 'XMinioServerNotInitialized',
  });
  response.end(request.method === 'HEAD' ? undefined : NOT_READY);
}
