/** The `config.json` of old servers. */
import { describe, expect, it } from 'vitest';

import { openStored, readConfigJson, Settings } from '../../../src/shared/config/index.js';

const read = (document: object) => readConfigJson(JSON.stringify(document), 'config.json');
const credential = { accessKey: 'minio', secretKey: 'minio123' };
const KEYS = { MINIO_ROOT_USER: 'minio', MINIO_ROOT_PASSWORD: 'minio123' };

/** A config.json as MinIO wrote it in June 2017, with one notification target. */
const V18 = {
  version: '18',
  credential,
  region: 'us-east-1',
  browser: 'on',
  logger: { console: { enable: true }, file: { enable: false, filename: '' } },
  notify: {
    amqp: {
      '1': {
        enable: true,
        url: 'amqp://guest:guest@rabbit:5672',
        exchange: 'minio',
        routingKey: 'minio',
        exchangeType: 'fanout',
        deliveryMode: 2,
        mandatory: false,
        immediate: false,
        durable: true,
        internal: false,
        noWait: false,
        autoDeleted: false,
      },
    },
    nats: {
      '1': {
        enable: false,
        address: '',
        subject: '',
        username: '',
        password: '',
        token: '',
        secure: false,
        pingInterval: 0,
        streaming: { enable: false, clusterID: '', clientID: '', async: false, maxPubAcksInflight: 0 },
      },
    },
    mysql: {
      db: {
        enable: true,
        format: 'namespace',
        dsnString: '',
        table: 'events',
        host: 'db',
        port: '3306',
        user: 'root',
        password: 'secret',
        database: 'minio',
      },
    },
    postgresql: {
      '1': {
        enable: true,
        connectionString: 'sslmode=disable',
        table: 't',
        host: 'pg',
        password: `it's it`,
        database: 'minio',
      },
    },
    webhook: { '1': { enable: true, endpoint: 'http://hooks:3000/' } },
  },
};

describe('config.json', () => {
  it('of 2017 yields its credentials, region and targets', () => {
    const { version, environment, stored, faults, dropped } = read(V18);
    expect({ version, environment, faults }).toEqual({
      version: 18,
      environment: { ...KEYS, MINIO_BROWSER: 'on' },
      faults: [],
    });
    expect(dropped).toEqual([expect.stringMatching(/^logger\.console\.enable: the log is written/)]);
    const settings = new Settings({}, stored);
    expect(settings.text('site.region')).toBe('us-east-1');
    expect(settings.targets('notify_nats')).toEqual(['_']);
    expect(settings.text('notify_amqp.exchange_type', '1')).toBe('fanout');
    expect(settings.text('notify_amqp.delivery_mode', '1')).toBe('2');
    expect(settings.text('notify_mysql.dsn_string', 'db')).toBe('root:secret@tcp(db:3306)/minio');
    expect(settings.text('notify_postgres.connection_string', '1')).toBe(
      String.raw`host=pg password='it\'s it' dbname=minio sslmode=disable`,
    );
    expect(settings.isOn('notify_webhook.enable', '1')).toBe(true);
  });

  it.each<readonly [number, object]>([
    [1, { accessKeyId: 'minio', secretAccessKey: 'minio123' }],
    [2, { credentials: { accessKeyId: 'minio', secretAccessKey: 'minio123', region: 'eu-1' } }],
    ...Array.from({ length: 31 }, (_, index) => [index + 3, { credential, region: 'eu-1' }] as const),
  ])('of version %i yields its credentials', (version, members) => {
    expect(read({ version: String(version), ...members })).toMatchObject({ environment: KEYS, faults: [] });
  });

  it('that MinIO of 2019 stored on the drives yields its region and storage class', () => {
    const document = {
      version: '33',
      credential,
      region: 'eu-1',
      storageclass: { standard: 'EC:2', rrs: '' },
      worm: 'off',
    };
    const settings = new Settings({}, openStored(Buffer.from(JSON.stringify(document))) ?? {});
    expect([settings.text('site.region'), settings.text('storage_class.standard')]).toEqual(['eu-1', 'EC:2']);
  });

  it('reports an error with its path, the actual value and the expected one', () => {
    const { faults } = read({
      version: '18',
      credential: { accessKey: 5, secretKey: ['minio123'] },
      region: 'us-east-1',
      browsr: 'on',
      notify: {
        redis: { '1': { enable: 'perhaps', address: 'redis:port:x', key: 'k' } },
        webhook: { '2': { enable: true } },
        nsq: { '1': { enable: true } },
      },
    });
    expect(faults).toEqual([
      'credential.accessKey is 5; it must be a string',
      'credential.secretKey is an invalid value; it must be a string',
      'browsr is not a valid field in version 18; did you mean browser?',
      'notify.redis.1.enable is "perhaps"; it must be true or false',
      'notify.redis.1.address is "redis:port:x"; it must be HOST:PORT',
      'notify.nsq.1.enable is not a valid field in version 18',
      'notify.webhook.2 is enabled, but endpoint is not set; it must be a URL that begins with http:// or https://',
    ]);
  });

  it.each([
    ['{"version":"18",\n"credential":{"secretKey":"minio123"', 'is not valid JSON'],
    ['[]', 'contains no settings'],
    ['{}', 'version of config.json is missing'],
    ['{"version":"34"}', 'version of config.json is "34"'],
  ])('%s is refused without revealing a secret', (text, message) => {
    expect(() => readConfigJson(text, 'config.json')).toThrow(message);
    expect(() => readConfigJson(text, 'config.json')).not.toThrow('minio123');
  });
});
