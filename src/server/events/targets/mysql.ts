/** MySQL or MariaDB: a table with a row for each object, or for each event. */
import { errorCode } from '../../../shared/base/index.js';
import { RejectedError } from '../receiver.js';
import type { SentEvent } from '../record.js';
import { targetKind } from '../target.js';
import { gather } from './gather.js';
import { closeGracefully } from './close-gracefully.js';
import { recordsOf, sortEvents } from './kept-events.js';
import { mysqlAddress } from './mysql-address.js';
import { connectMysql } from './mysql-connection.js';
import { openTable } from './open-table.js';

const ANSWER_MS_MAX = 10_000;

interface Format {
  readonly create: string;
  readonly columns: readonly [string, string];
  /** The value of the first column. */
  readonly nameOf: (event: SentEvent) => string;
  /** The clause that handles an existing row. */
  readonly orElse: string;
}

const OBJECTS: Format = {
  // MariaDB allows no generated column as a primary key, so there `key_hash` is only UNIQUE. The statement uses
  // conditional SQL comments: only MySQL executes the one that starts with `!50700`, and only MariaDB the one with
  // `M!`.
  create:
    '(key_name VARCHAR(3072) NOT NULL, key_hash CHAR(64) GENERATED ALWAYS AS (SHA2(key_name, 256)) STORED ' +
    '/*!50700 NOT NULL PRIMARY KEY */ /*M! UNIQUE */, value JSON) ' +
    'CHARACTER SET = utf8mb4 COLLATE = utf8mb4_bin ROW_FORMAT = Dynamic',
  columns: ['key_name', 'value'],
  nameOf: ({ path }) => path,
  orElse: ' ON DUPLICATE KEY UPDATE value = VALUES(value)',
};
const EVENTS: Format = {
  create: '(event_time DATETIME NOT NULL, event_data JSON) ROW_FORMAT = Dynamic',
  columns: ['event_time', 'event_data'],
  nameOf: ({ time }) => time.replace('T', ' ').replace('Z', ''),
  orElse: '',
};

export const mysql = targetKind('notify_mysql', 'mysql', async (settings, authorities) => {
  const isByObject = settings.text('format') === 'namespace';
  const { create, columns, nameOf, orElse } = isByObject ? OBJECTS : EVENTS;
  const table = identifier(settings.text('table'));
  const address = mysqlAddress(settings.text('dsn_string'));
  const { connection, socket } = await connectMysql(address, authorities).catch((error: unknown) => {
    throw refusal(error as Error);
  });
  const close = (): Promise<void> => closeGracefully(connection.end(), socket);
  const ask = async (sql: string, values: readonly string[] = []): Promise<unknown> =>
    (await connection.execute({ sql, timeout: ANSWER_MS_MAX }, [...values]))[0];
  const put = (rows: number): string =>
    `INSERT INTO ${table} (${columns.join(', ')}) VALUES ${Array(rows).fill('(?, ?)').join(', ')}${orElse}`;
  let key: string | undefined;
  try {
    for (const variable of address.session) await connection.query(`SET ${variable}`);
    const found = (await openTable({
      look: () => ask(`SHOW COLUMNS FROM ${table}`),
      isMissing: (error) => errorCode(error) === 'ER_NO_SUCH_TABLE',
      create: () => ask(`CREATE TABLE ${table} ${create}`),
    })) as readonly { readonly Field: string; readonly Key: string }[];
    if (!columns.every((name) => found.some(({ Field }) => Field === name)))
      throw new Error(
        `${table} has an incompatible schema (its columns are ${found.map(({ Field }) => Field).join(', ')}): set \`table\` to another name, or change \`format\``,
      );
    // Tables that MinIO created in 2021 or before have `key_name` as their key instead of `key_hash`.
    key = found.find(({ Field, Key }) => /^key_(hash|name)$/.test(Field) && /^(PRI|UNI)$/.test(Key))?.Field;
    if (isByObject && key === undefined)
      throw new Error(`${table} has no unique key on the object name: set \`table\` to another name`);
    await connection.prepare(put(1));
  } catch (error) {
    await close();
    throw refusal(error as Error);
  }
  const hashed = key === 'key_hash' ? 'SHA2(?, 256)' : '?';
  return {
    send: gather<SentEvent>(async (events) => {
      const { kept, gone } = sortEvents(events, isByObject);
      const keys = gone.map(() => hashed).join(', ');
      if (gone.length > 0) await ask(`DELETE FROM ${table} WHERE ${key} IN (${keys})`, gone.map(nameOf));
      if (kept.length > 0)
        await ask(
          put(kept.length),
          kept.flatMap((event) => [nameOf(event), recordsOf(event)]),
        ).catch((error: unknown) => {
          throw rejection(error as Error) ?? error;
        });
    }),
    close,
  };
});

/** The SQLSTATE classes of data exceptions, constraint violations and errors raised by triggers. */
const BAD_ROW_STATE = /^(22|23|45)/;
/** The error numbers of an incorrect string value and a violated CHECK constraint, which have no specific SQLSTATE. */
const BAD_ROW_NUMBERS: readonly unknown[] = [1366, 3819];

function rejection(error: Error & { readonly sqlState?: string; readonly errno?: number }): Error | undefined {
  const closesConnection = errorCode(error) === 'ER_NET_PACKET_TOO_LARGE';
  return closesConnection || BAD_ROW_STATE.test(error.sqlState ?? '') || BAD_ROW_NUMBERS.includes(error.errno)
    ? new RejectedError(`MySQL rejected the row (${error.message})`, { closesConnection })
    : undefined;
}

const REMEDIES: Readonly<Record<string, string>> = {
  ER_ACCESS_DENIED_ERROR: 'check the user and password in `dsn_string`',
  ER_BAD_DB_ERROR: 'create the database, or correct its name in `dsn_string`',
};

/** Replaces an SQL error with a new one, because the client's error object contains the whole statement. */
function refusal(error: Error & { readonly sqlState?: string }): Error {
  if (error.sqlState === undefined) return error;
  const remedy = REMEDIES[errorCode(error)] ?? 'check `dsn_string` and the privileges of its user';
  return new Error(`MySQL error (${error.message}): ${remedy}`);
}

/** Quotes a table name with an optional database prefix; either part may already be in backticks. */
function identifier(name: string): string {
  const parts = /^(?:(`[^`\0]+`|[\w$\u0080-\uFFFF]+)\.)?(`[^`\0]+`|[\w$\u0080-\uFFFF]+)$/.exec(name)?.slice(1);
  if (parts === undefined)
    throw new Error(
      `\`table\` is ${JSON.stringify(name)}: it must consist of letters, digits and underscores, or be enclosed in backticks`,
    );
  return parts
    .filter((part) => part !== undefined)
    .map((part) => (part.startsWith('`') ? part : `\`${part}\``))
    .join('.');
}
