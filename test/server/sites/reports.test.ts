/** What the reports of a site say while a third one is offline. */
import { expect, it } from 'vitest';

import type { SitesStatus } from '../../../src/shared/client/replication/index.js';
import { sitesStatusText } from '../../../src/cli/views/replication/sites.js';
import { Member, shortenTimers, skewClocks } from '../../support/models/sites/member.js';
import { WAIT } from '../../support/sites/site.js';

it(
  'the replication lag of a forwarded deletion counts from its arrival at this site, and versions that were only compared do not count as replicated',
  { tags: ['soak', 'long'] },
  async () => {
    skewClocks();
    shortenTimers();
    await using a = await Member.start('a');
    await using b = await Member.start('b');
    await using c = await Member.start('c');
    a.skewMs = -600_000;
    await a.s3.createBucket('docs');
    for (const key of ['deleted', 'kept']) await a.put('docs', key);
    a.skewMs = 0;
    await a.join([b, c]);
    for (const site of [b, c]) await expect.poll(() => site.keys('docs'), WAIT).toHaveLength(2);
    for (const site of [a, b]) await expect.poll(() => site.isDrained('docs'), WAIT).toBe(true);
    // Nothing would be attempted for a site that is known to be offline.
    c.gateway.refuses = /^DELETE \/docs\//;
    await a.s3.delete('docs', 'deleted', { versionId: 'null' });
    const backlog = async () => (await b.targets('docs')).find(({ endpoint }) => endpoint === c.gateway.url)!;
    await expect.poll(backlog, WAIT).toMatchObject({ failing: { count: 1 } });
    expect((await backlog()).backlog.oldestAgeSeconds).toBeLessThan(600);

    await c.stop();
    // The removal makes the remaining sites compare all versions.
    const sent = async () => (await a.targets('docs')).find(({ endpoint }) => endpoint === b.gateway.url)!.replicated;
    const before = await sent();
    await a.sites.removeSites(['c'], false);
    await expect.poll(async () => (await a.sites.sitesStatus({})).mts?.waits, WAIT).toEqual([]);
    expect(await sent()).toEqual(before);
  },
);

it('omits the differences that MinIO reports only because a site is offline', () => {
  const status = {
    Enabled: true,
    Sites: { 1: { name: 'old' }, 2: { name: 'new' }, 3: { name: 'third' } },
    StatsSummary: { '': {}, 1: {}, 2: {} },
    MaxBuckets: 2,
    BucketStats: {
      same: { 1: { HasBucket: true, TagMismatch: true }, 2: { HasBucket: true, TagMismatch: true } },
      late: { 1: { HasBucket: true }, 2: {} },
    },
  } as unknown as SitesStatus;
  expect(sitesStatusText(status, { buckets: 'true' }).split('\n').slice(1)).toEqual([
    'Buckets: 2, not compared with third',
    '  late: missing on new',
  ]);
});
