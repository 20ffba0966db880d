/** MQTT: each event is a message of one topic, which the broker confirms. */
import { RejectedError } from '../receiver.js';
import { messageOf } from '../record.js';
import { targetKind } from '../target.js';
import { connectionFault } from './connection-fault.js';
import { serviceTls } from './service-tls.js';

const ANSWER_MS_MAX = 5000;
const KEEP_ALIVE_MS = 10_000;

/** Maps the URL schemes that MinIO accepts to those of the client. */
const PROTOCOLS: Readonly<Record<string, string>> = {
  'tcp:': 'mqtt:',
  'mqtt:': 'mqtt:',
  'ssl:': 'mqtts:',
  'tls:': 'mqtts:',
  'tcps:': 'mqtts:',
  'mqtts:': 'mqtts:',
  'ws:': 'ws:',
  'wss:': 'wss:',
};

export const mqtt = targetKind('notify_mqtt', 'mqtt', async (settings, authorities) => {
  const [url, topic] = [new URL(settings.text('broker')), settings.text('topic')];
  const protocol = PROTOCOLS[url.protocol];
  if (protocol === undefined)
    throw new Error(
      `${url.protocol}// is not supported for MQTT: \`broker\` must start with tcp://, ssl://, ws:// or wss://`,
    );
  if (/[#+]/.test(topic)) throw new Error('`topic` must not contain the wildcards # and +');
  const tls = /^(mqtts|wss)/.test(protocol) ? await serviceTls(authorities, {}) : {};
  const [username, password] = [settings.text('username'), settings.text('password')];
  const options = {
    keepalive: Math.ceil((settings.milliseconds('keep_alive_interval') || KEEP_ALIVE_MS) / 1000),
    connectTimeout: ANSWER_MS_MAX,
    reconnectPeriod: 0,
    ...(username !== '' && { username, password }),
    ...tls,
    wsOptions: tls,
  };
  const { connectAsync } = await import('mqtt');
  const connect = (protocolVersion: 4 | 5): ReturnType<typeof connectAsync> =>
    connectAsync(url.href.replace(url.protocol, protocol), { ...options, protocolVersion }, false);
  // Prefer MQTT 5, the first version in which a broker can report a rejected message. Fall back to 3.1.1 (level 4).
  const client = await connect(5)
    .catch((error: unknown) => {
      if (!VERSION_REFUSED.includes((error as Refusal).code)) throw error;
      return connect(4);
    })
    .catch((error: unknown) => {
      throw refusal(error as Refusal, url.host);
    });
  // The reject functions of unconfirmed messages. The client library never calls back for a message that is in flight
  // when the connection ends, so `end` rejects them.
  const inFlight = new Set<(error: Error) => void>();
  let fault: Error | undefined;
  const end = (error: Error): void => {
    fault ??= connectionFault(error, url.host);
    // Before version 5, closing the connection is a broker's only way to reject a message.
    for (const reject of inFlight)
      reject(new RejectedError(fault.message, { isAmbiguous: true, closesConnection: true }));
    inFlight.clear();
  };
  client.on('error', end).on('close', () => end(new Error('connection closed')));
  // Use at least QoS 1, even if 0 is configured: without an acknowledgment, delivery could not be confirmed.
  const qos = settings.text('qos') === '2' ? 2 : 1;
  return {
    send: (event) =>
      new Promise((resolve, reject) => {
        if (fault !== undefined) return reject(fault);
        inFlight.add(reject);
        client.publish(topic, messageOf(event), { qos }, (error) => {
          inFlight.delete(reject);
          if (error) reject(refusal(error as Refusal, url.host));
          else resolve();
        });
      }),
    close: () => client.endAsync(true),
  };
});

/**
 * A failure to connect or to publish. `code` is the broker's numeric reason code, or a Node.js code such as
 * `ECONNREFUSED`.
 */
interface Refusal extends Error {
  readonly code: number | string;
}

const VERSION_REFUSED: readonly unknown[] = [1, 132];
/** Bad user name or password, and not authorized. */
const NOT_AUTHORIZED: readonly unknown[] = [4, 5, 134, 135];
/** Packet too large, and payload format invalid. */
const BAD_MESSAGE: readonly unknown[] = [149, 153];
/** Unspecified error, and implementation-specific error. */
const UNSPECIFIED: readonly unknown[] = [128, 131];

function refusal(error: Refusal, address: string): Error {
  const { code, message } = error;
  if (message.includes('exceeds the server Maximum Packet Size')) return new RejectedError(message);
  if (typeof code !== 'number') return connectionFault(error, address);
  const hint = (remedy: string): string => (NOT_AUTHORIZED.includes(code) ? remedy : 'see its log');
  if (!message.startsWith('Publish error'))
    return new Error(`the broker refused the connection (${message}): ${hint('check `username` and `password`')}`);
  const text = `the broker refused the message (${message}): ${hint('allow the user to publish to `topic`')}`;
  if (BAD_MESSAGE.includes(code)) return new RejectedError(text);
  return UNSPECIFIED.includes(code) ? new RejectedError(text, { isAmbiguous: true }) : new Error(text);
}
