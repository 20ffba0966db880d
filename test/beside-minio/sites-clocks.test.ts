/** Two mts sites and MinIO, each with a clock of its own. Every change follows the one before it, so it must prevail. */
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it, vi } from 'vitest';

import { CONVERSION_ERROR_MS } from '../../src/server/sites/peer-clock.js';
import { generator } from '../support/fuzzing.js';
import { COLLECTIONS, ENTRIES, entriesIn, GRANT_LISTS, policyOf } from '../support/models/sites/collections.js';
import { publicPolicy } from '../support/models/sites/documents.js';
import { Member, shortenTimers, skewClocks } from '../support/models/sites/member.js';
import { pendingWork, SETTLED, untilPeersAreSeenOnline } from '../support/models/sites/progress.js';
import { ModelUser, USER_CHANGES, wrongAccess } from '../support/models/sites/users.js';
import { keyOf } from '../support/sites/site.js';
import { scaled } from '../support/soak.js';
import { MINIO } from './servers.js';

const FIRST_SEED = Number(process.env['MTS_TEST_SEED'] ?? 1);
const SEEDS = Array.from({ length: scaled(2, 8) }, (_, index) => FIRST_SEED + index);
/** Of the two mts sites, against MinIO's clock. */
const SKEWS_MS = [
  [0, -90_000],
  [20_000, -20_000],
  [90_000, 0],
  [-20_000, -90_000],
] as const;
const LISTS = COLLECTIONS.filter(({ name }) => GRANT_LISTS.includes(name));
const WAYS = ['removed', 'detached', 'member', 'narrowed'];
const LIST_BUCKETS = { Effect: 'Allow', Action: 's3:ListAllMyBuckets', Resource: 'arn:aws:s3:::*' };
/** Clocks that differ by less count as equal. */
const CLOCK_TOLERANCE_MS = 100;

const settled = (...sites: Member[]): Promise<void> => expect.poll(() => pendingWork(sites), SETTLED).toEqual([]);
const membersOn = async ({ iam }: Member): Promise<unknown> => (await iam.groups.info('crew')).members?.toSorted();

it.each(SEEDS)('the last change prevails although the clocks differ (seed %i)', { timeout: 600_000 }, async (seed) => {
  skewClocks();
  shortenTimers();
  await using a = await Member.start('a', { program: MINIO });
  await using b = await Member.start('b');
  await using c = await Member.start('c');
  const [sites, random, log] = [[a, b, c], generator(seed), [] as string[]];
  const pick = <Item>(items: readonly Item[]): Item => items[Math.floor(random() * items.length)]!;
  const user = new ModelUser('cleo');
  const expected = new Map(LISTS.map(({ name }) => [name, ENTRIES]));
  let statement = 'first';

  const settle = (): Promise<void> =>
    vi.waitFor(
      async () => {
        const found = [...(await pendingWork(sites)), ...(await wrongAccess(sites, user))];
        for (const site of sites) {
          for (const { name, read } of LISTS) {
            const entries = entriesIn(await read(site)).join();
            if (entries !== expected.get(name)!.join()) found.push(`${site.name} has the ${name} ${entries}`);
          }
          if (!(await site.setting('vault', 'policy')).includes(`"${statement}"`))
            found.push(`${site.name} lacks the bucket policy ${statement}`);
        }
        expect(found, [...log, ...found].join('\n')).toEqual([]);
      },
      { ...SETTLED, interval: 100 },
    );

  const change = async (site: Member): Promise<string> => {
    const draw = random();
    if (draw < 0.35) {
      // MinIO sends an account to a site that has missed it only by chance, in one of its later healing rounds.
      if (!site.isMts) await untilPeersAreSeenOnline(site);
      return user.change(site, pick(USER_CHANGES));
    }
    if (draw < 0.5) {
      statement = `step${log.length}`;
      await site.putDocument('vault', '', { policy: '' }, publicPolicy('vault', statement));
      return `bucket policy ${statement}`;
    }
    const [{ name, write }, kept] = [pick(LISTS), pick(ENTRIES)];
    const entries = ENTRIES.filter((entry) => entry === kept || random() < 0.4);
    await write(site, entries);
    expected.set(name, entries);
    return `${name} ${entries.join()}`;
  };

  await a.makeBucket('vault');
  await a.putDocument('vault', '', { policy: '' }, publicPolicy('vault', statement));
  for (const name of ENTRIES) {
    await a.putUser(keyOf(name));
    await a.iam.policies.create(name, policyOf([name]));
  }
  for (const { write } of LISTS) await write(a, ENTRIES);
  await user.create(a);
  [b.skewMs, c.skewMs] = SKEWS_MS[seed % SKEWS_MS.length]!;
  await a.join([b, c]);
  await settle();

  for (let step = 0; step < scaled(15, 40); step++) {
    await sleep(CLOCK_TOLERANCE_MS);
    const site = pick(sites);
    // MinIO does not repeat a change that it could not deliver.
    const unreachable = site.isMts && random() < 0.3 ? pick(sites.filter((one) => one !== site)) : undefined;
    if (unreachable) unreachable.gateway.isCut = true;
    log.push(`${site.name}: ${await change(site)}${unreachable ? ` without ${unreachable.name}` : ''}`);
    if (unreachable) unreachable.gateway.isCut = false;
    // A site compares itself with its peers when it starts.
    if (random() < 0.4) {
      const [restarted, cut] = [pick([b, c]), pick(sites)];
      log.push(`${restarted.name} restarts without ${cut.name}`);
      cut.gateway.isCut = true;
      await restarted.stop();
      await restarted.start();
      await sleep(500);
      cut.gateway.isCut = false;
    }
    await settle();
  }
});

it.each([-90_000, 90_000])(
  "keeps MinIO's undelivered changes of a group after its next one (%i ms)",
  async (skewMs) => {
    skewClocks();
    shortenTimers();
    await using old = await Member.start('old', { program: MINIO });
    await using near = await Member.start('near');
    await using far = await Member.start('far');
    const sites = [old, near, far];
    for (const name of ['joiner', 'late', 'leaver']) await old.putUser(keyOf(name));
    await old.iam.groups.add('crew', ['leaver']);
    far.skewMs = skewMs;
    await old.join([near, far]);
    await settled(...sites);

    for (const { gateway } of [near, far]) gateway.discards = /iam-item/;
    await old.iam.groups.remove('crew', ['leaver']);
    await old.iam.groups.add('crew', ['joiner']);
    for (const { gateway } of [near, far]) gateway.discards = undefined;
    await old.iam.groups.add('crew', ['late']);
    await vi.waitFor(async () => {
      expect(await Promise.all(sites.map(membersOn))).toEqual(sites.map(() => ['joiner', 'late']));
      expect(await pendingWork(sites)).toEqual([]);
    }, SETTLED);
  },
);

it("keeps MinIO's undelivered removal of a member soon after a site with a fast clock has joined the others", async () => {
  skewClocks();
  await using old = await Member.start('old', { program: MINIO });
  await using near = await Member.start('near');
  await using far = await Member.start('far');
  const sites = [old, near, far];
  for (const name of ['joiner', 'leaver', 'stayer']) await far.putUser(keyOf(name));
  await far.iam.groups.add('crew', ['leaver', 'stayer']);
  far.skewMs = 240_000;
  await far.join([old, near]);
  await settled(...sites);
  await sleep(CONVERSION_ERROR_MS);

  for (const { gateway } of [near, far]) gateway.discards = /iam-item/;
  await old.iam.groups.remove('crew', ['leaver']);
  for (const { gateway } of [near, far]) gateway.discards = undefined;
  await near.iam.groups.add('crew', ['joiner']);
  await settled(...sites);
  for (const site of sites) expect(await membersOn(site), site.name).toEqual(['joiner', 'stayer']);
});

/** Gives access to one user for each of `WAYS`, and makes the bucket with this name public. */
async function grant(site: Member, name: string): Promise<void> {
  for (const way of WAYS) await site.putUser(keyOf(`${name}-${way}`));
  for (const way of ['removed', 'detached']) await site.iam.policies.attach(['readwrite'], { user: `${name}-${way}` });
  await site.iam.groups.add(name, [`${name}-member`]);
  await site.iam.policies.attach(['readwrite'], { group: name });
  await site.iam.policies.create(name, JSON.stringify({ Version: '2012-10-17', Statement: [LIST_BUCKETS] }));
  await site.iam.policies.attach([name], { user: `${name}-narrowed` });
  await site.putDocument(name, '', { policy: '' }, publicPolicy(name));
}

async function revoke(site: Member, name: string): Promise<void> {
  await site.iam.users.remove(`${name}-removed`);
  await site.iam.policies.detach(['readwrite'], { user: `${name}-detached` });
  await site.iam.groups.remove(name, [`${name}-member`]);
  await site.iam.policies.create(name, policyOf(['other']));
  await site.call({ method: 'DELETE', bucket: name, query: { policy: '' } });
}

async function grantsLeft(sites: readonly Member[], name: string): Promise<string[]> {
  const found: string[] = [];
  for (const site of sites) {
    for (const way of WAYS) if (await site.accepts(keyOf(`${name}-${way}`))) found.push(`${site.name}: ${way} user`);
    if ((await site.setting(name, 'policy')) !== '') found.push(`${site.name}: bucket policy`);
  }
  return found;
}

it.each(['is set back', 'leaves'])('keeps the revocations that are made after the fastest clock %s', async (event) => {
  skewClocks();
  shortenTimers();
  await using old = await Member.start('old', { program: MINIO });
  await using near = await Member.start('near');
  await using far = await Member.start('far');
  await using fast = await Member.start('fast');
  const sites = [old, near, far, ...(event === 'leaves' ? [] : [fast])];
  const cases = [
    { name: 'by-minio', granter: near, revoker: old },
    { name: 'undelivered', granter: far, revoker: old },
    { name: 'by-near', granter: old, revoker: near },
    { name: 'by-far', granter: old, revoker: far },
  ];
  for (const { name } of cases) await old.makeBucket(name);
  [far.skewMs, fast.skewMs] = [-60_000, 400_000];
  await old.join([near, far, fast]);
  await settled(old, near, far, fast);
  for (const { name, granter } of cases) await grant(granter, name);
  await settled(old, near, far, fast);

  if (event === 'leaves') await near.sites.removeSites(['fast'], false);
  else fast.skewMs = 0;
  // Each delivery measures the clocks.
  for (const site of sites) await site.putUser(keyOf(`user-of-${site.name}`));
  await settled(...sites);
  for (const { name, revoker } of cases) {
    const isDelivered = name !== 'undelivered';
    for (const { gateway } of sites) gateway.discards = isDelivered ? undefined : /^PUT \S+\/(iam-item|bucket-meta)/;
    await revoke(revoker, name);
    for (const { gateway } of sites) gateway.discards = undefined;
    if (!isDelivered) await expect.poll(() => grantsLeft(sites, name), SETTLED).toEqual([]);
    await settled(...sites);
    expect.soft(await grantsLeft(sites, name), name).toEqual([]);
  }
});

it("does not let MinIO's healing restore a bucket policy by the time of a faster clock", async () => {
  skewClocks();
  shortenTimers();
  await using old = await Member.start('old', { program: MINIO });
  await using site = await Member.start('site');
  site.skewMs = 240_000;
  await old.makeBucket('vault');
  await old.join([site]);
  await site.makeBucket('fresh');
  const buckets = ['vault', 'fresh'];
  for (const bucket of buckets) await site.putDocument(bucket, '', { policy: '' }, publicPolicy(bucket));
  await settled(old, site);
  await sleep(CONVERSION_ERROR_MS);

  // Only MinIO can compare the buckets.
  old.gateway.refuses = /metainfo\S*buckets=true/;
  site.gateway.discards = /^PUT \S+\/bucket-meta/;
  for (const bucket of buckets) await old.call({ method: 'DELETE', bucket, query: { policy: '' } });
  const compared = new Set<string | undefined>();
  site.gateway.onRequest = (start) => void compared.add(/entityvalue=(\w+)/.exec(start)?.[1]);
  await expect.poll(() => [...compared], SETTLED).toEqual(expect.arrayContaining(buckets));
  await sleep(2000);
  old.gateway.refuses = site.gateway.discards = undefined;
  for (const bucket of buckets)
    for (const one of [old, site]) await expect.poll(() => one.setting(bucket, 'policy'), SETTLED).toBe('');
});

it.each(['old', 'site'])("orders the policies of a new bucket of %s while MinIO's clock is ahead", async (name) => {
  skewClocks();
  shortenTimers();
  await using old = await Member.start('old', { program: MINIO });
  await using site = await Member.start('site');
  const sites = [old, site];
  site.skewMs = -240_000;
  await old.join([site]);
  await sites.find((one) => one.name === name)!.makeBucket('vault');
  await settled(...sites);
  const put = (author: Member, statement: string): Promise<unknown> =>
    author.putDocument('vault', '', { policy: '' }, publicPolicy('vault', statement));

  await put(old, 'first');
  for (const statement of ['second', 'third']) await put(site, statement);
  await settled(...sites);
  await sleep(CLOCK_TOLERANCE_MS);
  site.gateway.discards = /^PUT \S+\/bucket-meta/;
  await old.call({ method: 'DELETE', bucket: 'vault', query: { policy: '' } });
  const policies = (): Promise<string[]> => Promise.all(sites.map((one) => one.setting('vault', 'policy')));
  await expect.poll(async () => new Set(await policies()).size, SETTLED).toBe(1);
  expect(await policies()).toEqual(['', '']);

  await put(old, 'undelivered');
  await sleep(CONVERSION_ERROR_MS);
  await put(site, 'last');
  await settled(...sites);
  for (const policy of await policies()) expect(policy).toContain('"last"');
});

it("keeps MinIO's revocations from while a site was stopped to set its clock back", async () => {
  skewClocks();
  await using old = await Member.start('old', { program: MINIO });
  await using site = await Member.start('site');
  site.skewMs = 240_000;
  await site.join([old]);
  await site.makeBucket('vault');
  await grant(site, 'vault');
  await settled(old, site);

  await site.stop();
  await revoke(old, 'vault');
  site.skewMs = 0;
  await site.start();
  await expect.poll(() => grantsLeft([old, site], 'vault'), SETTLED).toEqual([]);
});

it("applies MinIO's policy for a bucket that the site with the fastest clock has created again", async () => {
  skewClocks();
  shortenTimers();
  await using old = await Member.start('old', { program: MINIO });
  await using near = await Member.start('near');
  await using fast = await Member.start('fast');
  const sites = [old, near, fast];
  fast.skewMs = 240_000;
  await old.join([near, fast]);
  await fast.makeBucket('vault');
  await settled(...sites);
  await fast.s3.deleteBucket('vault');
  await fast.s3.createBucket('vault');
  await fast.putDocument('vault', '', { policy: '' }, publicPolicy('vault', 'earlier'));
  await settled(...sites);

  await sleep(CLOCK_TOLERANCE_MS);
  await old.putDocument('vault', '', { policy: '' }, publicPolicy('vault', 'later'));
  for (const site of sites) expect(await site.setting('vault', 'policy'), site.name).toContain('later');
});

it("keeps a recreated user's groups when a third site compares them with MinIO before the user arrives", async () => {
  skewClocks();
  shortenTimers();
  await using old = await Member.start('old', { program: MINIO });
  await using third = await Member.start('third');
  await using author = await Member.start('author');
  const [sites, user] = [[old, third, author], new ModelUser('ada')];
  author.skewMs = 20_000;
  await author.join([third, old]);
  await user.create(author);
  await settled(...sites);

  third.gateway.refuses = /"isDeleteReq":false|"group-info"/;
  old.gateway.isCut = true;
  await user.change(author, 'recreate');
  await sleep(2 * CONVERSION_ERROR_MS);
  old.gateway.isCut = false;
  await expect.poll(() => pendingWork([author, old]), SETTLED).not.toContainEqual(expect.stringContaining('for old'));
  // The third site's copy of MinIO's group lacks the user, and is later than the author's.
  const test = vi.fn((_request: string) => false);
  author.gateway.discards = { test };
  await vi.waitFor(() => expect(test).toHaveBeenCalledWith(expect.stringContaining('"group-info"')), SETTLED);
  await sleep(500);
  third.gateway.refuses = undefined;
  await settled(...sites);
  await expect.poll(() => wrongAccess(sites, user), SETTLED).toEqual([]);
});
