/**
 * NATS: each event is a message on one subject. With `jetstream` on, the server stores the messages. Otherwise only the
 * subscribers that are connected at the time get them.
 */
import { isIP } from 'node:net';
import { setImmediate as turn } from 'node:timers/promises';
import type { Authenticator } from '@nats-io/transport-node';

import { RejectedError } from '../receiver.js';
import { messageOf } from '../record.js';
import { targetKind, type TargetSettings } from '../target.js';
import { connectionFault } from './connection-fault.js';
import { readSettingFile, serviceTls } from './service-tls.js';

const ANSWER_MS_MAX = 10_000;

export const nats = targetKind('notify_nats', 'nats', async (settings, authorities) => {
  const [address, subject] = [settings.text('address'), settings.text('subject')];
  if (settings.isOn('streaming'))
    throw new Error('NATS Streaming is discontinued and not supported: set `streaming` to off and `jetstream` to on');
  const [user, pass, token] = [settings.text('username'), settings.text('password'), settings.text('token')];
  const files = {
    authority: settings.text('cert_authority'),
    certificate: settings.text('client_cert'),
    key: settings.text('client_key'),
  };
  const handshakeFirst = settings.isOn('tls_handshake_first');
  // As with MinIO, a certificate setting implies TLS.
  const isTls = settings.isOn('tls') || handshakeFirst || Object.values(files).some((path) => path !== '');
  const pingInterval = settings.number('ping_interval') * 1000;
  const authenticator = await authenticatorOf(settings);
  const { connect } = await import('@nats-io/transport-node');
  const connection = await connect({
    servers: address,
    name: 'mts',
    timeout: ANSWER_MS_MAX,
    reconnect: false,
    ...(user !== '' && { user, pass }),
    ...(token !== '' && { token }),
    ...(authenticator !== undefined && { authenticator }),
    ...(pingInterval > 0 && { pingInterval }),
    ...(isTls && {
      tls: {
        ...(await serviceTls(authorities, files, settings.isOn('tls_skip_verify'))),
        ...ipHostOf(address),
        handshakeFirst,
      },
    }),
  }).catch((error: unknown) => {
    throw refusal(error as Error, address);
  });

  /** A permission error: the server reports it asynchronously, not in a response. */
  let denied: Error | undefined;
  void (async () => {
    for await (const status of connection.status()) if (status.type === 'error') denied = status.error;
  })();
  const close = (): Promise<void> => connection.close();
  if (!settings.isOn('jetstream'))
    return {
      async send(event) {
        try {
          connection.publish(subject, messageOf(event));
        } catch (error) {
          throw refusal(error as Error, address);
        }
        await connection.flush();
        await turn();
        if (denied !== undefined) throw refusal(denied, address);
      },
      close,
    };

  const { jetstream, jetstreamManager } = await import('@nats-io/jetstream');
  try {
    const { streams } = await jetstreamManager(connection, { checkAPI: false });
    await streams.find(subject);
  } catch (error) {
    // A user who may only publish cannot look up streams, so a permission error does not fail this check.
    if (denied === undefined) {
      await close();
      throw refusal(error as Error, address);
    }
  }
  const stream = jetstream(connection);
  return {
    async send(event) {
      await stream.publish(subject, messageOf(event), { timeout: ANSWER_MS_MAX }).catch((error: unknown) => {
        throw refusal(error as Error, address);
      });
    },
    close,
  };
});

/**
 * Returns the TLS option `host` if the address is an IP address. The client library passes only DNS names to TLS, so
 * Node.js would otherwise check the certificate against `localhost`.
 */
function ipHostOf(address: string): { readonly host?: string } {
  const host = address.replaceAll(/^.*:\/\/|:\d+$|[[\]]/g, '');
  return isIP(host) === 0 ? {} : { host };
}

/** Reads the credentials from the files that the settings name. */
async function authenticatorOf(settings: TargetSettings<'notify_nats'>): Promise<Authenticator | undefined> {
  const [credentials, seed] = [settings.text('user_credentials'), settings.text('nkey_seed')];
  if (credentials === '' && seed === '') return undefined;
  if (credentials !== '' && seed !== '') throw new Error('set either `user_credentials` or `nkey_seed`, not both');
  const { credsAuthenticator, nkeyAuthenticator } = await import('@nats-io/transport-node');
  const text = (await readSettingFile(credentials || seed)).toString();
  try {
    const authenticator =
      seed === ''
        ? credsAuthenticator(Buffer.from(`${text}\n`))
        : nkeyAuthenticator(Buffer.from(/^\s*(SU[A-Z2-7]+)\s*$/m.exec(text)?.[1] ?? 'invalid'));
    // The client parses the file on first use. Use it now, so that an invalid file is reported here.
    authenticator('test');
    return authenticator;
  } catch {
    throw new Error(
      seed === ''
        ? `${credentials} is not a NATS credentials file: correct \`user_credentials\``
        : `${seed} contains no NKey user seed: correct \`nkey_seed\``,
    );
  }
}

/** JetStream's error code for a message that exceeds the stream's `max_msg_size`. */
const MESSAGE_TOO_LARGE = 10054;

/** By the name of the client’s error. */
const REASONS: Readonly<Record<string, string>> = {
  AuthorizationError:
    'authentication failed: check `username` and `password`, `token`, `user_credentials` or `nkey_seed`',
  StreamNotFoundError: 'no JetStream stream covers the subject: create one, or set `jetstream` to off',
  JetStreamNotEnabled: 'no JetStream stream covers the subject: create one, or set `jetstream` to off',
};

function refusal(error: Error, address: string): Error {
  const { name, message, cause } = error;
  if (message.includes('max_payload') || (error as { readonly code?: unknown }).code === MESSAGE_TOO_LARGE)
    return new RejectedError(`the message is too large for NATS (${message})`);
  if (message.startsWith('Permissions Violation'))
    return new Error(`${message}: allow the user to publish to \`subject\``);
  if (message.includes("not support 'tls'")) return new Error('TLS is not enabled on the server: set `tls` to off');
  if (name === 'JetStreamApiError') return new Error(`JetStream error: ${message}`);
  const reason = REASONS[name];
  return reason === undefined ? connectionFault(cause ?? error, address) : new Error(reason);
}
