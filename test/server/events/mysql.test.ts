// @module-tag system
/**
 * Slow, because creating a database takes a while.
 * @module-tag long
 */
import { afterAll, beforeAll, expect, it } from 'vitest';

import { change, describeEventTarget, testConnection } from '../../support/contracts/event-target.js';
import { describeNamespaceFormat, publishAll } from '../../support/contracts/namespace-format.js';
import { one } from '../../support/fixtures/test-certificates.js';
import { MariadbServer } from '../../support/services/mariadb-server.js';

let server: MariadbServer;
beforeAll(async () => {
  server = await MariadbServer.start();
});
afterAll(() => server[Symbol.asyncDispose]());

describeNamespaceFormat(
  'mysql',
  () => ({ ...server.settings, format: 'namespace', table: '`the objects; --`' }),
  () => server.objects('`the objects; --`'),
);

const tried = (settings: Record<string, string>, authorities: readonly string[] = []): Promise<void> =>
  testConnection('mysql', { ...server.settings, ...settings }, authorities);

it('a MySQL target applies the TLS mode and variables in the DSN', async () => {
  await tried({ dsn_string: `${server.address}?tls=true&parseTime=true&time_zone=%27%2B00%3A00%27` }, [one.cert]);
  await tried({ dsn_string: `${server.address}?tls=skip-verify&charset=utf8mb4` });
  await tried({ dsn_string: `${server.address}?tls=preferred` });
  await expect(tried({ dsn_string: `${server.address}?tls=true` })).rejects.toThrow(/certificate is not trusted/);
});

it('writes to a MySQL table that MinIO created before 2022, whose primary key is the object name', async () => {
  const table = 'old_objects';
  await server.query(`CREATE TABLE ${table} (key_name VARCHAR(768), value JSON, PRIMARY KEY (key_name))`);
  const settings = { ...server.settings, format: 'namespace', table };
  await publishAll('mysql', settings, [
    ...[change('stays', 1), change('stays', 2), change('goes', 1)],
    { ...change('goes', 2), eventName: 's3:ObjectRemoved:Delete' },
  ]);
  expect([...(await server.objects(table)).keys()]).toEqual(['photos/stays']);
});

it('reports invalid MySQL target settings', async () => {
  await server.query('CREATE TABLE other (name TEXT)');
  await server.query('CREATE TABLE keyless (key_name VARCHAR(100), value JSON)');
  const wrong: readonly (readonly [change: Record<string, string>, sentence: string])[] = [
    [
      { dsn_string: server.address.replace('mts:', 'mts:x') },
      "MySQL error (Access denied for user 'mts'@'localhost' (using password: YES)): check the user and password in `dsn_string`",
    ],
    [
      { dsn_string: 'mts:secret@tcp(127.0.0.1:1)/events' },
      'cannot connect to 127.0.0.1:1: connection refused: start the service or correct its address',
    ],
    [
      { dsn_string: 'mts:secret@127.0.0.1:1/events' },
      '`dsn_string` must specify the address as tcp(HOST:PORT) or unix(/PATH)',
    ],
    [
      { dsn_string: 'mts:secret@tcp(127.0.0.1:1)' },
      '`dsn_string` must have the form USER:PASSWORD@tcp(HOST:PORT)/DATABASE',
    ],
    [{ dsn_string: `${server.address}?tls=own` }, 'tls in `dsn_string` must be true, false, skip-verify or preferred'],
    [{ dsn_string: `${server.address}?loc=Local` }, '`dsn_string` has loc, which is not supported: remove it'],
    [
      { dsn_string: `${server.address}?no_such=1` },
      "MySQL error (Unknown system variable 'no_such'): check `dsn_string` and the privileges of its user",
    ],
    [
      { table: 'other' },
      '`other` has an incompatible schema (its columns are name): set `table` to another name, or change `format`',
    ],
    [
      { table: 'keyless', format: 'namespace' },
      '`keyless` has no unique key on the object name: set `table` to another name',
    ],
    [
      { table: 'a; DROP TABLE other' },
      '`table` is "a; DROP TABLE other": it must consist of letters, digits and underscores, or be enclosed in backticks',
    ],
  ];
  for (const [settings, sentence] of wrong) await expect(tried(settings)).rejects.toThrow(new Error(sentence));
});

describeEventTarget('mysql', () => Promise.resolve(server));
