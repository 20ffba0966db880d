// @module-tag system
/** An LDAP user has one identity, however their name was typed. OpenLDAP decides which spellings are theirs. */
import { Client } from 'ldapts';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';

import { LdapSource } from '../../../../src/server/iam/sources/ldap.js';
import { Visitor } from '../../../support/clients/visitor.js';
import { generator } from '../../../support/fuzzing.js';
import { AccessServer, keysOf, policyOf, ROOT } from '../../../support/servers/access-fixture.js';
import { LdapServer } from '../../../support/services/ldap-server.js';
import { scaled } from '../../../support/soak.js';
import { WAIT_MS } from '../../../support/wait.js';

const PEOPLE = 'ou=People,dc=example,dc=org';
const READERS = 'cn=readers,ou=groups,dc=example,dc=org';
const SMITH = String.raw`cn=Smith\, Jo,${PEOPLE}`;
const EITHER = '(&(objectClass=person)(|(uid=%s)(mail=%s)))';
const password = 'smith-secret';

let ldap: LdapServer;
beforeAll(async () => {
  ldap = await LdapServer.start();
  const client = new Client({ url: `ldap://127.0.0.1:${ldap.port}` });
  await client.bind('cn=reader,dc=example,dc=org', 'reader-secret');
  const add = (dn: string, uid: string[], mail: string): Promise<void> =>
    client.add(dn, { objectClass: 'inetOrgPerson', cn: 'any', sn: 'any', uid, mail, userPassword: password });
  await add(SMITH, ['JSmith'], 'Jo@example.org');
  await add(`uid=renée m,${PEOPLE}`, ['maiden', 'renée m'], 'rm@example.org');
  for (const name of ['one', 'two']) await add(`cn=${name},${PEOPLE}`, ['twin'], `${name}@example.org`);
  await client.add('cn=named,ou=groups,dc=example,dc=org', { objectClass: 'groupOfNames', member: '', o: 'JSmith' });
  await client.unbind();
});
afterAll(() => ldap[Symbol.asyncDispose]());

const next = generator(Number(process.env['MTS_TEST_SEED'] ?? 1));
const pick = <T>(...items: T[]): T => items[Math.floor(next() * items.length)]!;
const recased = (text: string): string => text.replace(/\p{L}/gu, (one) => pick(one.toLowerCase(), one.toUpperCase()));
const respeltDn = (dn: string): string => recased(dn).replace(/,(?=\w+=)/g, () => pick(',', ', '));

function respelt(name: string): string {
  const spaced = pick('', ' ') + recased(name).replace(' ', pick(' ', '  ')) + pick('', '  ');
  const fullWidth = spaced.replace(/[a-z]/, (one) => String.fromCharCode(one.charCodeAt(0) + 0xfee0));
  // Mail addresses are ASCII.
  return name.includes('@') ? spaced : pick(spaced, spaced.normalize('NFD'), fullWidth);
}

it.each([
  ['(uid=%s)', 'JSmith', () => respelt('jsmith')],
  ['(userid=%s)', 'JSmith', () => respelt('jsmith')],
  ['(uid:caseIgnoreMatch:=%s)', 'JSmith', () => recased('jsmith')],
  ['(mail=%s@EXAMPLE.org)', 'Jo', () => recased('jo')],
  ['(mail=%s@*)', 'Jo', () => recased('jo')],
  [EITHER, 'JSmith', () => respelt(pick('jsmith', 'jo@example.org'))],
  ['(|(mail=%s)(uid=%s))', 'Jo@example.org', () => respelt(pick('jsmith', 'jo@example.org'))],
  [EITHER, 'renée m', () => respelt(pick('maiden', 'renée m', 'rm@example.org'))],
  // Two users share the uid `twin`. They must not get the same home folder, so the mail address names them.
  [EITHER, 'two@example.org', () => respelt('two@example.org')],
  // These filters name no attribute from which the login name could be read. Only the first filter also accepts the
  // name in the user's DN as a login name.
  ['(:caseIgnoreMatch:=%s)', 'Smith, Jo', () => respelt('jsmith')],
  ['(&(:caseIgnoreMatch:=%s)(!(cn=%s)))', 'jsmith', () => respelt('jsmith')],
])(
  'a login name gives the same identity and groups in every spelling that the directory accepts: filter %s, user %s',
  async (filter, name, spelling) => {
    const settings: Record<string, string> = {
      ...ldap.settings,
      user_dn_search_filter: filter,
      group_search_filter: '(o:caseExactMatch:=%s)',
    };
    const source = new LdapSource((key) => settings[key] ?? '', []);
    const expected = await source.identify({ name, password });
    expect(expected.claims['ldapUsername']).toBe(name);
    expect(expected.groups).toHaveLength(['JSmith', 'Jo@example.org'].includes(name) ? 1 : 0);
    for (let round = 0; round < scaled(6, 200); round++) {
      const typed = spelling();
      expect(await source.identify({ name: typed, password }), typed).toEqual(expected);
      expect(await source.lookUp(typed), typed).toEqual(expected);
    }
  },
);

/** Smith may read the home folder, but two kinds of Deny name the user. */
const EXPECTED = { 'JSmith/a': true, 'jsmith/a': false, 'JSmith/by-condition': false, 'JSmith/by-principal': false };

async function openHomes(): Promise<AccessServer> {
  const server = await AccessServer.start(ldap.environment({ user_dn_search_filter: EITHER }));
  const on = (key: string): object => ({ Action: 's3:GetObject', Resource: `arn:aws:s3:::homes/${key}` });
  const policy = policyOf(
    { Effect: 'Allow', ...on('${ldap:username}/*') },
    { Effect: 'Deny', ...on('*/by-condition'), Condition: { StringEquals: { 'aws:username': 'JSmith' } } },
  );
  await server.admin('PUT', 'add-canned-policy?name=home', policy);
  await server.admin('POST', 'idp/ldap/policy/attach', { policies: ['home'], user: respeltDn(SMITH) });
  for (const key of ['', ...Object.keys(EXPECTED)]) await server.status(ROOT, 'PUT', `/homes/${key}`);
  const denial = policyOf({ Effect: 'Deny', Principal: { AWS: 'jo@example.org' }, ...on('*/by-principal') });
  await server.status(ROOT, 'PUT', '/homes?policy', { body: JSON.stringify(denial) });
  return server;
}

const decisions = async (isAllowed: (key: string) => Promise<unknown>): Promise<unknown> =>
  Object.fromEntries(await Promise.all(Object.keys(EXPECTED).map(async (key) => [key, await isAllowed(key)])));

it('policy attachments, admin listings and the policy simulator treat all spellings of an LDAP name or DN as the same identity', async () => {
  const server = await openHomes();
  const admin = async (...call: Parameters<AccessServer['admin']>): Promise<Record<string, unknown>> => {
    const response = await server.admin(...call);
    expect(response.status, JSON.stringify(call)).toBe(200);
    return (await response.json()) as Record<string, unknown>;
  };
  const simulate = async (subject: object, key: string): Promise<unknown> => {
    const request = { action: 's3:GetObject', bucket: 'homes', key };
    return (await admin('POST', 'mts/simulate-policy', { ...subject, request }))['allowed'];
  };
  for (let round = 0; round < scaled(2, 60); round++) {
    const login = respelt(pick('jsmith', 'jo@example.org'));
    const visitor = new Visitor(server.url);
    expect(await (await visitor.logIn(login, password)).json()).toMatchObject({ user: SMITH, name: 'JSmith' });
    expect(await decisions(async (key) => (await visitor.call(`s3/homes/${key}`)).ok)).toEqual(EXPECTED);
    const body = JSON.stringify({ bucket: 'homes', key: 'JSmith/a', seconds: pick(600, 7 * 86_400) });
    const { url } = (await (await visitor.call('link', { method: 'POST', body })).json()) as { url: string };
    await visitor.call('session', { method: 'DELETE' });
    expect((await fetch(url)).status).toBe(200);

    const user = round % 2 === 0 ? login : respeltDn(SMITH);
    const named = encodeURIComponent(user);
    await server.admin('POST', `revoke-tokens/ldap?user=${named}&fullRevoke=true`);
    expect((await fetch(url)).status).toBe(403);
    expect(await decisions((key) => simulate({ user }, key))).toEqual(EXPECTED);
    const keys = keysOf(`key-${round}`);
    await admin('PUT', 'idp/ldap/add-service-account', { ...keys, targetUser: user });
    expect(await decisions(async (key) => (await server.status(keys, 'GET', `/homes/${key}`)) === 200)).toEqual(
      EXPECTED,
    );
    expect((await admin('GET', `list-service-accounts?user=${named}`))['accounts']).toHaveLength(round + 1);
    expect(await admin('GET', `user-info?accessKey=${encodeURIComponent(respeltDn(SMITH))}`)).toMatchObject({
      policyName: 'home',
    });
    expect((await admin('GET', `idp/ldap/policy-entities?user=${named}`))['userMappings']).toHaveLength(1);
    expect(await admin('GET', 'list-users')).toMatchObject({ [SMITH]: { policyName: 'home', status: 'enabled' } });

    const policies = ['readonly'];
    const group = encodeURIComponent(respeltDn(READERS));
    await admin('POST', 'idp/ldap/policy/attach', { policies, group: respeltDn(READERS) });
    expect(await admin('GET', 'groups')).toEqual([READERS]);
    expect(await admin('GET', `group?group=${group}`)).toMatchObject({ name: READERS, policy: 'readonly' });
    expect((await admin('GET', `idp/ldap/policy-entities?group=${group}`))['groupMappings']).toHaveLength(1);
    expect(await simulate({ group: respeltDn(READERS) }, 'a')).toBe(true);
    await admin('POST', 'idp/ldap/policy/detach', { policies, group: respeltDn(READERS) });
    expect(await simulate({ group: respeltDn(READERS) }, 'a')).toBe(false);
  }
  // `policy-entities` prints the DN without escapes.
  await admin('POST', 'idp/ldap/policy/detach', { policies: ['home'], user: `cn=Smith, Jo,${PEOPLE}` });
  expect(await admin('GET', 'list-users')).toEqual({});
});

it("LDAP credentials that were stored with the user name as typed at login use the directory's spelling of it after a restart", async () => {
  const server = await openHomes();
  // MinIO and mts 0.4 issue these claims.
  const claims = { ldapUser: SMITH, ldapActualUser: SMITH, ldapUsername: 'jsmith' };
  using _ = vi.spyOn(LdapSource.prototype, 'identify').mockResolvedValue({ user: SMITH, groups: [], claims });
  const query = `Action=AssumeRoleWithLDAPIdentity&Version=2011-06-15&LDAPUsername=jsmith&LDAPPassword=${password}`;
  const issued = await (await fetch(`${server.url}/?${query}`, { method: 'POST' })).text();
  const field = (name: string): string => new RegExp(`<${name}>([^<]+)`).exec(issued)![1]!;
  const temporary = { accessKey: field('AccessKeyId'), secretKey: field('SecretAccessKey') };
  const visitor = new Visitor(server.url);
  await visitor.logIn('jsmith', password);
  await visitor.call('admin/add-service-account', { method: 'PUT', body: JSON.stringify(keysOf('old-key')) });
  expect(await server.status(keysOf('old-key'), 'GET', '/homes/jsmith/a')).toBe(200);

  await server.restart(ldap.environment({ user_dn_search_filter: EITHER }));
  for (const [keys, headers] of [
    [keysOf('old-key'), {}],
    [temporary, { 'x-amz-security-token': field('SessionToken') }],
  ] as const) {
    const isAllowed = async (key: string): Promise<boolean> =>
      (await server.status(keys, 'GET', `/homes/${key}`, { headers })) === 200;
    await expect.poll(() => decisions(isAllowed), { timeout: WAIT_MS }).toEqual(EXPECTED);
  }

  const archive = Buffer.from(await (await server.admin('GET', 'export-iam')).arrayBuffer());
  expect(await server.status(ROOT, 'PUT', '/minio/admin/v3/import-iam', { body: archive })).toBe(200);
  expect(
    await decisions(async (key) => (await server.status(keysOf('old-key'), 'GET', `/homes/${key}`)) === 200),
  ).toEqual(EXPECTED);

  // The user has left the directory.
  using __ = vi.spyOn(LdapSource.prototype, 'userNamed').mockResolvedValue(undefined);
  await server.admin('POST', 'revoke-tokens/builtin?user=JSMITH&fullRevoke=true');
  const headers = { 'x-amz-security-token': field('SessionToken') };
  expect(
    await decisions(async (key) => (await server.status(temporary, 'GET', `/homes/${key}`, { headers })) === 200),
  ).not.toEqual(EXPECTED);
});
