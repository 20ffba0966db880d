/** With several MinIO sites, an access key that mts has missed may have been revoked on one of them. */
import { describe, expect, it } from 'vitest';

import { entriesIn, ENTRIES } from '../support/models/sites/collections.js';
import { Member, shortenTimers } from '../support/models/sites/member.js';
import { Site } from '../support/servers/replication-site.js';
import { delivered, FROM_MINIO, IDENTITY_CALLS, keyPolicy, rotated } from '../support/sites/concurrent-revocations.js';
import { keyOf, setPolicy, WAIT } from '../support/sites/site.js';
import { RELEASES } from './releases.js';
import { MINIO } from './servers.js';

const [X, Y] = ENTRIES as [string, string, string];
const POLL = { ...WAIT, interval: 1000 };
const CHANGES = /peer\/iam-item/;

describe('access keys that two MinIO sites have and mts lacks', () => {
  const NAMES = ['kept', 'limited', 'disabled', 'removed', 'rotated'];
  const accepted = async (site: Member): Promise<string[]> => {
    const works = await Promise.all(NAMES.map((name) => site.accepts(keyOf(name))));
    return NAMES.filter((_, index) => works[index]);
  };

  /** mts misses the keys. It also does at a join, if MinIO's first synchronization stops at a key that a site has. */
  async function missKeys(
    old: Member,
    other: Member,
    next: Member,
    expiration?: Date,
    more: readonly Member[] = [],
  ): Promise<void> {
    await next.join([old, other, ...more]);
    await next.putUser(keyOf('ada'));
    await setPolicy(next.s3, 'ada', 'readwrite');
    await delivered(next);
    for (const site of [old, other]) site.gateway.refuses = /export-iam/;
    for (const site of [next, ...more]) site.gateway.discards = CHANGES;
    for (const name of NAMES) await old.addKey('ada', keyOf(name));
    await old.editKey('limited', { ...keyPolicy(Y), newExpiration: expiration });
    await old.editKey('disabled', { newStatus: 'off' });
    for (const site of [next, ...more]) site.gateway.discards = undefined;
    expect(await accepted(next)).toEqual([]);
  }

  /** MinIO chooses the site and the moment of a repair, so the tests send what an outdated site would. */
  async function sendRepair(site: Member, { siteKey }: Member, item: object): Promise<void> {
    const asPeer = new Site({ url: site.address.url, ...siteKey });
    const body = Buffer.from(JSON.stringify(item));
    await asPeer.admin('PUT', 'site-replication/peer/iam-item', {}, body).finally(() => asPeer.close());
  }

  it.each(RELEASES)('arrive with their limits, and keep later revocations, on MinIO $date', async ({ program }) => {
    shortenTimers();
    await using old = await Member.start('old', { program });
    await using other = await Member.start('other', { program });
    await using next = await Member.start('new');
    const expiration = new Date((Math.floor(Date.now() / 1000) + 30 * 86_400) * 1000);
    await missKeys(old, other, next, expiration);
    for (const site of [old, other]) site.gateway.refuses = undefined;
    const stateOf = async (name: string): Promise<object> => {
      const { accountStatus, impliedPolicy, policy, expiration: end } = await next.iam.accessKeys.serviceAccount(name);
      return { accountStatus, policy: impliedPolicy ? undefined : entriesIn(policy), endMs: Date.parse(end ?? '') };
    };
    // Each of these calls derives a key, so they start only when there is something to read.
    await expect.poll(() => accepted(next), POLL).toContain('kept');
    await expect
      .poll(() => Promise.all(NAMES.map(stateOf)), POLL)
      .toMatchObject([
        { accountStatus: 'on', policy: undefined },
        { accountStatus: 'on', policy: [Y], endMs: expiration.getTime() },
        { accountStatus: 'off' },
        {},
        {},
      ]);

    other.gateway.discards = { test: (request) => CHANGES.test(request) && FROM_MINIO.test(request) };
    await old.admin('DELETE', 'delete-service-account', { accessKey: 'removed' });
    await old.editKey('rotated', { newSecretKey: rotated('rotated').secretKey });
    for (const site of [next, other, old]) {
      await expect.poll(() => site.accepts(rotated('rotated')), POLL).toBe(true);
      await expect.poll(() => accepted(site), POLL).not.toContain('removed');
    }
  });

  it('are not restored by a site that has missed their revocation', async () => {
    shortenTimers();
    await using old = await Member.start('old', { program: MINIO });
    await using other = await Member.start('other', { program: MINIO });
    await using next = await Member.start('new');
    await missKeys(old, other, next);

    other.gateway.refuses = IDENTITY_CALLS;
    await old.admin('DELETE', 'delete-service-account', { accessKey: 'removed' });
    const rotate = (): Promise<void> => old.editKey('rotated', { newSecretKey: rotated('rotated').secretKey });
    await rotate();
    for (const site of [old, next])
      for (const name of ['removed', 'rotated']) {
        const crSvcAccCreate = { ...keyOf(name), parent: 'ada', status: 'on' };
        const item = { type: 'service-account', serviceAccountChange: { crSvcAccCreate } };
        await sendRepair(site, next, item).catch(() => undefined);
      }
    expect(await accepted(next)).not.toContain('removed');
    expect(await accepted(next)).not.toContain('rotated');

    const warnings: string[] = [];
    next.onWarning = (text) => warnings.push(text);
    for (const site of [other, old]) site.gateway.refuses = undefined;
    await expect.poll(() => accepted(next), POLL).toContain('kept');
    for (const site of [old, other, next]) await expect.poll(() => accepted(site), POLL).not.toContain('removed');
    await expect.poll(() => warnings.join(), POLL).toMatch(/rotated differs between the MinIO sites/);
    for (const site of [old, next]) expect(await accepted(site)).not.toContain('rotated');

    // MinIO sends nothing to a peer until it has found it online again.
    await expect.poll(() => rotate().then(() => other.accepts(rotated('rotated'))), POLL).toBe(true);
    await expect.poll(() => next.accepts(rotated('rotated')), POLL).toBe(true);
  });

  it('are copied while one site is offline, which gets their revocations when it returns', async () => {
    shortenTimers();
    await using old = await Member.start('old', { program: MINIO });
    await using other = await Member.start('other', { program: MINIO });
    await using next = await Member.start('new');
    await missKeys(old, other, next);
    await next.putUser(keyOf('bob'));
    await setPolicy(next.s3, 'bob', 'readwrite');
    await delivered(next);

    // Only the site that goes offline knows the current secret key of one key.
    for (const site of [old, next]) site.gateway.discards = CHANGES;
    await old.addKey('ada', keyOf('suspended'));
    await old.addKey('bob', keyOf('orphaned'));
    await other.editKey('kept', { newSecretKey: rotated('kept').secretKey });
    for (const site of [old, next]) site.gateway.discards = undefined;
    await other.stop();
    old.gateway.refuses = undefined;
    await expect.poll(() => accepted(next), POLL).toEqual(['kept', 'removed', 'rotated']);
    for (const name of ['suspended', 'orphaned']) await expect.poll(() => next.accepts(keyOf(name)), POLL).toBe(true);

    await old.editKey('suspended', { newStatus: 'off' });
    await old.admin('DELETE', 'delete-service-account', { accessKey: 'removed' });
    await old.editKey('rotated', { newSecretKey: rotated('rotated').secretKey });
    await old.admin('DELETE', 'remove-user', { accessKey: 'bob' });
    await old.putUser(rotated('bob'));
    await setPolicy(old.s3, 'bob', 'readwrite');
    other.gateway.refuses = undefined;
    await other.start();

    const keys = [...NAMES, 'suspended', 'orphaned'].map(keyOf);
    const stateOf = (site: Member): Promise<boolean[]> =>
      Promise.all([...keys, rotated('rotated')].map((key) => site.accepts(key)));
    for (const site of [other, next, old])
      await expect.poll(() => stateOf(site), POLL).toEqual([...keys.map(() => false), true]);
  });

  it('are disabled, like such users, if a site that was offline during the copy has revoked them', async () => {
    shortenTimers();
    await using old = await Member.start('old', { program: MINIO });
    await using other = await Member.start('other', { program: MINIO });
    await using next = await Member.start('new');
    await missKeys(old, other, next);
    next.gateway.discards = CHANGES;
    await old.addKey('ada', keyOf('edited'));
    const users = ['bob', 'cleo', 'dora', 'erin'];
    for (const name of users) await old.putUser(keyOf(name));
    // MinIO dates a user by its attachment, so it accepts every dated change of a user who has none.
    const attached = ['bob', 'cleo'];
    for (const name of attached) await setPolicy(old.s3, name, 'readwrite');
    await other.stop();
    for (const accessKey of ['removed', 'edited']) await old.admin('DELETE', 'delete-service-account', { accessKey });
    await old.admin('DELETE', 'remove-user', { accessKey: 'bob' });
    for (const name of ['dora', 'erin']) await old.putUser(rotated(name));
    await old.stop();
    for (const site of [old, other]) site.gateway.refuses = undefined;
    next.gateway.discards = undefined;
    await other.start();

    for (const accessKey of users) {
      const iamUser = { accessKey, userReq: { secretKey: keyOf(accessKey).secretKey, status: 'enabled' } };
      await sendRepair(next, next, { type: 'iam-user', iamUser });
    }
    for (const name of attached) await setPolicy(next.s3, name, 'readwrite');
    const keys = ['removed', 'edited', 'bob', 'kept', 'cleo'].map(keyOf);
    const stateOf = (site: Member): Promise<boolean[]> => Promise.all(keys.map((key) => site.accepts(key)));
    await expect.poll(() => stateOf(next), POLL).not.toContain(false);
    await next.editKey('edited', { newDescription: 'not a grant' });
    await next.iam.users.setStatus('dora', 'enabled');
    await next.iam.users.setStatus('erin', 'disabled');
    await next.stop();
    await next.start();
    const warnings: string[] = [];
    next.onWarning = (text) => warnings.push(text);
    await old.start();
    for (const site of [next, other, old]) {
      await expect.poll(() => stateOf(site), POLL).toEqual([false, false, false, true, true]);
      await expect.poll(() => site.iam.users.info('dora'), POLL).toMatchObject({ status: 'disabled' });
    }

    await expect.poll(() => warnings.join(), POLL).toMatch(/erin has another secret key/);
    for (const name of ['dora', 'erin']) await next.iam.users.setStatus(name, 'enabled');
    for (const name of ['dora', 'erin']) await setPolicy(next.s3, name, 'readwrite');
    await next.putUser(rotated('dora'));
    await next.editKey('removed', { newStatus: 'on' });
    await delivered(next);
    const later = [keyOf('removed'), rotated('dora'), keyOf('dora'), keyOf('erin')];
    for (const site of [old, other, next])
      await expect
        .poll(() => Promise.all(later.map((key) => site.accepts(key))), POLL)
        .toEqual([true, true, false, false]);
  });

  it('are also disabled by a site that has got their copy from another mts site', async () => {
    shortenTimers();
    await using old = await Member.start('old', { program: MINIO });
    await using other = await Member.start('other', { program: MINIO });
    await using next = await Member.start('new');
    await using third = await Member.start('third');
    await missKeys(old, other, next, undefined, [third]);
    await Promise.all([third.stop(), other.stop()]);
    next.gateway.discards = CHANGES;
    await old.admin('DELETE', 'delete-service-account', { accessKey: 'removed' });
    await old.stop();
    next.gateway.discards = undefined;
    other.gateway.refuses = undefined;
    await other.start();
    await expect.poll(() => accepted(next), POLL).toContain('removed');
    other.gateway.refuses = /export-iam/;
    await third.start();
    await expect.poll(() => accepted(third), POLL).toEqual(['kept', 'removed', 'rotated']);
    await next.stop();
    await third.editKey('removed', { newDescription: 'not a grant' });
    await old.start();
    for (const site of [third, other, old]) await expect.poll(() => accepted(site), POLL).toEqual(['kept', 'rotated']);
  });

  it('lose on all sites what was revoked before mts could copy them', async () => {
    shortenTimers();
    await using old = await Member.start('old', { program: MINIO });
    await using other = await Member.start('other', { program: MINIO });
    await using next = await Member.start('new');
    await missKeys(old, other, next);
    await next.putUser(keyOf('bob'));
    await setPolicy(next.s3, 'bob', 'readwrite');
    await delivered(next);
    next.gateway.discards = CHANGES;
    await old.addKey('bob', keyOf('orphaned'));
    next.gateway.discards = undefined;

    await other.stop();
    await old.editKey('kept', keyPolicy(X));
    await old.admin('DELETE', 'remove-user', { accessKey: 'bob' });
    await old.putUser(rotated('bob'));
    await setPolicy(old.s3, 'bob', 'readwrite');
    next.gateway.discards = CHANGES;
    await old.addKey('bob', keyOf('successor'));
    next.gateway.discards = undefined;
    for (const site of [old, other]) site.gateway.refuses = undefined;
    await expect.poll(() => next.accepts(keyOf('successor')), POLL).toBe(true);
    await other.start();

    const stateOf = async (site: Member): Promise<object> => ({
      policy: entriesIn((await site.iam.accessKeys.serviceAccount('kept')).policy),
      accepted: await Promise.all([keyOf('orphaned'), rotated('bob')].map((key) => site.accepts(key))),
    });
    for (const site of [other, next, old])
      await expect.poll(() => stateOf(site), POLL).toEqual({ policy: [X], accepted: [false, true] });
    // The returning site lacks the new user's key, so that is disabled, but not removed with the former user's keys.
    await expect
      .poll(() => next.iam.accessKeys.serviceAccount('successor'), POLL)
      .toMatchObject({ accountStatus: 'off' });
    await next.editKey('successor', { newStatus: 'on' });
    for (const site of [next, old, other]) await expect.poll(() => site.accepts(keyOf('successor')), POLL).toBe(true);
  });
});
