/** Parses MinIO's `connection_string` for PostgreSQL: `host=HOST sslmode=disable`, or a URL. */
import { readFile } from 'node:fs/promises';
import { createSecureContext, type ConnectionOptions, type SecureContext, type SecureContextOptions } from 'node:tls';

import { trusted } from '../../../shared/net/index.js';

interface PostgresAddress {
  readonly host: string;
  readonly port: number;
  readonly user: string | undefined;
  /** A function, because the client would take an empty string as a reason to read a password from `~/.pgpass`. */
  readonly password: () => string;
  readonly database: string | undefined;
  readonly application_name: string;
  /** Session parameters. */
  readonly options: string;
  readonly connectionTimeoutMillis: number;
  readonly ssl: ConnectionOptions | false;
}

const CONNECT_S_MAX = 10;
/** `name=value`, with an optionally quoted value; a backslash escapes the next character. */
const PAIR = /\s*([^\s=]+)\s*=\s*(?:'((?:[^'\\]|\\.)*)'|(?!')((?:[^\s\\]|\\.)*))\s*/suy;
const OF_CONNECTION = [
  ...['host', 'port', 'user', 'password', 'dbname', 'application_name', 'fallback_application_name', 'options'],
  ...['connect_timeout', 'sslmode', 'sslcert', 'sslkey', 'sslrootcert', 'sslinline'],
  // These control how MinIO's Go client library encodes values. They are accepted and ignored.
  ...['binary_parameters', 'disable_prepared_binary_result', 'client_encoding'],
];
const UNSERVED = ['krbsrvname', 'krbspn', 'sslsni'];
const TLS_MODES = ['require', 'verify-ca', 'verify-full'];

/** Rejects if the connection string is invalid. @param authorities additional CA certificates, PEM */
export async function postgresAddress(text: string, authorities: readonly string[]): Promise<PostgresAddress> {
  if (text === '') throw new Error('`connection_string` is not set: use the form host=HOST dbname=DATABASE');
  const given = /^postgres(ql)?:\/\//.test(text) ? pairsOfUrl(text) : pairsOf(text);
  const unserved = UNSERVED.find((name) => given.has(name));
  if (unserved !== undefined)
    throw new Error(`\`connection_string\` has ${unserved}, which is not supported: remove it`);
  const host = given.get('host') ?? 'localhost';
  const session = [...given].filter(([name]) => !OF_CONNECTION.includes(name));
  return {
    host,
    port: Number(given.get('port') ?? 5432),
    user: given.get('user'),
    password: () => given.get('password') ?? '',
    database: given.get('dbname'),
    application_name: given.get('application_name') ?? given.get('fallback_application_name') ?? 'mts',
    options: [
      given.get('options') ?? '',
      ...session.map(([name, value]) => `-c ${name}=${value.replaceAll(/[\s\\]/g, String.raw`\$&`)}`),
    ].join(' '),
    connectionTimeoutMillis: (Number(given.get('connect_timeout')) || CONNECT_S_MAX) * 1000,
    ssl: host.startsWith('/') ? false : await tlsOf(given, authorities),
  };
}

function pairsOf(text: string): ReadonlyMap<string, string> {
  const pairs = new Map<string, string>();
  const pattern = new RegExp(PAIR);
  while (pattern.lastIndex < text.length) {
    const start = pattern.lastIndex;
    const [, name, quoted, plain = ''] = pattern.exec(text) ?? [];
    // The error omits the text, which may be a password.
    if (name === undefined)
      throw new Error(
        `\`connection_string\` has a syntax error at character ${start + 1}: use the form host=HOST port=5432 dbname=DATABASE user=USER password=PASSWORD`,
      );
    pairs.set(name, (quoted ?? plain).replaceAll(/\\(.)/gsu, '$1'));
  }
  return pairs;
}

function pairsOfUrl(text: string): ReadonlyMap<string, string> {
  if (!URL.canParse(text))
    throw new Error('`connection_string` is not a valid URL: use the form postgres://USER:PASSWORD@HOST:5432/DATABASE');
  const { hostname, port, username, password, pathname, searchParams } = new URL(text);
  const parts = { host: hostname.replaceAll(/[[\]]/g, ''), port, user: username, password, dbname: pathname.slice(1) };
  const stated = Object.entries(parts).filter(([, value]) => value !== '');
  return new Map([...stated.map(([name, value]) => [name, decodeURIComponent(value)] as const), ...searchParams]);
}

/** Interprets `sslmode` like MinIO's Go client library: the default is TLS without certificate verification. */
async function tlsOf(
  given: ReadonlyMap<string, string>,
  authorities: readonly string[],
): Promise<ConnectionOptions | false> {
  const mode = given.get('sslmode') ?? 'require';
  if (mode === 'disable') return false;
  if (!TLS_MODES.includes(mode))
    throw new Error(
      `sslmode in \`connection_string\` is "${mode}": it must be disable, require, verify-ca or verify-full`,
    );
  const pem = async (name: string): Promise<string | undefined> => {
    const value = given.get(name);
    if (value === undefined || value === '' || given.get('sslinline') === 'true') return value;
    return readFile(value, 'utf8').catch(() => {
      throw new Error(`cannot read ${value}: check ${name} in \`connection_string\``);
    });
  };
  const [cert, key, root] = await Promise.all([pem('sslcert'), pem('sslkey'), pem('sslrootcert')]);
  const ca = root ?? (await trusted(authorities));
  return {
    secureContext: contextOf({ cert, key, ca }),
    rejectUnauthorized: mode !== 'require' || root !== undefined,
    ...(mode !== 'verify-full' && { checkServerIdentity: () => undefined }),
  };
}

function contextOf(files: SecureContextOptions): SecureContext {
  try {
    return createSecureContext(files);
  } catch {
    throw new Error(
      'sslcert, sslkey and sslrootcert in `connection_string` must be PEM files, and the key must match the certificate',
    );
  }
}
