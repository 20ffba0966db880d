/** One seeded history of three sites. Whenever the faults end, all work must end too, in a state of `expected.ts`. */
import { createHash } from 'node:crypto';
import { expect, onTestFailed, vi } from 'vitest';

import { Admin } from '../../../../src/shared/client/admin/admin.js';
import { isS3Error } from '../../../../src/shared/client/index.js';
import { generator } from '../../fuzzing.js';
import { keyOf } from '../../sites/site.js';
import { scaled } from '../../soak.js';
import { ACTIONS, EVENTS, type Action, type Event } from './choices.js';
import { COLLECTIONS, entriesIn, ENTRIES, EXPIRY, GRANT_LISTS, policyOf, type Collection } from './collections.js';
import { EXPIRE_MARKERS, EXPIRE_NONCURRENT, oddPolicy, publicPolicy, retentionOf } from './documents.js';
import { NONE, Register, versionViolations, type Written } from './expected.js';
import { LateCopies } from './late-copies.js';
import { KMS, Member, ROOT, shortenTimers, skewClocks, skipArgon2, UNPROXIED } from './member.js';
import {
  contentsOf,
  expectNoLoss,
  isSendingFolder,
  misuse,
  OUTSIDER,
  planReturn,
  repairFolder,
  startMinioResyncs,
  type Contents,
} from './operators.js';
import { pendingWork, reportedLosses, SETTLED, untilPeersAreSeenOnline } from './progress.js';
import { ModelUser, USER_CHANGES } from './users.js';

const BUCKETS = ['docs', 'share', 'vault'] as const;
const KEYS = ['one', 'two', 'deep/three'];
const SKEWS_MS = [0, 0, -20_000, 20_000];
const STEPS_PER_ROUND = process.env['MTS_TEST_SEED'] || process.env['MTS_TEST_MINUTES'] ? 12 : scaled(6, 12);

interface HistoryOptions {
  readonly seed: number;
  /** The default is all of them. The seed decides their order. */
  readonly events?: readonly Event[];
  /** The path of MinIO, which then runs the first site. */
  readonly minio?: string;
}

export async function runHistory({ seed, events = EVENTS, minio }: HistoryOptions): Promise<void> {
  skewClocks();
  shortenTimers();
  if (minio === undefined) skipArgon2();
  const env = { ...KMS, MTS_LIFECYCLE_DAY: '1s' };
  await using a = await Member.start('a', minio === undefined ? { env } : { program: minio, env: KMS });
  await using b = await Member.start('b', { env: { ...env, MINIO_SCANNER_CYCLE: '3s' } });
  await using c = await Member.start('c', { env });
  const history = new History(seed, [a, b], new LateCopies([a, b, c]));
  await history.run(c, events);
}

class History {
  readonly #random: () => number;
  readonly #log: string[] = [];
  readonly #written: Written[] = [];
  readonly #registers = new Map<string, Register>();
  /** Whether each access key must work. */
  readonly #keys = new Map([[OUTSIDER, false]]);
  readonly #users = ['bert', 'cleo'].map((name) => new ModelUser(name));
  /** The only site that changes a subject in this round, so that its last change must win. */
  readonly #owners = new Map<string, Member>();
  readonly #backups = new Map<Member, Contents>();
  /** The versions of `logs/app.log` that each site must keep. Only site b expires them, unless the rules are shared. */
  readonly #archived = new Map<Member, string[]>();
  /** What is left to draw of each list. */
  readonly #decks = new Map<readonly unknown[], unknown[]>();
  /** After a join or a resync, a version's writer may not know yet that a site has it, and then spares it. */
  #isResending = false;
  /** The time of each register's last change, by the clock of its site. */
  readonly #changedMs = new Map<string, number>();
  /** The versions that were deleted in this round. The deletion of their bucket drops what is undelivered. */
  readonly #deleted = new Set<string>();
  /** In this round. */
  #hadOutage = false;
  #expires = true;
  #counter = 100;
  #rounds = 0;

  constructor(
    private readonly seed: number,
    private readonly members: Member[],
    private readonly lateCopies: LateCopies,
  ) {
    this.#random = generator(seed);
  }

  async run(third: Member, events: readonly Event[]): Promise<void> {
    const [a, b] = this.members as [Member, Member];
    const order = events.map((event) => ({ event, rank: this.#random() })).sort((x, y) => x.rank - y.rank);
    if (process.env['MTS_TEST_WARNINGS'] === '1')
      for (const site of [a, b, third]) site.onWarning = (text) => this.#log.push(`    ${site.name} warns: ${text}`);
    // A timeout would otherwise not show which step has stalled.
    onTestFailed(({ signal, task }) => {
      if (signal.aborted) task.result?.errors?.push({ name: 'History', message: this.#log.join('\n') });
    });
    try {
      await this.begin(a, b, third);
      await this.#steps();
      await this.settle();
      if (a.isMts) await this.#split(this.#random() < 0.5 ? [a, b] : [b, a]);
      await this.#changeNullVersions(b);
      await this.settle();
      if (a.isMts) await new Admin(a.s3).setQuota('vault', 0);
      for (const { event } of order) {
        if (event === 'add') await this.add(third).then(() => this.#steps());
        else if (event === 'drill') await this.#drill();
        else await (event === 'restore' ? this.#restore() : this.#rejoin(event === 'rejoinEmpty'));
        await this.settle();
      }
      if (a.isMts) await this.#lose().then(() => this.settle());
    } catch (cause) {
      throw new Error([`seed ${this.seed}`, String(cause), '', ...this.#log].join('\n'), { cause });
    }
  }

  get #hasSkew(): boolean {
    return this.seed % 2 === 0;
  }

  get #sharesExpiry(): boolean {
    return this.seed % 4 >= 2 && this.members.every(({ isMts }) => isMts);
  }

  get #collections(): readonly Collection[] {
    return this.#sharesExpiry ? [...COLLECTIONS, EXPIRY] : COLLECTIONS;
  }

  async #setCollections(entries: readonly string[], sites: readonly Member[]): Promise<void> {
    for (const { name, write } of this.#collections) {
      const site = this.#pick(sites);
      this.#log.push(`${site.name}: ${await this.#write(site, name, entries.join(), () => write(site, entries))}`);
    }
  }

  /** Both sides of a partition change the same things. One also deletes and limits buckets that the other has written to. */
  async #split([one, other]: readonly [Member, Member]): Promise<void> {
    for (const { gateway } of this.members) gateway.isCut = true;
    this.#log.push('the sites cannot reach each other');
    for (const bucket of BUCKETS) this.#log.push(`${one.name}: put ${await this.#put(one, bucket, this.#pick(KEYS))}`);
    await this.#setCollections([this.#pick(ENTRIES)], this.members);
    for (const action of ['tag', 'tag', 'hold', 'retention', 'policy', 'hide'] as const)
      for (const site of [one, other]) await this.#attempt(site, action);
    await this.#recreate(other, true);
    await new Admin(other.s3).setQuota('vault', 1);
  }

  /** A site joins again, reaches only one of the others while they are catching up with it, and is lost for good. */
  async #lose(): Promise<void> {
    const lost = this.#pick(this.members);
    const [near, far] = this.members.filter((one) => one !== lost) as [Member, Member];
    await near.sites.removeSites([lost.name], false);
    lost.gateway.refuses = /^GET [^ ]*[?&]versions/;
    this.#archived.delete(lost);
    await near.join([far, lost], true, this.#sharesExpiry);
    await vi.waitFor(async () => expect(await lost.targets('docs')).toHaveLength(2), SETTLED);
    far.gateway.isCut = true;
    this.#log.push(`${lost.name} joins again, reaches only ${near.name}, and is lost`);
    await this.#attempt(lost, 'putDocs');
    const { versionId } = this.#written.at(-1)!;
    await vi.waitFor(
      async () => expect((await near.versions('docs')).map((one) => one.versionId)).toContain(versionId),
      SETTLED,
    );
    await lost.stop();
    this.members.splice(this.members.indexOf(lost), 1);
    far.gateway.isCut = false;
    await this.#pick(this.members).sites.removeSites([lost.name], false);
    await this.#setCollections([], this.members);
  }

  async #steps(count = STEPS_PER_ROUND): Promise<void> {
    for (let step = 0; step < count; step++) await this.step();
  }

  /** On the site that received them. */
  async #changeNullVersions(site: Member): Promise<void> {
    // MinIO applies its quota to replicas, and its null marker can only be removed with a write.
    for (const { isMts, s3 } of this.members) if (!isMts) await new Admin(s3).setQuota('full', 1e9);
    for (const action of ['folder', 'nullTag'] as const) await this.#attempt(site, action);
    await this.#write(site, 'full/hidden', 'shown', () => site.s3.delete('full', 'hidden', { versionId: 'null' }));
    this.#log.push(`${site.name}: delete the null marker of full/hidden`);
  }

  /** The backup has undelivered changes, which later ones undo. Since the peers hold everything, nothing may change. */
  async #restore(): Promise<void> {
    const candidates = this.members.filter(({ isMts }) => isMts);
    // MinIO cannot tell a site that it was restored.
    if (candidates.length < 2) return;
    const site = this.#pick(candidates);
    const user = this.#pick(this.#users);
    if (!this.#backups.has(site) || this.#random() < 0.5) {
      for (const other of this.members) other.gateway.isCut = other !== site;
      await this.#changeUser(site, user, 'remove');
      for (const action of ['folder', 'delete', 'hide'] as const) await this.#attempt(site, action);
      await this.#put(site, 'docs', 'brief');
      await this.#attempt(site, 'backUp');
      await this.settle();
    }
    await this.#changeUser(this.#pick(candidates), user, 'recreate');
    for (const deleter of [site, this.#pick(candidates)]) await this.#deleteSettled(deleter);
    await this.#steps();
    await this.settle();
    this.#log.push(`${site.name} is restored`);
    this.#archived.delete(site);
    await site.restore();
    await this.#attempt(site, 'putDocs');
    await this.settle();
    await expectNoLoss(site, this.#backups.get(site)!);
  }

  /** A second server runs on a copy of a site's drives, and is used for tests. */
  async #drill(): Promise<void> {
    const site = this.#pick(this.members.filter(({ isMts }) => isMts));
    await using copy = await site.startCopy();
    this.#log.push(`a copy of ${site.name} ${await misuse(copy, () => true)}`);
    await this.#steps(STEPS_PER_ROUND / 2);
    await this.settle();
  }

  /** A site is removed, both sides go on, and it joins again after some or all kinds of misuse. */
  async #rejoin(isEmptied: boolean): Promise<void> {
    const site = this.#pick(this.members.filter(({ isMts }) => isMts));
    const adder = this.members.find((one) => one !== site && one.isMts);
    if (adder === undefined) return;
    // Versions that expire meanwhile would change the counts of the plan.
    const expiring = this.members.find(({ name }) => name === 'b')!;
    await expiring.call({ method: 'DELETE', bucket: 'logs', query: { lifecycle: '' } });
    this.#expires = false;
    const isUnaware = this.#random() < 0.4;
    this.#log.push(`${site.name} is removed${isUnaware ? ' while it is offline' : ''}`);
    if (isUnaware) await site.stop();
    await adder.sites.removeSites([site.name], false);
    await site.start();
    this.members.splice(this.members.indexOf(site), 1);
    this.#archived.delete(site);
    this.#backups.delete(site);
    // The sites get a new key, or no mts peer keeps a record of the deletions since the backup.
    if (this.members.filter(({ isMts }) => isMts).length === 1) this.#backups.clear();
    const [inside, outside] = this.#users as [ModelUser, ModelUser];
    const wasThere = inside.exists;
    await this.#changeUser(adder, inside, this.#pick(['remove', 'recreate']));
    if (wasThere) await inside.changeRemoved(site);
    this.#owners.set(outside.name, site);
    await this.#deleteSettled(adder);
    this.#log.push(`${site.name} ${await misuse(site, () => isEmptied || this.#random() < 0.6)}`);
    await this.#steps(STEPS_PER_ROUND / 2);
    await this.settle();
    if (isUnaware) await site.sites.removeSites([], true);
    this.#log.push(`${site.name}: ${await outside.changeOutside(site, this.#draw(USER_CHANGES))}`);
    await this.#attempt(site, 'putDocs');
    const others = this.members.filter((one) => one !== adder);
    const plan = (): ReturnType<typeof planReturn> => planReturn([adder, ...others], site, this.#sharesExpiry);
    const expectPlanned = await plan().catch(async (error: unknown) => {
      if (!this.#hasSkew || !String(error).includes("clock and a member's differ")) throw error;
      this.#log.push(String(error));
      if (String(error).includes(outside.name)) await outside.removeOn(adder);
      const clocks = [site, ...this.members].filter(({ isMts }) => isMts);
      const fastestMs = Math.max(...clocks.map(({ skewMs }) => skewMs));
      for (const one of clocks) one.skewMs = fastestMs;
      await vi.waitFor(async () => expect(await pendingWork(this.members)).toEqual([]), SETTLED);
      return plan();
    });
    this.#log.push(`${site.name} joins again`);
    this.members.push(site);
    await adder.join([...others, site], true, this.#sharesExpiry);
    await this.settle();
    await expectPlanned();
    await expiring.putDocument('logs', '', { lifecycle: '' }, EXPIRE_NONCURRENT);
    this.#expires = true;
  }

  async #deleteSettled(site: Member): Promise<void> {
    const version = this.#written.findLast((one) => one.bucket === 'docs' && one.disposition === 'kept');
    if (version === undefined) return;
    await site.s3.delete('docs', version.key, { versionId: version.versionId });
    version.disposition = 'deleted';
    this.#log.push(`${site.name}: delete docs/${version.key} ${version.versionId}`);
  }

  #owns(site: Member, subject: string): boolean {
    if (!this.#owners.has(subject)) this.#owners.set(subject, site);
    return this.#owners.get(subject) === site;
  }

  /** MinIO loses the changes of users that it makes during an outage. */
  async #changeUser(site: Member, user: ModelUser, change: (typeof USER_CHANGES)[number]): Promise<undefined> {
    if (site.isMts && this.#owns(site, user.name)) this.#log.push(`${site.name}: ${await user.change(site, change)}`);
  }

  /** A full bucket with null versions from before its encryption, a folder object, and a log that only site b expires. */
  async #prepare(a: Member): Promise<void> {
    const header = async (site: Member, bucket: string, key: string, name: string): Promise<string | undefined> => {
      const headers = { ...UNPROXIED, 'x-amz-tagging-directive': 'ACCESS' };
      const head = await site.s3.head(bucket, key, { headers }).catch((error: unknown) => {
        if (!isS3Error(error) || error.status !== 404) throw error;
      });
      return head?.headers[name]?.toString().replace('state=', '');
    };
    await a.s3.createBucket('full');
    await a.put('full', 'old', 'x'.repeat(2000), { 'x-amz-tagging': 'state=first' });
    await a.s3.setVersioning('full', 'Enabled');
    await a.put('full', 'hidden', '', { 'x-amz-meta-state': 'shown' });
    await a.s3.setVersioning('full', 'Suspended');
    await a.mark('full', 'hidden');
    await a.s3.setEncryption('full', { algorithm: 'AES256' });
    await new Admin(a.s3).setQuota('full', 1000);
    this.#watch('full/hidden', NONE, (site) => header(site, 'full', 'hidden', 'x-amz-meta-state'));
    this.#watch('tag of full/old', 'first', (site) => header(site, 'full', 'old', 'x-amz-tagging'));
    await a.put('docs', 'dir/', '', { 'x-amz-meta-state': 'first' });
    this.#watch('folder', 'first', (site) => header(site, 'docs', 'dir/', 'x-amz-meta-state'));
    await a.makeBucket('logs');
    const archived = [await a.put('logs', 'app.log'), await a.put('logs', 'app.log')];
    if (!this.#sharesExpiry) this.#archived.set(a, archived);
    for (const user of this.#users) await user.create(a);
    for (const subject of ['folder', 'null tag', ...this.#users.map(({ name }) => name)]) this.#owners.set(subject, a);
  }

  async #fillCollections(site: Member): Promise<void> {
    for (const name of ENTRIES) {
      await site.putUser(keyOf(name));
      await site.iam.policies.create(name, policyOf([name]));
    }
    for (const { name, read } of this.#collections)
      this.#watch(name, '', async (one) => entriesIn(await read(one)).join());
    await this.#setCollections(ENTRIES, [site]);
  }

  /** The first site has data when it adds the second. Between mts sites, the second has objects with the same keys. */
  async begin(a: Member, b: Member, c: Member): Promise<void> {
    for (const one of [a, b]) one.skewMs = -60_000;
    const holders = a.isMts ? [a, b] : [a];
    for (const site of holders) await site.s3.createBucket('docs');
    for (const key of KEYS) {
      const first = this.#pick(holders);
      for (const site of [first, ...holders.filter((one) => one !== first)]) {
        await this.#put(site, 'docs', key);
        if (site !== a) this.#written.at(-1)!.disposition = 'deleted';
      }
    }
    await this.#prepare(a);
    await a.makeBucket('share');
    await this.#put(a, 'share', 'one');
    await a.putDocument('share', '', { policy: '' }, publicPolicy('share', 'first'));
    await a.makeBucket('vault', true);
    await a.putDocument('vault', '', { 'object-lock': '' }, retentionOf(30));
    await this.#put(a, 'vault', 'one');
    this.#watch('policy', 'first', async (site) => /"Sid":\s*"(\w+)"/.exec(await site.setting('share', 'policy'))?.[1]);
    this.#watch('retention', '30', async (site) => /<Days>(\d+)/.exec(await site.setting('vault', 'object-lock'))?.[1]);
    if (!a.isMts)
      await a.admin('PUT', 'add-canned-policy', { name: 'odd' }, Buffer.from(JSON.stringify(oddPolicy('docs'))));
    await a.putUser(keyOf('anna'));
    await a.iam.policies.attach(['readwrite'], { user: 'anna' });
    if (a.isMts) await this.#fillCollections(a);
    if (this.#random() < 0.5) await a.addKey(ROOT.accessKey, keyOf('backup'));
    for (const one of [a, b, c]) one.skewMs = one.isMts && this.#hasSkew ? this.#pick(SKEWS_MS) : 0;
    this.#log.push(`skews: ${[a, b, c].map(({ skewMs }) => skewMs).join()}`);
    expect(await a.join([b], a.isMts, this.#sharesExpiry), `seed ${this.seed}: the join`).toBeUndefined();
    await b.putDocument('logs', '', { lifecycle: '' }, EXPIRE_NONCURRENT);
    await this.#afterJoin(b);
  }

  async add(site: Member): Promise<void> {
    const [first, ...others] = this.members;
    // MinIO reports this if a peer asks it for the same rule at the same time. The sites must converge all the same.
    // On a busy machine, the first synchronization can also outlast the request.
    const permitted = /^$|Remote already exists|continues in the background$/;
    expect((await first!.join([...others, site])) ?? '', 'the second join').toMatch(permitted);
    this.members.push(site);
    this.#isResending = true;
    for (const subject of ['folder', 'null tag']) this.#owners.set(subject, first!);
    await this.#afterJoin(site);
  }

  /** Clients use a new site at once. */
  async #afterJoin(site: Member): Promise<void> {
    this.#log.push(`${site.name} joins`);
    await this.#attempt(site, this.#pick(['hide', 'hide', 'recreate', 'lifecycle']));
  }

  async step(): Promise<void> {
    const online = this.members.filter(({ isOnline }) => isOnline);
    const site = this.#pick(online);
    if (this.#random() >= 0.25) return this.#attempt(site, this.#draw(ACTIONS));
    const next = this.#pick(this.members);
    this.#hadOutage = true;
    if (this.#random() < 0.5) {
      next.gateway.isCut = !next.gateway.isCut;
      return void this.#log.push(`${next.name} is ${next.gateway.isCut ? 'unreachable' : 'reachable'}`);
    }
    const stopped = next.isOnline ? next : this.#random() < 0.5 ? site : undefined;
    if (stopped === next && online.length === 1) return;
    this.#log.push(...(stopped ? [`${stopped.name} stops`] : []), ...(next.isOnline ? [] : [`${next.name} starts`]));
    await stopped?.stop();
    if (stopped !== next) await next.start();
  }

  /** A request that is refused must change nothing. */
  async #attempt(site: Member, action: Action): Promise<void> {
    const outcome = await this.#actions[action](site).catch((error: unknown) => {
      if (!isS3Error(error)) throw error;
      return `refused: ${error.code}`;
    });
    if (outcome !== undefined) this.#log.push(`${site.name}: ${action} ${outcome}`);
  }

  readonly #actions: Readonly<Record<Action, (site: Member) => Promise<string | undefined>>> = {
    put: (site) => this.#put(site, this.#pick(BUCKETS), this.#pick(KEYS)),
    putDocs: (site) => this.#put(site, 'docs', 'late'),
    user: (site) => this.#changeUser(site, this.#pick(this.#users), this.#draw(USER_CHANGES)),
    backUp: async (site) => {
      if (!site.isMts || this.members.length === 1) return undefined;
      const before = await contentsOf(site);
      await site.backUp();
      const { versions } = await contentsOf(site);
      this.#backups.set(site, { ...before, versions: before.versions.filter((one) => versions.includes(one)) });
      return 'of its drives';
    },
    folder: async (site) => {
      if (!this.#owns(site, 'folder')) return undefined;
      // Only the clocks order a null version against one that was deleted.
      const value = !this.#hasSkew && site.isMts && this.#random() < 0.4 ? NONE : `f${this.#counter++}`;
      return this.#write(site, 'folder', value, () =>
        value === NONE ? site.s3.delete('docs', 'dir/') : site.put('docs', 'dir/', '', { 'x-amz-meta-state': value }),
      );
    },
    nullTag: async (site) =>
      this.#owns(site, 'null tag')
        ? this.#write(site, 'tag of full/old', `t${this.#counter++}`, (state) =>
            site.tag('full', 'old', 'null', { state }),
          )
        : undefined,
    hide: async (site) => {
      const [bucket, key] = [this.#pick(['docs', 'docs', 'share']), this.#pick(KEYS)];
      const atMs = Date.now() + site.skewMs;
      const listed = (await site.versions(bucket)).filter((one) => one.key === key);
      const marker = await site.mark(bucket, key);
      // MinIO ignores the deletion of a key that it lacks, and no site can act on a bucket that it lacks.
      const covers = ({ versionId }: Written): boolean =>
        (site.isMts && bucket === 'docs') || listed.some((one) => one.versionId === versionId && bucket === 'docs');
      for (const one of this.#written)
        if (one.bucket === bucket && one.key === key && covers(one)) one.hiddenAtMs = atMs;
      return `${bucket}/${key} ${marker}`;
    },
    delete: async (site) => {
      const bucket = this.#pick(['docs', 'share']);
      const objects = (await site.versions(bucket)).filter(
        ({ key, isDeleteMarker }) => !isDeleteMarker && key !== 'dir/',
      );
      if (objects.length === 0) return undefined;
      const { key, versionId } = this.#pick(objects);
      await site.s3.delete(bucket, key, { versionId });
      this.#deleted.add(versionId);
      for (const one of this.#written)
        if (one.bucket === bucket && one.key === key && one.versionId === versionId) one.disposition = 'deleted';
      return `${bucket}/${key} ${versionId}`;
    },
    recreate: (site) => this.#recreate(site, site.isMts && this.#random() < 0.6),
    policy: (site) =>
      this.#write(site, 'policy', this.#random() < 0.4 ? NONE : `p${this.#counter++}`, (value) =>
        value === NONE
          ? site.call({ method: 'DELETE', bucket: 'share', query: { policy: '' } })
          : site.putDocument('share', '', { policy: '' }, publicPolicy('share', value)),
      ),
    retention: (site) =>
      this.#write(site, 'retention', String(this.#counter++), (days) =>
        site.putDocument('vault', '', { 'object-lock': '' }, retentionOf(days)),
      ),
    hold: (site) =>
      this.#changeVersion(site, 'hold', this.#pick(['ON', 'ON', NONE]), ({ key, versionId }, value) => {
        const document = `<LegalHold><Status>${value === NONE ? 'OFF' : value}</Status></LegalHold>`;
        return site.putDocument('vault', key, { 'legal-hold': '', versionId }, document);
      }),
    tag: (site) =>
      this.#changeVersion(
        site,
        'tag',
        this.#counter++ % 3 === 0 ? NONE : `t${this.#counter}`,
        ({ key, versionId }, state) =>
          state === NONE ? site.untag('vault', key, versionId) : site.tag('vault', key, versionId, { state }),
      ),
    lifecycle: async (site) => {
      if (!site.isMts) return undefined;
      await site.putDocument('docs', '', { lifecycle: '' }, EXPIRE_MARKERS);
      return 'docs';
    },
    resync: async (site) => {
      const peers = (await site.sites.sites()).sites?.filter(({ name }) => name !== site.name) ?? [];
      if (peers.length === 0) return undefined;
      const peer = this.#pick(peers);
      this.#isResending = true;
      await site.admin('PUT', 'site-replication/resync/op', { operation: 'start' }, Buffer.from(JSON.stringify(peer)));
      return peer.name;
    },
    grant: async (site) => {
      // MinIO sends a key to a site that missed it only by chance, in one of its later healing rounds.
      if (!site.isMts && this.members.some(({ isOnline, gateway }) => !isOnline || gateway.isCut)) return undefined;
      if (!site.isMts) await untilPeersAreSeenOnline(site);
      const key = keyOf(`key-${this.#counter++}`);
      await site.addKey('anna', key);
      this.#keys.set(key.accessKey, true);
      return key.accessKey;
    },
    revoke: async (site) => {
      const [name] = [...this.#keys].find(([, works]) => works) ?? [];
      if (name === undefined || !(await site.accepts(keyOf(name)))) return undefined;
      const isRemoved = this.#random() < 0.6;
      await (isRemoved ? site.iam.accessKeys.remove(name) : site.iam.accessKeys.edit(name, { newStatus: 'off' }));
      this.#keys.set(name, false);
      return `${name} ${isRemoved ? 'removed' : 'disabled'}`;
    },
  };

  async #recreate(site: Member, force: boolean): Promise<string> {
    const seen = await this.#registers.get('policy')!.read(site.name);
    const held = (await site.versions('share')).map(({ versionId }) => versionId);
    await site.s3.deleteBucket('share', { force });
    // MinIO shows a version as unsent again if a part of its resync fails.
    const isResending = this.#isResending || (this.#hadOutage && this.members.some(({ isMts }) => !isMts));
    for (const one of force ? this.#written : []) {
      // What could not reach the site is spared.
      const isSpared = !one.isSettled && site.gateway.isCut && !held.includes(one.versionId);
      const isGone = one.disposition === 'deleted' && !(this.#isResending && this.#deleted.has(one.versionId));
      if (one.bucket === 'share' && !isGone && !isSpared)
        // A site that has just joined may lack a version that the others have settled on.
        one.disposition = one.isSettled && held.includes(one.versionId) && !isResending ? 'deleted' : 'either';
    }
    this.#log.push(`${site.name}: share removed${force ? ' by force' : ''}`);
    await (this.members.length === 1 ? site.makeBucket('share') : site.s3.createBucket('share'));
    this.#registers.get('policy')!.write(site.name, NONE, seen);
    return this.#put(site, 'share', this.#pick(KEYS));
  }

  async #put(site: Member, bucket: string, key: string): Promise<string> {
    const content = `content ${this.#counter++}`;
    const etag = createHash('md5').update(content).digest();
    const versionId = await site.put(bucket, key, content, { 'content-md5': etag.toString('base64') });
    this.#written.push({ bucket, key, versionId, etag: etag.toString('hex'), disposition: 'kept', isSettled: false });
    if (bucket !== 'vault') return `${bucket}/${key} ${versionId}`;
    const headers = { ...UNPROXIED, 'x-amz-tagging-directive': 'ACCESS' };
    const header = async (one: Member, name: string): Promise<string> =>
      String((await one.s3.head(bucket, key, { versionId, headers })).headers[name]);
    this.#watch(
      `hold ${versionId}`,
      NONE,
      async (one) => /ON/.exec(await header(one, 'x-amz-object-lock-legal-hold'))?.[0],
    );
    this.#watch(`tag ${versionId}`, NONE, async (one) => /t\d+/.exec(await header(one, 'x-amz-tagging'))?.[0]);
    return `${bucket}/${key} ${versionId}`;
  }

  #watch(name: string, value: string, read: (site: Member) => Promise<string | undefined>): void {
    const on = async (site: string): Promise<string> =>
      (await read(this.members.find((one) => one.name === site)!)) ?? NONE;
    this.#registers.set(name, new Register(value, on, GRANT_LISTS.includes(name)));
  }

  async #write(site: Member, name: string, value: string, put: (value: string) => Promise<unknown>): Promise<string> {
    const register = this.#registers.get(name)!;
    const seen = await register.read(site.name);
    if (seen === value) return 'unchanged';
    if (!site.isMts && (await this.#minioMayLose(site, name, seen))) return 'postponed';
    await put(value);
    this.#changedMs.set(name, Math.max(this.#changedMs.get(name) ?? 0, Date.now() + site.skewMs));
    register.write(site.name, value, seen);
    return `${name}: ${seen} to ${value}`;
  }

  /**
   * MinIO dates a change of an object by its own clock, even if that is before the change that it replaces. And when it
   * has tried to send a version, which takes seconds during an outage, it restores the tags from before the attempt.
   * Reading a version starts such an attempt if MinIO has not recorded its delivery to a site, as after a join. A folder
   * object that is written during one gets the former time, and is never sent.
   */
  async #minioMayLose(minio: Member, name: string, seen: string): Promise<boolean> {
    if (name === 'folder' && (await isSendingFolder(minio))) return true;
    const sinceMs = Date.now() - (this.#changedMs.get(name) ?? 0);
    if (!name.startsWith('tag ')) return /^(folder|hold)\b/.test(name) && sinceMs <= 0;
    if (this.#hadOutage || this.#isResending || sinceMs < 3000) return true;
    const shown = await Promise.all(this.members.map((one) => this.#registers.get(name)!.read(one.name)));
    return shown.some((value) => value !== seen);
  }

  #changeVersion(
    site: Member,
    property: string,
    value: string,
    put: (version: Written, value: string) => Promise<unknown>,
  ): Promise<string> {
    const version = this.#pick(this.#written.filter(({ bucket }) => bucket === 'vault').slice(0, 2));
    return this.#write(site, `${property} ${version.versionId}`, value, () => put(version, value));
  }

  async #endFaults(): Promise<void> {
    for (const { gateway } of this.members) gateway.isCut = false;
    for (const site of this.members.toSorted(() => this.#random() - 0.5)) await site.start();
    this.#log.push('all sites are online');
  }

  /** Ends all faults, and waits until the sites agree on a permitted state and have nothing left to do. */
  async settle(): Promise<void> {
    await this.#endFaults();
    const repeatResyncs = await startMinioResyncs(this.members);
    const checks = [
      () => pendingWork(this.members),
      () => this.#violations(),
      () => reportedLosses(this.members, this.#rounds),
    ];
    await vi
      .waitFor(async () => {
        this.#log.push(...(await repairFolder(this.#owners.get('folder'), this.members)), ...(await repeatResyncs()));
        this.#log.push(...(await this.lateCopies.deleteAgain(this.members, this.#written)));
        for (const check of checks) expect(await check()).toEqual([]);
      }, SETTLED)
      .catch(async () => {
        const found = await Promise.all(checks.map((check) => check().catch(String)));
        throw new Error(['the sites did not settle', ...found.flat()].join('\n'));
      });
    this.#rounds++;
    this.#isResending = this.#hadOutage = false;
    this.#owners.clear();
    this.#deleted.clear();
    for (const one of this.#written) one.isSettled = true;
    for (const register of this.#registers.values()) register.settle(await register.read(this.members[0]!.name));
  }

  async #violations(): Promise<string[]> {
    const found: string[] = [];
    for (const bucket of BUCKETS) {
      const written = this.#written.filter((one) => one.bucket === bucket);
      const contents = new Set<string>();
      for (const site of this.members) {
        const listed = await site.versions(bucket);
        found.push(...versionViolations(written, listed).map((text) => `${site.name}: ${text}`));
        // Lifecycle rules remove markers that hide nothing, on each site by itself, until a later version covers them.
        const compared = listed.filter(({ key }, index) =>
          listed.slice(index).some((one) => one.key === key && !one.isDeleteMarker),
        );
        contents.add(
          compared
            .map(({ key, versionId, isDeleteMarker }) => `${key} ${versionId}${isDeleteMarker ? ' marker' : ''}`)
            .join(),
        );
      }
      if (contents.size > 1) found.push(`the versions of ${bucket} differ:\n  ${[...contents].join('\n  ')}`);
    }
    for (const [name, register] of this.#registers) {
      const values = await Promise.all(this.members.map((site) => register.read(site.name).catch(String)));
      if (new Set(values).size > 1 || !register.permits(values[0]!))
        found.push(`${name} is ${values.join()}; permitted: ${register.values.join()}`);
    }
    for (const site of this.members) {
      const ids = (await site.versions('logs')).map(({ versionId }) => versionId);
      if (ids.length === 0 || this.#archived.get(site)?.some((id) => !ids.includes(id)))
        found.push(`${site.name}: lost a version of logs/app.log`);
      if (site.name === 'b' && this.#expires && !this.#hasSkew && ids.length > 1)
        found.push('b: logs/app.log does not expire');
    }
    const keys = [['anna', true] as const, ...this.#keys].map(([name, works]) => [keyOf(name), works] as const);
    for (const [key, works] of [...keys, ...this.#users.flatMap(({ expected }) => expected)])
      for (const site of this.members)
        if ((await site.accepts(key)) !== works)
          found.push(
            `${site.name}: ${key.accessKey} (${key.secretKey}) ${works ? 'is refused' : 'was revoked, but works'}`,
          );
    return found;
  }

  /** Repeats no item before all others were drawn, so that a short history has every kind of change. */
  #draw<Item>(items: readonly Item[]): Item {
    if (!this.#decks.get(items)?.length) this.#decks.set(items, [...items]);
    const deck = this.#decks.get(items) as Item[];
    return deck.splice(Math.floor(this.#random() * deck.length), 1)[0]!;
  }

  #pick<const Item>(items: readonly Item[]): Item {
    return items[Math.floor(this.#random() * items.length)]!;
  }
}
