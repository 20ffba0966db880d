/**
 * Every field of MinIO's `config.json`, versions 1 (2015) to 33 (2019), and its current name. In a path, `*` matches
 * any one segment, usually the name of a notification or log target. Version 5 kept notification targets under
 * `logger`. They are listed here under their later names: `logger.amqp` as `notify.amqp.1`.
 */
import type { SettingName } from '../table/index.js';

/** The expected type. `switch`: true, false, "on" or "off". `nanoseconds`: a duration, as Go writes it to JSON. */
export type FieldKind = 'text' | 'switch' | 'number' | 'texts' | 'nanoseconds' | 'anything';

export interface Field {
  readonly path: string;
  readonly kind: FieldKind;
  /** The first and last version of `config.json` that had this field. */
  readonly versions: readonly [number, number];
  /**
   * The current equivalent: a setting, an environment variable, or `part NAME` for one component of a database
   * connection string, such as its host. Undefined if there is none.
   */
  readonly to: SettingName | `MINIO_${string}` | `part ${string}` | undefined;
  /**
   * For a field without an equivalent: the explanation for the operator. Empty if the field never affected the server,
   * and is dropped without a message.
   */
  readonly gone?: string;
}

const LAST = 33;

type Row = readonly [path: string, kind: FieldKind, to: Exclude<Field['to'], undefined>];

const rows = (since: number, until: number, ...list: readonly Row[]): Field[] =>
  list.map(([path, kind, to]) => ({ path, kind, to, versions: [since, until] }));

const gone = (since: number, until: number, why: string, paths: readonly string[]): Field[] =>
  paths.map((path) => ({ path, kind: 'anything', to: undefined, versions: [since, until], gone: why }));

const NO_LOG_FILES = 'the log is written to standard output and standard error';

/** A target's event queue fields. */
const queued = (name: string, subsystem = name): Row[] => [
  [`notify.${name}.*.queueDir`, 'text', `notify_${subsystem}.queue_dir` as SettingName],
  [`notify.${name}.*.queueLimit`, 'number', `notify_${subsystem}.queue_limit` as SettingName],
];

export const FIELDS: readonly Field[] = [
  ...rows(1, 1, ['accessKeyId', 'text', 'MINIO_ROOT_USER'], ['secretAccessKey', 'text', 'MINIO_ROOT_PASSWORD']),
  ...rows(
    2,
    2,
    ['credentials.accessKeyId', 'text', 'MINIO_ROOT_USER'],
    ['credentials.secretAccessKey', 'text', 'MINIO_ROOT_PASSWORD'],
    ['credentials.region', 'text', 'site.region'],
  ),
  ...gone(2, 2, NO_LOG_FILES, [
    'mongoLogger.addr',
    'mongoLogger.db',
    'mongoLogger.collection',
    'syslogLogger.network',
    'syslogLogger.addr',
    'fileLogger.filename',
  ]),
  ...rows(
    3,
    LAST,
    ['credential.accessKey', 'text', 'MINIO_ROOT_USER'],
    ['credential.secretKey', 'text', 'MINIO_ROOT_PASSWORD'],
    ['region', 'text', 'site.region'],
  ),
  ...rows(3, 3, ['address', 'text', 'MINIO_ADDRESS']),
  ...gone(3, 3, 'pass the drives as arguments to `mts server`', ['backend.type', 'backend.disk', 'backend.disks']),
  ...gone(3, 20, NO_LOG_FILES, [
    'logger.console.enable',
    'logger.console.level',
    'logger.file.enable',
    'logger.file.fileName',
    'logger.file.filename',
    'logger.file.level',
    'logger.syslog.enable',
    'logger.syslog.address',
    'logger.syslog.level',
  ]),
  ...gone(5, 5, NO_LOG_FILES, ['notify.*.*.level']),
  ...gone(3, LAST, '', ['credential.expiration', 'credential.sessionToken', 'credential.status']),
  ...rows(14, 27, ['browser', 'switch', 'MINIO_BROWSER']),
  ...rows(20, 27, ['domain', 'text', 'MINIO_DOMAIN']),
  ...rows(25, LAST, ['worm', 'switch', 'MINIO_WORM']),
  ...rows(
    22,
    LAST,
    ['storageclass.standard', 'text', 'storage_class.standard'],
    ['storageclass.rrs', 'text', 'storage_class.rrs'],
  ),
  ...rows(
    23,
    LAST,
    ['cache.drives', 'texts', 'cache.drives'],
    ['cache.expiry', 'number', 'cache.expiry'],
    ['cache.maxuse', 'number', 'cache.quota'],
    ['cache.quota', 'number', 'cache.quota'],
    ['cache.exclude', 'texts', 'cache.exclude'],
  ),
  ...rows(
    27,
    LAST,
    ['logger.http.*.enabled', 'switch', 'logger_webhook.enable'],
    ['logger.http.*.endpoint', 'text', 'logger_webhook.endpoint'],
    ['logger.http.*.authToken', 'text', 'logger_webhook.auth_token'],
    ['logger.audit.*.enabled', 'switch', 'audit_webhook.enable'],
    ['logger.audit.*.endpoint', 'text', 'audit_webhook.endpoint'],
    ['logger.audit.*.authToken', 'text', 'audit_webhook.auth_token'],
  ),
  ...gone(27, LAST, NO_LOG_FILES, ['logger.console.enabled']),
  ...rows(
    28,
    LAST,
    ['kms.vault.endpoint', 'text', 'MINIO_SSE_VAULT_ENDPOINT'],
    ['kms.vault.auth.type', 'text', 'MINIO_SSE_VAULT_AUTH_TYPE'],
    ['kms.vault.auth.approle.id', 'text', 'MINIO_SSE_VAULT_APPROLE_ID'],
    ['kms.vault.auth.approle.secret', 'text', 'MINIO_SSE_VAULT_APPROLE_SECRET'],
    ['kms.vault.key-id.name', 'text', 'MINIO_SSE_VAULT_KEY_NAME'],
    ['kms.vault.key-id.version', 'number', 'MINIO_SSE_VAULT_KEY_VERSION'],
  ),
  ...rows(
    30,
    LAST,
    ['compress.enabled', 'switch', 'compression.enable'],
    ['compress.extensions', 'texts', 'compression.extensions'],
    ['compress.mime-types', 'texts', 'compression.mime_types'],
  ),
  ...gone(31, LAST, "set identity_openid config_url to the provider's discovery URL", [
    'openid.jwks.url',
    'openid.url',
  ]),
  ...rows(
    31,
    LAST,
    ['openid.claimPrefix', 'text', 'identity_openid.claim_prefix'],
    ['policy.opa.url', 'text', 'policy_opa.url'],
    ['policy.opa.authToken', 'text', 'policy_opa.auth_token'],
  ),
  ...rows(
    33,
    LAST,
    ['ldapserverconfig.enabled', 'switch', 'identity_ldap.enable'],
    ['ldapserverconfig.serverAddr', 'text', 'identity_ldap.server_addr'],
    ['ldapserverconfig.groupSearchBaseDN', 'text', 'identity_ldap.group_search_base_dn'],
    ['ldapserverconfig.groupSearchFilter', 'text', 'identity_ldap.group_search_filter'],
  ),
  ...gone(33, LAST, 'set identity_ldap lookup_bind_dn and user_dn_search_filter so that the server can look up users', [
    'ldapserverconfig.usernameFormat',
    'ldapserverconfig.groupNameAttribute',
    'ldapserverconfig.stsExpiryDuration',
  ]),

  ...gone(5, LAST, 'AMQP no longer has this flag', ['notify.amqp.*.immediate']),
  ...rows(
    5,
    LAST,
    ['notify.amqp.*.enable', 'switch', 'notify_amqp.enable'],
    ['notify.amqp.*.url', 'text', 'notify_amqp.url'],
    ['notify.amqp.*.exchange', 'text', 'notify_amqp.exchange'],
    ['notify.amqp.*.routingKey', 'text', 'notify_amqp.routing_key'],
    ['notify.amqp.*.exchangeType', 'text', 'notify_amqp.exchange_type'],
    ['notify.amqp.*.deliveryMode', 'number', 'notify_amqp.delivery_mode'],
    ['notify.amqp.*.mandatory', 'switch', 'notify_amqp.mandatory'],
    ['notify.amqp.*.durable', 'switch', 'notify_amqp.durable'],
    ['notify.amqp.*.internal', 'switch', 'notify_amqp.internal'],
    ['notify.amqp.*.noWait', 'switch', 'notify_amqp.no_wait'],
    ['notify.amqp.*.autoDeleted', 'switch', 'notify_amqp.auto_deleted'],
    ...queued('amqp'),
    ['notify.nats.*.enable', 'switch', 'notify_nats.enable'],
    ['notify.nats.*.address', 'text', 'notify_nats.address'],
    ['notify.nats.*.subject', 'text', 'notify_nats.subject'],
    ['notify.nats.*.username', 'text', 'notify_nats.username'],
    ['notify.nats.*.password', 'text', 'notify_nats.password'],
    ['notify.nats.*.token', 'text', 'notify_nats.token'],
    ['notify.nats.*.secure', 'switch', 'notify_nats.tls'],
    ['notify.nats.*.tls', 'switch', 'notify_nats.tls'],
    ['notify.nats.*.tlsSkipVerify', 'switch', 'notify_nats.tls_skip_verify'],
    ['notify.nats.*.certAuthority', 'text', 'notify_nats.cert_authority'],
    ['notify.nats.*.clientCert', 'text', 'notify_nats.client_cert'],
    ['notify.nats.*.clientKey', 'text', 'notify_nats.client_key'],
    ['notify.nats.*.pingInterval', 'number', 'notify_nats.ping_interval'],
    ['notify.nats.*.streaming.enable', 'switch', 'notify_nats.streaming'],
    ['notify.nats.*.streaming.clusterID', 'text', 'notify_nats.streaming_cluster_id'],
    ['notify.nats.*.streaming.async', 'switch', 'notify_nats.streaming_async'],
    ['notify.nats.*.streaming.maxPubAcksInflight', 'number', 'notify_nats.streaming_max_pub_acks_in_flight'],
    ...queued('nats'),
    ['notify.elasticsearch.*.enable', 'switch', 'notify_elasticsearch.enable'],
    ['notify.elasticsearch.*.format', 'text', 'notify_elasticsearch.format'],
    ['notify.elasticsearch.*.url', 'text', 'notify_elasticsearch.url'],
    ['notify.elasticsearch.*.index', 'text', 'notify_elasticsearch.index'],
    ...queued('elasticsearch'),
    ['notify.redis.*.enable', 'switch', 'notify_redis.enable'],
    ['notify.redis.*.format', 'text', 'notify_redis.format'],
    ['notify.redis.*.address', 'text', 'notify_redis.address'],
    ['notify.redis.*.password', 'text', 'notify_redis.password'],
    ['notify.redis.*.key', 'text', 'notify_redis.key'],
    ...queued('redis'),
    ['notify.postgresql.*.enable', 'switch', 'notify_postgres.enable'],
    ['notify.postgresql.*.format', 'text', 'notify_postgres.format'],
    ['notify.postgresql.*.connectionString', 'text', 'notify_postgres.connection_string'],
    ['notify.postgresql.*.table', 'text', 'notify_postgres.table'],
    ['notify.postgresql.*.host', 'text', 'part host'],
    ['notify.postgresql.*.port', 'text', 'part port'],
    ['notify.postgresql.*.user', 'text', 'part user'],
    ['notify.postgresql.*.password', 'text', 'part password'],
    ['notify.postgresql.*.database', 'text', 'part database'],
    ...queued('postgresql', 'postgres'),
    ['notify.kafka.*.enable', 'switch', 'notify_kafka.enable'],
    ['notify.kafka.*.brokers', 'texts', 'notify_kafka.brokers'],
    ['notify.kafka.*.topic', 'text', 'notify_kafka.topic'],
    ['notify.kafka.*.tls.enable', 'switch', 'notify_kafka.tls'],
    ['notify.kafka.*.tls.skipVerify', 'switch', 'notify_kafka.tls_skip_verify'],
    ['notify.kafka.*.tls.clientAuth', 'number', 'notify_kafka.tls_client_auth'],
    ['notify.kafka.*.tls.clientTLSCert', 'text', 'notify_kafka.client_tls_cert'],
    ['notify.kafka.*.tls.clientTLSKey', 'text', 'notify_kafka.client_tls_key'],
    ['notify.kafka.*.sasl.enable', 'switch', 'notify_kafka.sasl'],
    ['notify.kafka.*.sasl.username', 'text', 'notify_kafka.sasl_username'],
    ['notify.kafka.*.sasl.password', 'text', 'notify_kafka.sasl_password'],
    ...queued('kafka'),
  ),
  ...gone(12, LAST, 'each server uses its own ID', ['notify.nats.*.streaming.clientID', 'notify.mqtt.*.clientId']),
  ...rows(
    13,
    LAST,
    ['notify.webhook.*.enable', 'switch', 'notify_webhook.enable'],
    ['notify.webhook.*.endpoint', 'text', 'notify_webhook.endpoint'],
    ['notify.webhook.*.authToken', 'text', 'notify_webhook.auth_token'],
    ...queued('webhook'),
  ),
  ...rows(
    15,
    LAST,
    ['notify.mysql.*.enable', 'switch', 'notify_mysql.enable'],
    ['notify.mysql.*.format', 'text', 'notify_mysql.format'],
    ['notify.mysql.*.dsnString', 'text', 'notify_mysql.dsn_string'],
    ['notify.mysql.*.table', 'text', 'notify_mysql.table'],
    ['notify.mysql.*.host', 'text', 'part host'],
    ['notify.mysql.*.port', 'text', 'part port'],
    ['notify.mysql.*.user', 'text', 'part user'],
    ['notify.mysql.*.password', 'text', 'part password'],
    ['notify.mysql.*.database', 'text', 'part database'],
    ...queued('mysql'),
  ),
  ...rows(
    19,
    LAST,
    ['notify.mqtt.*.enable', 'switch', 'notify_mqtt.enable'],
    ['notify.mqtt.*.broker', 'text', 'notify_mqtt.broker'],
    ['notify.mqtt.*.topic', 'text', 'notify_mqtt.topic'],
    ['notify.mqtt.*.qos', 'number', 'notify_mqtt.qos'],
    ['notify.mqtt.*.username', 'text', 'notify_mqtt.username'],
    ['notify.mqtt.*.password', 'text', 'notify_mqtt.password'],
    ['notify.mqtt.*.reconnectInterval', 'nanoseconds', 'notify_mqtt.reconnect_interval'],
    ['notify.mqtt.*.keepAliveInterval', 'nanoseconds', 'notify_mqtt.keep_alive_interval'],
    ...queued('mqtt'),
  ),
  ...rows(
    32,
    LAST,
    ['notify.nsq.*.enable', 'switch', 'notify_nsq.enable'],
    ['notify.nsq.*.nsqdAddress', 'text', 'notify_nsq.nsqd_address'],
    ['notify.nsq.*.topic', 'text', 'notify_nsq.topic'],
    ['notify.nsq.*.tls.enable', 'switch', 'notify_nsq.tls'],
    ['notify.nsq.*.tls.skipVerify', 'switch', 'notify_nsq.tls_skip_verify'],
    ...queued('nsq'),
  ),
];
