/** Revocations on one site, while the other site is disconnected and changes another part of the same identity. */
import { expect, it } from 'vitest';

import { Member, shortenTimers } from '../support/models/sites/member.js';
import { delivered, revocationsSurvive } from '../support/sites/concurrent-revocations.js';
import { keyOf, setPolicy, WAIT } from '../support/sites/site.js';
import { RELEASES } from './releases.js';
import { MINIO } from './servers.js';

it.each([2, 3] as const)(
  'keeps the revocations of mts and of MinIO when the other changes the same identities later, with %i sites',
  (siteCount) => revocationsSurvive(MINIO, siteCount),
);

it.each(RELEASES)(
  'delivers a whole group that changes during a join, and limited keys, to MinIO $date',
  async ({ program }) => {
    shortenTimers();
    await using old = await Member.start('old', { program });
    await using next = await Member.start('new');
    const status = async (): Promise<string> => JSON.stringify((await next.sites.sitesStatus({})).mts);
    const users = ['ada', 'bob', 'cleo'];
    for (const name of users) await next.putUser(keyOf(name));
    await setPolicy(next.s3, 'ada', 'readwrite');
    for (const name of ['emptied', 'shortened']) await next.addKey('ada', keyOf(name));
    await next.iam.groups.add('crew', ['ada', 'bob']);

    // Without its users, MinIO gets the group but no members.
    old.gateway.refuses = /"type":"iam-user"/;
    await next.join([old]);
    await next.iam.groups.add('crew', ['cleo']);
    old.gateway.refuses = undefined;
    await expect.poll(status, WAIT).not.toMatch(/"pendingChanges":[1-9]/);
    for (const site of [old, next])
      expect(JSON.parse(await site.admin('GET', 'group', { group: 'crew' }))).toMatchObject({
        status: 'enabled',
        members: users,
      });

    const expiration = new Date(Date.now() + 10 * 86_400_000);
    await next.iam.accessKeys.create({ ...keyOf('expiring'), targetUser: 'ada', expiration });
    await next.editKey('shortened', { newExpiration: expiration });
    await delivered(next);
    for (const name of ['expiring', 'shortened']) expect(await old.accepts(keyOf(name)), name).toBe(true);

    expect(await old.accepts(keyOf('emptied'))).toBe(true);
    await next.editKey('emptied', { newPolicy: { Version: '2012-10-17', Statement: [] } });
    await expect.poll(async () => (await old.iam.accessKeys.serviceAccount('emptied')).policy, WAIT).toContain('Deny');

    // MinIO refuses an expiration that is less than 15 minutes away.
    old.gateway.refuses = /peer\/iam-item/;
    const refusedMs = Date.now() + 10_000;
    await next.editKey('shortened', { newExpiration: new Date(refusedMs + 15 * 60_000) });
    await expect.poll(() => Date.now() > refusedMs, WAIT).toBe(true);
    old.gateway.refuses = undefined;
    await expect.poll(status, WAIT).toContain('keeps its former expiration');
  },
);
