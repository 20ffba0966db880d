// @module-tag long
/** A join orders the revocations of a returning site by their times, which come from different clocks. */
import { expect, it } from 'vitest';

import { Member, skewClocks, skipArgon2 } from '../../support/models/sites/member.js';
import { pendingWork } from '../../support/models/sites/progress.js';
import { keyOf, WAIT } from '../../support/sites/site.js';

it('refuses a join while different clocks leave the order of a revocation unknown', async () => {
  skewClocks();
  skipArgon2();
  await using a = await Member.start('a');
  await using b = await Member.start('b');
  await using c = await Member.start('c');
  const [anna, bert] = [keyOf('anna'), keyOf('bert')];
  for (const user of [anna, bert, keyOf('cleo')]) await a.putUser(user);
  await a.iam.groups.add('team', ['anna']);
  await a.iam.policies.attach(['readwrite'], { group: 'team' });
  await a.join([b, c]);
  await expect.poll(() => pendingWork([a, b, c]), WAIT).toEqual([]);
  await a.sites.removeSites(['b'], false);
  // The site with the fast clock is not the one with which the join compares.
  c.skewMs = 600_000;
  await c.iam.groups.add('team', ['bert']);
  await expect.poll(() => a.accepts(bert), WAIT).toBe(true);
  await b.iam.groups.remove('team', ['anna']);
  await b.iam.users.setStatus('cleo', 'disabled');

  // A repeated revocation can renew another identity on the members, so the certain ones are listed too.
  const listed = /differ by about 60\d seconds(?=.*user anna leaves group team)(?=.*user cleo is disabled)/;
  await expect(a.join([c, b], true)).rejects.toThrow(listed);
  expect([await a.accepts(anna), await b.accepts(anna)]).toEqual([true, false]);

  c.skewMs = 0;
  await a.iam.groups.remove('team', ['anna']);
  await a.join([c, b], true);
  await expect.poll(() => b.accepts(bert), WAIT).toBe(true);
  for (const site of [a, b, c]) await expect.poll(() => site.accepts(anna), WAIT).toBe(false);
});

it('refuses the removal of a user by a site with a fast clock, if the members may have created the user since', async () => {
  skewClocks();
  skipArgon2();
  await using a = await Member.start('a');
  await using b = await Member.start('b');
  const anna = keyOf('anna');
  await a.putUser(anna);
  await a.join([b]);
  await expect.poll(() => pendingWork([a, b]), WAIT).toEqual([]);
  await a.sites.removeSites(['b'], false);
  b.skewMs = 120_000;
  for (const site of [b, a]) await site.iam.users.remove('anna');
  await a.putUser(anna);
  await a.iam.policies.attach(['readwrite'], { user: 'anna' });

  await expect(a.join([b], true)).rejects.toThrow(/differ by about 12\d seconds.*user anna is removed/);
  expect(await a.accepts(anna)).toBe(true);

  // The operator waits, and changes the user again.
  [a.skewMs, b.skewMs] = [300_000, 420_000];
  await a.putUser(anna);
  await a.join([b], true);
  for (const site of [a, b]) await expect.poll(() => site.accepts(anna), WAIT).toBe(true);
});

it('joins a site with a slow clock if the order of its revocations is certain', async () => {
  skewClocks();
  skipArgon2();
  await using a = await Member.start('a');
  await using b = await Member.start('b');
  const [anna, bert] = [keyOf('anna'), keyOf('bert')];
  a.skewMs = b.skewMs = -600_000;
  for (const user of [anna, bert]) await a.putUser(user);
  await a.iam.groups.add('team', ['anna', 'bert']);
  await a.iam.policies.attach(['readwrite'], { group: 'team' });
  await a.iam.users.setStatus('bert', 'disabled');
  await a.join([b]);
  await expect.poll(() => pendingWork([a, b]), WAIT).toEqual([]);
  // Both sites know of this removal, although it is only a moment before the members' time of the user.
  await a.putUser(keyOf('cleo'));
  await a.iam.users.remove('cleo');
  await a.putUser(keyOf('cleo'));
  await expect.poll(() => pendingWork([a, b]), WAIT).toEqual([]);
  await a.sites.removeSites(['b'], false);
  [a.skewMs, b.skewMs] = [0, -60_000];
  await b.putUser({ accessKey: 'cleo', secretKey: 'another-secret' });
  await a.iam.users.setStatus('bert', 'enabled');
  await b.iam.users.setStatus('anna', 'disabled');

  await a.join([b], true);
  for (const site of [a, b])
    await expect.poll(() => Promise.all([site.accepts(anna), site.accepts(bert)]), WAIT).toEqual([false, true]);
});
