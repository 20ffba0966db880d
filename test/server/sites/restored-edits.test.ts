// @module-tag long
/** A site cannot know that it runs on a backup while its peers are unreachable, so it accepts edits of outdated identities. */
import { expect, it } from 'vitest';

import { entriesIn, ENTRIES, policyOf } from '../../support/models/sites/collections.js';
import { Member, shortenTimers, skipArgon2 } from '../../support/models/sites/member.js';
import { pendingWork } from '../../support/models/sites/progress.js';
import { keyOf, WAIT } from '../../support/sites/site.js';

const keyPolicy = (entries: readonly string[]): object => ({ newPolicy: JSON.parse(policyOf(entries)) as unknown });

it.each([
  { first: 'restored site', starts: 1 },
  { first: 'peer', starts: 1 },
  { first: 'peer', starts: 2 },
])(
  'keeps both an edit on a restored site and the revocations since its backup (the $first connects first, starts: $starts)',
  async ({ first, starts }) => {
    shortenTimers();
    skipArgon2();
    await using site = await Member.start('site');
    await using peer = await Member.start('peer');
    const settled = (): Promise<void> => expect.poll(() => pendingWork([site, peer]), WAIT).toEqual([]);
    await site.join([peer]);
    for (const name of ['ada', 'bob', 'cleo', 'dora']) await site.putUser(keyOf(name));
    for (const group of ['team', 'gone']) await site.iam.groups.add(group, ['ada', 'bob']);
    await site.iam.policies.attach(['readwrite'], { user: 'ada' });
    await site.addKey('ada', keyOf('key'));
    await site.iam.accessKeys.edit('key', keyPolicy(ENTRIES));
    await settled();
    peer.gateway.isCut = true;
    await site.iam.groups.add('team', ['cleo']);
    await site.backUp();
    peer.gateway.isCut = false;
    await settled();
    await peer.iam.groups.remove('team', ['bob', 'cleo']);
    for (const members of [['ada', 'bob'], []]) await peer.iam.groups.remove('gone', members);
    await peer.iam.policies.detach(['readwrite'], { user: 'ada' });
    await peer.iam.accessKeys.edit('key', { ...keyPolicy(ENTRIES.slice(0, 1)), newStatus: 'off' });
    await settled();

    site.gateway.isCut = peer.gateway.isCut = true;
    await site.restore();
    for (const group of ['team', 'gone']) await site.iam.groups.add(group, ['dora']);
    await site.iam.policies.attach(['diagnostics'], { user: 'ada' });
    await site.iam.accessKeys.edit('key', { newDescription: 'edited' });
    if (starts === 2) {
      await site.stop();
      await site.start();
    }
    if (first === 'peer') {
      peer.gateway.refuses = /peer\/iam-item/;
      site.gateway.isCut = peer.gateway.isCut = false;
      await expect.poll(() => pendingWork([peer, site]), WAIT).toEqual([expect.stringMatching(/^site has changes/)]);
      peer.gateway.refuses = undefined;
    } else {
      site.gateway.refuses = /peer\/checkpoint/;
      site.gateway.isCut = peer.gateway.isCut = false;
      await expect.poll(async () => (await pendingWork([peer, site])).join(), WAIT).not.toMatch(/site has changes/);
      site.gateway.refuses = undefined;
    }
    await settled();

    for (const one of [site, peer]) {
      const { policy, accountStatus, description } = await one.iam.accessKeys.serviceAccount('key');
      const user = JSON.parse(await one.admin('GET', 'user-info', { accessKey: 'ada' })) as { policyName: string };
      const members = await Promise.all(
        ['team', 'gone'].map(async (name) => (await one.iam.groups.info(name)).members),
      );
      expect(
        { members, attached: user.policyName, key: [accountStatus, entriesIn(policy), description] },
        one.name,
      ).toEqual({
        members: [['ada', 'dora'], ['dora']],
        attached: 'diagnostics',
        key: ['off', ENTRIES.slice(0, 1), 'edited'],
      });
    }
  },
);
