/** PostgreSQL: a table with a row for each object, or for each event. */
import { Socket } from 'node:net';

import { errorCode } from '../../../shared/base/index.js';
import { RejectedError } from '../receiver.js';
import type { SentEvent } from '../record.js';
import { targetKind } from '../target.js';
import { connectionFault } from './connection-fault.js';
import { gather } from './gather.js';
import { closeGracefully } from './close-gracefully.js';
import { recordsOf, sortEvents } from './kept-events.js';
import { openTable } from './open-table.js';
import { postgresAddress } from './postgres-address.js';

const ANSWER_MS_MAX = 10_000;

interface Statements {
  readonly create: string;
  /** Takes two arrays, one for each column. */
  readonly put: string;
  readonly remove: string;
}

const forObjects = (table: string): Statements => ({
  create: `CREATE TABLE ${table} (key VARCHAR PRIMARY KEY, value JSONB)`,
  put:
    `INSERT INTO ${table} (key, value) SELECT * FROM unnest($1::varchar[], $2::jsonb[]) ` +
    'ON CONFLICT (key) DO UPDATE SET value = EXCLUDED.value',
  remove: `DELETE FROM ${table} WHERE key = ANY($1)`,
});

const forEvents = (table: string): Statements => ({
  create: `CREATE TABLE ${table} (event_time TIMESTAMP WITH TIME ZONE NOT NULL, event_data JSONB)`,
  put: `INSERT INTO ${table} (event_time, event_data) SELECT * FROM unnest($1::timestamptz[], $2::jsonb[])`,
  remove: '',
});

export const postgres = targetKind('notify_postgres', 'postgresql', async (settings, authorities) => {
  const isByObject = settings.text('format') === 'namespace';
  const table = identifier(settings.text('table'));
  const { create, put, remove } = (isByObject ? forObjects : forEvents)(table);
  const address = await postgresAddress(settings.text('connection_string'), authorities);
  const { default: pg } = await import('pg');
  const socket = new Socket();
  const client = new pg.Client({ ...address, stream: () => socket, query_timeout: ANSWER_MS_MAX, keepAlive: true });
  // Ignore connection errors here, because the next query fails and reports them.
  client.on('error', () => undefined);
  const ask = async (statement: string, ...columns: readonly (readonly string[])[]): Promise<void> => {
    await client.query(statement, [...columns]);
  };
  const close = (): Promise<void> => closeGracefully(client.end(), socket);
  try {
    await client.connect();
    await openTable({
      // EXPLAIN plans the statement without executing it, which checks that the table is compatible.
      look: () => ask(`EXPLAIN ${put}`, [], []),
      isMissing: (error) => errorCode(error) === NO_TABLE,
      create: () => ask(create),
    });
  } catch (error) {
    await close();
    throw error instanceof pg.DatabaseError ? refusal(error, table) : fault(error as Error, address);
  }
  return {
    send: gather<SentEvent>(async (events) => {
      const { kept, gone } = sortEvents(events, isByObject);
      if (gone.length > 0)
        await ask(
          remove,
          gone.map(({ path }) => path),
        );
      if (kept.length > 0)
        await ask(
          put,
          kept.map(({ path, time }) => (isByObject ? path : time)),
          kept.map(recordsOf),
        ).catch((error: unknown) => {
          const isBadRow = error instanceof pg.DatabaseError && BAD_ROW.test(errorCode(error));
          throw isBadRow ? new RejectedError(`PostgreSQL rejected the row (${error.message})`) : error;
        });
    }),
    close,
  };
});

/**
 * The SQLSTATE codes of data exceptions, constraint violations, values too large for an index, and errors raised by
 * triggers.
 */
const BAD_ROW = /^(22|23|54000|P0001)/;
const NO_TABLE = '42P01';
/** The SQLSTATE codes of an incompatible table: a missing column, a wrong column type, no unique key, not a table. */
const OTHER_TABLE = ['42703', '42804', '42P10', '42809'];
const REMEDIES: Readonly<Record<string, string>> = {
  '28P01': 'check the user and password in `connection_string`',
  '3D000': 'create the database, or correct dbname in `connection_string`',
};

function refusal(error: Error, table: string): Error {
  const code = errorCode(error);
  if (OTHER_TABLE.includes(code))
    return new Error(
      `${table} has an incompatible schema (${error.message}): set \`table\` to another name, or change \`format\``,
    );
  const remedy = REMEDIES[code] ?? 'check `connection_string` and the privileges of its user';
  return new Error(`PostgreSQL error (${error.message}): ${remedy}`);
}

function fault(error: Error, { host, port }: { readonly host: string; readonly port: number }): Error {
  if (/does not support SSL/.test(error.message))
    return new Error(
      'TLS is not enabled on the PostgreSQL server: enable it, or add sslmode=disable to `connection_string`',
    );
  if (/client password/.test(error.message))
    return new Error('PostgreSQL requires a password: add password=PASSWORD to `connection_string`');
  return connectionFault(error, `${host}:${port}`);
}

/** Follows PostgreSQL's rules: a quoted name is used as it is, any other is folded to lower case. */
function identifier(name: string): string {
  if (/^"[^"\0]+"$/.test(name)) return name;
  if (/^[\p{L}_][\p{L}\p{Nd}_$]*$/u.test(name))
    return `"${name.replaceAll(/[A-Z]/g, (letter) => letter.toLowerCase())}"`;
  throw new Error(
    `\`table\` is ${JSON.stringify(name)}: it must start with a letter and contain only letters, digits and underscores, or be enclosed in double quotes`,
  );
}
