/** What a site does with an enabled account while it has yet to deliver that account's disabled status. */
import { expect, it } from 'vitest';

import { FORWARDED } from '../../../../src/server/sites/outbox.js';
import { populated, receive, user } from './identities.js';

it.each([
  ['stays disabled if the sender lacks the status', 'p', undefined, 'a-secret-key', false],
  ['stays disabled if a third site lacks the status and the secret key is new', 'q', undefined, 'a-new-secret', false],
  ['is enabled if only a third site lacks the status', 'q', undefined, 'a-secret-key', true],
  ['is enabled if the status was only passed on', 'p', FORWARDED, 'a-new-secret', true],
  ['is enabled if all sites have the status', 'none', undefined, 'a-new-secret', true],
])('a disabled user %s', async (_, lacking, detail, secretKey, isEnabled) => {
  const site = await populated('mts', ['p', 'q']);
  await receive(site, user('bob', 'disabled'), 1500);
  site.entries.set(`${lacking} user/bob`, { atMs: 1500, detail });
  expect(await receive(site, user('bob', 'enabled', secretKey), 2000, { from: 'p' })).toBe('');
  expect((await site.context.changes.directory()).users.get('bob')).toMatchObject({ secretKey, isEnabled });
  for (const peer of ['p', 'q']) expect(site.queued.includes(`${peer} user/bob@2001`)).toBe(!isEnabled);
});
