// @module-tag system
import { afterAll, beforeAll, expect, it } from 'vitest';

import type { EventTargets } from '../../src/events/index.js';
import { change, describeEventTarget, openTargets, trial } from '../contracts/event-target.js';
import { one } from '../net/test-certificates.js';
import { NatsServer } from './services/nats-server.js';

let server: NatsServer;
beforeAll(async () => {
  server = await NatsServer.start();
});
afterAll(() => server[Symbol.asyncDispose]());

const eve = { username: 'eve', password: 'eve-secret' };

it('says what is wrong with its settings', async () => {
  const wrong: readonly (readonly [changes: Record<string, string>, reason: RegExp])[] = [
    [{ password: 'wrong' }, /does not take who signs in: correct `username` and `password`/],
    [{ username: '', password: '', token: 'wrong' }, /does not take who signs in/],
    [{ address: '127.0.0.1:1' }, /^127.0.0.1:1 cannot be reached: nothing listens there/],
    [{ tls: 'on' }, /does not speak TLS: set `tls` to off/],
    [{ subject: 'other' }, /no stream of JetStream keeps the subject: make one/],
    [{ streaming: 'on' }, /NATS Streaming has ended.*set `streaming` to off, and `jetstream` to on/],
    [{ client_cert: '/nowhere' }, /belong together/],
    [{ client_cert: '/nowhere', client_key: '/nowhere' }, /^\/nowhere cannot be read: name a PEM file/],
    [{ cert_authority: '/nowhere' }, /^\/nowhere holds no certificate/],
  ];
  for (const [changes, reason] of wrong)
    await expect(trial('nats', { ...server.settings, ...changes }), JSON.stringify(changes)).rejects.toThrow(reason);
});

it.each(['on', 'off'])('says what its user may not publish, with JetStream %s', async (jetstream) => {
  const targets = await opened({ ...eve, jetstream });
  await targets.tell(targets.names, change('a', 1));
  const isTold = expect.poll(() => targets.states().get('primary:nats')?.fault);
  await isTold.toMatch(/Permissions Violation for Publish to "events": let the user publish there/);
  await targets.close();
});

it('tells those who listen, without JetStream', async () => {
  await server.ask(async (connection) => {
    const heard = connection.subscribe('other', { max: 1 });
    await connection.flush();
    const targets = await opened({ ...eve, jetstream: 'off', subject: 'other' });
    await targets.tell(targets.names, change('a b', 1));
    for await (const message of heard)
      expect(message.json()).toMatchObject({ EventName: 's3:ObjectCreated:Put', Key: 'photos/a b', Records: [{}] });
    await targets.close();
  });
});

it('goes over TLS to a server that somebody vouches for', async () => {
  await using other = await NatsServer.start(true);
  const settings = { ...other.settings, jetstream: 'off', tls: 'on' };
  await expect(trial('nats', settings)).rejects.toThrow(/nobody who is trusted here/);
  await trial('nats', settings, [one.cert]);
  await trial('nats', { ...settings, tls: 'off', cert_authority: `${other.folder}/public.crt` });
  await trial('nats', { ...settings, tls_skip_verify: 'on' });
});

describeEventTarget('nats', () => Promise.resolve(server));

const opened = (changes: Readonly<Record<string, string>>): Promise<EventTargets> =>
  openTargets('nats', { ...server.settings, ...changes });
