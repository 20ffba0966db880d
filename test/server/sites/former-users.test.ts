// @module-tag long
/** A site that has missed the removal of a user still issues credentials to that user, which must not serve a successor. */
import { expect, it } from 'vitest';

import { Member, shortenTimers, skipArgon2 } from '../../support/models/sites/member.js';
import { pendingWork } from '../../support/models/sites/progress.js';
import { rotated } from '../../support/sites/concurrent-revocations.js';
import { assumeRole, keyOf, WAIT } from '../../support/sites/site.js';

it.each(['an outage', 'a restore'])(
  'refuses the credentials that a site has issued to the former user of a name after %s',
  async (cause) => {
    shortenTimers();
    skipArgon2();
    await using site = await Member.start('site');
    await using peer = await Member.start('peer');
    const settled = (): Promise<void> => expect.poll(() => pendingWork([site, peer]), WAIT).toEqual([]);
    await site.join([peer]);
    await site.putUser(keyOf('ada'));
    await settled();
    if (cause === 'a restore') await site.backUp();
    else site.gateway.isCut = true;
    await peer.iam.users.remove('ada');
    await peer.putUser(rotated('ada'));
    await peer.iam.policies.attach(['readwrite'], { user: 'ada' });
    if (cause === 'a restore') {
      await settled();
      site.gateway.isCut = true;
      await site.restore();
    }

    await site.addKey('ada', keyOf('former'));
    const issued = [keyOf('former'), await assumeRole(site.address.url, keyOf('ada'))];
    for (const key of issued) expect.soft(await peer.accepts(key), key.accessKey).toBe(false);
    site.gateway.isCut = false;
    await settled();

    await site.addKey('ada', keyOf('current'));
    const keys = [...issued, keyOf('current'), await assumeRole(site.address.url, rotated('ada'))];
    await settled();
    for (const one of [site, peer])
      expect(await Promise.all(keys.map((key) => one.accepts(key))), one.name).toEqual([false, false, true, true]);
  },
);

it("keeps the new user's key and policy when an outdated site has edited those of the former user", async () => {
  shortenTimers();
  skipArgon2();
  await using site = await Member.start('site');
  await using peer = await Member.start('peer');
  const settled = (): Promise<void> => expect.poll(() => pendingWork([site, peer]), WAIT).toEqual([]);
  await site.join([peer]);
  await site.putUser(keyOf('ada'));
  await site.addKey('ada', keyOf('key'));
  await settled();
  site.gateway.isCut = peer.gateway.isCut = true;
  await peer.iam.users.remove('ada');
  await peer.putUser(rotated('ada'));
  await peer.iam.policies.attach(['readwrite'], { user: 'ada' });
  await peer.addKey('ada', rotated('key'));
  await site.iam.accessKeys.edit('key', { newDescription: 'edited' });
  await site.iam.policies.attach(['diagnostics'], { user: 'ada' });

  site.gateway.isCut = false;
  await expect.poll(async () => (await pendingWork([peer, site])).join(), WAIT).not.toMatch(/peer has changes/);
  peer.gateway.isCut = false;
  await settled();
  const keys = [keyOf('ada'), keyOf('key'), rotated('ada'), rotated('key')];
  for (const one of [site, peer])
    expect(await Promise.all(keys.map((key) => one.accepts(key))), one.name).toEqual([false, false, true, true]);
});
