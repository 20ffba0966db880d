// @module-tag system
import { afterAll, beforeAll, expect, it } from 'vitest';

import { describeEventTarget, testConnection } from '../../support/contracts/event-target.js';
import { describeNamespaceFormat } from '../../support/contracts/namespace-format.js';
import { PostgresServer } from '../../support/services/postgres-server.js';

let server: PostgresServer;
beforeAll(async () => {
  server = await PostgresServer.start();
});
afterAll(() => server[Symbol.asyncDispose]());

describeNamespaceFormat(
  'postgres',
  () => ({ ...server.settings, format: 'namespace', table: '"the objects; --"' }),
  () => server.objects('"the objects; --"'),
);

const tried = (change: Record<string, string>): Promise<void> =>
  testConnection('postgres', { ...server.settings, ...change });

it('a PostgreSQL target uses the tables that MinIO created', async () => {
  await server.query('CREATE TABLE minio_objects (key VARCHAR PRIMARY KEY, value JSONB)');
  await server.query('CREATE TABLE minio_events (event_time TIMESTAMP WITH TIME ZONE NOT NULL, event_data JSONB)');
  await tried({ format: 'namespace', table: 'MinIO_Objects' });
  await tried({ table: 'minio_events' });
});

it('a PostgreSQL target accepts a connection URL, and applies its TLS mode', async () => {
  const { connection, folder } = server;
  await tried({ connection_string: server.url });
  const wanted = `${connection} sslmode=verify-full sslrootcert=${folder}/public.crt search_path='public'`;
  await tried({ connection_string: wanted });
  await tried({ connection_string: connection });
  await expect(tried({ connection_string: `${connection} sslmode=verify-full` })).rejects.toThrow(
    /certificate is not trusted/,
  );
});

it('reports invalid PostgreSQL target settings', async () => {
  await server.query('CREATE TABLE other (name TEXT)');
  await server.query('CREATE TABLE keyless (key VARCHAR, value JSONB)');
  const wrong: readonly (readonly [change: Record<string, string>, sentence: string])[] = [
    [{ connection_string: '' }, '`connection_string` is not set: use the form host=HOST dbname=DATABASE'],
    [
      { connection_string: `${server.connection} sslmode=disable password=other` },
      'PostgreSQL error (password authentication failed for user "mts"): check the user and password in `connection_string`',
    ],
    [
      { connection_string: `${server.connection} sslmode=disable password=` },
      'PostgreSQL requires a password: add password=PASSWORD to `connection_string`',
    ],
    [
      { connection_string: `${server.connection} sslmode=disable dbname=other` },
      'PostgreSQL error (database "other" does not exist): create the database, or correct dbname in `connection_string`',
    ],
    [
      { connection_string: `${server.connection} port=1` },
      'cannot connect to 127.0.0.1:1: connection refused: start the service or correct its address',
    ],
    [
      { connection_string: 'host=127.0.0.1 secret' },
      '`connection_string` has a syntax error at character 16: use the form host=HOST port=5432 dbname=DATABASE user=USER password=PASSWORD',
    ],
    [
      { connection_string: 'postgres://mts:secret@127.0.0.1:1:2/' },
      '`connection_string` is not a valid URL: use the form postgres://USER:PASSWORD@HOST:5432/DATABASE',
    ],
    [
      { connection_string: 'host=127.0.0.1 sslmode=prefer' },
      'sslmode in `connection_string` is "prefer": it must be disable, require, verify-ca or verify-full',
    ],
    [
      { table: 'other' },
      '"other" has an incompatible schema (column "event_time" of relation "other" does not exist): set `table` to another name, or change `format`',
    ],
    [
      { table: 'keyless', format: 'namespace' },
      '"keyless" has an incompatible schema (there is no unique or exclusion constraint matching the ON CONFLICT specification): set `table` to another name, or change `format`',
    ],
    [
      { table: 'a; DROP TABLE other' },
      '`table` is "a; DROP TABLE other": it must start with a letter and contain only letters, digits and underscores, or be enclosed in double quotes',
    ],
  ];
  for (const [change, sentence] of wrong) await expect(tried(change)).rejects.toThrow(new Error(sentence));
});

describeEventTarget('postgres', () => Promise.resolve(server));
