/** A webhook receiver. */
import { createServer, type Server } from 'node:http';
import { text } from 'node:stream/consumers';

import type { EventRecord } from '../../../src/server/events/index.js';
import { reservePort } from '../ports.js';
import type { EventService } from './event-service.js';

export class WebhookReceiver implements EventService {
  readonly messages: { readonly EventName: string; readonly Key: string; readonly Records: EventRecord[] }[] = [];
  /** Events that contain this text get HTTP 400. */
  rejects: string | undefined;
  #server: Server | undefined;
  readonly #port: number;

  private constructor(port: number) {
    this.#port = port;
  }

  static async start(): Promise<WebhookReceiver> {
    const address = new WebhookReceiver(await reservePort());
    await address.listen();
    return address;
  }

  get settings(): EventService['settings'] {
    return { endpoint: `http://127.0.0.1:${this.#port}/events`, auth_token: 'token-1' };
  }

  async listen(): Promise<void> {
    const server = createServer((request, response) => {
      void text(request).then((body) => {
        if (request.headers.authorization !== 'Bearer token-1') response.statusCode = 403;
        else if (body.length > 1024 * 1024) response.statusCode = 413;
        else if (this.rejects !== undefined && body.includes(this.rejects)) response.statusCode = 400;
        else this.messages.push(JSON.parse(body) as (typeof this.messages)[number]);
        response.end();
      });
    });
    await new Promise<void>((resolve) => server.listen(this.#port, '127.0.0.1', resolve));
    this.#server = server;
  }

  async end(): Promise<void> {
    const server = this.#server;
    this.#server = undefined;
    if (server === undefined) return;
    const closed = new Promise((resolve) => server.close(resolve));
    server.closeAllConnections();
    await closed;
  }

  received(): Promise<readonly EventRecord[]> {
    return Promise.resolve(this.messages.flatMap(({ Records }) => Records));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.end();
  }
}
