/** A real RabbitMQ, whose one queue gets all that the exchange `events` receives. */
import { spawn, type ChildProcess } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { connect, type Channel } from 'amqplib';

import type { EventRecord } from '../../../src/server/events/index.js';
import type { EventService } from './event-service.js';
import { reservePort } from '../ports.js';
import { ServiceProcess, type ServiceCommand } from './service-process.js';
import { one } from '../fixtures/test-certificates.js';

const vhost = '/';
const DEFINITIONS = {
  vhosts: [{ name: vhost }],
  users: ['ada', 'eve'].map((name) => ({ name, password: `${name}-secret`, tags: '' })),
  permissions: [
    { user: 'ada', vhost, configure: '.*', write: '.*', read: '.*' },
    { user: 'eve', vhost, configure: '', write: 'other', read: '' },
  ],
  exchanges: [{ name: 'events', vhost, type: 'fanout', durable: true, auto_delete: false, internal: false }],
  queues: [{ name: 'heard', vhost, durable: true, auto_delete: false }],
  bindings: [{ source: 'events', vhost, destination: 'heard', destination_type: 'queue', routing_key: '' }],
};

interface Properties {
  readonly headers: object;
  readonly contentType: string;
}

interface Message {
  readonly text: string;
  readonly headers: object;
  readonly type: string;
}

export class RabbitMq extends ServiceProcess implements EventService {
  readonly messages: Message[] = [];
  #names: ChildProcess | undefined;

  private constructor(
    port: number,
    readonly tlsPort: number,
    private readonly nodePort: number,
    private readonly namesPort: number,
  ) {
    super('rabbitmq', port);
  }

  static async start(): Promise<RabbitMq> {
    const broker = new RabbitMq(await reservePort(), await reservePort(), await reservePort(), await reservePort());
    const { folder, port, tlsPort } = broker;
    const files = {
      'rabbitmq.conf': `
listeners.tcp.local = 127.0.0.1:${port}
listeners.ssl.local = 127.0.0.1:${tlsPort}
ssl_options.cacertfile = ${folder}/public.crt
ssl_options.certfile = ${folder}/public.crt
ssl_options.keyfile = ${folder}/private.key
max_message_size = 1048576
load_definitions = ${folder}/definitions.json
`,
      'definitions.json': JSON.stringify(DEFINITIONS),
      'public.crt': one.cert,
      'private.key': one.key,
      plugins: '[].',
    };
    for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
    await broker.listen();
    return broker;
  }

  get settings(): EventService['settings'] {
    return { url: this.urlOf('ada'), exchange: 'events', exchange_type: 'fanout', durable: 'on', delivery_mode: '2' };
  }

  urlOf(user: string, password = `${user}-secret`): string {
    return `amqp://${user}:${password}@127.0.0.1:${this.port}`;
  }

  protected get command(): ServiceCommand {
    const { folder } = this;
    return {
      // The wrapper on the PATH would switch to another user.
      program: '/usr/lib/rabbitmq/bin/rabbitmq-server',
      args: [],
      env: {
        HOME: folder,
        // Otherwise a shell stays as the parent of the server.
        RUNNING_UNDER_SYSTEMD: 'true',
        RABBITMQ_NODENAME: 'mts@localhost',
        RABBITMQ_CONFIG_FILE: join(folder, 'rabbitmq.conf'),
        RABBITMQ_ENABLED_PLUGINS_FILE: join(folder, 'plugins'),
        RABBITMQ_MNESIA_BASE: join(folder, 'data'),
        RABBITMQ_LOG_BASE: join(folder, 'log'),
        RABBITMQ_DIST_PORT: String(this.nodePort),
        // Idle schedulers would otherwise spin.
        RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS:
          '+S 1 +sbwt none +sbwtdcpu none +sbwtdio none -kernel inet_dist_use_interface {127,0,0,1}',
        ...this.#namesAt,
      },
    };
  }

  get #namesAt(): Record<string, string> {
    return { ERL_EPMD_ADDRESS: '127.0.0.1', ERL_EPMD_PORT: String(this.namesPort) };
  }

  override async listen(): Promise<void> {
    // Start epmd here. Otherwise Erlang would start one itself, and leave it running after the test.
    this.#names ??= spawn('epmd', { env: { ...process.env, ...this.#namesAt }, stdio: 'ignore' });
    await super.listen();
  }

  async #query<T>(use: (channel: Channel) => Promise<T>): Promise<T> {
    const connection = await connect(this.urlOf('ada'));
    try {
      return await use(await connection.createChannel());
    } finally {
      await connection.close();
    }
  }

  /** What the exchange receives goes to the queue. */
  async bind(exchange: string): Promise<void> {
    await this.#query((channel) => channel.bindQueue('heard', exchange, ''));
  }

  async received(): Promise<readonly EventRecord[]> {
    await this.#query(async (channel) => {
      for (let message; (message = await channel.get('heard', { noAck: true }));) {
        const { headers, contentType } = message.properties as Properties;
        this.messages.push({ text: message.content.toString(), headers: { ...headers }, type: contentType });
      }
    });
    return this.messages.flatMap(({ text }) => (JSON.parse(text) as { readonly Records: EventRecord[] }).Records);
  }

  override async [Symbol.asyncDispose](): Promise<void> {
    await super[Symbol.asyncDispose]();
    this.#names?.kill('SIGKILL');
  }
}
