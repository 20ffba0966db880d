/** A real PostgreSQL, which wants passwords and offers TLS. */
import { execFileSync } from 'node:child_process';
import { chownSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import pg from 'pg';

import type { EventRecord } from '../../../src/server/events/index.js';
import type { EventService } from './event-service.js';
import type { NamespaceRows } from '../contracts/namespace-format.js';
import { reservePort } from '../ports.js';
import { ServiceProcess, UNPRIVILEGED, type ServiceCommand } from './service-process.js';
import { one } from '../fixtures/test-certificates.js';

const INSTALLED = '/usr/lib/postgresql';
const PASSWORD = String.raw`it's \ 1`;

export class PostgresServer extends ServiceProcess implements EventService {
  static async start(): Promise<PostgresServer> {
    const server = new PostgresServer('postgres', await reservePort());
    server.#prepare();
    await server.listen();
    return server;
  }

  #prepare(): void {
    const files = { password: PASSWORD, 'public.crt': one.cert, 'private.key': one.key };
    for (const [name, text] of Object.entries(files)) writeFileSync(join(this.folder, name), text, { mode: 0o600 });
    if (UNPRIVILEGED !== undefined)
      for (const name of ['.', ...Object.keys(files)])
        chownSync(join(this.folder, name), UNPRIVILEGED.uid, UNPRIVILEGED.gid);
    const options = ['--auth=scram-sha-256', '--username=mts', '--pwfile=password', '--encoding=UTF8', '--no-locale'];
    execFileSync(program('initdb'), ['-D', 'data', '--no-sync', ...options], { cwd: this.folder, ...UNPRIVILEGED });
  }

  get connection(): string {
    const password = PASSWORD.replaceAll(/['\\]/g, String.raw`\$&`);
    return `host=127.0.0.1 port=${this.port} user=mts password='${password}' dbname=postgres`;
  }

  get url(): string {
    return `postgres://mts:${encodeURIComponent(PASSWORD)}@127.0.0.1:${this.port}/postgres?sslmode=disable`;
  }

  get settings(): EventService['settings'] {
    return { connection_string: `${this.connection} sslmode=disable`, table: 'events', format: 'access' };
  }

  protected get command(): ServiceCommand {
    const options = { ssl: 'on', ssl_cert_file: '../public.crt', ssl_key_file: '../private.key', fsync: 'off' };
    return {
      program: program('postgres'),
      args: [
        ...['-D', 'data', '-h', '127.0.0.1', '-p', String(this.port), '-k', this.folder],
        ...Object.entries(options).flatMap(([name, value]) => ['-c', `${name}=${value}`]),
      ],
      user: UNPRIVILEGED,
    };
  }

  protected override isUp(): Promise<boolean> {
    return this.query('SELECT 1').then(
      () => true,
      () => false,
    );
  }

  async query<Row extends pg.QueryResultRow>(statement: string): Promise<readonly Row[]> {
    const client = new pg.Client({
      host: '127.0.0.1',
      port: this.port,
      user: 'mts',
      password: PASSWORD,
      database: 'postgres',
    });
    client.on('error', () => undefined);
    await client.connect();
    try {
      return (await client.query<Row>(statement)).rows;
    } finally {
      await client.end();
    }
  }

  async limitEventSize(): Promise<void> {
    await this.query('ALTER TABLE events ADD CHECK (length(event_data::text) <= 1048576)');
  }

  async received(): Promise<readonly EventRecord[]> {
    // Sorting by transaction ID returns the events in the order in which they were written.
    const rows = await this.query<{ event_data: Kept }>('SELECT event_data FROM events ORDER BY xmin::text::bigint');
    return rows.flatMap(({ event_data: { Records } }) => Records);
  }

  async objects(table: string): Promise<NamespaceRows> {
    const rows = await this.query<{ key: string; value: Kept }>(`SELECT key, value FROM ${table}`);
    return new Map(rows.map(({ key, value: { Records } }) => [key, Records]));
  }
}

interface Kept {
  readonly Records: readonly EventRecord[];
}

const program = (name: string): string => join(INSTALLED, readdirSync(INSTALLED).sort().at(-1) ?? '', 'bin', name);
