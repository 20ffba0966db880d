// @module-tag long
/** A site needs the time of a change even if it already has the value, because that time orders the next change. */
import { expect, it } from 'vitest';

import { publicPolicy, retentionOf } from '../../support/models/sites/documents.js';
import { Member, shortenTimers, skewClocks, skipArgon2 } from '../../support/models/sites/member.js';
import { pendingWork } from '../../support/models/sites/progress.js';
import { WAIT } from '../../support/sites/site.js';

const settled = (...sites: Member[]): Promise<void> => expect.poll(() => pendingWork(sites), WAIT).toEqual([]);

it('site replication keeps the changes that a site with a slow clock makes after it has joined again', async () => {
  skewClocks();
  shortenTimers();
  skipArgon2();
  await using a = await Member.start('a');
  await using b = await Member.start('b');
  a.skewMs = b.skewMs = -600_000;
  await a.makeBucket('vault', true);
  const versionId = await a.put('vault', 'note');
  await a.join([b]);
  await settled(a, b);
  [a.skewMs, b.skewMs] = [0, -300_000];
  const hold = (site: Member, status: string): Promise<void> =>
    site.putDocument(
      'vault',
      'note',
      { 'legal-hold': '', versionId },
      `<LegalHold><Status>${status}</Status></LegalHold>`,
    );
  await a.tag('vault', 'note', versionId, { state: 'old' });
  for (const status of ['ON', 'OFF']) await hold(a, status);
  await a.putDocument('vault', '', { policy: '' }, publicPolicy('vault'));
  await settled(a, b);
  await a.sites.removeSites(['b'], false);
  await a.putDocument('vault', '', { 'object-lock': '' }, retentionOf(10));
  await a.join([b], true);
  await settled(a, b);

  await b.tag('vault', 'note', versionId, { state: 'new' });
  await hold(b, 'ON');
  await b.call({ method: 'DELETE', bucket: 'vault', query: { policy: '' } });
  await b.putDocument('vault', '', { 'object-lock': '' }, retentionOf(20));
  const stateOf = async (site: Member): Promise<object> => ({
    tags: await site.s3.tagsOf('vault', 'note', versionId),
    hold: (await site.s3.head('vault', 'note')).headers['x-amz-object-lock-legal-hold'],
    policy: await site.setting('vault', 'policy'),
    days: /<Days>(\d+)/.exec(await site.setting('vault', 'object-lock'))?.[1],
  });
  const expected = { tags: { state: 'new' }, hold: 'ON', policy: '', days: '20' };
  await expect.poll(() => Promise.all([a, b].map(stateOf)), WAIT).toEqual([expected, expected]);
  await settled(a, b);
});

it('a bucket deletion reaches a site that was removed and added again, although that site had recreated the bucket in between with a clock that is ahead', async () => {
  skewClocks();
  shortenTimers();
  skipArgon2();
  await using a = await Member.start('a');
  await using b = await Member.start('b');
  await a.makeBucket('docs');
  await a.put('docs', 'note');
  await a.join([b]);
  await settled(a, b);
  await a.sites.removeSites(['b'], false);
  b.skewMs = 300_000;
  await b.s3.deleteBucket('docs', { force: true });
  await b.makeBucket('docs');
  await a.join([b], true);
  await settled(a, b);
  expect(await b.keys('docs')).toEqual(['note']);

  await a.s3.deleteBucket('docs', { force: true });
  await settled(a, b);
  for (const { s3, name } of [a, b]) expect(await s3.listBuckets(), name).toEqual([]);
});

it("tags that were changed and then changed back win over another site's earlier change", async () => {
  shortenTimers();
  skipArgon2();
  await using a = await Member.start('a');
  await using b = await Member.start('b');
  await using c = await Member.start('c');
  await a.makeBucket('docs');
  await a.join([b, c]);
  const versionId = await a.put('docs', 'note', 'text', { 'x-amz-tagging': 'state=kept' });
  await settled(a, b, c);
  a.gateway.isCut = b.gateway.isCut = true;
  c.gateway.refuses = /state=(earlier|other)/;
  await b.tag('docs', 'note', versionId, { state: 'earlier' });
  for (const state of ['other', 'kept']) await a.tag('docs', 'note', versionId, { state });
  const hasBacklog = async (site: Member): Promise<boolean> =>
    (await site.targets('docs')).some(({ endpoint, backlog }) => endpoint === c.gateway.url && backlog.count > 0);
  await expect.poll(() => hasBacklog(a), WAIT).toBe(false);
  c.gateway.refuses = undefined;
  await expect.poll(() => hasBacklog(b), WAIT).toBe(false);

  a.gateway.isCut = b.gateway.isCut = false;
  await settled(a, b, c);
  for (const { s3, name } of [a, b, c]) expect(await s3.tagsOf('docs', 'note'), name).toEqual({ state: 'kept' });
});
