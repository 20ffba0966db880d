/** A real NATS with JetStream, which keeps what the subject `events` receives. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { jetstream, jetstreamManager } from '@nats-io/jetstream';
import { connect, type NatsConnection } from '@nats-io/transport-node';

import type { EventRecord } from '../../../src/server/events/index.js';
import type { EventService } from './event-service.js';
import { reservePort } from '../ports.js';
import { ServiceProcess, type ServiceCommand } from './service-process.js';
import { one } from '../fixtures/test-certificates.js';

export class NatsServer extends ServiceProcess implements EventService {
  /** @param isTls takes connections over TLS only */
  static async start(isTls = false): Promise<NatsServer> {
    const server = new NatsServer('nats', await reservePort());
    const { folder, port } = server;
    writeFileSync(join(folder, 'public.crt'), one.cert);
    writeFileSync(join(folder, 'private.key'), one.key);
    const tls = `tls { cert_file: "${folder}/public.crt", key_file: "${folder}/private.key" }`;
    writeFileSync(
      join(folder, 'server.conf'),
      `
listen: "127.0.0.1:${port}"
jetstream { store_dir: "${folder}/data" }
${isTls ? tls : ''}
authorization {
  users: [
    { user: ada, password: ada-secret }
    { user: eve, password: eve-secret, permissions: { publish: "other", subscribe: "_INBOX.>" } }
  ]
}
`,
    );
    await server.listen();
    if (!isTls)
      await server.query(async (connection) => {
        const { streams } = await jetstreamManager(connection);
        await streams.add({ name: 'kept', subjects: ['events'] });
      });
    return server;
  }

  /** Starts a server without JetStream whose authentication is configured by `lines`. */
  static async startWith(lines: string): Promise<NatsServer> {
    const server = new NatsServer('nats', await reservePort());
    writeFileSync(join(server.folder, 'server.conf'), `listen: "127.0.0.1:${server.port}"\n${lines}\n`);
    await server.listen();
    return server;
  }

  get settings(): EventService['settings'] {
    return {
      address: `127.0.0.1:${this.port}`,
      subject: 'events',
      username: 'ada',
      password: 'ada-secret',
      jetstream: 'on',
    };
  }

  protected get command(): ServiceCommand {
    return { program: 'nats-server', args: ['--config', join(this.folder, 'server.conf')] };
  }

  async query<T>(use: (connection: NatsConnection) => Promise<T>): Promise<T> {
    const connection = await connect({ servers: `127.0.0.1:${this.port}`, user: 'ada', pass: 'ada-secret' });
    try {
      return await use(connection);
    } finally {
      await connection.close();
    }
  }

  received(): Promise<readonly EventRecord[]> {
    return this.query(async (connection) => {
      const stream = await jetstream(connection).streams.get('kept');
      const { messages } = (await stream.info()).state;
      const records: EventRecord[] = [];
      for (let seq = 1; seq <= messages; seq++) {
        const message = await stream.getMessage({ seq });
        records.push(...(message?.json<{ readonly Records: EventRecord[] }>().Records ?? []));
      }
      return records;
    });
  }
}
