/** The address at which the other sites reach a site. Cutting it partitions the sites, but not their clients. */
import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';

export class Gateway {
  /** Requests whose first bytes, or those of their body, match this lose their connection. */
  refuses: Pick<RegExp, 'test'> | undefined;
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
    incoming.on('data', (chunk: Buffer) =>
      this.refuses?.test(chunk.toString('latin1', 0, 2000)) === true ? incoming.destroy() : outgoing.write(chunk),
    );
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

  close(): void {
    this.isCut = true;
    this.#server.close();
  }
}
