// @module-tag system
import { afterAll, beforeAll, expect, it } from 'vitest';

import { describeEventTarget, testConnection } from '../../support/contracts/event-target.js';
import { describeNamespaceFormat } from '../../support/contracts/namespace-format.js';
import { RedisServer } from '../../support/services/redis-server.js';

let server: RedisServer;
beforeAll(async () => {
  server = await RedisServer.start();
});
afterAll(() => server[Symbol.asyncDispose]());

describeNamespaceFormat(
  'redis',
  () => ({ ...server.settings, format: 'namespace', key: 'objects' }),
  () => server.objects('objects'),
);

it('reports invalid Redis target settings', async () => {
  const { settings } = server;
  await server.query((client) => client.set('other', 'text'));
  const wrong: readonly (readonly [change: Record<string, string>, sentence: string])[] = [
    [{ key: '' }, '`address` and `key` must both be set'],
    [{ password: 'other' }, 'authentication failed: check `user` and `password`'],
    [{ user: 'eve' }, 'authentication failed: check `user` and `password`'],
    [{ password: '' }, 'Redis requires a password: set `password`'],
    [{ key: 'other' }, '"other" is a string, not a list: set `key` to another name, or change `format`'],
    [
      { address: '127.0.0.1:1' },
      'cannot connect to 127.0.0.1:1: connection refused: start the service or correct its address',
    ],
  ];
  for (const [change, sentence] of wrong)
    await expect(testConnection('redis', { ...settings, ...change })).rejects.toThrow(new Error(sentence));
});

describeEventTarget('redis', () => Promise.resolve(server));
