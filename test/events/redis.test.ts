// @module-tag system
import { afterAll, beforeAll, expect, it } from 'vitest';

import { describeEventTarget, trial } from '../contracts/event-target.js';
import { describeKeptObjects } from '../contracts/kept-objects.js';
import { RedisServer } from './services/redis-server.js';

let server: RedisServer;
beforeAll(async () => {
  server = await RedisServer.start();
});
afterAll(() => server[Symbol.asyncDispose]());

describeKeptObjects(
  'redis',
  () => ({ ...server.settings, format: 'namespace', key: 'objects' }),
  () => server.objects('objects'),
);

it('says what is wrong with its settings', async () => {
  const { settings } = server;
  await server.ask((client) => client.set('other', 'text'));
  const wrong: readonly (readonly [change: Record<string, string>, sentence: string])[] = [
    [{ key: '' }, 'Redis wants `address` and `key`: set both'],
    [{ password: 'other' }, 'Redis does not take `user` and `password`: correct them'],
    [{ user: 'eve' }, 'Redis does not take `user` and `password`: correct them'],
    [{ password: '' }, 'Redis wants a password: set `password`'],
    [{ key: 'other' }, '"other" is a string there, not a list: set `key` to another one, or change `format`'],
    [
      { address: '127.0.0.1:1' },
      '127.0.0.1:1 cannot be reached: nothing listens there: start the service, or correct its address',
    ],
  ];
  for (const [change, sentence] of wrong)
    await expect(trial('redis', { ...settings, ...change })).rejects.toThrow(new Error(sentence));
});

describeEventTarget('redis', () => Promise.resolve(server));
