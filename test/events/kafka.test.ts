// @module-tag system
import { afterAll, beforeAll, describe, expect, it } from 'vitest';

import { change, describeEventTarget, openTargets, trial } from '../contracts/event-target.js';
import { one } from '../net/test-certificates.js';
import { KafkaServer } from './services/kafka-server.js';

describe.runIf(KafkaServer.isThere)('kafka', { tags: ['long'] }, () => {
  let server: KafkaServer;
  beforeAll(async () => {
    server = await KafkaServer.start();
  });
  afterAll(() => server[Symbol.asyncDispose]());

  it('says what is wrong with its settings', async () => {
    const { ports, settings } = server;
    const wrong: readonly (readonly [changes: Record<string, string>, reason: RegExp])[] = [
      [{ sasl_password: 'wrong' }, /do not take who signs in: correct `sasl_username`/],
      [{ sasl_password: 'wrong', sasl_mechanism: 'sha256' }, /do not take who signs in/],
      [{ sasl: 'off' }, /close the connection: do they want TLS \(`tls`\), or a user \(`sasl`\)/],
      [{ brokers: `127.0.0.1:${ports.inner}` }, /set `sasl` to off/],
      [{ brokers: '127.0.0.1:1' }, /^127.0.0.1:1 cannot be reached: nothing listens there/],
      [{ sasl_username: 'eve', sasl_password: 'eve-secret' }, /may not write to the topic: let him/],
      [{ topic: 'a b' }, /no topic can have that name/],
      [{ topic: '' }, /no topic is named/],
      [{ compression_codec: 'zstd' }, /set `compression_codec` to gzip or snappy/],
      [{ client_tls_cert: '/nowhere' }, /set `tls` to on/],
    ];
    for (const [changes, reason] of wrong)
      await expect(trial('kafka', { ...settings, ...changes }), JSON.stringify(changes)).rejects.toThrow(reason);
  });

  it('signs in as brokers want it', async () => {
    for (const sasl_mechanism of ['plain', 'sha256', 'sha512'])
      await trial('kafka', { ...server.settings, sasl_mechanism });
  });

  it('goes over TLS to brokers that somebody vouches for', async () => {
    const settings = { brokers: `127.0.0.1:${server.ports.tls}`, topic: 'events', tls: 'on' };
    await expect(trial('kafka', settings)).rejects.toThrow(/nobody who is trusted here/);
    await trial('kafka', settings, [one.cert]);
    await trial('kafka', { ...settings, tls_skip_verify: 'on' });
  });

  it.each(['none', 'gzip', 'snappy'])('compresses by %s, and has the path as key', async (compression_codec) => {
    const targets = await openTargets('kafka', { ...server.settings, compression_codec });
    // As MinIO’s client spreads them over three partitions.
    for (const key of ['a b', 'é', 'c']) await targets.tell(targets.names, change(key, 1));
    await expect.poll(() => server.heard(), { timeout: 30_000 }).toHaveLength(3);
    await targets.close();
    const places = server.messages.splice(0).map(({ key, partition }) => [key, partition]);
    expect(Object.fromEntries(places)).toEqual({ 'photos/a b': 1, 'photos/é': 2, 'photos/c': 2 });
  });

  describeEventTarget('kafka', () => Promise.resolve(server));
});
