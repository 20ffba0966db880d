// @module-tag long
/** The return of a removed site, through the commands. test/server/sites/model.test.ts has the seeded histories. */
import { beforeEach, expect, it, onTestFinished, vi } from 'vitest';

import { forEachParallel } from '../../../src/shared/base/index.js';
import { runMts } from '../../support/clients/mts.js';
import { EXPIRE_NONCURRENT, publicPolicy } from '../../support/models/sites/documents.js';
import { KMS, Member, shortenTimers, skipArgon2 } from '../../support/models/sites/member.js';
import { planReturn } from '../../support/models/sites/operators.js';
import { pendingWork, reportedLosses } from '../../support/models/sites/progress.js';
import { Site } from '../../support/servers/replication-site.js';
import { keyOf, setPolicy, WAIT } from '../../support/sites/site.js';
import { IS_SOAK } from '../../support/soak.js';

beforeEach(() => {
  shortenTimers();
  // The soak suite runs commands in processes of their own.
  if (!IS_SOAK) skipArgon2();
});

const settled = (...sites: Member[]): Promise<void> =>
  vi.waitFor(
    async () => {
      expect(await pendingWork(sites)).toEqual([]);
      expect(await reportedLosses(sites)).toEqual([]);
    },
    { ...WAIT, interval: 500 },
  );

const commandOf = (a: Member, b: Member) => (line: string) => runMts(line.split(' '), { ...a.alias, ...b.alias });

it('adding a removed site again shows a plan and needs a confirmation, and its versions that the other site has deleted meanwhile are quarantined and can be restored on all sites', async () => {
  await using a = await Member.start('a');
  await using b = await Member.start('b');
  const mts = commandOf(a, b);
  for (const bucket of ['lab', 'old']) {
    await a.makeBucket(bucket);
    await a.put(bucket, 'archive', 'x'.repeat(300_000));
  }
  await a.putDocument('lab', '', { policy: '' }, publicPolicy('lab'));
  expect((await mts('admin replicate add a b')).stdout).toMatch(/New site b\n.*Buckets: 2.*\n.*versions: 2 /);
  await settled(a, b);
  await a.sites.removeSites([], true);
  for (const bucket of ['lab', 'old']) await a.s3.deleteBucket(bucket, { force: true });
  await b.put('lab', 'recent');

  expect((await mts('admin replicate add a b --force --yes')).stderr).toContain('unclear which one stayed in use');
  const add = 'admin replicate add a b --returning b --force';
  expect((await mts(`${add} --yes --dry-run`)).stdout).toContain('quarantine: 2 (lab/archive, old/archive)');
  expect(await mts(add)).toMatchObject({ code: 1, stderr: expect.stringContaining('--yes') as string });
  const sites = [a, b].map(({ name, address }) => ({ ...address, name, endpoints: address.url }));
  await expect(a.sites.addSites(sites, { replicateILMExpiry: false, force: true, returning: ['b'] })).rejects.toThrow(
    '--yes',
  );
  expect(await b.keys('lab')).toEqual(['archive', 'recent']);

  expect(await mts(`${add} --yes`)).toMatchObject({ code: 0 });
  await settled(a, b);
  expect([await a.keys('lab'), await a.setting('lab', 'policy')]).toEqual([['recent'], '']);
  const [, restore = ''] =
    /2 versions of site b.*? run "mts (.+?)"/.exec((await mts('admin replicate status a')).stdout) ?? [];
  expect(await mts(restore)).toMatchObject({ code: 0 });
  await settled(a, b);
  expect([await a.keys('lab'), await a.keys('old'), await b.quarantined()]).toEqual([
    ['archive', 'recent'],
    ['archive'],
    [],
  ]);
  expect(await a.call({ method: 'GET', bucket: 'old', key: 'archive' })).toHaveLength(300_000);
});

async function contentsOf(site: Member, key: string): Promise<string[]> {
  const versions = (await site.versions('docs')).filter((one) => one.key === key);
  const read = versions.map(({ versionId }) => site.call({ method: 'GET', bucket: 'docs', key, query: { versionId } }));
  return (await Promise.all(read)).sort();
}

it('adding a site quarantines its null version if another site has one with the same time but other content, and the quarantined version can be restored', async () => {
  await using a = await Member.start('a', { env: KMS });
  await using b = await Member.start('b', { env: KMS });
  const time = { 'x-minio-source-mtime': '2025-01-01T00:00:00Z' };
  for (const site of [a, b]) {
    await site.s3.createBucket('docs');
    await site.put('docs', 'differs', `of ${site.name}`, time);
    await site.put('docs', 'equal', 'text', time);
    await site.put('docs', 'encrypted', 'text', { ...time, 'x-amz-server-side-encryption': 'AES256' });
  }
  expect(await commandOf(a, b)('admin replicate add a b --force --yes')).toMatchObject({ code: 0 });
  expect(await b.quarantined()).toEqual(['docs/differs null']);
  await settled(a, b);
  for (const site of [a, b]) expect(await site.call({ method: 'GET', bucket: 'docs', key: 'differs' })).toBe('of a');

  expect(await commandOf(a, b)('admin quarantine restore b --from-sites')).toMatchObject({ code: 0 });
  await settled(a, b);
  for (const site of [a, b]) expect(await contentsOf(site, 'differs'), site.name).toEqual(['of a', 'of b']);
});

it("site replication restores a quarantined null version without replacing the other sites' null version that has not been replicated yet", async () => {
  await using a = await Member.start('a');
  await using b = await Member.start('b');
  for (const site of [a, b]) {
    await site.s3.createBucket('docs');
    await site.put('docs', 'key', `of ${site.name}`);
  }
  b.gateway.refuses = /^PUT \/docs\/key/;
  await a.join([b], true);
  expect(await commandOf(a, b)('admin quarantine restore b --from-sites')).toMatchObject({ code: 0 });
  b.gateway.refuses = undefined;
  await settled(a, b);
  for (const site of [a, b]) expect(await contentsOf(site, 'key'), site.name).toEqual(['of a', 'of b']);
});

it('site replication gives a rejoining site the identities of the other sites, whatever it changed while it was removed', async () => {
  await using a = await Member.start('a');
  await using b = await Member.start('b');
  const denial = { Effect: 'Deny', Action: 's3:*', Resource: 'arn:aws:s3:::*' };
  await a.iam.policies.create('denial', JSON.stringify({ Version: '2012-10-17', Statement: [denial] }));
  const policies = { anna: 'readwrite,denial', bert: 'readwrite', cleo: 'readwrite', dora: 'readwrite' };
  for (const [name, attached] of Object.entries(policies))
    await a.putUser(keyOf(name)).then(() => setPolicy(a.s3, name, attached));
  await a.iam.groups.add('barred', ['bert']);
  await setPolicy(a.s3, 'barred', 'denial', true);
  await a.join([b]);
  await a.sites.removeSites(['b'], false);
  await setPolicy(b.s3, 'anna', 'readwrite');
  await b.iam.groups.remove('barred', ['bert']);
  await setPolicy(b.s3, 'cleo', 'consoleAdmin');
  await expect(b.join([a], true)).rejects.toThrow('b is listed first, but was removed');
  await b.iam.users.remove('dora');
  await b.putUser(keyOf('emil'));
  await a.join([b], true);
  await settled(a, b);
  for (const site of [a, b])
    expect(await Promise.all(Object.keys(policies).map((name) => site.accepts(keyOf(name))))).toEqual([
      false,
      false,
      true,
      true,
    ]);
  for (const { iam } of [a, b]) {
    expect(await iam.users.list()).not.toHaveProperty('emil');
    expect(await iam.users.info('cleo')).toMatchObject({ policyName: 'readwrite' });
  }
});

it('when a removed site is added again, the plan lists the legal holds and lifecycle rules that it set meanwhile; the holds reach the other site, and the rules are dropped', async () => {
  await using a = await Member.start('a');
  await using b = await Member.start('b');
  await a.makeBucket('vault', true);
  const query = { 'legal-hold': '', versionId: await a.put('vault', 'deed') };
  await a.join([b]);
  await settled(a, b);
  await a.sites.removeSites(['b'], false);
  await b.putDocument('vault', 'deed', query, '<LegalHold><Status>ON</Status></LegalHold>');
  await b.putDocument('vault', '', { lifecycle: '' }, EXPIRE_NONCURRENT);
  const { code, stdout } = await commandOf(a, b)('admin replicate add a b --force');
  expect([code, stdout]).toEqual([1, expect.stringMatching(/legal holds.*vault\/deed[^]*lifecycle of vault/)]);
  await a.join([b], true);
  await settled(a, b);
  expect(await a.call({ method: 'GET', bucket: 'vault', key: 'deed', query })).toContain('>ON<');
  expect(await b.setting('vault', 'lifecycle')).toBe('');
});

it('if a new site has a user with the name of an existing user, replaces that user only after a confirmation and passes on none of their access', async () => {
  await using a = await Member.start('a');
  await using b = await Member.start('b');
  await a.putUser(keyOf('anna'));
  await b.putUser({ accessKey: 'anna', secretKey: 'another-secret' });
  await expect(a.join([b])).rejects.toThrow('--yes');
  await setPolicy(b.s3, 'anna', 'consoleAdmin');
  await expect(a.join([b], true)).rejects.toThrow('The members have another user anna');
});

it('site replication refuses a site that was restored from a backup older than its last join, even if the refusing site was offline during that join', async () => {
  await using a = await Member.start('a');
  await using b = await Member.start('b');
  await using c = await Member.start('c');
  await using d = await Member.start('d');
  await a.makeBucket('docs');
  const versionId = await a.put('docs', 'deed');
  await a.join([b, c, d]);
  await settled(a, b, c, d);
  await b.stop();
  await a.sites.removeSites(['b', 'd'], false);
  await b.start();
  await b.s3.delete('docs', 'deed', { versionId });
  await b.backUp();
  await b.sites.removeSites([], true);
  await a.join([c, b], true);
  await a.join([c, b, d], true);
  await settled(a, b, c, d);
  await b.restore();
  await b.put('docs', 'new');
  await expect
    .poll(async () => (await b.targets('docs')).map(({ lastError }) => lastError?.message).join(), WAIT)
    .toMatch(/(older than its last join.*){3}/);
  expect((await commandOf(a, b)('admin replicate status a')).stdout).toContain('Site b was restored from a backup');
  for (const site of [a, c, d]) expect(await site.keys('docs')).toEqual(['deed']);
});

it('site replication refuses replicated changes from a clone of a site, and from a sender that does not identify itself', async () => {
  await using a = await Member.start('a');
  await using b = await Member.start('b');
  await a.makeBucket('docs');
  await a.join([b]);
  await settled(a, b);
  const { deploymentID } = (await a.sites.sites()).sites!.find(({ name }) => name === 'b')!;
  const sender = new Site({ url: a.address.url, ...a.siteKey });
  onTestFinished(() => sender.close());
  const put = (name: string) =>
    sender.call({
      method: 'PUT',
      bucket: 'docs',
      key: 'test',
      body: Buffer.from('test'),
      headers: { 'x-mts-sender': name || undefined },
    });
  await expect(put(`${deploymentID}/other`)).rejects.toThrow('second copy of site b');
  for (const name of ['', 'former/node']) await expect(put(name)).rejects.toThrow('was removed');
  await b.stop();
  await expect(put(`${deploymentID}/third`)).rejects.toMatchObject({ status: 503 });
  expect(await a.keys('docs')).toEqual([]);
});

it(
  'a site that rejoins with thousands of differing keys gets exactly the changes that its plan showed',
  { tags: ['soak'] },
  async () => {
    await using a = await Member.start('a');
    await using b = await Member.start('b');
    await a.makeBucket('docs');
    const keys = Array.from({ length: 3000 }, (_, index) => `${['a', 'a/', 'a-', 'ü', '😀', 'ｚ'][index % 6]}${index}`);
    const ids = new Map<string, string>();
    await forEachParallel(keys, 16, async (key) => void ids.set(key, await a.put('docs', key)));
    await a.join([b]);
    await settled(a, b);
    await a.sites.removeSites(['b'], false);
    await forEachParallel([...keys.entries()], 16, async ([index, key]) => {
      if (index % 5 === 0) await a.s3.delete('docs', key, { versionId: ids.get(key)! });
      if (index % 7 === 0) await b.mark('docs', key);
      if (index % 11 === 0) await b.put('docs', key);
    });
    const expectPlanned = await planReturn([a], b, false);
    await a.join([b], true);
    await settled(a, b);
    await expectPlanned();
    expect(await b.quarantined()).toHaveLength(600);
  },
);
