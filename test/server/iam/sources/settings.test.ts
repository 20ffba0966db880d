/** Settings from the environment are not checked by the admin API, so an invalid provider must stay disabled. */
import { expect, it } from 'vitest';

import { openSources } from '../../../../src/server/iam/index.js';
import { silentLog, SystemClock } from '../../../../src/shared/base/index.js';

const VALID = { config_url: 'http://127.0.0.1:1/openid', client_id: 'one' };

it.each<[string, Record<string, string>[], string[]]>([
  ['config_url is not', [{ ...VALID, config_url: 'openid' }], []],
  ['client_id is missing', [{ ...VALID, client_id: '' }], []],
  ['must be on or off', [{ ...VALID, enable: 'perhaps' }], []],
  ['the same client_id', [VALID, VALID], ['0']],
  ['only one provider may omit role_policy', [VALID, { ...VALID, client_id: 'two' }], ['0']],
])('an OpenID provider with invalid settings is disabled, with the log message "%s"', (reason, providers, open) => {
  const errors: string[] = [];
  const openId = new Map(providers.map((values, index) => [String(index), (name: string) => values[name] ?? '']));
  const sources = openSources(
    { openId, ldap: () => '', certificates: () => '' },
    {
      region: '',
      authorities: [],
      clock: new SystemClock(),
      log: { ...silentLog, error: (text) => void errors.push(text) },
    },
  );
  expect([[...sources.providers.keys()], errors]).toEqual([open, [expect.stringContaining(reason)]]);
});
