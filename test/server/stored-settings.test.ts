import { expect, test } from 'vitest';
import { unsupportedSettings } from '../../src/server/upkeep/stored-settings.js';

const of = (settings: object): string[] => unsupportedSettings(Buffer.from(JSON.stringify(settings)));
const pairs = (values: Record<string, string>): object[] =>
  Object.entries(values).map(([key, value]) => ({ key, value }));

test('settings on the drives that mts does not serve are named with what that means', () => {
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

test('the defaults, which are all in the file, are nothing to speak of', () => {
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
