// @module-tag system
import { execFileSync } from 'node:child_process';
import { generateKeyPairSync } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { AssumeRoleCommand, STSClient } from '@aws-sdk/client-sts';
import { Attribute, Change, Client } from 'ldapts';
import ssh2, { type AnyAuthMethod, type ParsedKey } from 'ssh2';
import { expect, it } from 'vitest';

import { silentLog } from '../../../src/shared/base/index.js';
import { readSftpSettings } from '../../../src/server/sftp/index.js';
import { certifiedKey } from '../../../src/server/sftp/ssh/certificates.js';
import { Logins, type LoginTools } from '../../../src/server/sftp/ssh/logins.js';
import { LdapServer } from '../../support/services/ldap-server.js';
import { keysOf, ROOT, type AccessServer } from '../../support/servers/access-fixture.js';
import { Session, sftpOptions, startSftp, statusOf, testFolder } from '../../support/servers/sftp-fixture.js';
import { generateKey, OpenSsh } from '../../support/clients/openssh.js';

const EVERYTHING = { Effect: 'Allow', Action: 's3:*', Resource: 'arn:aws:s3:::*' };
const KEY_TYPES = [
  ['-t', 'ed25519'],
  ['-t', 'ecdsa', '-b', '521'],
  ['-t', 'rsa', '-b', '2048'],
];

const logsIn = async (server: AccessServer, accessKey: string, secretKey: string): Promise<boolean> =>
  (await statusOf(Session.open(server, { accessKey, secretKey }))) === 'ok';

const logsInWithKey = async (server: AccessServer, accessKey: string, keyFile: string): Promise<boolean> =>
  (await new OpenSsh(testFolder(), server.sftpPort, { accessKey, keyFile }).sftp(['pwd'])).isOk;

it('the SFTP server accepts the passwords of users and access keys, but not temporary credentials', async () => {
  const server = await startSftp();
  await server.addUser('ada', EVERYTHING);
  await server.admin('PUT', 'add-service-account', { ...keysOf('app'), targetUser: 'ada' });
  const sts = new STSClient({
    endpoint: server.url,
    region: 'us-east-1',
    credentials: { accessKeyId: 'ada', secretAccessKey: 'ada-secret' },
  });
  const { Credentials } = await sts.send(
    new AssumeRoleCommand({ RoleArn: 'arn:x:ignored:by:the:server', RoleSessionName: 'test' }),
  );
  sts.destroy();
  expect(await Promise.all(Array.from({ length: 8 }, () => logsIn(server, 'ada', 'ada-secret')))).not.toContain(false);
  for (const [user, password, expected] of [
    ['app', 'app-secret', true],
    ['app=svc', 'app-secret', true],
    ['app', 'ada-secret', false],
    ['ada', '', false],
    ['ada=ldap', 'ada-secret', false],
    ['nobody', '', false],
    [Credentials!.AccessKeyId!, Credentials!.SecretAccessKey!, false],
  ] as const)
    expect(await logsIn(server, user, password), user).toBe(expected);
  expect(server.logged).toContain('an SFTP login failed');
  await server.restart({ MINIO_API_ROOT_ACCESS: 'off' });
  expect([await logsIn(server, ROOT.accessKey, ROOT.secretKey), await logsIn(server, 'ada', 'ada-secret')]).toEqual([
    false,
    true,
  ]);
});

it('the SFTP server throttles wrong passwords, also in concurrent logins and for user names with a suffix such as =ldap', async () => {
  let nowMs = 0;
  const authority = {
    ready: () => {},
    parentOf: () => '',
    sources: () => ({}),
    findSecret: () => 'right',
    secretOf: () => undefined,
    requester: () => ({}),
  };
  const logins = new Logins({ authorities: [], signatureAlgorithms: [] }, {
    authority,
    clock: { now: () => nowMs },
  } as unknown as LoginTools);
  const attempt = (password: string, user = 'ada', address = '192.0.2.1'): Promise<string> =>
    statusOf(
      logins.byPassword(user, password, {
        address,
        unverifiedAddresses: [],
        isLocal: false,
        isSecure: true,
        scheme: 'http',
      }),
    );
  expect((await Promise.all(['a', 'b', 'c', 'right'].map((guess) => attempt(guess)))).at(-1)).toMatch(/Too many/);
  expect(await attempt('right', 'ada=svc')).toMatch(/Too many/);
  expect(await attempt('right', 'ada', '192.0.2.2')).toBe('ok');
  nowMs = 60_000;
  expect(await attempt('right')).toBe('ok');
});

it('the SFTP server accepts only valid certificates of a trusted CA', async () => {
  const folder = testFolder();
  const cas = KEY_TYPES.map((type, index) => generateKey(folder, `ca${index}`, ...type));
  const keys = KEY_TYPES.map((type, index) => generateKey(folder, `key${index}`, ...type));
  const trust = `trusted-user-ca-key=${join(folder, 'trusted')}`;
  writeFileSync(join(folder, 'trusted'), cas.map((ca) => readFileSync(`${ca}.pub`, 'utf8')).join(''));
  const server = await startSftp({}, trust, 'disable-password-auth=true');
  await server.addUser('ada', EVERYTHING);
  const [ca, key] = [cas[0]!, keys[0]!];
  const withCertificate = (options: string, signer = ca, file = key): Promise<boolean> => {
    execFileSync('ssh-keygen', ['-q', '-s', signer, '-I', 'test', ...options.split(' '), `${file}.pub`]);
    return logsInWithKey(server, 'ada', file);
  };
  expect([await logsIn(server, 'ada', 'ada-secret'), await logsInWithKey(server, 'ada', ca)]).toEqual([false, false]);
  expect(await withCertificate('-n ada', keys[1])).toBe(false);
  for (const options of [
    '-n eve',
    '-z 1',
    '-n ada -V -2d:-1d',
    '-n ada -V +1d:+2d',
    '-n ada -O force-command=x',
    '-n ada -O source-address=192.0.2.0/24',
    '-n ada -h',
  ])
    expect(await withCertificate(options), options).toBe(false);

  const use = {
    ...(await readSftpSettings(sftpOptions(trust), silentLog)),
    names: ['ada'],
    address: '127.0.0.1',
    nowMs: 0,
  };
  const certificate = (): Buffer => Buffer.from(readFileSync(`${key}-cert.pub`, 'utf8').split(' ')[1]!, 'base64');
  expect(() => certifiedKey(certificate(), use)).toThrow(/host certificate/);
  for (const [index, file] of keys.entries())
    expect(await withCertificate('-n eve,ada -O source-address=127.0.0.0/8', cas[index], file), file).toBe(true);
});

it('the SFTP server accepts the passwords and public keys of LDAP users who have a policy', async () => {
  await using ldap = await LdapServer.start();
  const folder = testFolder();
  const keys = KEY_TYPES.map((type, index) => generateKey(folder, `key${index}`, ...type));
  const directory = new Client({ url: `ldap://127.0.0.1:${ldap.port}` });
  await directory.bind('cn=reader,dc=example,dc=org', 'reader-secret');
  const added = {
    objectClass: ['extensibleObject'],
    sshPublicKey: keys.map((key) => readFileSync(`${key}.pub`, 'utf8')),
  };
  await directory.modify(
    'uid=ada,ou=People,dc=example,dc=org',
    Object.entries(added).map(
      ([type, values]) => new Change({ operation: 'add', modification: new Attribute({ type, values }) }),
    ),
  );
  await directory.unbind();
  const settings = Object.entries({ ...ldap.settings, user_dn_attributes: 'sshPublicKey' });
  const server = await startSftp(
    Object.fromEntries(settings.map(([name, value]) => [`MINIO_IDENTITY_LDAP_${name.toUpperCase()}`, value])),
  );
  const attachment = { policies: ['readwrite'], group: 'cn=readers,ou=groups,dc=example,dc=org' };
  expect((await server.admin('POST', 'idp/ldap/policy/attach', attachment)).status).toBe(200);
  for (const [user, password, expected] of [
    ['ada', 'eve-secret', false],
    ['ada=ldap', 'ada-secret', true],
    ['ada=svc', 'ada-secret', false],
    ['zoë', '', false],
    ['eve', 'eve-secret', false],
    [ROOT.accessKey, ROOT.secretKey, true],
  ] as const)
    expect(await logsIn(server, user, password), user).toBe(expected);
  for (const key of keys) expect(await logsInWithKey(server, 'ada', key), key).toBe(true);
  expect(await logsInWithKey(server, 'zoë', keys[0]!)).toBe(false);
  expect(await logsInWithKey(server, 'ada', generateKey(folder, 'other'))).toBe(false);

  const key = ssh2.utils.parseKey(readFileSync(keys[0]!)) as ParsedKey;
  const withKey = (): Promise<Session> =>
    Session.open(server, keysOf('ada'), {
      authHandler: [{ type: 'publickey', username: 'ada', key }] as AnyAuthMethod[],
    });
  const session = await withKey();
  key.sign = () => Buffer.alloc(64, 1);
  await expect(withKey()).rejects.toThrow(/authentication methods failed/);
  expect(await session.names('/')).toEqual(['docs/']);
  await server.admin('POST', 'idp/ldap/policy/detach', attachment);
  expect(await statusOf(session.names('docs'))).toBe('denied');
});

it('the SFTP server accepts only the configured ciphers, key exchanges and MACs', async () => {
  const folder = testFolder();
  const server = await startSftp(
    {},
    `ssh-private-key=${generateKey(folder, 'host', ...KEY_TYPES[2]!)}`,
    'cipher-algos=arcfour, ChaCha20-Poly1305@openssh.com,aes128-cbc',
    'kex-algos=diffie-hellman-group14-sha256',
    'mac-algos=hmac-sha1',
  );
  expect(server.logged.join()).toContain('does not support arcfour');
  const client = new OpenSsh(folder, server.sftpPort, ROOT);
  for (const flag of ['-q', '-caes128-cbc']) expect(await client.sftp(['ls'], flag)).toMatchObject({ isOk: true });
  for (const flags of [
    ['-caes128-ctr'],
    ['-oKexAlgorithms=curve25519-sha256'],
    ['-caes128-cbc', '-oMACs=hmac-sha2-256'],
  ])
    expect((await client.sftp(['ls'], ...flags)).isOk).toBe(false);
});

it('the SFTP server names an invalid option, and reads PKCS #8 host keys', async () => {
  const folder = testFolder();
  const locked = generateKey(folder, 'locked', '-N', 'a passphrase', '-a', '1');
  await expect(readSftpSettings(['address=:22'], silentLog)).rejects.toThrow(/needs a host key/);
  for (const [option, message] of [
    [':8022', /KEY=VALUE/],
    ['adress=:8022', /no option adress/],
    ['address=8022', /not a valid listen address/],
    ['disable-password-auth=maybe', /true or false/],
    ['cipher-algos=arcfour', /does not support arcfour/],
    ['mac-algos=hmac-sha1,crc32', /does not support crc32/],
    [`ssh-private-key=${folder}`, /cannot be read/],
    [`ssh-private-key=${locked}`, /without a passphrase/],
    [`ssh-private-key=${locked}.pub`, /not a private key/],
    [`trusted-user-ca-key=${locked}`, /public key on each line/],
  ] as const)
    await expect(readSftpSettings(sftpOptions(option), silentLog)).rejects.toThrow(message);
  writeFileSync(
    locked,
    generateKeyPairSync('ec', { namedCurve: 'P-256' }).privateKey.export({ format: 'pem', type: 'pkcs8' }),
  );
  expect(await readSftpSettings([`ssh-private-key=${locked}`], silentLog)).toMatchObject({
    address: { port: 8022 },
    hostKey: { type: 'ecdsa-sha2-nistp256' },
  });
});
