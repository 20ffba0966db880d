// @module-tag long
/** A site that has missed the removal of a user still issues credentials to that user, which must not serve a successor. */
import { expect, it } from 'vitest';

import { Member, shortenTimers, skipArgon2 } from '../../support/models/sites/member.js';
import { pendingWork } from '../../support/models/sites/progress.js';
import { assumeRole, keyOf, WAIT } from '../../support/sites/site.js';

it.each(['an outage', 'a restore'])(
  'temporary credentials that a site issued to a user whose removal it had missed because of %s do not work for a new user of the same name',
  async (cause) => {
    shortenTimers();
    skipArgon2();
    await using site = await Member.start('site');
    await using peer = await Member.start('peer');
    const settled = (): Promise<void> => expect.poll(() => pendingWork([site, peer]), WAIT).toEqual([]);
    await peer.join([site]);
    await site.putUser(keyOf('ada'));
    await settled();
    if (cause === 'a restore') await site.backUp();
    else site.gateway.isCut = peer.gateway.isCut = true;
    await peer.iam.users.remove('ada');
    // Even the secret key is the same.
    await peer.putUser(keyOf('ada'));
    await peer.iam.policies.attach(['readwrite'], { user: 'ada' });
    if (cause === 'a restore') {
      await settled();
      site.gateway.isCut = peer.gateway.isCut = true;
      await site.restore();
    }

    const former = await assumeRole(site.address.url, keyOf('ada'));
    site.gateway.isCut = peer.gateway.isCut = false;
    await settled();

    const keys = [former, await assumeRole(site.address.url, keyOf('ada'))];
    await settled();
    for (const one of [site, peer])
      expect(await Promise.all(keys.map((key) => one.accepts(key))), one.name).toEqual([false, true]);
  },
);
