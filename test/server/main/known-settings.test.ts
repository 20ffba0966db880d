/** Which of MinIO's environment variables are accepted, reported or refused. */
import { describe, expect, it } from 'vitest';

import { validateEnvironment } from '../../../src/server/main/settings/validate.js';

const KEYS = { MINIO_ROOT_USER: 'operator', MINIO_ROOT_PASSWORD: 'operator123' };
const validate = (environment: Record<string, string>, changes = true) =>
  validateEnvironment({ ...KEYS, ...environment }, { changes });

describe('settings of MinIO', () => {
  it.each([
    ['promises that nothing is changed', { MINIO_WORM: 'on' }],
    ['leaves decisions to another server', { MINIO_POLICY_PLUGIN_URL: 'http://127.0.0.1:1/' }],
    ['promises a record by an old name', { MINIO_AUDIT_LOGGER_HTTP_ENDPOINT_main: 'http://127.0.0.1:1/' }],
    ['keeps to one device', { MINIO_INTERFACE: 'eth1' }],
    ['is asked from elsewhere', { MINIO_REGION: 'env://127.0.0.1:1/region' }],
  ])('prevent startup if ignoring them would be unsafe, as with a variable that %s', (_, environment) => {
    expect(() => validate(environment)).toThrow(Object.keys(environment)[0]!);
  });

  it('that request what mts already does are not reported', () => {
    const environment = {
      MINIO_API_ROOT_ACCESS: 'off',
      MINIO_WORM: 'off',
      MINIO_AUDIT_WEBHOOK_ENABLE_main: 'on',
      MINIO_AUDIT_WEBHOOK_ENDPOINT_main: 'http://127.0.0.1:1/',
      MINIO_AUDIT_KAFKA_ENABLE: 'on',
      MINIO_LOGGER_WEBHOOK_ENABLE_main: 'on',
      MINIO_LOGGER_WEBHOOK_ENDPOINT_main: 'http://127.0.0.1:1/',
      MINIO_BROWSER: 'off',
      MINIO_UPDATE: 'off',
      MINIO_SITE_REGION: 'eu-1',
    };
    expect(validate(environment)).toEqual({ missed: [], idle: [] });
  });

  it('that affect only new objects are ignored in read-only mode', () => {
    expect(validate({ MINIO_WORM: 'on' }, false)).toEqual({ missed: [], idle: [] });
  });

  it('are reported in one warning for each unsupported feature, and those that have no effect in one common list', () => {
    expect(
      validate({
        MINIO_LAMBDA_WEBHOOK_ENABLE_a: 'on',
        MINIO_LAMBDA_WEBHOOK_ENDPOINT_a: 'http://127.0.0.1:1/',
        MINIO_HEAL_MAX_IO: '50',
        MINIO_DISTRIBUTED_NODES: 'of another image',
      }),
    ).toEqual({
      missed: [
        expect.stringMatching(/^MINIO_LAMBDA_WEBHOOK_ENABLE_a, MINIO_LAMBDA_WEBHOOK_ENDPOINT_a: Object Lambda is/),
      ],
      idle: ['MINIO_HEAL_MAX_IO', 'MINIO_DISTRIBUTED_NODES'],
    });
  });

  it('are distinguished from the variables that Kubernetes and Docker set for a service named minio', () => {
    const environment = {
      MINIO_SERVICE_HOST: '10.0.0.1',
      MINIO_SERVICE_PORT_HTTP: '9000',
      MINIO_PORT: 'tcp://10.0.0.1:9000',
      MINIO_PORT_9000_TCP_ADDR: '10.0.0.1',
    };
    expect(validate(environment)).toEqual({ missed: [], idle: [] });
  });

  it('are reported without their value if the value includes literal quotes', () => {
    const quoted = { MINIO_ROOT_PASSWORD: '"operator123"', MINIO_VOLUMES: '"/mnt/my disk"', MINIO_DOMAIN: "it's" };
    const { missed } = validate(quoted);
    expect(missed).toEqual([expect.stringMatching(/^the value of MINIO_ROOT_PASSWORD is enclosed in quotes/)]);
    expect(missed.join()).not.toContain('operator123');
  });

  it.each([
    ['MINIO_API_ROOT_ACESS', 'MINIO_API_ROOT_ACCESS', 'off'],
    ['MINIO_API_CORS_ALLOW_ORIGINS', 'MINIO_API_CORS_ALLOW_ORIGIN', 'https://example.com'],
    ['MINIO_KMS_AUTO_ENCRYPTON', 'MINIO_KMS_AUTO_ENCRYPTION', 'on'],
    ['MINIO_KMS_SECRETKEY', 'MINIO_KMS_SECRET_KEY', 'name:key'],
  ])('are rejected if the typo %s would switch off a protection', (typo, name, value) => {
    expect(() => validate({ [typo]: value })).toThrow(`the protection of ${name}`);
    expect(validate({ [typo]: value, [name]: value }).missed).toHaveLength(1);
  });

  it.each(['MINIO_KMS_AUTO_ENCRYPTION', 'MINIO_AUDIT_KAFKA_ENABLE', 'MINIO_AUDIT_WEBHOOK_ENABLE_main'])(
    'are rejected if %s is neither on nor off',
    (name) => {
      for (const value of ['onn', '"on"']) expect(() => validate({ [name]: value })).toThrow('neither on nor off');
      for (const value of ['on', 'off', 'true', 'false']) expect(validate({ [name]: value }).missed).toEqual([]);
    },
  );

  it('are reported with a suggestion if mistyped, and never lead to the default credentials', () => {
    expect(validate({ MINIO_DOMIAN: 'example.com' }).missed).toEqual([expect.stringContaining('MINIO_DOMAIN')]);
    expect(() => validateEnvironment({ MINIO_ROOT_USR: 'operator' }, { changes: true })).toThrow(
      'the default credentials',
    );
  });
});
