// @module-tag system
/** Users who leave a real LDAP directory or change their groups, while they have access keys that never expire. */
import { Client, Attribute, Change } from 'ldapts';
import { expect, it } from 'vitest';

import { silentLog } from '../../../../src/shared/base/index.js';
import {
  addAccessKey,
  Changes,
  syncLdapUsers,
  Identities,
  removeExpired,
  type IamDocuments,
} from '../../../../src/server/iam/index.js';
import { LdapSource } from '../../../../src/server/iam/sources/ldap.js';
import { LdapServer } from '../../../support/services/ldap-server.js';
import { heldLock } from '../../../support/doubles/held-lock.js';

function memoryOf(drives: Map<string, Uint8Array>): IamDocuments {
  return {
    // eslint-disable-next-line @typescript-eslint/require-await -- a list is an async iterable
    async *list(folder) {
      for (const [path, bytes] of drives)
        if (path.startsWith(folder)) yield { path, tag: Buffer.from(bytes).toString() };
    },
    read: (path) => Promise.resolve(drives.get(path)),
    write: (path, bytes) => Promise.resolve(void drives.set(path, bytes)),
    remove: (path) => Promise.resolve(void drives.delete(path)),
  };
}

function changesOf(drives: Map<string, Uint8Array>): Changes {
  const documents = memoryOf(drives);
  const identities = new Identities(documents, silentLog);
  return new Changes({
    identities,
    documents,
    root: 'root',
    clock: { now: () => Date.now() },
    refresh: async () => void (await identities.refresh()),
    exclusively: (work) => work(heldLock()),
    announce: () => Promise.resolve(),
  });
}

it('the periodic cleanup removes the access keys of deleted users, and updates changed group memberships', async () => {
  await using server = await LdapServer.start();
  const ldap = new LdapSource((name) => server.settings[name] ?? '', []);
  const drives = new Map<string, Uint8Array>();
  const changes = changesOf(drives);
  for (const name of ['ada', 'eve', 'zoë']) {
    const who = (await ldap.lookUp(name))!;
    await changes.make((draft) =>
      addAccessKey(draft, { ...who, accessKey: `key-of-${name === 'zoë' ? 'zoe' : name}`, secretKey: 'long-secret' }),
    );
  }
  const groupsOf = async (accessKey: string): Promise<readonly string[] | undefined> =>
    (await changes.directory()).accessKeys.get(accessKey)?.groups.slice().sort();
  expect(await syncLdapUsers(changes, ldap)).toEqual({ left: [], failures: [] });

  const client = new Client({ url: `ldap://127.0.0.1:${server.port}` });
  await client.bind('cn=reader,dc=example,dc=org', 'reader-secret');
  await client.del('uid=eve,ou=people,dc=example,dc=org');
  const member = new Attribute({ type: 'member', values: ['uid=ada,ou=people,dc=example,dc=org'] });
  await client.modify('cn=others,ou=groups,dc=example,dc=org', new Change({ operation: 'add', modification: member }));
  await client.unbind();

  // A base DN that no longer exists must not stop the check; if no user base DN exists, nothing may be removed.
  const withSettings = (changed: Record<string, string>): LdapSource =>
    new LdapSource((name) => changed[name] ?? server.settings[name] ?? '', []);
  const gone = 'ou=old,dc=example,dc=org';
  await expect(syncLdapUsers(changes, withSettings({ user_dn_search_base_dn: gone }))).rejects.toThrow();
  const withOldBases = withSettings(
    Object.fromEntries(
      ['user_dn_search_base_dn', 'group_search_base_dn'].map((name) => [name, `${gone};${server.settings[name]}`]),
    ),
  );
  expect(await syncLdapUsers(changes, withOldBases)).toEqual({
    left: ['uid=eve,ou=People,dc=example,dc=org'],
    failures: [],
  });
  expect(await groupsOf('key-of-eve')).toBeUndefined();
  expect(await groupsOf('key-of-ada')).toEqual(
    ['others', 'readers'].map((group) => `cn=${group},ou=groups,dc=example,dc=org`),
  );
  expect(await groupsOf('key-of-zoe')).toEqual(['cn=readers,ou=groups,dc=example,dc=org']);

  await server.end();
  await expect(syncLdapUsers(changes, ldap)).rejects.toThrow('is unreachable');
  expect([...drives.keys()].filter((path) => path.startsWith('service-accounts/'))).toHaveLength(2);
});

it('the periodic cleanup removes only expired temporary credentials', async () => {
  const drives = new Map<string, Uint8Array>();
  for (const [name, expiration] of Object.entries({ one: '2020-01-01', two: '2020-01-01', last: '2999-01-01' }))
    drives.set(
      `sts/${name}/identity.json`,
      Buffer.from(JSON.stringify({ credentials: { secretKey: 'secret', expiration: `${expiration}T00:00:00Z` } })),
    );
  const changes = changesOf(drives);
  expect(await changes.make((draft) => removeExpired(draft, 1))).toBe(true);
  expect(await changes.make((draft) => removeExpired(draft, 1))).toBe(false);
  expect([...drives.keys()]).toEqual(['sts/last/identity.json']);
});
