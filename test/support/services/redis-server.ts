/** A real Redis, which keeps what it receives in files. */
import { Redis } from 'ioredis';

import type { EventRecord } from '../../../src/server/events/index.js';
import type { EventService } from './event-service.js';
import type { NamespaceRows } from '../contracts/namespace-format.js';
import { reservePort } from '../ports.js';
import { ServiceProcess, type ServiceCommand } from './service-process.js';

const PASSWORD = 'pass "word" 1';

export class RedisServer extends ServiceProcess implements EventService {
  static async start(): Promise<RedisServer> {
    const server = new RedisServer('redis', await reservePort());
    await server.listen();
    return server;
  }

  get settings(): EventService['settings'] {
    return { address: `127.0.0.1:${this.port}`, key: 'events', format: 'access', password: PASSWORD };
  }

  protected get command(): ServiceCommand {
    const options = {
      port: this.port,
      bind: '127.0.0.1',
      dir: this.folder,
      appendonly: 'yes',
      save: '',
      'proto-max-bulk-len': '1mb',
      requirepass: PASSWORD,
    };
    return {
      program: 'redis-server',
      args: Object.entries(options).flatMap(([name, value]) => [`--${name}`, String(value)]),
    };
  }

  async query<T>(use: (client: Redis) => Promise<T>): Promise<T> {
    const client = new Redis({ host: '127.0.0.1', port: this.port, password: PASSWORD });
    try {
      return await use(client);
    } finally {
      client.disconnect();
    }
  }

  async received(): Promise<readonly EventRecord[]> {
    const kept = await this.query((client) => client.lrange('events', 0, -1));
    return kept.flatMap((text) => (JSON.parse(text) as [{ readonly Event: EventRecord[] }])[0].Event);
  }

  async objects(key: string): Promise<NamespaceRows> {
    const fields = await this.query((client) => client.hgetall(key));
    return new Map(
      Object.entries(fields).map(([path, text]) => [path, (JSON.parse(text) as { Records: EventRecord[] }).Records]),
    );
  }
}
