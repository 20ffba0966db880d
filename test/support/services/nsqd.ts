/** A real nsqd, which queues the messages that its one subscriber misses. */
import { existsSync, writeFileSync } from 'node:fs';
import { connect, type Socket } from 'node:net';
import { join } from 'node:path';

import type { EventRecord } from '../../../src/server/events/index.js';
import type { EventService } from './event-service.js';
import { reservePort } from '../ports.js';
import { ServiceProcess, type ServiceCommand } from './service-process.js';
import { one } from '../fixtures/test-certificates.js';

/** From test/support/setup/install-tools.sh. */
const PROGRAM = join(import.meta.dirname, '../../../node_modules/.cache/test-services/nsqd');
const MESSAGE = 2;
/** nsqd disconnects a client that does not respond to this heartbeat. */
const SIGN = Buffer.from('_heartbeat_');

export class Nsqd extends ServiceProcess implements EventService {
  /** A developer's machine may lack Go, which builds nsqd, but CI must have it. */
  static readonly isThere = process.env['CI'] !== undefined || existsSync(PROGRAM);
  readonly messages: string[] = [];
  #listener: Socket | undefined;

  /** @param isTls takes connections over TLS only */
  private constructor(
    port: number,
    readonly webPort: number,
    private readonly isTls: boolean,
  ) {
    super('nsqd', port);
  }

  static async start(isTls = false): Promise<Nsqd> {
    const server = new Nsqd(await reservePort(), await reservePort(), isTls);
    writeFileSync(join(server.folder, 'public.crt'), one.cert);
    writeFileSync(join(server.folder, 'private.key'), one.key);
    await server.listen();
    return server;
  }

  get settings(): EventService['settings'] {
    return { nsqd_address: `127.0.0.1:${this.port}`, topic: 'events' };
  }

  protected get command(): ServiceCommand {
    const options = {
      'data-path': this.folder,
      'tcp-address': `127.0.0.1:${this.port}`,
      'http-address': `127.0.0.1:${this.webPort}`,
      'mem-queue-size': 0,
      'sync-every': 1,
      ...(this.isTls && { 'tls-cert': 'public.crt', 'tls-key': 'private.key', 'tls-required': true }),
    };
    return { program: PROGRAM, args: Object.entries(options).map(([name, value]) => `--${name}=${value}`) };
  }

  override async listen(): Promise<void> {
    await super.listen();
    if (!this.isTls) this.#listener = this.#listen();
  }

  #listen(): Socket {
    const socket = connect(this.port, '127.0.0.1');
    socket.on('error', () => undefined);
    socket.write('  V2SUB events heard\nRDY 1\n');
    let unread = Buffer.alloc(0);
    socket.on('data', (bytes: Buffer) => {
      unread = Buffer.concat([unread, bytes]);
      while (unread.length >= 8 && unread.length >= 4 + unread.readUInt32BE(0)) {
        const end = 4 + unread.readUInt32BE(0);
        const frame = unread.subarray(8, end);
        if (frame.equals(SIGN)) socket.write('NOP\n');
        if (unread.readUInt32BE(4) === MESSAGE) {
          // The body follows the timestamp, the number of attempts and the message ID.
          this.messages.push(frame.toString('utf8', 26));
          socket.write(`FIN ${frame.toString('latin1', 10, 26)}\n`);
        }
        unread = unread.subarray(end);
      }
    });
    return socket;
  }

  override async end(): Promise<void> {
    this.#listener?.destroy();
    await super.end();
  }

  received(): Promise<readonly EventRecord[]> {
    const records = this.messages.flatMap((text) => (JSON.parse(text) as { readonly Records: EventRecord[] }).Records);
    return Promise.resolve(records);
  }
}
