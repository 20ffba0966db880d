/** Differences between the objects of mts and MinIO that need an administrator. */
import { expect, it } from 'vitest';

import { Admin } from '../../src/shared/client/admin/admin.js';
import { tagsOfHead } from '../../src/shared/client/index.js';
import { updateVersion } from '../../src/shared/client/versions/update-version.js';
import { runMts } from '../support/clients/mts.js';
import { Member, shortenTimers } from '../support/models/sites/member.js';
import { BUCKET, TestSite, WAIT } from '../support/sites/site.js';
import { RELEASES } from './releases.js';
import { MINIO } from './servers.js';

it('the site status names the bucket quota that makes MinIO refuse a replicated deletion, until the quota is raised', async () => {
  shortenTimers();
  await using old = await Member.start('old', { program: MINIO });
  await using next = await Member.start('new');
  await old.s3.createBucket('full');
  await old.put('full', 'large', 'x'.repeat(2000));
  await old.s3.setVersioning('full', 'Enabled');
  await old.put('full', 'hidden', '');
  await old.s3.setVersioning('full', 'Suspended');
  await old.mark('full', 'hidden');
  await new Admin(old.s3).setQuota('full', 1000);
  await old.join([next]);
  await expect.poll(() => old.versions('full').then(() => next.versions('full')), WAIT).toHaveLength(3);
  // MinIO enforces a quota once its scanner has measured the bucket.
  await expect.poll(() => old.put('full', 'probe', '').catch(String), { ...WAIT, interval: 1000 }).toMatch(/quota/i);
  await next.s3.delete('full', 'hidden', { versionId: 'null' });
  const waits = async () => (await next.sites.sitesStatus({})).mts?.waits?.join();
  await expect.poll(waits, WAIT).toMatch(/site old has not accepted 1 change.*full\/hidden.*mts quota set/);
  await new Admin(old.s3).setQuota('full', 1e9);
  await expect.poll(waits, WAIT).toBe('');
  expect(await old.keys('full')).toContain('hidden');
});

it.each(RELEASES)(
  'replicate verify --repair copies a removal of tags from MinIO $date to mts, and never restores the old tags on MinIO',
  { tags: ['soak'] },
  async ({ program }) => {
    await using old = await TestSite.start('old', { program });
    await using next = await TestSite.start('new');
    await old.join(next);
    await next.s3.createBucket(BUCKET);
    const [bucket, key] = [BUCKET, 'a[1]'];
    const { versionId = '' } = await next.s3.put(bucket, key, Buffer.from('a'));
    const sent = ({ s3 }: TestSite): Promise<void> =>
      expect
        .poll(async () => (await s3.head(bucket, key)).headers['x-amz-replication-status'], WAIT)
        .toMatch(/COMPLETED|REPLICA/);
    const tagsAfterRepair = async (...route: string[]): Promise<string[]> => {
      await runMts(['replicate', 'verify', '--repair', ...route], { ...old.alias, ...next.alias });
      return Promise.all([old, next].map(async ({ s3 }) => tagsOfHead(s3, bucket, await s3.head(bucket, key))));
    };
    await sent(next);
    await updateVersion({ s3: next.s3, bucket, key, versionId, signal: new AbortController().signal }, { tags: 'a=1' });
    await sent(next);
    await old.s3.request({ method: 'DELETE', bucket, key, query: { tagging: '', versionId } });
    await sent(old);
    // Early releases do not send the removal, so only a repair applies it on mts.
    expect((await tagsAfterRepair('new', 'old'))[0]).toBe('');
    expect(await tagsAfterRepair('old', 'new')).toEqual(['', '']);
  },
);
