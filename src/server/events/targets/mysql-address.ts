/** Parses MinIO's `dsn_string` for MySQL: `USER:PASSWORD@tcp(HOST:PORT)/DATABASE?tls=true`. */

export interface MysqlAddress {
  /** A Unix socket path if it begins with a slash. */
  readonly host: string;
  readonly port: number;
  readonly user: string;
  readonly password: string;
  readonly database: string;
  readonly tls: 'off' | 'checked' | 'unchecked';
  /** Allows plaintext if the server does not offer TLS. */
  readonly mayBePlain: boolean;
  readonly compress: boolean;
  readonly enableCleartextPlugin: boolean;
  /** Session variables, each as `name=value`. */
  readonly session: readonly string[];
}

const PATTERN = /^(?:([^:]*)(?::(.*))?@)?([^(@/]*)(?:\((.*)\))?\/([^/?]*)(?:\?([^/]*))?$/s;
const TLS: Readonly<Record<string, MysqlAddress['tls']>> = {
  ...{ '': 'off', '0': 'off', false: 'off', '1': 'checked', true: 'checked' },
  ...{ 'skip-verify': 'unchecked', preferred: 'unchecked' },
};
/**
 * Parameters that configure MinIO's Go client library and do not affect the stored data. Any parameter that is neither
 * here nor in `UNSERVED` is set as a session variable.
 */
const OF_CLIENT = new Set([
  ...['allowAllFiles', 'allowFallbackToPlaintext', 'allowNativePasswords', 'allowOldPasswords', 'charset'],
  ...['checkConnLiveness', 'clientFoundRows', 'collation', 'columnsWithAlias', 'connectionAttributes'],
  ...['interpolateParams', 'maxAllowedPacket', 'multiStatements', 'parseTime', 'readTimeout', 'rejectReadOnly'],
  ...['timeout', 'writeTimeout', 'tls', 'compress', 'allowCleartextPasswords'],
]);
const UNSERVED = ['loc', 'serverPubKey', 'timeTruncate'];

/** Throws an Error that says what is wrong. */
export function mysqlAddress(text: string): MysqlAddress {
  const match = PATTERN.exec(text);
  // The error omits the DSN, which contains a password.
  if (match === null) throw new Error('`dsn_string` must have the form USER:PASSWORD@tcp(HOST:PORT)/DATABASE');
  const [, user = '', password = '', network = '', address = '', database = '', query = ''] = match;
  const parameters = new Map(new URLSearchParams(query));
  const unserved = UNSERVED.find((name) => parameters.has(name));
  if (unserved !== undefined) throw new Error(`\`dsn_string\` has ${unserved}, which is not supported: remove it`);
  const mode = (parameters.get('tls') ?? '').toLowerCase();
  const tls = TLS[mode];
  if (tls === undefined) throw new Error('tls in `dsn_string` must be true, false, skip-verify or preferred');
  const isOn = (name: string): boolean => /^(1|true)$/i.test(parameters.get(name) ?? '');
  return {
    ...locationOf(network, address),
    user,
    password,
    database: decodeURIComponent(database),
    tls,
    mayBePlain: mode === 'preferred' || isOn('allowFallbackToPlaintext'),
    compress: isOn('compress'),
    enableCleartextPlugin: isOn('allowCleartextPasswords'),
    session: [...parameters].filter(([name]) => !OF_CLIENT.has(name)).map(([name, value]) => `${name}=${value}`),
  };
}

function locationOf(network: string, address: string): { readonly host: string; readonly port: number } {
  if (network === 'unix') return { host: address || '/tmp/mysql.sock', port: 0 };
  const [, bracketed, plain, port] = /^(?:\[([^\]]+)\]|([^:]*))(?::(\d{1,5}))?$/.exec(address) ?? [];
  const host = bracketed ?? plain;
  if (!/^(tcp[46]?)?$/.test(network) || host === undefined)
    throw new Error('`dsn_string` must specify the address as tcp(HOST:PORT) or unix(/PATH)');
  return { host: host || '127.0.0.1', port: Number(port ?? 3306) };
}
