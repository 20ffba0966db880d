import { expect, test } from 'vitest';
import { unsupportedSettings } from '../../../src/server/main/upkeep/stored-settings.js';

const of = (settings: object): string[] => unsupportedSettings(Buffer.from(JSON.stringify(settings)));
const pairs = (values: Record<string, string>): object[] =>
  Object.entries(values).map(([key, value]) => ({ key, value }));

test('stored settings that enable an unsupported feature are reported, in one message for each subsystem', () => {
  expect(
    of({
      api: { _: pairs({ requests_max: '0', root_access: 'off' }) },
      lambda_webhook: {
        _: pairs({ enable: 'off', endpoint: '' }),
        primary: pairs({ enable: 'on', endpoint: 'http://hooks' }),
        second: pairs({ enable: 'on', endpoint: 'http://hooks' }),
      },
      identity_plugin: { _: pairs({ url: 'http://plugin' }) },
      scanner: { _: null },
    }).map((sentence) => sentence.split(': ')[0]),
  ).toEqual(['identity_plugin', 'lambda_webhook:primary, lambda_webhook:second']);
});

test('stored default values are not reported', () => {
  expect(
    of({
      api: { _: pairs({ root_access: 'on', cors_allow_origin: '*' }) },
      lambda_webhook: { _: pairs({ enable: 'off', endpoint: '' }) },
      identity_openid: { _: pairs({ enable: '', config_url: '' }) },
      compression: { _: pairs({ enable: 'off' }) },
      etcd: { _: pairs({ endpoints: '' }) },
    }),
  ).toEqual([]);
});
