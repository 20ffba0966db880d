/** One connection to MySQL or MariaDB, with optional TLS. */
import { connect, type Socket } from 'node:net';
import type { SslOptions } from 'mysql2';
import type { Connection } from 'mysql2/promise';

import { errorCode } from '../../../shared/base/index.js';
import { trusted } from '../../../shared/net/index.js';
import { setTlsHost } from '../../../shared/platform/index.js';
import { connectionFault } from './connection-fault.js';
import type { MysqlAddress } from './mysql-address.js';

const CONNECT_MS_MAX = 10_000;

export interface MysqlConnection {
  readonly connection: Connection;
  readonly socket: Socket;
}

/** Rejects with a message for the operator. @param authorities additional CA certificates, PEM */
export async function connectMysql(address: MysqlAddress, authorities: readonly string[]): Promise<MysqlConnection> {
  const { host, port, tls, mayBePlain } = address;
  const isChecked = tls === 'checked';
  const ssl =
    tls === 'off'
      ? {}
      : { ssl: { ca: await trusted(authorities), rejectUnauthorized: isChecked, verifyIdentity: isChecked } };
  try {
    return await open(address, ssl).catch((error: unknown) => {
      if (mayBePlain && errorCode(error) === NO_TLS) return open(address, {});
      throw error;
    });
  } catch (error) {
    if (errorCode(error) === NO_TLS)
      throw new Error('TLS is not enabled on the MySQL server: enable it, or remove tls from `dsn_string`');
    // Without an SQL state, the service is unreachable or is not MySQL.
    const isRefusal = (error as { readonly sqlState?: string }).sqlState !== undefined;
    throw isRefusal ? error : connectionFault(error, port === 0 ? host : `${host}:${port}`);
  }
}

const NO_TLS = 'HANDSHAKE_NO_SSL_SUPPORT';

async function open(address: MysqlAddress, ssl: { readonly ssl?: SslOptions }): Promise<MysqlConnection> {
  const { host, port, user, password, database, compress, enableCleartextPlugin } = address;
  const { createConnection } = await import('mysql2');
  const socket = port === 0 ? connect(host) : connect(port, host);
  socket.setNoDelay(true).setKeepAlive(true);
  // mysql2 passes no host to TLS for an IP address, so the certificate would be checked against the wrong name.
  setTlsHost(socket, host);
  const connection = createConnection({
    ...{ host, user, password, database, compress, enableCleartextPlugin, ...ssl },
    stream: () => socket,
    charset: 'utf8mb4_bin',
    connectTimeout: CONNECT_MS_MAX,
    // Lets the client fetch the server's RSA key to encrypt the password when there is no TLS, as MinIO's client does.
    allowPublicKeyRetrieval: true,
  });
  // Ignore connection errors here, because the next query fails and reports them.
  connection.on('error', () => undefined);
  try {
    await new Promise<void>((resolve, reject) => {
      connection.connect((error) => (error === null ? resolve() : reject(error)));
    });
  } catch (error) {
    socket.destroy();
    throw error;
  }
  return { connection: connection.promise(), socket };
}
