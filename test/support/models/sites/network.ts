/** The address at which the other sites reach a site. Cutting it partitions the sites, but not their clients. */
import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';

export class Gateway {
  /** Requests whose first bytes, or those of their body, match this lose their connection. */
  refuses: Pick<RegExp, 'test'> | undefined;
  /** Requests that match this get a 200 and never arrive. MinIO of 2023 would retry a lost connection for half a minute. */
  discards: Pick<RegExp, 'test'> | undefined;
  /** Gets the first bytes of each request that is passed on at once, and those of its body. */
  onRequest: ((start: string) => void) | undefined;
  /** Each request is passed on this much later. */
  delayMs = 0;
  #held: { readonly pattern: RegExp; readonly onHeld: (release: () => void) => void } | undefined;
  #isCut = false;
  readonly #sockets = new Set<Socket>();
  readonly #server = createServer({ noDelay: true }, (incoming) => {
    if (this.#isCut) return void incoming.destroy();
    const outgoing = connect({ port: this.port, host: '127.0.0.1', noDelay: true });
    this.#sockets.add(incoming);
    incoming.on('close', () => {
      this.#sockets.delete(incoming);
      outgoing.destroy();
    });
    for (const socket of [incoming, outgoing]) socket.on('error', () => incoming.destroy());
    incoming.on('data', (chunk: Buffer) => {
      const start = chunk.toString('latin1', 0, 2000);
      if (incoming.writableEnded) return;
      if (this.discards?.test(start) === true)
        incoming.end('HTTP/1.1 200 OK\r\ncontent-length: 0\r\nconnection: close\r\n\r\n');
      else if (this.refuses?.test(start) === true) incoming.destroy();
      else if (this.#held?.pattern.test(start) === true) {
        this.#held.onHeld(() => void outgoing.write(chunk));
        this.#held = undefined;
      } else {
        this.onRequest?.(start);
        if (this.delayMs === 0) outgoing.write(chunk);
        else setTimeout(() => outgoing.write(chunk), this.delayMs).unref();
      }
    });
    outgoing.pipe(incoming);
  });

  private constructor(private readonly port: number) {}

  static async to(port: number): Promise<Gateway> {
    const gateway = new Gateway(port);
    await once(gateway.#server.listen(0, '127.0.0.1'), 'listening');
    return gateway;
  }

  get url(): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  get isCut(): boolean {
    return this.#isCut;
  }

  set isCut(isCut: boolean) {
    this.#isCut = isCut;
    if (isCut) for (const socket of this.#sockets) socket.destroy();
  }

  /** Delays the next matching request, which must have no body. Resolves with the function that passes it on. */
  hold(pattern: RegExp): Promise<() => void> {
    return new Promise((onHeld) => (this.#held = { pattern, onHeld }));
  }

  close(): void {
    this.isCut = true;
    this.#server.close();
  }
}
