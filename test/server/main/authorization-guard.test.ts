import { expect, it } from 'vitest';

import { silentLog, SystemClock } from '../../../src/shared/base/index.js';
import { openSources } from '../../../src/server/iam/index.js';
import { guardLocalPolicies } from '../../../src/server/main/node/authorization-guard.js';
import { ServedSettings } from '../../../src/server/main/node/served-settings.js';
import { AccessServer, ROOT } from '../../support/servers/access-fixture.js';

it.each(['policy_plugin', 'policy_opa'])(
  'the server denies users while an unsupported authorization plugin is configured in the stored settings: %s',
  async (name) => {
    const errors: string[] = [];
    const served = new ServedSettings({}, silentLog);
    const check = guardLocalPolicies(served, { ...silentLog, error: (message) => errors.push(message) });
    expect(check).toThrow('have not been read');
    let value = 'http://127.0.0.1:1/';
    const stored = (): Buffer => Buffer.from(JSON.stringify({ [name]: { _: [{ key: 'url', value }] } }));
    await served.load({ read: () => Promise.resolve(stored()) });
    expect(check).toThrow(`mts admin config reset ALIAS ${name}`);
    expect(errors).toEqual([expect.stringContaining(name)]);
    value = '';
    await served.refresh();
    expect(check).not.toThrow();
  },
);

it('the server refuses to store the settings of an authorization plugin, and serves only the root user if a plugin is configured', async () => {
  const server = await AccessServer.start();
  const ada = await server.addUser('ada', { Effect: 'Allow', Action: 's3:*', Resource: 'arn:aws:s3:::*' });
  const answer = await server.admin('PUT', 'set-config-kv', 'policy_plugin url=http://127.0.0.1:1/');
  expect([answer.status, await answer.text()]).toEqual([400, expect.stringContaining('is not supported')]);
  expect(await server.status(ada, 'GET', '/')).toBe(200);
  await server.restart({ MINIO_POLICY_PLUGIN_URL: 'http://127.0.0.1:1/' });
  expect([await server.status(ada, 'GET', '/'), await server.status(ROOT, 'GET', '/')]).toEqual([403, 200]);
});

it('the server refuses the credentials of LDAP users whom the settings no longer cover', () => {
  const user = 'uid=ada,ou=people,dc=test';
  const covers = (ldap: Record<string, string>): boolean =>
    openSources(
      { openId: new Map(), ldap: (name) => ldap[name] ?? '', certificates: () => '' },
      { region: '', authorities: [], clock: new SystemClock(), log: silentLog },
    ).covers(user, { ldapUser: user });
  const valid = {
    server_addr: '127.0.0.1:1',
    lookup_bind_dn: 'cn=reader',
    user_dn_search_base_dn: 'OU=People, dc=test',
    user_dn_search_filter: '(uid=%s)',
  };
  expect(covers(valid)).toBe(true);
  expect(covers({ ...valid, user_dn_search_base_dn: 'ou=staff,dc=test' })).toBe(false);
  expect(covers({ ...valid, user_dn_search_filter: '' })).toBe(false);
});
