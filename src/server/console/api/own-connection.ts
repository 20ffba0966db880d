/**
 * Requests that the server sends to one of its own handlers on behalf of a browser, over an in-memory connection. They
 * have the authorization context of the browser's request: its address, transport, user agent and referer.
 */
import { createServer, request, type IncomingMessage } from 'node:http';
import { clientOf, connectInMemory, type ClientInfo, type RequestHandler } from '../../../shared/net/index.js';

const INHERITED_HEADERS = ['host', 'user-agent', 'referer'] as const;

interface OwnRequest {
  readonly method?: string;
  readonly body?: string;
  readonly signal?: AbortSignal;
}

export class OwnConnection {
  readonly #server;
  readonly #client: ClientInfo;
  readonly #headers: Readonly<Record<string, string>>;

  constructor(handler: RequestHandler, original: IncomingMessage) {
    this.#server = createServer({ keepAliveTimeout: 1 }, handler);
    this.#client = clientOf(original);
    this.#headers = Object.fromEntries(INHERITED_HEADERS.map((name) => [name, original.headers[name] ?? '']));
  }

  /** Rejects if the connection breaks before the response arrives. */
  send(path: string, { body, ...options }: OwnRequest): Promise<IncomingMessage> {
    const near = connectInMemory(this.#server, this.#client);
    return new Promise((resolve, reject) => {
      const asked = request({ createConnection: () => near, path, headers: this.#headers, ...options });
      asked.on('response', resolve).on('error', reject).end(body);
    });
  }
}
