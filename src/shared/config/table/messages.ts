/** Targets for bucket notifications, the audit log and the server log. */
import { idle, kept, setting, subsystem, type Setting, type Subsystem } from './setting.js';

const enable = setting('enable', 'on|off', 'off', 'enable this target');
const format = setting(
  'format',
  'namespace|access',
  'namespace',
  '`namespace` keeps one entry per object, `access` one per event',
);
const token = setting('auth_token', 'string', '', 'token for the Authorization header', { isSecret: true });
const certificate = setting('client_cert', 'path', '', 'client certificate file for mutual TLS');
const privateKey = setting('client_key', 'path', '', 'private key file of the client certificate');
const tls = setting('tls', 'on|off', 'off', 'connect with TLS');
const skipVerify = setting('tls_skip_verify', 'on|off', 'off', 'skip verification of the target’s TLS certificate');
const connections = setting('max_open_connections', 'number', '2', 'maximum number of connections; mts opens one');
const password = setting('password', 'string', '', 'password of the user', { isSecret: true });

const queueFolder = setting(
  'queue_dir',
  'path',
  '',
  'directory for undelivered events; if empty, the node’s first drive is used',
);
const queueLimit = setting(
  'queue_limit',
  'number',
  '0',
  'maximum number of queued events, and of dead letters; 0 means 100000',
);

const kafka = [
  setting('topic', 'string', '', 'topic to publish to'),
  setting('brokers', 'csv', '', 'comma-separated broker addresses', { isRequired: true }),
  setting('sasl_username', 'string', '', 'user name'),
  setting('sasl_password', 'string', '', 'password of the user', { isSecret: true }),
  setting('sasl_mechanism', 'plain|sha256|sha512', 'plain', 'SASL mechanism'),
  setting('client_tls_cert', 'path', '', 'client certificate file for mutual TLS'),
  setting('client_tls_key', 'path', '', 'private key file of the client certificate'),
  idle('tls_client_auth', '0..4', '0', 'client authentication policy, as a Go ClientAuthType number'),
  setting('sasl', 'on|off', 'off', 'authenticate with SASL'),
  tls,
  skipVerify,
] as const;

const notify = <const Name extends string, Key extends string>(
  name: Name,
  what: string,
  settings: readonly Setting<Key>[],
): Subsystem<`notify_${Name}`, Key | 'enable'> =>
  subsystem<`notify_${Name}`, Key | 'enable'>(
    `notify_${name}`,
    `bucket notifications to ${what}`,
    { hasTargets: true },
    [enable, ...settings],
  );

export const EVENT_TARGETS = [
  notify('webhook', 'a webhook', [
    setting('endpoint', 'url', '', 'webhook URL', { isRequired: true }),
    token,
    queueLimit,
    queueFolder,
    certificate,
    privateKey,
  ]),
  notify('amqp', 'AMQP, such as RabbitMQ', [
    setting('url', 'uri', '', 'broker URL, `amqp://USER:PASSWORD@HOST:PORT`', { isRequired: true }),
    setting('exchange', 'string', '', 'exchange name; if empty, the routing key names a queue'),
    setting(
      'exchange_type',
      'string',
      '',
      'type with which to declare the exchange; if empty, the exchange must exist',
    ),
    setting('routing_key', 'string', '', 'routing key'),
    setting('mandatory', 'on|off', 'off', 'retry messages that are not routed to any queue'),
    setting('durable', 'on|off', 'off', 'declare a durable exchange'),
    idle('no_wait', 'on|off', 'off', 'do not wait for the exchange declaration'),
    setting('internal', 'on|off', 'off', 'must be `off`, because clients cannot publish to an internal exchange'),
    setting('auto_deleted', 'on|off', 'off', 'delete the exchange when its last queue is unbound'),
    setting('delivery_mode', '0|1|2', '0', 'set to 2 for persistent messages'),
    idle('publisher_confirms', 'on|off', 'off', 'use publisher confirms; mts always does'),
    queueLimit,
    queueFolder,
  ]),
  notify('kafka', 'Kafka', [
    ...kafka,
    queueLimit,
    queueFolder,
    idle('version', 'string', '', 'Kafka version; mts detects it'),
    idle('batch_size', 'number', '0', 'events per batch; mts sends those that are queued'),
    idle('batch_commit_timeout', 'duration', '0s', 'maximum time to wait for a full batch'),
    setting(
      'compression_codec',
      'none|snappy|gzip|lz4|zstd',
      '',
      'message compression; `zstd` requires Node 22.15 or later',
      {
        variables: ['MINIO_NOTIFY_KAFKA_PRODUCER_COMPRESSION_CODEC'],
      },
    ),
    idle('compression_level', 'string', '', 'compression level'),
  ]),
  notify('mqtt', 'MQTT', [
    setting('broker', 'uri', '', 'broker URL, `tcp://HOST:PORT`', { isRequired: true }),
    setting('topic', 'string', '', 'topic to publish to', { isRequired: true }),
    password,
    setting('username', 'string', '', 'user name'),
    setting('qos', '0|1|2', '0', 'quality of service; 0 is sent as 1 so that messages are acknowledged'),
    setting('keep_alive_interval', 'duration', '0s', 'keep-alive interval; 0 means 10s'),
    idle('reconnect_interval', 'duration', '0s', 'maximum delay before reconnecting'),
    queueFolder,
    queueLimit,
  ]),
  notify('nats', 'NATS', [
    setting('address', 'address', '', 'server address, `HOST:PORT`', { isRequired: true }),
    setting('subject', 'string', '', 'subject to publish to', { isRequired: true }),
    setting('username', 'string', '', 'user name'),
    password,
    setting('token', 'string', '', 'authentication token', { isSecret: true }),
    setting('user_credentials', 'path', '', 'credentials file with a user JWT and an NKey seed', {
      isHiddenIfDefault: true,
    }),
    setting('nkey_seed', 'path', '', 'file with an NKey user seed', { isHiddenIfDefault: true }),
    tls,
    skipVerify,
    setting('tls_handshake_first', 'on|off', 'off', 'start TLS before the server sends its INFO message', {
      isHiddenIfDefault: true,
    }),
    setting('cert_authority', 'path', '', 'CA certificate file for verifying the server'),
    certificate,
    privateKey,
    setting('ping_interval', 'number', '0', 'ping interval in seconds; 0 means 120'),
    setting('jetstream', 'on|off', 'off', 'publish to JetStream'),
    setting('streaming', 'on|off', 'off', 'must be `off`, because NATS Streaming is discontinued'),
    idle('streaming_async', 'on|off', 'off', 'publish to NATS Streaming asynchronously'),
    idle('streaming_max_pub_acks_in_flight', 'number', '0', 'maximum number of unacknowledged messages'),
    idle('streaming_cluster_id', 'string', '', 'NATS Streaming cluster ID', { isFormer: true }),
    queueFolder,
    queueLimit,
  ]),
  notify('nsq', 'NSQ', [
    setting('nsqd_address', 'address', '', 'server address, `HOST:PORT`', { isRequired: true }),
    setting('topic', 'string', '', 'topic to publish to', { isRequired: true }),
    tls,
    skipVerify,
    queueFolder,
    queueLimit,
  ]),
  notify('mysql', 'MySQL or MariaDB', [
    format,
    setting('dsn_string', 'string', '', '`USER:PASSWORD@tcp(HOST:PORT)/DATABASE`', { isRequired: true }),
    setting('table', 'string', '', 'table name', { isRequired: true }),
    queueFolder,
    queueLimit,
    connections,
  ]),
  notify('postgres', 'PostgreSQL', [
    format,
    setting('connection_string', 'string', '', '`host=HOST port=PORT dbname=DATABASE user=USER password=PASSWORD`', {
      isRequired: true,
    }),
    setting('table', 'string', '', 'table name', { isRequired: true }),
    queueFolder,
    queueLimit,
    connections,
  ]),
  notify('elasticsearch', 'Elasticsearch or OpenSearch', [
    setting('url', 'url', '', 'server URL', { isRequired: true }),
    format,
    setting('index', 'string', '', 'index name', { isRequired: true }),
    queueFolder,
    queueLimit,
    setting('username', 'string', '', 'user name'),
    password,
  ]),
  notify('redis', 'Redis', [
    format,
    setting('address', 'address', '', 'server address, `HOST:PORT`', { isRequired: true }),
    setting('key', 'string', '', 'key of the hash or list', { isRequired: true }),
    password,
    setting('user', 'string', '', 'user name'),
    queueFolder,
    queueLimit,
  ]),
] as const;

const endpoint = setting('endpoint', 'url', '', 'webhook URL', { isRequired: true });
const address = [enable, endpoint, token, certificate, privateKey] as const;
const queue = [
  setting('queue_size', 'count', '100000', 'maximum number of queued records, and of dead letters'),
  setting('queue_dir', 'path', '', 'directory for undelivered records; if empty, the node’s first drive is used'),
] as const;
/**
 * Delivery settings of the log webhooks. mts ignores those marked `idle`: it sends each record in its own request, and
 * retries as it does for bucket notifications.
 */
const delivery = [
  ...queue,
  idle('batch_size', 'count', '1', 'records per batch'),
  idle('max_retry', 'number', '0', 'maximum number of retries; 0 means unlimited'),
  idle('retry_interval', 'duration', '3s', 'delay between retries'),
  idle('http_timeout', 'duration', '5s', 'request timeout'),
] as const;

export const LOG_TARGETS = [
  subsystem('logger_webhook', 'server log to a webhook', { isLive: true, hasTargets: true }, [
    ...address,
    idle('proxy', 'url', '', 'proxy URL; mts uses HTTP_PROXY and HTTPS_PROXY'),
    ...delivery,
  ]),
  subsystem('audit_webhook', 'audit log to a webhook', { isLive: true, hasTargets: true }, [...address, ...delivery]),
  subsystem('audit_kafka', 'audit log to Kafka', { isLive: true, hasTargets: true }, [
    enable,
    ...kafka,
    idle('version', 'string', '', 'Kafka version'),
    ...queue,
  ]),
] as const;

export const LAMBDA_WEBHOOK = subsystem(
  'lambda_webhook',
  'Object Lambda webhook',
  { hasTargets: true, missing: 'Object Lambda is not supported' },
  kept(address),
);
