// @module-tag system
import { afterAll, beforeAll, expect, it } from 'vitest';

import { change, describeEventTarget, openTargets, testConnection } from '../../support/contracts/event-target.js';
import { one } from '../../support/fixtures/test-certificates.js';
import { Mosquitto } from '../../support/services/mosquitto.js';

let broker: Mosquitto;
beforeAll(async () => {
  broker = await Mosquitto.start();
});
afterAll(() => broker[Symbol.asyncDispose]());

it('reports invalid MQTT target settings', async () => {
  const wrong: readonly (readonly [changes: Record<string, string>, reason: RegExp])[] = [
    [{ password: 'wrong' }, /refused the connection.*: check `username` and `password`/],
    [{ username: '', password: '' }, /refused the connection/],
    [{ broker: 'tcp://127.0.0.1:1' }, /^cannot connect to 127.0.0.1:1: connection refused/],
    [{ broker: `tcp://127.0.0.1:${broker.tlsPort}` }, /whether it requires TLS/],
    [{ broker: `http://127.0.0.1:${broker.port}` }, /`broker` must start with tcp:/],
    [{ topic: 'events/#' }, /must not contain the wildcards/],
  ];
  for (const [changes, reason] of wrong)
    await expect(testConnection('mqtt', { ...broker.settings, ...changes }), JSON.stringify(changes)).rejects.toThrow(
      reason,
    );
});

it('an MQTT target reports a missing permission to publish', async () => {
  const eve = { username: 'eve', password: 'eve-secret', qos: '0' };
  const targets = await openTargets('mqtt', { ...broker.settings, ...eve });
  await targets.publish(targets.names, change('a', 1));
  const hasReceived = expect.poll(() => targets.states().get('primary:mqtt')?.fault);
  await hasReceived.toMatch(/refused the message.*: allow the user to publish/);
  await targets.close();
});

it('connects with TLS and with WebSockets', async () => {
  const { settings, tlsPort, webPort } = broker;
  const secure = { ...settings, broker: `ssl://127.0.0.1:${tlsPort}` };
  await expect(testConnection('mqtt', secure)).rejects.toThrow(/certificate is not trusted/);
  await testConnection('mqtt', secure, [one.cert]);
  await testConnection('mqtt', { ...settings, broker: `ws://127.0.0.1:${webPort}/mqtt` });
});

describeEventTarget('mqtt', () => Promise.resolve(broker));
