// @module-tag system
import { afterAll, beforeAll, describe, expect, it } from 'vitest';

import { change, describeEventTarget, openTargets, testConnection } from '../../support/contracts/event-target.js';
import { one } from '../../support/fixtures/test-certificates.js';
import { KafkaServer } from '../../support/services/kafka-server.js';

describe.runIf(KafkaServer.isThere)('kafka', { tags: ['long'] }, () => {
  let server: KafkaServer;
  beforeAll(async () => {
    server = await KafkaServer.start();
  });
  afterAll(() => server[Symbol.asyncDispose]());

  it('reports invalid settings', async () => {
    const { ports, settings } = server;
    const wrong: readonly (readonly [changes: Record<string, string>, reason: RegExp])[] = [
      [{ sasl_password: 'wrong' }, /authentication failed: check `sasl_username`/],
      [{ sasl_password: 'wrong', sasl_mechanism: 'sha256' }, /authentication failed/],
      [{ sasl: 'off' }, /closed the connection: check whether they require `tls` or `sasl`/],
      [{ brokers: `127.0.0.1:${ports.inner}` }, /set `sasl` to off/],
      [{ brokers: '127.0.0.1:1' }, /^cannot connect to 127.0.0.1:1: connection refused/],
      [{ sasl_username: 'eve', sasl_password: 'eve-secret' }, /not authorized to write to the topic/],
      [{ topic: 'a b' }, /topic name is not valid/],
      [{ topic: '' }, /`topic` is not set/],
      [{ client_tls_cert: '/nowhere' }, /set `tls` to on/],
    ];
    for (const [changes, reason] of wrong)
      await expect(testConnection('kafka', { ...settings, ...changes }), JSON.stringify(changes)).rejects.toThrow(
        reason,
      );
  });

  it('authenticates with each SASL mechanism', async () => {
    for (const sasl_mechanism of ['plain', 'sha256', 'sha512'])
      await testConnection('kafka', { ...server.settings, sasl_mechanism });
  });

  it('verifies the TLS certificate', async () => {
    const settings = { brokers: `127.0.0.1:${server.ports.tls}`, topic: 'events', tls: 'on' };
    await expect(testConnection('kafka', settings)).rejects.toThrow(/certificate is not trusted/);
    await testConnection('kafka', settings, [one.cert]);
    await testConnection('kafka', { ...settings, tls_skip_verify: 'on' });
  });

  it.each(['none', 'gzip', 'snappy', 'lz4'])(
    "compresses messages with %s, and uses the object's path as the message key",
    async (compression_codec) => {
      const targets = await openTargets('kafka', { ...server.settings, compression_codec });
      // The expected partitions are those that MinIO's Kafka client chooses among three.
      for (const key of ['a b', 'é', 'c']) await targets.publish(targets.names, change(key, 1));
      await expect.poll(() => server.received(), { timeout: 30_000 }).toHaveLength(3);
      await targets.close();
      const locations = server.messages.splice(0).map(({ key, partition }) => [key, partition]);
      expect(Object.fromEntries(locations)).toEqual({ 'photos/a b': 1, 'photos/é': 2, 'photos/c': 2 });
    },
  );

  describeEventTarget('kafka', () => Promise.resolve(server));
});
