// @module-tag system
import { afterAll, beforeAll, describe, expect, it } from 'vitest';

import { change, describeEventTarget, openTargets, testConnection } from '../../support/contracts/event-target.js';
import { one } from '../../support/fixtures/test-certificates.js';
import { RabbitMq } from '../../support/services/rabbitmq.js';

describe('amqp', { tags: ['long'] }, () => {
  let broker: RabbitMq;
  beforeAll(async () => {
    broker = await RabbitMq.start();
  });
  afterAll(() => broker[Symbol.asyncDispose]());

  it('reports invalid settings', async () => {
    const { settings, port } = broker;
    const at = (rest: string): string => `amqp://${rest.replace('HOST', `127.0.0.1:${port}`)}`;
    const wrong: readonly (readonly [changes: Record<string, string>, reason: RegExp])[] = [
      [{ url: at('ada:wrong@HOST') }, /authentication failed: check the user and password in `url`/],
      [{ url: at('ada:ada-secret@HOST/other') }, /virtual host does not exist/],
      [{ url: at('ada:ada-secret@127.0.0.1:1') }, /^cannot connect to 127.0.0.1:1: connection refused/],
      [{ url: at('eve:eve-secret@HOST') }, /refused for user 'eve': grant the permission to the user in `url`/],
      [{ exchange: 'other', exchange_type: '' }, /no exchange 'other'.*: create it/],
      [{ exchange_type: 'topic' }, /current is 'fanout': set `exchange_type`/],
      [{ exchange: 'other', exchange_type: 'best' }, /exchange type 'best': correct `exchange_type`/],
      [{ exchange: '', routing_key: 'other' }, /no queue 'other'/],
      [{ exchange: '' }, /set `exchange`, or `routing_key`/],
      [{ internal: 'on' }, /set `internal` to off/],
    ];
    for (const [changes, reason] of wrong)
      await expect(testConnection('amqp', { ...settings, ...changes }), JSON.stringify(changes)).rejects.toThrow(
        reason,
      );
  });

  it('verifies the TLS certificate', async () => {
    const url = `amqps://ada:ada-secret@127.0.0.1:${broker.tlsPort}`;
    await expect(testConnection('amqp', { ...broker.settings, url })).rejects.toThrow(/certificate is not trusted/);
    await testConnection('amqp', { ...broker.settings, url }, [one.cert]);
    await testConnection('amqp', { ...broker.settings, url: `${url}?cacertfile=${broker.folder}/public.crt` });
  });

  it('with mandatory=on, resends a message that the broker could not route until a queue receives it', async () => {
    const changes = { exchange: 'made', exchange_type: 'direct', mandatory: 'on' };
    const targets = await openTargets('amqp', { ...broker.settings, ...changes });
    await targets.publish(targets.names, change('a b', 1));
    await expect.poll(() => targets.states().get('primary:amqp')?.fault).toMatch(/^the message was not routed/);
    await broker.bind('made');
    await expect.poll(() => broker.received(), { timeout: 20_000 }).toHaveLength(1);
    const [message] = broker.messages.splice(0);
    expect(message?.text).toMatch(/^{"EventName":"s3:ObjectCreated:Put","Key":"photos\/a b","Records":\[{/);
    expect(message?.headers).toEqual({ 'minio-bucket': 'photos', 'minio-event': 's3:ObjectCreated:Put' });
    expect(message?.type).toBe('application/json');
    await targets.close();
  });

  describeEventTarget('amqp', () => Promise.resolve(broker));
});
