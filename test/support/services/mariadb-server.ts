/** A real MariaDB, which wants a password and offers TLS. */
import { execFileSync } from 'node:child_process';
import { chownSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createConnection, type RowDataPacket } from 'mysql2/promise';

import type { EventRecord } from '../../../src/server/events/index.js';
import type { EventService } from './event-service.js';
import type { NamespaceRows } from '../contracts/namespace-format.js';
import { reservePort } from '../ports.js';
import { ServiceProcess, UNPRIVILEGED, type ServiceCommand } from './service-process.js';
import { one } from '../fixtures/test-certificates.js';

const PASSWORD = 'p:a/s@s(w)ord';

export class MariadbServer extends ServiceProcess implements EventService {
  static async start(): Promise<MariadbServer> {
    const server = new MariadbServer('mariadb', await reservePort());
    server.#prepare();
    await server.listen();
    return server;
  }

  #prepare(): void {
    const files = {
      'public.crt': one.cert,
      'private.key': one.key,
      'start.sql': `
CREATE DATABASE IF NOT EXISTS events;
CREATE USER IF NOT EXISTS mts@'%' IDENTIFIED BY '${PASSWORD}';
GRANT ALL ON events.* TO mts@'%';
`,
    };
    for (const [name, text] of Object.entries(files)) writeFileSync(join(this.folder, name), text);
    if (UNPRIVILEGED !== undefined) chownSync(this.folder, UNPRIVILEGED.uid, UNPRIVILEGED.gid);
    const options = ['--no-defaults', '--auth-root-authentication-method=normal', '--skip-test-db'];
    execFileSync('mariadb-install-db', [...options, `--datadir=${this.folder}/data`], {
      cwd: this.folder,
      stdio: 'ignore',
      ...UNPRIVILEGED,
    });
  }

  get address(): string {
    return `mts:${PASSWORD}@tcp(127.0.0.1:${this.port})/events`;
  }

  get settings(): EventService['settings'] {
    return { dsn_string: this.address, table: 'events', format: 'access' };
  }

  protected get command(): ServiceCommand {
    const files = { datadir: 'data', socket: 'socket', 'pid-file': 'pid', 'init-file': 'start.sql' };
    const tls = { 'ssl-cert': 'public.crt', 'ssl-key': 'private.key' };
    return {
      program: '/usr/sbin/mariadbd',
      args: [
        ...['--no-defaults', `--port=${this.port}`, '--bind-address=127.0.0.1'],
        ...Object.entries({ ...files, ...tls }).map(([name, file]) => `--${name}=${join(this.folder, file)}`),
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

  async query<Row>(statement: string): Promise<readonly Row[]> {
    const connection = await createConnection({
      host: '127.0.0.1',
      port: this.port,
      user: 'mts',
      password: PASSWORD,
      database: 'events',
    });
    try {
      return (await connection.query<RowDataPacket[]>(statement))[0] as unknown as readonly Row[];
    } finally {
      await connection.end();
    }
  }

  async limitEventSize(): Promise<void> {
    await this.query('ALTER TABLE events ADD CHECK (LENGTH(event_data) <= 1048576)');
  }

  async received(): Promise<readonly EventRecord[]> {
    const rows = await this.query<{ readonly event_data: Kept }>('SELECT event_data FROM events');
    return rows.flatMap(({ event_data: { Records } }) => Records);
  }

  async objects(table: string): Promise<NamespaceRows> {
    const rows = await this.query<{ key_name: string; value: Kept }>(`SELECT key_name, value FROM ${table}`);
    return new Map(rows.map(({ key_name: key, value: { Records } }) => [key, Records]));
  }
}

interface Kept {
  readonly Records: readonly EventRecord[];
}
