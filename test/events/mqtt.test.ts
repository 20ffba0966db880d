// @module-tag system
import { afterAll, beforeAll, expect, it } from 'vitest';

import { change, describeEventTarget, openTargets, trial } from '../contracts/event-target.js';
import { one } from '../net/test-certificates.js';
import { Mosquitto } from './services/mosquitto.js';

let broker: Mosquitto;
beforeAll(async () => {
  broker = await Mosquitto.start();
});
afterAll(() => broker[Symbol.asyncDispose]());

it('says what is wrong with its settings', async () => {
  const wrong: readonly (readonly [changes: Record<string, string>, reason: RegExp])[] = [
    [{ password: 'wrong' }, /does not take who signs in.*: correct `username` and `password`/],
    [{ username: '', password: '' }, /does not take who signs in/],
    [{ broker: 'tcp://127.0.0.1:1' }, /^127.0.0.1:1 cannot be reached: nothing listens there/],
    [{ broker: `tcp://127.0.0.1:${broker.tlsPort}` }, /does it want TLS/],
    [{ broker: `http://127.0.0.1:${broker.port}` }, /let `broker` begin with tcp:/],
    [{ topic: 'events/#' }, /set `topic` to one without # and \+/],
  ];
  for (const [changes, reason] of wrong)
    await expect(trial('mqtt', { ...broker.settings, ...changes }), JSON.stringify(changes)).rejects.toThrow(reason);
});

it('says what its user may not publish', async () => {
  const eve = { username: 'eve', password: 'eve-secret', qos: '0' };
  const targets = await openTargets('mqtt', { ...broker.settings, ...eve });
  await targets.tell(targets.names, change('a', 1));
  const isTold = expect.poll(() => targets.states().get('primary:mqtt')?.fault);
  await isTold.toMatch(/does not take a message for `topic`.*: let the user publish there/);
  await targets.close();
});

it('goes over TLS to a broker that somebody vouches for, and over web sockets', async () => {
  const { settings, tlsPort, webPort } = broker;
  const secure = { ...settings, broker: `ssl://127.0.0.1:${tlsPort}` };
  await expect(trial('mqtt', secure)).rejects.toThrow(/nobody who is trusted here/);
  await trial('mqtt', secure, [one.cert]);
  await trial('mqtt', { ...settings, broker: `ws://127.0.0.1:${webPort}/mqtt` });
});

describeEventTarget('mqtt', () => Promise.resolve(broker));
