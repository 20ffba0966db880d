/** A restored mts site must give MinIO nothing from its backup. */
import { expect, it } from 'vitest';

import { Member, shortenTimers } from '../support/models/sites/member.js';
import { pendingWork } from '../support/models/sites/progress.js';
import { keyOf, WAIT } from '../support/sites/site.js';
import { MINIO } from './servers.js';

it('a restored mts site sends MinIO no tags from the backup while the site that can detect the restore is offline', async () => {
  shortenTimers();
  await using old = await Member.start('old', { program: MINIO });
  await using other = await Member.start('other');
  await using restored = await Member.start('restored');
  const sites = [old, other, restored];
  const settled = (): Promise<void> => expect.poll(() => pendingWork(sites), { ...WAIT, interval: 1000 }).toEqual([]);
  await restored.makeBucket('docs');
  const versionId = await restored.put('docs', 'note');
  await restored.join([other, old]);
  await old.putUser(keyOf('ada'));
  await old.iam.policies.attach(['readwrite'], { user: 'ada' });
  await settled();

  for (const { gateway } of [old, other]) gateway.isCut = true;
  await restored.tag('docs', 'note', versionId, { state: 'old' });
  await restored.backUp();
  for (const { gateway } of sites) gateway.isCut = false;
  await settled();
  await other.iam.users.remove('ada');
  await other.tag('docs', 'note', versionId, { state: 'new' });
  await settled();

  await other.stop();
  await restored.restore();
  await restored.put('docs', 'new');
  await expect.poll(() => old.keys('docs'), WAIT).toContain('new');
  await expect.poll(() => restored.accepts(keyOf('ada')), WAIT).toBe(false);
  await expect.poll(async () => (await pendingWork([restored, old])).join(), WAIT).toContain('wait for site other');
  expect(await old.s3.tagsOf('docs', 'note')).toEqual({ state: 'new' });

  await other.start();
  await settled();
  for (const site of sites) {
    expect(await site.s3.tagsOf('docs', 'note'), site.name).toEqual({ state: 'new' });
    expect(await site.accepts(keyOf('ada')), site.name).toBe(false);
  }
});

it('a site that is restored from a backup that lists only MinIO as a peer starts to replicate with a site that joined after the backup', async () => {
  shortenTimers();
  await using old = await Member.start('old', { program: MINIO });
  await using restored = await Member.start('restored');
  await using later = await Member.start('later');
  const sites = [old, restored, later];
  const settled = (members = sites): Promise<void> => expect.poll(() => pendingWork(members), WAIT).toEqual([]);
  await restored.join([old]);
  await restored.s3.createBucket('docs');
  await restored.putUser(keyOf('ada'));
  await restored.iam.policies.attach(['readwrite'], { user: 'ada' });
  const deleted = await restored.put('docs', 'deleted');
  await settled([old, restored]);
  await restored.backUp();
  await restored.join([old, later]);
  await settled();
  await later.s3.delete('docs', 'deleted', { versionId: deleted });
  await later.iam.users.remove('ada');
  await later.put('docs', 'missed');
  await settled();

  await later.stop();
  await restored.restore();
  await restored.put('docs', 'new');
  await expect.poll(async () => (await pendingWork([old, restored])).join(), WAIT).toContain('lists site later');
  await later.start();
  await settled();

  for (const site of sites) {
    await expect.poll(() => site.keys('docs'), { ...WAIT, message: site.name }).toEqual(['missed', 'new']);
    await expect.poll(() => site.accepts(keyOf('ada')), { ...WAIT, message: site.name }).toBe(false);
  }
  expect(await restored.quarantined()).toEqual([`docs/deleted ${deleted}`]);
});

it('a site that is restored from a backup does not add a removed site to its site list, although MinIO still lists that site', async () => {
  shortenTimers();
  await using old = await Member.start('old', { program: MINIO });
  await using restored = await Member.start('restored');
  await using later = await Member.start('later');
  await using removed = await Member.start('removed');
  const names = async (): Promise<string[] | undefined> =>
    (await restored.sites.sites()).sites?.map(({ name }) => name);
  await restored.join([old]);
  await restored.backUp();
  await restored.join([old, later, removed]);
  await expect.poll(() => pendingWork([old, restored, later, removed]), WAIT).toEqual([]);
  for (const { gateway } of [old, removed]) gateway.refuses = /^PUT \S*peer\/remove/;
  await later.sites.removeSites(['removed'], false);
  await later.stop();

  await restored.restore();
  const { deploymentID } = (await restored.sites.sites()).sites!.find(({ name }) => name === 'restored')!;
  for (let round = 0; round < 3; round++)
    await removed.gateway.hold(new RegExp(`^GET \\S*metainfo[^]*${deploymentID}`)).then((release) => release());
  expect(await names()).toEqual(['old', 'restored']);

  await later.start();
  await expect.poll(names, WAIT).toEqual(['later', 'old', 'restored']);
});
