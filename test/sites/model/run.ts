/** One seeded history of three sites, checked against `expected.ts` whenever all sites are online. */
import { createHash } from 'node:crypto';
import { expect, vi } from 'vitest';

import { isS3Error } from '../../../src/client/index.js';
import { generator } from '../../mutations.js';
import { keyOf } from '../site.js';
import { NONE, Register, versionViolations, type Written } from './expected.js';
import { Member, ROOT, skewClocks, UNPROXIED } from './member.js';

const BUCKETS = ['docs', 'share', 'vault'] as const;
const KEYS = ['one', 'two', 'deep/three'];
const SKEWS_MS = [0, 0, -20_000, 20_000];
const STEPS_PER_ROUND = 16;
const SETTLED = { timeout: Number(process.env['MTS_TEST_SETTLE_MS'] ?? 200_000), interval: 300 };

const EXPIRE_MARKERS =
  '<LifecycleConfiguration><Rule><ID>markers</ID><Status>Enabled</Status><Filter></Filter><Expiration>' +
  '<ExpiredObjectDeleteMarker>true</ExpiredObjectDeleteMarker></Expiration></Rule></LifecycleConfiguration>';

export const retentionOf = (days: number | string): string =>
  '<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled><Rule><DefaultRetention>' +
  `<Mode>GOVERNANCE</Mode><Days>${days}</Days></DefaultRetention></Rule></ObjectLockConfiguration>`;

export function publicPolicy(bucket: string, Sid = 'public'): string {
  const statement = { Sid, Effect: 'Allow', Principal: '*', Action: 's3:GetObject' };
  return JSON.stringify({ Version: '2012-10-17', Statement: [{ ...statement, Resource: `arn:aws:s3:::${bucket}/*` }] });
}

interface HistoryOptions {
  readonly seed: number;
  readonly rounds: number;
  /** The path of MinIO, which then runs the first site. */
  readonly minio?: string;
}

export async function runHistory({ seed, rounds, minio }: HistoryOptions): Promise<void> {
  skewClocks();
  const env = { MTS_LIFECYCLE_DAY: '1s' };
  await using a = await Member.start('a', minio === undefined ? { env } : { program: minio });
  await using b = await Member.start('b', { env });
  await using c = await Member.start('c', { env });
  const history = new History(seed, [a, b]);
  await history.begin(a, b, c);
  for (let round = 0; round < rounds; round++) {
    if (round === 1) await history.add(c);
    for (let step = 0; step < STEPS_PER_ROUND; step++) await history.step();
    await history.settle();
  }
}

/** MinIO treats a peer that has returned as offline until its next health check. */
async function untilPeersAreSeenOnline(minio: Member): Promise<void> {
  await vi.waitFor(async () => {
    const targets = await minio.admin('GET', 'list-remote-targets', { bucket: 'vault', type: '' });
    expect(targets).not.toMatch(/"isOnline":\s*false/);
  }, SETTLED);
}

class History {
  readonly #random: () => number;
  readonly #log: string[] = [];
  readonly #written: Written[] = [];
  readonly #registers = new Map<string, Register>();
  /** Whether each access key must work. */
  readonly #keys = new Map<string, boolean>();
  #counter = 100;

  constructor(
    private readonly seed: number,
    private readonly members: Member[],
  ) {
    this.#random = generator(seed);
  }

  /** The first site has data when it adds the second. Between mts sites, the second has objects with the same keys. */
  async begin(a: Member, b: Member, c: Member): Promise<void> {
    for (const one of [a, b]) one.skewMs = -60_000;
    const holders = a.isMts ? [a, b] : [a];
    for (const site of holders) await site.s3.createBucket('docs');
    for (const key of KEYS) {
      const first = this.#pick(holders);
      for (const site of [first, ...holders.filter((one) => one !== first)]) {
        for (const earlier of this.#written) if (earlier.key === key) earlier.disposition = 'deleted';
        await this.#put(site, 'docs', key);
      }
    }
    await a.makeBucket('share');
    await this.#put(a, 'share', 'one');
    await a.putDocument('share', '', { policy: '' }, publicPolicy('share', 'first'));
    await a.makeBucket('vault', true);
    await a.putDocument('vault', '', { 'object-lock': '' }, retentionOf(30));
    await this.#put(a, 'vault', 'one');
    this.#watch('policy', 'first', async (site) => /"Sid":\s*"(\w+)"/.exec(await site.setting('share', 'policy'))?.[1]);
    this.#watch('retention', '30', async (site) => /<Days>(\d+)/.exec(await site.setting('vault', 'object-lock'))?.[1]);
    await a.iam.users.add('anna', keyOf('anna').secretKey);
    await a.iam.policies.attach(['readwrite'], { user: 'anna' });
    if (this.#random() < 0.5) await a.iam.accessKeys.create({ ...keyOf('backup'), targetUser: ROOT.accessKey });
    for (const one of [a, b, c]) one.skewMs = one.isMts ? this.#pick(SKEWS_MS) : 0;
    this.#log.push(`skews: ${[a, b, c].map(({ skewMs }) => skewMs).join()}`);
    expect(await a.join([b], a.isMts), `seed ${this.seed}: the join`).toBeUndefined();
    await this.#afterJoin(b);
  }

  async add(site: Member): Promise<void> {
    const [first, ...others] = this.members;
    expect(await first!.join([...others, site]), `seed ${this.seed}: the second join`).toBeUndefined();
    this.members.push(site);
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
    if (this.#random() >= 0.25) return this.#attempt(site, this.#pick(ACTIONS));
    const next = this.#pick(this.members);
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
      const objects = (await site.versions(bucket)).filter(({ isDeleteMarker }) => !isDeleteMarker);
      if (objects.length === 0) return undefined;
      const { key, versionId } = this.#pick(objects);
      await site.s3.delete(bucket, key, { versionId });
      for (const one of this.#written)
        if (one.bucket === bucket && one.key === key && one.versionId === versionId) one.disposition = 'deleted';
      return `${bucket}/${key} ${versionId}`;
    },
    recreate: async (site) => {
      const force = site.isMts && this.#random() < 0.6;
      const seen = await this.#registers.get('policy')!.read(site.name);
      await site.s3.deleteBucket('share', { force });
      for (const one of this.#written)
        if (force && one.bucket === 'share' && one.disposition !== 'deleted')
          one.disposition = one.isSettled ? 'deleted' : 'either';
      this.#log.push(`${site.name}: share removed${force ? ' by force' : ''}`);
      await site.s3.createBucket('share');
      this.#registers.get('policy')!.write(site.name, NONE, seen);
      return this.#put(site, 'share', this.#pick(KEYS));
    },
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
      this.#changeVersion(site, 'tag', `t${this.#counter++}`, ({ key, versionId }, state) =>
        site.tag('vault', key, versionId, { state }),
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
      await site.admin('PUT', 'site-replication/resync/op', { operation: 'start' }, Buffer.from(JSON.stringify(peer)));
      return peer.name;
    },
    grant: async (site) => {
      // MinIO sends a key to a site that missed it only by chance, in one of its later healing rounds.
      if (!site.isMts && this.members.some(({ isOnline }) => !isOnline)) return undefined;
      if (!site.isMts) await untilPeersAreSeenOnline(site);
      const key = keyOf(`key-${this.#counter++}`);
      await site.iam.accessKeys.create({ ...key, targetUser: 'anna' });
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
    this.#registers.set(name, new Register(value, on));
  }

  async #write(site: Member, name: string, value: string, put: (value: string) => Promise<unknown>): Promise<string> {
    const register = this.#registers.get(name)!;
    const seen = await register.read(site.name);
    if (seen === value) return 'unchanged';
    await put(value);
    register.write(site.name, value, seen);
    return `${name}: ${seen} to ${value}`;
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

  /** Ends all outages, and waits until the sites agree on a permitted state and have nothing left to send. */
  async settle(): Promise<void> {
    for (const site of this.members.toSorted(() => this.#random() - 0.5)) await site.start();
    this.#log.push('all sites are online');
    // MinIO sends objects from before the join only with a resync.
    for (const site of this.members.filter(({ isMts }) => !isMts))
      for (const peer of (await site.sites.sites()).sites ?? []) {
        const body = Buffer.from(JSON.stringify(peer));
        await site.admin('PUT', 'site-replication/resync/op', { operation: 'start' }, body).catch(() => undefined);
      }
    await vi.waitFor(async () => {
      const violations = [...(await this.#pending()), ...(await this.#violations())];
      if (violations.length > 0) throw new Error([`seed ${this.seed}`, ...violations, '', ...this.#log].join('\n'));
    }, SETTLED);
    for (const one of this.#written) one.isSettled = true;
    for (const register of this.#registers.values()) register.settle(await register.read(this.members[0]!.name));
  }

  async #pending(): Promise<string[]> {
    const found: string[] = [];
    for (const site of this.members.filter(({ isMts }) => isMts)) {
      for (const { name, pendingChanges, errors } of (await site.sites.sitesStatus({ groups: 'true' })).mts!.peers)
        if (pendingChanges > 0) found.push(`${site.name} has changes for ${name}: ${errors.join()}`);
      for (const { bucket, backlog, scanning, lastError } of await site.targets(''))
        if (backlog.count > 0 || scanning) found.push(`${site.name} has a backlog in ${bucket}: ${lastError?.message}`);
    }
    return found;
  }

  async #violations(): Promise<string[]> {
    const found: string[] = [];
    for (const bucket of BUCKETS) {
      const written = this.#written.filter((one) => one.bucket === bucket);
      const contents = new Set<string>();
      for (const site of this.members) {
        const listed = await site.versions(bucket);
        found.push(...versionViolations(written, listed).map((text) => `${site.name}: ${text}`));
        // Lifecycle rules remove the markers of keys without objects, on each site by itself.
        const compared = listed.filter(({ key }) => listed.some((one) => one.key === key && !one.isDeleteMarker));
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
      if (new Set(values).size > 1 || !register.values.includes(values[0]!))
        found.push(`${name} is ${values.join()}; permitted: ${register.values.join()}`);
    }
    for (const [name, works] of [['anna', true] as const, ...this.#keys])
      for (const site of this.members)
        if ((await site.accepts(keyOf(name))) !== works)
          found.push(`${site.name}: ${name} ${works ? 'is refused' : 'was revoked, but works'}`);
    return found;
  }

  #pick<const Item>(items: readonly Item[]): Item {
    return items[Math.floor(this.#random() * items.length)]!;
  }
}

/** Repeated for their weight. */
const ACTIONS = [
  ...(['put', 'put', 'put', 'hide', 'hide', 'delete', 'delete', 'recreate', 'policy', 'policy'] as const),
  ...(['retention', 'hold', 'tag', 'lifecycle', 'resync', 'grant', 'grant', 'revoke', 'revoke'] as const),
];
type Action = (typeof ACTIONS)[number];
