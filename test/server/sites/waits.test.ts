// @module-tag long
/** What a site does while it waits for a peer, and how it reports the wait. */
import { expect, it, onTestFinished, vi } from 'vitest';

import { SenderChecks } from '../../../src/server/sites/senders.js';
import { Admin } from '../../../src/shared/client/admin/admin.js';
import { runMts } from '../../support/clients/mts.js';
import { Site } from '../../support/servers/replication-site.js';
import { Member, shortenTimers } from '../../support/models/sites/member.js';
import { allowing, WAIT } from '../../support/sites/site.js';

it(
  'names what a catch-up waits for, and does not take an object that has yet to arrive for a missing one',
  { tags: ['soak'] },
  async () => {
    shortenTimers();
    await using a = await Member.start('a');
    await using b = await Member.start('b');
    await a.makeBucket('docs');
    await a.put('docs', 'late');
    b.gateway.refuses = /^(PUT|HEAD) \/docs\/late/;
    await a.join([b]);
    const put = (key: string, headers: Record<string, string>) =>
      b.call({ method: 'PUT', bucket: 'docs', key, headers, body: Buffer.alloc(0) });
    const copy = () => put('copy', { 'x-amz-copy-source': 'docs/late' });
    await expect(put('late', { 'if-none-match': '*' })).rejects.toMatchObject({ code: 'PreconditionFailed' });
    await put('new', { 'if-none-match': '*' });
    await expect(copy()).rejects.toMatchObject({ code: 'ServiceUnavailable' });
    for (const words of [['admin', 'replicate', 'status'], ['doctor']])
      await expect
        .poll(async () => (await runMts([...words, 'b'], b.alias)).stdout, WAIT)
        .toMatch(/waiting for "late".*mts replicate status a\/docs/);
    b.gateway.refuses = undefined;
    await expect.poll(copy, WAIT).toContain('CopyObjectResult');
    await expect.poll(async () => (await b.sites.sitesStatus({ buckets: 'true' })).mts?.incomplete, WAIT).toEqual([]);

    await expect.poll(() => b.isDrained('docs'), WAIT).toBe(true);
    b.gateway.refuses = /^DELETE /;
    const removal = runMts(['rb', '--force', 'a/docs'], a.alias);
    await expect.poll(async () => (await a.targets('docs'))[0]?.failing.count, WAIT).toBeGreaterThan(0);
    b.gateway.refuses = undefined;
    expect(await removal).toMatchObject({ code: 0 });
  },
);

it('lists a refused change until the item is changed here or is gone', async () => {
  await using a = await Member.start('a');
  await using b = await Member.start('b');
  await a.join([b]);
  // As MinIO sends it: with the sites' key, and without naming the sender.
  const check = vi.spyOn(SenderChecks.prototype, 'refusalOf').mockResolvedValue(undefined);
  onTestFinished(() => check.mockRestore());
  const peer = new Site({ url: b.address.url, ...b.siteKey });
  const send = (path: string, message: object) =>
    peer.admin('PUT', `site-replication/peer/${path}`, {}, Buffer.from(JSON.stringify(message)));
  const refused = async () =>
    (await b.sites.sitesStatus({})).mts!.waits!.flatMap((wait) => /^(.*) from another site/.exec(wait)?.[1] ?? []);
  for (const bucket of ['changed', 'deleted']) {
    await b.s3.createBucket(bucket);
    await send('bucket-meta', { type: 'quota-config', bucket, quota: { quota: -1 } });
  }
  await send('iam-item', { type: 'policy', name: 'odd', policy: { Statment: [] } });
  peer.close();
  expect(await refused()).toHaveLength(3);
  await new Admin(b.s3).setQuota('changed', 1000);
  await b.s3.deleteBucket('deleted');
  expect(await refused()).toEqual(['the policy "odd"']);
  await b.iam.policies.create('odd', JSON.stringify(allowing('ListBucket')));
  expect(await refused()).toEqual([]);
});

it("replaces the marker of a lifecycle rule with a peer's, so that one undo restores the object", async () => {
  await using a = await Member.start('a');
  await using b = await Member.start('b', { env: { MINIO_SCANNER_CYCLE: '1s' } });
  await a.join([b]);
  await a.makeBucket('docs');
  await a.put('docs', 'note');
  const rule =
    '<Rule><Status>Enabled</Status><Filter/><Expiration><Date>2020-01-01T00:00:00Z</Date></Expiration></Rule>';
  await b.putDocument('docs', '', { lifecycle: '' }, `<LifecycleConfiguration>${rule}</LifecycleConfiguration>`);
  await expect.poll(() => b.versions('docs'), WAIT).toHaveLength(2);
  await b.call({ method: 'DELETE', bucket: 'docs', query: { lifecycle: '' } });
  const versionId = await a.mark('docs', 'note');
  await expect.poll(() => b.contents('docs'), WAIT).toEqual(await a.contents('docs'));
  await a.s3.delete('docs', 'note', { versionId });
  await expect.poll(() => b.keys('docs'), WAIT).toEqual(['note']);
});
