import { expect, it, onTestFinished, vi } from 'vitest';

import { runMts } from '../support/clients/mts.js';
import { publicPolicy } from '../support/models/sites/documents.js';
import { Member, shortenTimers } from '../support/models/sites/member.js';
import { pendingWork } from '../support/models/sites/progress.js';
import { Site } from '../support/servers/replication-site.js';
import { keyOf, WAIT } from '../support/sites/site.js';
import { MINIO } from './servers.js';

const REMOVED = 'Site old has removed the site far';

/** Joins the sites, and gives the ID of a version that all of them have. */
async function joinWithVersion(old: Member, near: Member, far: Member): Promise<string> {
  await far.join([old, near]);
  await far.s3.createBucket('docs');
  const versionId = await far.put('docs', 'kept');
  await expect.poll(() => pendingWork([old, near, far]), WAIT).toEqual([]);
  return versionId;
}

/** Removes a site on MinIO as mc does, while the other sites are stopped. */
async function removeDuringOutage(minio: Member, name: string, offline: readonly Member[]): Promise<void> {
  await Promise.all(offline.map((site) => site.stop()));
  await minio.sites.removeSites([name], false);
  await Promise.all(offline.map((site) => site.start()));
}

/** Deletes that version. The site has no primary that it may use, so it refuses a new user and a bucket policy. */
async function changeOn(site: Member, versionId: string): Promise<void> {
  await site.s3.delete('docs', 'kept', { versionId });
  await expect(site.putUser(keyOf('anna'))).rejects.toMatchObject({ status: 503 });
  await expect(site.putDocument('docs', '', { policy: '' }, publicPolicy('docs'))).rejects.toMatchObject({
    status: 503,
  });
}

async function expectUnchanged(...sites: Member[]): Promise<void> {
  for (const site of sites) {
    const state = [await site.keys('docs'), await site.iam.users.list(), await site.setting('docs', 'policy')];
    expect(state).toEqual([['kept'], {}, '']);
  }
}

/** Waits until the site has tried to send both its versions and its other changes. */
async function expectRefusals(site: Member): Promise<void> {
  await expect.poll(async () => JSON.stringify(await site.targets('docs')), WAIT).toContain(REMOVED);
  await expect.poll(async () => JSON.stringify(await site.sites.sitesStatus({})), WAIT).toContain(REMOVED);
}

/** Matches the requests of one mts site. */
async function requestsOf(site: Member): Promise<RegExp> {
  const { deploymentID } = (await site.sites.sites()).sites!.find(({ name }) => name === site.name)!;
  return new RegExp(`x-mts-sender: ${deploymentID}/`);
}

it('mts removes an offline site only if the primary is reachable or is removed together with that site', async () => {
  await using old = await Member.start('old', { program: MINIO });
  await using near = await Member.start('near');
  await using far = await Member.start('far');
  await near.join([old, far]);
  await expect.poll(() => pendingWork([old, near, far]), WAIT).toEqual([]);
  old.gateway.isCut = far.gateway.isCut = true;
  await near.stop().then(() => near.start());
  await expect(near.sites.removeSites(['far'], false)).rejects.toThrow('primary site old is unavailable');
  await expect(near.sites.removeSites(['far', 'near'], false)).rejects.toThrow(/are offline|is unavailable/);
  expect((await near.sites.sites()).sites).toHaveLength(3);
  expect((await near.sites.removeSites(['far', 'old'], false)).errorDetail).toContain('was not notified');
  expect((await near.sites.sites()).enabled).toBe(false);
});

it('an mts site accepts no deletions from a site that MinIO removed while both of them were offline', async () => {
  shortenTimers();
  await using old = await Member.start('old', { program: MINIO });
  await using near = await Member.start('near');
  await using far = await Member.start('far');
  await near.join([old, far]);
  await near.s3.createBucket('docs');
  const versionId = await far.put('docs', 'kept');
  await expect.poll(() => pendingWork([old, near, far]), WAIT).toEqual([]);
  await Promise.all([near.stop(), far.stop()]);
  const refused = await runMts(['admin', 'replicate', 'remove', 'old', 'far', '--force'], old.alias);
  expect(refused.stderr).toContain('The sites near and far are offline');
  expect((await old.sites.sites()).sites).toHaveLength(3);

  // mc makes this call without a check.
  await old.sites.removeSites(['far'], false);
  await far.start();
  await far.s3.delete('docs', 'kept', { versionId });
  await near.start();
  const errors = async (): Promise<string> =>
    JSON.stringify([await far.targets('docs'), await far.sites.sitesStatus({})]);
  await expect.poll(errors, WAIT).toContain('Site old has removed the site far');
  expect([await old.keys('docs'), await near.keys('docs')]).toEqual([['kept'], ['kept']]);
  for (const name of ['old', 'near'])
    await expect(far.sites.removeSites([name], false)).rejects.toThrow(/has removed (the site far|this site)/);
  await expect(near.sites.removeSites(['old'], false)).rejects.toThrow(REMOVED);
  expect((await near.sites.removeSites(['far'], false)).errorDetail).toBeUndefined();
  expect((await far.sites.sites()).enabled).toBe(false);
  await expect.poll(() => pendingWork([old, near]), WAIT).toEqual([]);
});

it('mts sends nothing to a second MinIO site that has missed the removal of the sender', async () => {
  shortenTimers();
  await using old = await Member.start('old', { program: MINIO });
  await using near = await Member.start('near', { program: MINIO });
  await using far = await Member.start('far');
  const versionId = await joinWithVersion(old, near, far);
  await Promise.all([near.stop(), far.stop()]);
  await old.sites.removeSites(['far'], false);
  await near.start();
  // The response of the site that knows of the removal is the last to arrive.
  old.gateway.delayMs = 3000;
  await far.start();
  await changeOn(far, versionId);
  await expectRefusals(far);
  old.gateway.delayMs = 0;
  await expectUnchanged(old, near);
  // MinIO's healing would copy the bucket policy from this listing.
  const peer = new Site({ url: far.address.url, ...far.siteKey });
  onTestFinished(() => peer.close());
  const plainPath = '/minio/admin/v3/site-replication/metainfo';
  const query = { buckets: 'true', 'peer-state': 'true' };
  await expect(peer.call({ method: 'GET', plainPath, query, headers: { 'user-agent': 'MinIO' } })).rejects.toThrow(
    REMOVED,
  );
  await expect(peer.s3.deleteBucket('docs', { force: true })).rejects.toThrow(REMOVED);

  await old.stop();
  await far.sites.removeSites([], true);
  expect((await near.sites.sites()).sites).toHaveLength(3);
  await expectUnchanged(near);
});

it.each(['near', 'far'])(
  'an mts site ("near") accepts no changes from a site ("far") that MinIO removed during a partition, even if only the site "%s" reaches MinIO again',
  async (name) => {
    shortenTimers();
    await using old = await Member.start('old', { program: MINIO });
    await using near = await Member.start('near');
    await using far = await Member.start('far');
    const versionId = await joinWithVersion(old, near, far);
    const unanswered = await requestsOf(name === 'near' ? far : near);
    const sharedId = await near.put('docs', 'shared');
    await expect.poll(() => pendingWork([old, near, far]), WAIT).toEqual([]);
    old.gateway.isCut = near.gateway.isCut = far.gateway.isCut = true;
    await old.sites.removeSites(['far'], false);
    await changeOn(far, versionId);
    await near.s3.delete('docs', 'shared', { versionId: sharedId });
    // A site waits longer than a second for MinIO only after an outage that it has noticed.
    for (const site of [near, far]) await site.sites.sitesStatus({});
    old.gateway.refuses = unanswered;
    old.gateway.delayMs = 3000;
    old.gateway.isCut = near.gateway.isCut = far.gateway.isCut = false;
    for (const site of [far, near]) await expectRefusals(site);
    expect(await far.keys('docs')).toEqual(['shared']);
    await expectUnchanged(near);

    await far.sites.removeSites([], true);
    const names = (await near.sites.sites()).sites?.map((site) => site.name);
    expect(names).toEqual(name === 'near' ? ['near', 'old'] : ['far', 'near', 'old']);
    await expectUnchanged(near);
  },
);

it('mts keeps MinIO as a member if a removed site, which cannot reach MinIO, tries to remove MinIO', async () => {
  shortenTimers();
  await using old = await Member.start('old', { program: MINIO });
  await using near = await Member.start('near');
  await using far = await Member.start('far');
  const versionId = await joinWithVersion(old, near, far);
  old.gateway.refuses = await requestsOf(far);
  await removeDuringOutage(old, 'far', [near, far]);
  await changeOn(far, versionId);
  expect((await far.sites.removeSites(['old'], false)).errorDetail).toContain('has removed the requesting site');
  await expectRefusals(far);
  await near.sites.removeSites(['far'], false);
  await expect.poll(() => pendingWork([old, near]), WAIT).toEqual([]);
  expect((await near.sites.sites()).sites?.map(({ name }) => name)).toEqual(['near', 'old']);
  await expectUnchanged(old, near);
});

it('mts keeps refusing changes from a removed site after the site list is edited, and after MinIO leaves', async () => {
  shortenTimers();
  await using old = await Member.start('old', { program: MINIO });
  await using near = await Member.start('near');
  await using far = await Member.start('far');
  const versionId = await joinWithVersion(old, near, far);
  await removeDuringOutage(old, 'far', [near, far]);
  await changeOn(far, versionId);
  // MinIO can deadlock if it changes its list of sites while a peer's healing lists its identities.
  old.gateway.refuses = /^GET \S*metainfo\?\S*(users|buckets)=true/;
  // An update gives the list of each site a later time.
  for (const [site, peer] of [
    [old, near],
    [far, near],
    [near, old],
  ] as const) {
    const { deploymentID, endpoint } = (await site.sites.sites()).sites!.find(({ name }) => name === peer.name)!;
    const edit = { deploymentID, sync: 'enable', ...(!site.isMts && { endpoint }) } as const;
    // MinIO takes a peer for offline until its next health check.
    await vi.waitFor(() => site.sites.editSite(edit, undefined), WAIT);
  }
  const status = async (site: Member): Promise<string> => JSON.stringify(await site.sites.sitesStatus({}));
  for (const site of [near, far]) expect(await status(site)).toContain(REMOVED);
  expect((await old.sites.removeSites(['old'], false)).errorDetail).toBeDefined();
  expect(await status(near)).toContain(REMOVED);
  await expectUnchanged(old, near);
});

it('mts sites replicate nothing to or from a MinIO site that removed itself from site replication while they were offline', async () => {
  shortenTimers();
  await using old = await Member.start('old', { program: MINIO });
  await using near = await Member.start('near');
  await using far = await Member.start('far');
  const versionId = await joinWithVersion(old, near, far);
  await removeDuringOutage(old, 'old', [near, far]);
  await changeOn(far, versionId);
  await expect.poll(() => near.keys('docs'), WAIT).toEqual([]);
  const removed = 'Site old has removed itself';
  await expect.poll(async () => JSON.stringify(await far.targets('docs')), WAIT).toContain(removed);
  const peer = new Site({ url: far.address.url, ...far.siteKey });
  onTestFinished(() => peer.close());
  await expect(peer.s3.deleteBucket('docs', { force: true })).rejects.toThrow(removed);
  expect((await near.sites.removeSites(['old'], false)).errorDetail).toBeUndefined();
  await expect.poll(() => pendingWork([near, far]), WAIT).toEqual([]);
  await expectUnchanged(old);
});

it('replicates objects between mts sites while MinIO does not respond', async () => {
  await using old = await Member.start('old', { program: MINIO });
  await using near = await Member.start('near');
  await using far = await Member.start('far');
  const versionId = await joinWithVersion(old, near, far);
  old.gateway.delayMs = 600_000;
  await far.stop().then(() => far.start());
  await changeOn(far, versionId);
  for (let index = 0; index < 200; index++) await far.put('docs', `log/${index}`);
  await expect.poll(() => near.keys('docs'), WAIT).toEqual(await far.keys('docs'));
});
