// @module-tag long
/** An account that is disabled or gets a new secret key on one site while a disconnected site changes it. */
import { expect, it } from 'vitest';

import { Member, shortenTimers } from '../../support/models/sites/member.js';
import { keyOf, setPolicy, WAIT, type Key } from '../../support/sites/site.js';

const rotated = (key: Key): Key => ({ ...key, secretKey: 'a-new-secret' });

it('keeps the disabled status and the new secret key of an account that a disconnected site changes later', async () => {
  shortenTimers();
  await using a = await Member.start('a');
  await using b = await Member.start('b');
  await a.join([b]);
  const [user, owner, key] = [keyOf('ada'), keyOf('bob'), keyOf('key')];
  const accepted = (...keys: Key[]): Promise<boolean[]> =>
    Promise.all([a, b].flatMap((site) => keys.map((one) => site.accepts(one))));
  for (const one of [user, owner]) {
    await a.putUser(one);
    await setPolicy(a.s3, one.accessKey, 'readwrite');
  }
  await a.addKey('bob', key);
  await expect.poll(() => accepted(user, key), WAIT).not.toContain(false);

  a.gateway.isCut = b.gateway.isCut = true;
  await a.iam.users.setStatus('ada', 'disabled');
  await a.editKey('key', { newStatus: 'off' });
  await b.putUser(rotated(user));
  await b.editKey('key', { newSecretKey: rotated(key).secretKey });
  // Identities are delivered in the order of their kinds, so this one shows that the user has arrived.
  await b.iam.groups.add('marker', ['bob']);
  a.gateway.isCut = b.gateway.isCut = false;
  await expect.poll(() => a.iam.groups.list(), WAIT).toContain('marker');
  expect(await a.accepts(rotated(user))).toBe(false);
  await expect.poll(() => accepted(user, key, rotated(user), rotated(key)), WAIT).not.toContain(true);

  // An administrator who repeats the command after the sites have agreed enables the account with its new secret key.
  const enable = async (): Promise<boolean[]> => {
    await b.iam.users.setStatus('ada', 'enabled');
    await b.editKey('key', { newStatus: 'on' });
    return accepted(rotated(user), rotated(key));
  };
  await expect.poll(enable, WAIT).not.toContain(false);
  expect(await accepted(user, key)).not.toContain(true);

  // The later changes carry the secret keys that the other site has replaced meanwhile.
  const newest = (one: Key): Key => ({ ...one, secretKey: 'the-newest-secret' });
  a.gateway.isCut = b.gateway.isCut = true;
  await a.putUser(newest(user));
  await a.editKey('key', { newSecretKey: newest(key).secretKey });
  await b.iam.users.setStatus('ada', 'disabled');
  await b.iam.users.setStatus('ada', 'enabled');
  await b.editKey('key', { newDescription: 'edited' });
  a.gateway.isCut = b.gateway.isCut = false;
  await expect.poll(async () => (await a.iam.accessKeys.serviceAccount('key')).description, WAIT).toBe('edited');
  await expect.poll(() => accepted(newest(user), newest(key)), WAIT).not.toContain(false);
  expect(await accepted(rotated(user), rotated(key))).not.toContain(true);

  // An administrator can still return to an earlier secret key.
  await b.putUser(user);
  await expect.poll(() => accepted(user), WAIT).not.toContain(false);
});
