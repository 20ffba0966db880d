/** Two mts sites and MinIO, each with a clock of its own. Every change follows the one before it, so it must prevail. */
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it, vi } from 'vitest';

import { generator } from '../support/fuzzing.js';
import { COLLECTIONS, ENTRIES, entriesIn, GRANT_LISTS, policyOf } from '../support/models/sites/collections.js';
import { publicPolicy } from '../support/models/sites/documents.js';
import { Member, shortenTimers, skewClocks } from '../support/models/sites/member.js';
import { pendingWork, SETTLED, untilPeersAreSeenOnline } from '../support/models/sites/progress.js';
import { ModelUser, USER_CHANGES } from '../support/models/sites/users.js';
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
/** Clocks that differ by less count as equal. */
const CLOCK_TOLERANCE_MS = 100;

const settled = (...sites: Member[]): Promise<void> => expect.poll(() => pendingWork(sites), SETTLED).toEqual([]);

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
        const found = await pendingWork(sites);
        for (const site of sites) {
          for (const [key, works] of user.expected)
            if ((await site.accepts(key)) !== works)
              found.push(`${site.name} ${works ? 'refuses' : 'accepts'} ${key.accessKey} (${key.secretKey})`);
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
    const membersOn = async ({ iam }: Member): Promise<unknown> => (await iam.groups.info('crew')).members;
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

it.each(['is set back', 'leaves'])("applies MinIO's next change after the fastest clock %s", async (event) => {
  skewClocks();
  shortenTimers();
  await using old = await Member.start('old', { program: MINIO });
  await using near = await Member.start('near');
  await using far = await Member.start('far');
  const sites = event === 'leaves' ? [old, near] : [old, near, far];
  await old.makeBucket('vault');
  for (const name of ['ada', 'bob']) await old.putUser(keyOf(name));
  far.skewMs = 600_000;
  await old.join([near, far]);
  await settled(old, near, far);
  await near.iam.policies.attach(['readwrite'], { user: 'ada' });
  await near.putUser(keyOf('cleo'));
  await near.iam.groups.add('crew', ['bob', 'cleo']);
  await near.iam.policies.attach(['readwrite'], { group: 'crew' });
  await near.putDocument('vault', '', { policy: '' }, publicPolicy('vault'));
  await settled(old, near, far);

  if (event === 'leaves') await near.sites.removeSites(['far'], false);
  else far.skewMs = 0;
  // Each delivery measures the clocks.
  for (const site of sites) await site.putUser(keyOf(`user-of-${site.name}`));
  await settled(...sites);
  await old.iam.policies.detach(['readwrite'], { user: 'ada' });
  await old.iam.groups.remove('crew', ['bob']);
  await old.iam.users.remove('cleo');
  await old.call({ method: 'DELETE', bucket: 'vault', query: { policy: '' } });
  await settled(...sites);
  for (const site of sites) {
    for (const name of ['ada', 'bob', 'cleo']) expect.soft(await site.accepts(keyOf(name)), name).toBe(false);
    expect.soft(await site.setting('vault', 'policy'), site.name).toBe('');
  }
});
