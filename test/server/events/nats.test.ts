// @module-tag system
import { writeFileSync } from 'node:fs';
import { connect, type AddressInfo } from 'node:net';
import { join } from 'node:path';
import { createServer } from 'node:tls';
import { nkeys } from '@nats-io/transport-node';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';

import type { EventTargets } from '../../../src/server/events/index.js';
import { change, describeEventTarget, openTargets, testConnection } from '../../support/contracts/event-target.js';
import { temporaryFolder } from '../../support/folders.js';
import { ipOnly, nameOnly, one } from '../../support/fixtures/test-certificates.js';
import { NatsServer } from '../../support/services/nats-server.js';

let server: NatsServer;
beforeAll(async () => {
  server = await NatsServer.start();
});
afterAll(() => server[Symbol.asyncDispose]());

const eve = { username: 'eve', password: 'eve-secret' };

it('reports invalid NATS target settings', async () => {
  const wrong: readonly (readonly [changes: Record<string, string>, reason: RegExp])[] = [
    [{ password: 'wrong' }, /authentication failed: check `username` and `password`/],
    [{ username: '', password: '', token: 'wrong' }, /authentication failed/],
    [{ address: '127.0.0.1:1' }, /^cannot connect to 127.0.0.1:1: connection refused/],
    [{ tls: 'on' }, /TLS is not enabled on the server: set `tls` to off/],
    [{ subject: 'other' }, /no JetStream stream covers the subject/],
    [{ streaming: 'on' }, /NATS Streaming is discontinued.*set `streaming` to off and `jetstream` to on/],
    [{ client_cert: '/nowhere' }, /must be set together/],
    [{ client_cert: '/nowhere', client_key: '/nowhere' }, /^cannot read \/nowhere \(ENOENT\)/],
    [{ cert_authority: '/nowhere' }, /^\/nowhere contains no readable certificate/],
  ];
  for (const [changes, reason] of wrong)
    await expect(testConnection('nats', { ...server.settings, ...changes }), JSON.stringify(changes)).rejects.toThrow(
      reason,
    );
});

it.each(['on', 'off'])(
  'a NATS target reports a missing permission to publish, with JetStream %s',
  async (jetstream) => {
    const targets = await opened({ ...eve, jetstream });
    await targets.publish(targets.names, change('a', 1));
    const hasReceived = expect.poll(() => targets.states().get('primary:nats')?.fault);
    await hasReceived.toMatch(/Permissions Violation for Publish to "events": allow the user to publish/);
    await targets.close();
  },
);

it('publishes to subscribers without JetStream', async () => {
  await server.query(async (connection) => {
    const heard = connection.subscribe('other', { max: 1 });
    await connection.flush();
    const targets = await opened({ ...eve, jetstream: 'off', subject: 'other' });
    await targets.publish(targets.names, change('a b', 1));
    for await (const message of heard)
      expect(message.json()).toMatchObject({ EventName: 's3:ObjectCreated:Put', Key: 'photos/a b', Records: [{}] });
    await targets.close();
  });
});

it('a NATS target verifies the TLS certificate', async () => {
  await using other = await NatsServer.start(true);
  const settings = { ...other.settings, jetstream: 'off', tls: 'on' };
  await expect(testConnection('nats', settings)).rejects.toThrow(/certificate is not trusted/);
  await testConnection('nats', settings, [one.cert]);
  await testConnection('nats', { ...settings, tls: 'off', cert_authority: `${other.folder}/public.crt` });
  await testConnection('nats', { ...settings, tls_skip_verify: 'on' });
});

it('a NATS target verifies the TLS certificate against an IP address', async () => {
  const tryWith = async ({ cert, key }: typeof one): Promise<void> => {
    using folder = temporaryFolder('nats-tls');
    const file = join(folder.toString(), 'server.pem');
    writeFileSync(file, cert + key);
    await using other = await NatsServer.startWith(`tls { cert_file: "${file}", key_file: "${file}" }`);
    await testConnection('nats', { address: `127.0.0.1:${other.port}`, subject: 'events', tls: 'on' }, [cert]);
  };
  await tryWith(ipOnly);
  await expect(tryWith(nameOnly)).rejects.toThrow(/certificate is for another host/);
});

type KeyPair = ReturnType<typeof nkeys.createUser>;

const seedOf = (pair: KeyPair): string => Buffer.from(pair.getSeed()).toString();

function jwt(issuer: KeyPair, subject: KeyPair, claims: object): string {
  const payload = { iat: 1, iss: issuer.getPublicKey(), sub: subject.getPublicKey(), nats: { version: 2, ...claims } };
  const signed = [{ typ: 'JWT', alg: 'ed25519-nkey' }, payload]
    .map((part) => Buffer.from(JSON.stringify(part)).toString('base64url'))
    .join('.');
  return `${signed}.${Buffer.from(issuer.sign(Buffer.from(signed))).toString('base64url')}`;
}

function tryWithFile({ folder, port }: NatsServer, setting: string, text: string): Promise<void> {
  writeFileSync(join(folder, 'secret'), text);
  return testConnection('nats', { address: `127.0.0.1:${port}`, subject: 'events', [setting]: join(folder, 'secret') });
}

it('authenticates with an NKey seed file', async () => {
  const user = nkeys.createUser();
  await using other = await NatsServer.startWith(`authorization { users: [{ nkey: ${user.getPublicKey()} }] }`);
  await tryWithFile(other, 'nkey_seed', `# user\n${seedOf(user)}\n`);
  await expect(tryWithFile(other, 'nkey_seed', seedOf(nkeys.createUser()))).rejects.toThrow(/authentication failed/);
  await expect(tryWithFile(other, 'nkey_seed', 'text')).rejects.toThrow(/contains no NKey user seed/);
});

it('authenticates with a credentials file', async () => {
  const [operator, account, user] = [nkeys.createOperator(), nkeys.createAccount(), nkeys.createUser()];
  const unlimited = { subs: -1, data: -1, payload: -1 };
  const accountJwt = jwt(operator, account, { type: 'account', limits: { ...unlimited, conn: -1 } });
  await using other = await NatsServer.startWith(`
operator: "${jwt(operator, operator, { type: 'operator' })}"
resolver: MEMORY
resolver_preload: { ${account.getPublicKey()}: "${accountJwt}" }`);
  const block = (name: string, text: string): string => `-----BEGIN ${name}-----\n${text}\n------END ${name}------`;
  const credentials = (issuer: KeyPair): string =>
    `${block('NATS USER JWT', jwt(issuer, user, { type: 'user', ...unlimited }))}\n\n${block('USER NKEY SEED', seedOf(user))}`;
  const tried = (text: string): Promise<void> => tryWithFile(other, 'user_credentials', text);
  await tried(credentials(account));
  await expect(tried(credentials(nkeys.createAccount()))).rejects.toThrow(/authentication failed/);
  await expect(tried('text')).rejects.toThrow(/is not a NATS credentials file/);
});

it('a NATS target starts with the TLS handshake if `tls_handshake_first` is on', async () => {
  // The server has this option only since 2.10.4, so a TLS proxy stands in front of it.
  const proxy = createServer({ cert: one.cert, key: one.key }, (client) => {
    const upstream = connect(server.port, '127.0.0.1').on('error', () => client.destroy());
    client.on('error', () => upstream.destroy()).pipe(upstream);
    upstream.on('data', (bytes) => client.write(String(bytes).replace('INFO {', 'INFO {"tls_required":true,')));
  });
  onTestFinished(() => void proxy.close());
  await new Promise<void>((resolve) => proxy.listen(0, '127.0.0.1', resolve));
  const address = `127.0.0.1:${(proxy.address() as AddressInfo).port}`;
  const settings = { ...server.settings, address, tls_handshake_first: 'on' };
  await testConnection('nats', settings, [one.cert]);
  await expect(testConnection('nats', settings)).rejects.toThrow(/certificate is not trusted/);
});

describeEventTarget('nats', () => Promise.resolve(server));

const opened = (changes: Readonly<Record<string, string>>): Promise<EventTargets> =>
  openTargets('nats', { ...server.settings, ...changes });
