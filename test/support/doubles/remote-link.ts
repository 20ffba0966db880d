/** A loopback HTTP proxy in front of a server, which can go offline or withhold responses. */
import { createServer, request, type IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';

export interface Hold {
  /** How many responses are being withheld. The server has already processed their requests. */
  readonly count: () => number;
  readonly release: () => void;
}

export class RemoteLink implements AsyncDisposable {
  /** Requests are answered with 507, which clients do not retry. */
  isOffline = false;
  /** The number of requests that were refused. */
  refused = 0;
  /** Returns the status with which a request is answered instead of being forwarded. */
  statusFor: ((message: IncomingMessage) => number | undefined) | undefined;
  #hold: { readonly matches: (message: IncomingMessage) => boolean; readonly held: (() => void)[] } | undefined;

  readonly #server = createServer((message, response) => {
    const status = this.isOffline ? 507 : this.statusFor?.(message);
    if (status !== undefined) {
      this.refused++;
      message.resume().on('end', () => response.writeHead(status).end());
      return;
    }
    const { method, url: path, headers } = message;
    const forwarded = request(this.upstream, { method, path, headers, agent: false }, (answer) => {
      const pass = (): void => void answer.pipe(response.writeHead(answer.statusCode ?? 502, answer.headers));
      answer.on('error', () => response.destroy());
      if (this.#hold?.matches(message) === true) this.#hold.held.push(pass);
      else pass();
    });
    forwarded.on('error', () => response.destroy());
    response.on('close', () => forwarded.destroy());
    message.pipe(forwarded);
  });

  private constructor(private readonly upstream: string) {}

  static async open(upstream: string): Promise<RemoteLink> {
    const link = new RemoteLink(upstream);
    await new Promise<void>((resolve) => link.#server.listen(0, '127.0.0.1', resolve));
    return link;
  }

  get url(): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  hold(matches: (message: IncomingMessage) => boolean): Hold {
    const held: (() => void)[] = [];
    this.#hold = { matches, held };
    return {
      count: () => held.length,
      release: () => {
        this.#hold = undefined;
        for (const pass of held.splice(0)) pass();
      },
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#server.closeAllConnections();
    await new Promise((resolve) => this.#server.close(resolve));
  }
}
