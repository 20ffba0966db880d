/** Kafka: each event is a message whose key is the object's path, which keeps the events of an object in order. */
import { isIP } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import type { CompressionAlgorithmValue, Connection, SASLOptions } from '@platformatic/kafka';

import { withLimit } from '../../../shared/base/index.js';
import { limited, RejectedError, type Receiver } from '../receiver.js';
import { messageOf } from '../record.js';
import { targetKind, type TargetSettings } from '../target.js';
import { connectionFault } from './connection-fault.js';
import { gather } from './gather.js';
import { serviceTls, type ServiceTls } from './service-tls.js';

const PORT = 9092;
const RESPONSE_MS_MAX = 4000;
const OPEN_MS_MAX = 12_000;
/** Connection attempts to the brokers start at even intervals, so that all have started within this time. */
const STAGGER_MS_MAX = 6000;
const CLOSE_MS_MAX = 1000;
/** A topic that the brokers create on first use takes a moment to appear. */
const TOPIC_DELAYS_MS = [300, 600, 1200];
const ALL_REPLICAS = -1;

type KafkaSettings = Pick<TargetSettings<'notify_kafka'>, 'text' | 'isOn'>;

export const kafka = targetKind('notify_kafka', 'kafka', async (settings, authorities) => {
  const receiver = await openTopic(settings, authorities);
  return { ...receiver, send: (event) => receiver.send({ key: event.path, value: messageOf(event) }) };
});

interface Message {
  readonly key: string;
  readonly value: string;
}

interface Broker {
  readonly host: string;
  readonly port: number;
}

/**
 * Connects and looks up the topic. The client library moves to the next broker only if a connection is refused, so a
 * hung broker would block it. Therefore, whenever an attempt fails or is slow, another producer is started that tries
 * the next broker first. The first producer that finds the topic is kept, and the others are closed.
 */
export async function openTopic(settings: KafkaSettings, authorities: readonly string[]): Promise<Receiver<Message>> {
  if (settings.text('topic') === '') throw new Error('`topic` is not set');
  const brokers = settings.text('brokers').split(',').map(brokerOf);
  const attempts: Promise<Receiver<Message>>[] = [];
  const errors: unknown[] = [];
  let opened: Receiver<Message> | undefined;
  const cancel = new AbortController();
  const open = async (): Promise<Receiver<Message>> => {
    for (let first = 0; first < brokers.length && opened === undefined; first++) {
      const rotated = [...brokers.slice(first), ...brokers.slice(0, first)];
      const attempt = openProducer(settings, authorities, rotated, cancel.signal);
      attempts.push(attempt);
      const settled = attempt.then(
        (receiver) => void (opened === undefined && !cancel.signal.aborted ? (opened = receiver) : receiver.close()),
        (error: unknown) => void errors.push(error),
      );
      await withLimit(settled, STAGGER_MS_MAX / brokers.length);
    }
    return opened ?? Promise.any(attempts);
  };
  try {
    return await limited(open(), OPEN_MS_MAX);
  } catch (error) {
    // Prefer the error of the attempt that failed first: it explains more than the overall timeout does.
    throw errors[0] ?? error;
  } finally {
    cancel.abort();
  }
}

/** @param signal aborting it closes the producer, unless the producer has already found the topic */
async function openProducer(
  settings: KafkaSettings,
  authorities: readonly string[],
  brokers: Broker[],
  signal: AbortSignal,
): Promise<Receiver<Message>> {
  const [topic, addresses] = [settings.text('topic'), settings.text('brokers')];
  const tls = await tlsOf(settings, authorities);
  const { Producer, compressionsAlgorithms } = await import('@platformatic/kafka');
  const compression = (settings.text('compression_codec') || 'none') as CompressionAlgorithmValue;
  try {
    compressionsAlgorithms[compression].compressSync(Buffer.from('test'));
  } catch {
    throw new Error(`${compression} compression is not available on this system: set \`compression_codec\` to gzip`);
  }
  signal.throwIfAborted();
  const producer = new Producer({
    clientId: 'mts',
    bootstrapBrokers: brokers,
    connectTimeout: RESPONSE_MS_MAX,
    timeout: RESPONSE_MS_MAX,
    // The client must not retry, because the caller retries failed events with a new producer.
    retries: 0,
    repeatOnStaleMetadata: false,
    autocreateTopics: true,
    compression,
    ...(tls !== undefined && { tls, tlsServerName: brokers.every(({ host }) => isIP(host) === 0) }),
    ...(settings.isOn('sasl') && { sasl: saslOf(settings) }),
  });
  // The client throws from socket callbacks if a connection fails twice or a response arrives after `close`. To prevent
  // that, its sockets are tracked and destroyed here.
  const connections = new Set<Connection>();
  const track = ({ connection }: { readonly connection: Connection }): void => {
    connections.add(connection);
    connection.on('error', () => connection.socket.destroy());
    connection.once('close', () => connections.delete(connection));
  };
  producer.on('client:broker:connect', track).on('client:broker:failed', track);
  const close = (): Promise<void> => {
    const closed = producer.close().catch(() => undefined);
    for (const { socket } of connections) socket.destroy();
    return withLimit(closed, CLOSE_MS_MAX);
  };
  const countPartitions = async ([delayMs, ...later]: readonly number[]): Promise<number> => {
    try {
      const count = (await producer.metadata({ topics: [topic] })).topics.get(topic)?.partitionsCount;
      if (count !== undefined && count > 0) return count;
    } catch (error) {
      if (delayMs === undefined || !codesOf(error).some((code) => NO_TOPIC_YET.includes(code)))
        throw failure(error, addresses);
      await sleep(delayMs);
      return countPartitions(later);
    }
    throw new Error('the topic is internal or has no partitions: correct `topic`');
  };
  const onAbort = (): void => void close();
  signal.addEventListener('abort', onAbort);
  try {
    await countPartitions(TOPIC_DELAYS_MS);
  } catch (error) {
    await close();
    throw error;
  } finally {
    signal.removeEventListener('abort', onAbort);
  }
  const send = gather<Message>(async (batch) => {
    const partitions = await countPartitions([]);
    const messages = batch.map(({ key, value }) => {
      const bytes = Buffer.from(key);
      return { topic, key: bytes, value: Buffer.from(value), partition: partitionOf(bytes, partitions) };
    });
    await producer.send({ messages, acks: ALL_REPLICAS }).catch((error: unknown) => {
      throw failure(error, addresses);
    });
  });
  return { send, close };
}

function brokerOf(address: string): Broker {
  const [, host = '', port = PORT] = /^(.*?)(?::(\d+))?$/s.exec(address.trim()) ?? [];
  return { host: host.replaceAll(/[[\]]/g, ''), port: Number(port) };
}

/**
 * Hashes with FNV-1a, like MinIO's Kafka client, so that the events of an object keep their partition after a migration
 * from MinIO.
 */
function partitionOf(key: Buffer, partitions: number): number {
  let hash = 0x811c9dc5;
  for (const byte of key) hash = Math.imul(hash ^ byte, 0x01000193);
  return Math.abs(hash % partitions);
}

function tlsOf(settings: KafkaSettings, authorities: readonly string[]): Promise<ServiceTls> | undefined {
  const [certificate, key] = [settings.text('client_tls_cert'), settings.text('client_tls_key')];
  if (settings.isOn('tls')) return serviceTls(authorities, { certificate, key }, settings.isOn('tls_skip_verify'));
  if (certificate !== '')
    throw new Error('a client certificate requires TLS: set `tls` to on, or clear `client_tls_cert`');
  return undefined;
}

function saslOf(settings: KafkaSettings): SASLOptions {
  const [username, password] = [settings.text('sasl_username'), settings.text('sasl_password')];
  const mechanisms = { sha256: 'SCRAM-SHA-256', sha512: 'SCRAM-SHA-512' } as const;
  return {
    mechanism: mechanisms[settings.text('sasl_mechanism') as keyof typeof mechanisms] ?? 'PLAIN',
    username,
    password,
  };
}

const NO_TOPIC_YET = ['UNKNOWN_TOPIC_OR_PARTITION', 'LEADER_NOT_AVAILABLE'];
const REJECTIONS = ['MESSAGE_TOO_LARGE', 'RECORD_LIST_TOO_LARGE', 'INVALID_RECORD'];
const TOO_OLD = 'the brokers are too old: Kafka 2.4 or later is required';

/** By the broker's error name or the client's error code. */
const REASONS: Readonly<Record<string, string>> = {
  ILLEGAL_SASL_STATE: 'the brokers do not use SASL on this port: set `sasl` to off',
  UNSUPPORTED_SASL_MECHANISM: 'the brokers do not support the SASL mechanism: correct `sasl_mechanism`',
  PLT_KFK_AUTHENTICATION: 'authentication failed: check `sasl_username`, `sasl_password` and `sasl_mechanism`',
  TOPIC_AUTHORIZATION_FAILED: 'the user is not authorized to write to the topic: grant access or correct `topic`',
  UNKNOWN_TOPIC_OR_PARTITION: 'the topic does not exist: create it or correct `topic`',
  INVALID_TOPIC_EXCEPTION: 'the topic name is not valid: correct `topic`',
  UNSUPPORTED_VERSION: TOO_OLD,
  PLT_KFK_UNSUPPORTED_API: TOO_OLD,
};

interface KafkaError extends Error {
  readonly apiId?: string;
  readonly code?: string;
}

/** An error and all errors nested in it, the innermost first. */
function causesOf(error: unknown): KafkaError[] {
  if (!(error instanceof Error)) return [];
  const nested: readonly unknown[] = error instanceof AggregateError ? error.errors : [error.cause];
  return [...nested.flatMap(causesOf), error];
}

const codesOf = (error: unknown): string[] => causesOf(error).map(({ apiId, code }) => apiId ?? code ?? '');

function failure(error: unknown, addresses: string): Error {
  const causes = causesOf(error);
  const rejection = causes.find(({ apiId = '' }) => REJECTIONS.includes(apiId));
  if (rejection !== undefined) return new RejectedError(`Kafka rejected the message: ${rejection.message}`);
  const reason = codesOf(error).flatMap((code) => REASONS[code] ?? [])[0];
  if (reason !== undefined) return new Error(reason);
  const [cause] = causes;
  if (cause?.apiId !== undefined) return new Error(`Kafka returned ${cause.apiId}: ${cause.message}`);
  if (cause?.message === 'Connection closed')
    return new Error('the brokers closed the connection: check whether they require `tls` or `sasl`');
  return connectionFault(cause ?? error, addresses);
}
