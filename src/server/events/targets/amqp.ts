/** AMQP 0-9-1, such as RabbitMQ: each event is a message for an exchange, and the broker confirms it. */
import { withLimit } from '../../../shared/base/index.js';
import { RejectedError } from '../receiver.js';
import { messageOf } from '../record.js';
import { targetKind } from '../target.js';
import { connectionFault } from './connection-fault.js';
import { serviceTls } from './service-tls.js';

const ANSWER_MS_MAX = 10_000;
const CLOSE_MS_MAX = 1000;

export const amqp = targetKind('notify_amqp', 'amqp', async (settings, authorities) => {
  const [exchange, type, routingKey] = [
    settings.text('exchange'),
    settings.text('exchange_type'),
    settings.text('routing_key'),
  ];
  if (settings.isOn('internal'))
    throw new Error('clients cannot publish to an internal exchange: set `internal` to off');
  if (exchange === '' && routingKey === '')
    throw new Error('no destination is configured: set `exchange`, or `routing_key` to the name of a queue');

  const url = new URL(settings.text('url'));
  const { connect, credentials } = await import('amqplib');
  const { password } = url;
  const user = url.username || (password === '' ? 'guest' : '');
  const connection = await connect(url.href, {
    timeout: ANSWER_MS_MAX,
    credentials: credentials.plain(decodeURIComponent(user), decodeURIComponent(password) || 'guest'),
    clientProperties: { connection_name: 'mts' },
    ...(url.protocol === 'amqps:' && (await tlsOf(url, authorities))),
  }).catch((error: unknown) => {
    throw refusal(error, url);
  });
  let fault: Error | undefined;
  const note = (error: Error): void => void (fault ??= error);
  connection.on('error', note);
  // If an operator closes the connection at the broker, the reason arrives with `close`, not with `error`.
  connection.on('close', (error) => error && note(error));
  const close = (): Promise<void> =>
    withLimit(
      connection.close().catch(() => undefined),
      CLOSE_MS_MAX,
    );

  try {
    const channel = await connection.createConfirmChannel();
    channel.on('error', note);
    if (exchange === '') await channel.checkQueue(routingKey);
    else if (type === '') await channel.checkExchange(exchange);
    else {
      const [durable, autoDelete] = [settings.isOn('durable'), settings.isOn('auto_deleted')];
      await channel.assertExchange(exchange, type, { durable, autoDelete });
    }

    /** The IDs of messages that the broker could not route. It returns such a message before it confirms it. */
    const returned = new Set<string>();
    channel.on('return', ({ properties }) => returned.add(String(properties.messageId)));
    const mode = settings.number('delivery_mode');
    const options = {
      ...(mode > 0 && { deliveryMode: mode }),
      contentType: 'application/json',
      mandatory: settings.isOn('mandatory'),
    };
    let count = 0;
    return {
      async send(event) {
        const messageId = String(++count);
        const headers = { 'minio-bucket': event.path.split('/', 1)[0], 'minio-event': event.name };
        const message = Buffer.from(messageOf(event));
        await new Promise<void>((resolve, reject) => {
          const done = (error: Error | null): void => (error ? reject(error) : resolve());
          channel.publish(exchange, routingKey, message, { ...options, headers, messageId }, done);
        }).catch((error: unknown) => {
          throw tooLarge(fault, message.length) ?? refusal(fault ?? error, url);
        });
        if (returned.delete(messageId))
          throw new Error(
            'the message was not routed to any queue: bind one to the exchange, or set `mandatory` to off',
          );
      },
      close,
    };
  } catch (error) {
    await close();
    throw refusal(fault ?? error, url);
  }
});

/** TLS options from the URL parameters that MinIO’s client accepts. */
function tlsOf(url: URL, authorities: readonly string[]): Promise<object> {
  const { searchParams: query } = url;
  const [authority = '', certificate = '', key = '', servername] = [
    'cacertfile',
    'certfile',
    'keyfile',
    'server_name_indication',
  ].map((name) => query.get(name) ?? undefined);
  return serviceTls(authorities, { authority, certificate, key }).then((options) => ({
    ...options,
    ...(servername !== undefined && { servername }),
  }));
}

/**
 * Returns a RejectedError if this message exceeds the size limit that the broker's error names. RabbitMQ closes the
 * channel after an oversized message, so smaller messages in flight fail with the same error. They are not at fault, so
 * the result for them is undefined.
 */
function tooLarge(fault: Error | undefined, size: number): Error | undefined {
  const limit = Number(/is larger than (?:configured )?max size (\d+)/.exec(fault?.message ?? '')?.[1]);
  return size > limit
    ? new RejectedError(`the message exceeds the broker's limit of ${limit} bytes`, { closesConnection: true })
    : undefined;
}

/** By AMQP reply code. */
const REMEDIES: Readonly<Record<string, string>> = {
  403: 'grant the permission to the user in `url`',
  404: 'create it, or set `exchange_type` to declare the exchange',
  406: 'set `exchange_type`, `durable` and `auto_deleted` to match the existing exchange',
  503: 'correct `exchange_type`',
};

function refusal(error: unknown, url: URL): Error {
  const { message } = error as Error;
  const [, code = '', said = ''] = /(\d{3}) \([A-Z-]+\) with message "(?:[A-Z_]+ - )?(.*)"/s.exec(message) ?? [];
  if (said.startsWith('Login was refused'))
    return new Error('authentication failed: check the user and password in `url`');
  if (message.startsWith('Expected ConnectionOpenOk'))
    return new Error('the virtual host does not exist or the user cannot access it: correct the path in `url`');
  if (said !== '') return new Error(`broker error: ${said}: ${REMEDIES[code] ?? 'see its log'}`);
  return connectionFault(error, url.host);
}
