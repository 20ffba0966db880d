// @module-tag long
/** What a site does while it waits for a peer, and how it reports the wait. */
import { expect, it } from 'vitest';

import { runMts } from '../../support/clients/mts.js';
import { Member, shortenTimers } from '../../support/models/sites/member.js';
import { TestSite, WAIT } from '../../support/sites/site.js';

it(
  'a site that is catching up reports what it waits for, and does not report an object that has yet to arrive as missing',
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

it("a site reports a user of the primary who has the name of this site's root user, until that user is removed", async () => {
  await using a = await TestSite.start('a');
  await using b = await TestSite.start('b');
  await a.join(b);
  const namesake = { accessKey: b.root.accessKey, secretKey: 'secret-of-a-namesake' };
  await a.iam.users.add(namesake.accessKey, namesake.secretKey);
  const key = await a.addAccessKey(namesake.accessKey, 'key-of-namesake');
  const waits = async (): Promise<string> => (await b.admin.sitesStatus({})).mts!.waits!.join();
  await expect.poll(waits, WAIT).toMatch(/differ in the user root-of-b .*differ in the access key key-of-namesake/);
  for (const one of [namesake, key]) await expect(b.client(one).listBuckets()).rejects.toMatchObject({ status: 403 });
  await a.iam.users.remove(namesake.accessKey);
  await expect.poll(waits, WAIT).toBe('');
});

it("a site replaces the delete marker that its own lifecycle rule created with the marker that a peer replicates, so that removing the peer's marker restores the object", async () => {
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
