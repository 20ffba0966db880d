/**
 * One seeded history of two or three sites. Its invariants:
 *
 * 1. An acknowledged change is on the primary, or is listed after a forced promotion.
 * 2. Connected followers end equal to the primary.
 * 3. A site refuses an account that was disabled on it.
 * 4. No acknowledged version is lost, and between mts sites no deleted one returns.
 * 5. Between mts sites, tags, locks and null versions end equal, with the last change of some site.
 *
 * So that refusing everything does not pass, sites without a fault must accept every valid change.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { onTestFailed, vi } from 'vitest';

import { isS3Error } from '../../../../src/shared/client/index.js';
import { generator } from '../../fuzzing.js';
import { scaled } from '../../soak.js';
import { Administrator } from './administrator.js';
import { BUCKETS, bucketDeletion, CHANGES, namesOf, USERS, type Change, type Choice } from './changes.js';
import { differences, Expected, nameOf, NONE, type State, type Version } from './expected.js';
import { Faults, HOUR_MS } from './faults.js';
import { stateOf, versionsOf } from './observed.js';
import { Properties, PROPERTY_NAMES } from './properties.js';
import { SiteProcess } from './site-process.js';

const SETTLED = { timeout: Number(process.env['MTS_TEST_SETTLE_MS'] ?? 200_000), interval: 300 };

/** The changes and faults between two events of a round. */
const STEPS = process.env['MTS_TEST_SEED'] || process.env['MTS_TEST_MINUTES'] ? 8 : scaled(5, 8);

type ChangeName = keyof typeof CHANGES;
const ACTIONS = [
  ...(Object.keys(CHANGES) as ChangeName[]),
  // Repeated for their weight.
  ...(['putUser', 'attach', 'addKey', 'disableUser', 'createBucket'] as const),
  ...(['put', 'put', 'put', 'put', 'deleteVersion', 'deleteBucket'] as const),
];
const FAULTS = ['isolate', 'isolate', 'unreachable', 'kill', 'killDuringChange', 'clock', 'end', 'end'] as const;
const ROUNDS = ['outages', 'failover', 'handover', 'restore', 'rejoin'] as const;

interface HistoryOptions {
  readonly seed: number;
  /** The path of MinIO, which then runs the first site until the history removes it. */
  readonly minio?: string;
}

/** Odd seeds have three sites, and even seeds two. */
export async function runHistory({ seed, minio }: HistoryOptions): Promise<void> {
  await using a = await SiteProcess.create('a', minio);
  await using b = await SiteProcess.create('b');
  await using c = await SiteProcess.create('c');
  const history = new History(seed, seed % 2 === 1 ? [a, b, c] : [a, b]);
  const report = (): string => {
    const logs = process.env['MTS_TEST_WARNINGS'] === '1' ? [a, b, c].map(({ name, log }) => `${name}:\n${log}`) : [];
    return [...history.log, ...logs].join('\n');
  };
  // A timeout would otherwise not show which step has stalled.
  onTestFailed(({ signal, task }) => {
    if (signal.aborted) task.result?.errors?.push({ name: 'History', message: report() });
  });
  try {
    await history.run();
  } catch (cause) {
    throw new Error([`seed ${seed}`, String(cause), '', report()].join('\n'), { cause });
  }
}

/** What has happened since all sites were last equal. */
class Round {
  hadFault = false;
  /** The sites that were promoted by force. */
  readonly forced: SiteProcess[] = [];
  /** The administrator has restored a site that is or was the primary, so its history is in doubt. */
  hasOldPrimary = false;
  restored: SiteProcess | undefined;
  /** A restored site whose only peer is MinIO. */
  needsRepair: SiteProcess | undefined;
  /** The accounts that each site has disabled, and that nobody has tried to enable since. */
  readonly disabled = new Map<SiteProcess, Set<string>>();
  /** The versions that no other site can have, because their writer has been cut off ever since. */
  readonly unsent = new Map<Version, SiteProcess>();
  /** All that the plans of forced promotions and the status of the sites have listed. */
  listed = '';

  /** False if two sites may be acting as the primary. */
  get hasOneHistory(): boolean {
    return this.forced.length === 0 && !this.hasOldPrimary;
  }
}

class History {
  readonly log: string[] = [];
  readonly #random: () => number;
  readonly #expected = new Expected();
  readonly #administrator: Administrator;
  readonly #kept = new Set<Version>();
  readonly #deleted = new Set<string>();
  /** What is left to draw of each list. */
  readonly #decks = new Map<readonly unknown[], unknown[]>();
  #faults!: Faults;
  /** Undefined beside MinIO, which can undo a change of tags that it accepts while it replicates the version. */
  #properties: Properties | undefined;
  #primary: SiteProcess;
  #round = new Round();
  #counter = 100;
  /** A site that was restored beside only MinIO has kept a version of `share` that was deleted since its backup. */
  #hasOldVersions = false;

  constructor(
    seed: number,
    private readonly sites: SiteProcess[],
  ) {
    this.#random = generator(seed);
    this.#primary = sites[0]!;
    this.#administrator = new Administrator(sites, (line) => this.#note(line));
  }

  async run(): Promise<void> {
    await this.#begin();
    // The removal of one of two sites would end the replication.
    const mayRejoin = this.sites.filter(({ isMts }) => isMts).length > 2;
    const rounds = this.#shuffled(ROUNDS).filter((name) => name !== 'rejoin' || mayRejoin);
    if (!this.#primary.isMts) {
      for (const name of ['outages', 'restore', 'outages', 'removeMinio'] as const) await this.#play(name);
      rounds.length = this.sites.length > 1 ? 1 : 0;
    }
    for (const name of rounds) await this.#play(name);
  }

  async #begin(): Promise<void> {
    for (const site of this.sites) if (site.isMts) site.clockMs = this.#pick([0, -300_000, 300_000]);
    this.#note(`clocks: ${this.sites.map(({ clockMs }) => clockMs).join()}`);
    await Promise.all(this.sites.map((site) => site.start()));
    const first = this.#primary;
    for (const bucket of BUCKETS) await this.#change(first, 'createBucket', { bucket });
    for (const user of USERS)
      for (const name of ['putUser', 'attach', 'addKey'] as const) await this.#change(first, name, { user });
    if (first.isMts) {
      this.#properties = await Properties.create(first);
      this.#expected.acknowledge({ 'existence of vault': 'exists', 'existence of plain': 'exists' });
    }
    this.#faults = new Faults(this.sites, await this.#administrator.join());
    await this.#settle();
  }

  async #play(name: (typeof ROUNDS)[number] | 'removeMinio'): Promise<void> {
    this.#note(`--- ${name}; the primary is ${this.#primary.name}`);
    await this.#rounds[name]();
    await this.#settle();
  }

  readonly #rounds = {
    outages: async (): Promise<void> => {
      await this.#steps(0);
      await this.#fault(this.#draw(FAULTS.slice(0, -2)), this.#pick(this.sites));
      await this.#steps();
    },
    /** Sometimes a second site is promoted too, which may not know of the first promotion. */
    failover: async (): Promise<void> => {
      await this.#fault('isolate', this.#pick(this.sites));
      await this.#steps(0);
      await this.#fault(this.#pick(['isolate', 'kill', 'clock']), this.#primary);
      const followers = this.#shuffled(this.sites.filter((site) => site !== this.#primary));
      for (const site of followers.slice(0, this.#pick([1, 1, 2]))) {
        if (!site.isRunning || Math.abs(site.clockMs) >= HOUR_MS) await this.#fault('end', site);
        await this.#force(site);
        await this.#steps();
      }
    },
    handover: async (): Promise<void> => {
      this.#primary = this.#pick(this.sites.filter((site) => site !== this.#primary));
      await this.#administrator.promote(this.#primary);
      await this.#settle();
      await this.#steps(0);
    },
    /** The other sites have everything at the time of the restore, so nothing may be lost that another site can store. */
    restore: async (): Promise<void> => {
      const site = this.#pick([this.#primary, ...this.sites].filter(({ isMts }) => isMts));
      const [wasPrimary, backedUp] = [site === this.#primary, await stateOf(site)];
      const shared = await versionsOf(site, 'share');
      this.#note(`${site.name} is backed up`);
      this.#round.hadFault = true;
      await site.backUp();
      await site.start();
      await this.#settle();
      await (this.#primary.isMts && this.#random() < 0.3 ? this.#rounds.handover() : this.#steps(0));
      await this.#settle();
      this.#note(`${site.name} is restored`);
      await site.restore();
      this.#round.restored = site;
      this.#round.hadFault = true;
      // Beside MinIO, an mts site is the primary for CORS rules.
      this.#round.hasOldPrimary = wasPrimary || site === this.#primary || !this.#primary.isMts;
      const isOnlyMts = !this.sites.some((other) => other.isMts && other !== site);
      if (isOnlyMts)
        for (const bucket of BUCKETS)
          this.#expected.mayHaveApplied({ [`cors of ${bucket}`]: backedUp[`cors of ${bucket}`] ?? NONE });
      this.#round.needsRepair = isOnlyMts ? site : undefined;
      const kept = [...this.#kept].map(nameOf);
      this.#hasOldVersions ||= isOnlyMts && shared.some((version) => !kept.includes(nameOf(version)));
      if (this.#random() < 0.5) await this.#fault('isolate', site);
      await site.start();
      await this.#steps();
    },
    /** The returning site adds its new versions, and otherwise takes over the members' state. */
    rejoin: async (): Promise<void> => {
      const site = this.#pick(this.sites.filter((one) => one !== this.#primary));
      this.sites.splice(this.sites.indexOf(site), 1);
      await this.#administrator.remove(site);
      await this.#settle();
      await this.#steps(0);
      await this.#settle();
      await CHANGES.putUser({ user: this.#pick(USERS), bucket: '', mark: `mark${this.#counter++}` }).send(site);
      this.#kept.add({ bucket: 'docs', key: 'away', versionId: await site.put('docs', 'away') });
      this.sites.push(site);
      await this.#administrator.rejoin();
    },
    removeMinio: async (): Promise<void> => {
      const minio = this.sites.shift()!;
      if (this.#random() < 0.5) await minio.kill();
      await this.#administrator.remove(minio);
      await minio.kill();
      await this.#settle();
      await this.#steps(0);
    },
  };

  async #steps(faultShare = 0.2): Promise<void> {
    for (let step = 0; step < STEPS; step++) {
      if (this.#random() < faultShare) await this.#fault(this.#draw(FAULTS), this.#pick(this.sites));
      if (!this.sites.some(({ isRunning }) => isRunning)) await this.#fault('end', this.#pick(this.sites));
      const site = this.#pick(this.sites.filter(({ isRunning }) => isRunning));
      const action = this.#draw(ACTIONS);
      if (action === 'put') await this.#put(site);
      else if (action === 'deleteVersion') await this.#deleteVersion(site);
      else if (action === 'deleteBucket') await this.#deleteBucket(site);
      else await this.#change(site, action);
      await this.#expectDisabled();
      await this.#changeProperty();
    }
  }

  /** Sometimes on two sites, so that changes conflict during an outage. */
  async #changeProperty(): Promise<void> {
    if (this.#properties === undefined) return;
    const name = this.#draw(PROPERTY_NAMES);
    for (const site of this.#shuffled(this.sites.filter(({ isRunning }) => isRunning)).slice(0, this.#pick([1, 2]))) {
      const outcome = await this.#properties.change(site, name, this.#counter++, site === this.#round.restored);
      this.#note(`${site.name}: ${outcome}`);
    }
  }

  async #fault(kind: (typeof FAULTS)[number], site: SiteProcess): Promise<void> {
    this.#round.hadFault = true;
    this.#note(`${site.name}: ${kind === 'end' ? 'faults end' : `fault ${kind}`}`);
    if (kind === 'isolate') this.#faults.isolate(site);
    else if (kind === 'unreachable') this.#faults.makeUnreachable(site);
    else if (kind === 'kill') await site.kill();
    // Each site has its own error, so that two wrong clocks are hours apart too.
    else if (kind === 'clock' && site.isMts)
      await this.#faults.setClock(site, this.#pick([-3, 3]) * (this.sites.indexOf(site) + 1) * HOUR_MS);
    else if (kind === 'killDuringChange' && site.isRunning) {
      const writer = this.#pick(this.sites.filter(({ isRunning }) => isRunning));
      const [name, delayMs] = [this.#pick(Object.keys(CHANGES) as ChangeName[]), this.#random() * 80];
      await this.#change(writer, name, {}, () => sleep(delayMs).then(() => site.kill()));
    } else if (kind === 'end') {
      for (const [version, writer] of this.#round.unsent) if (writer === site) this.#round.unsent.delete(version);
      await this.#faults.end(site);
    }
  }

  async #force(site: SiteProcess): Promise<void> {
    this.#round.forced.push(site);
    this.#round.listed += await this.#administrator.promote(site, { force: true });
  }

  async #change(site: SiteProcess, name: ChangeName, given: Partial<Choice> = {}, meanwhile?: () => Promise<void>) {
    const choice = { user: this.#pick(USERS), bucket: this.#pick(BUCKETS), mark: `mark${this.#counter++}`, ...given };
    // MinIO has no CORS rules.
    if (name !== 'putCors' || site.isMts) await this.#send(site, name, CHANGES[name](choice), meanwhile);
  }

  /** Returns false if the change was certainly not made. */
  async #send(site: SiteProcess, name: string, change: Change, meanwhile?: () => Promise<void>): Promise<boolean> {
    const { effect, disables } = change;
    const round = this.#round;
    const isWithoutPrimary = round.hasOneHistory && !this.#primary.isRunning && name !== 'putCors';
    const sending = change.send(site).then(
      () => undefined,
      (error: unknown) => error ?? 'failed',
    );
    const [failure] = await Promise.all([sending, meanwhile?.()]);
    const status = failure === undefined ? 200 : isS3Error(failure) ? failure.status : 0;
    this.#note(`${site.name}: ${name} ${JSON.stringify(effect)}: ${status} ${describe(failure)}`);
    if (status >= 400 && status < 500) return false;
    if (status !== 200 && !round.hadFault) throw new Error('a change has failed without a fault');
    if (meanwhile === undefined && isWithoutPrimary) {
      const hasAccount = disables !== undefined && `secret of ${disables}` in (await stateOf(site));
      if (status !== (hasAccount ? 200 : 503))
        throw new Error('without its primary, a follower must disable its accounts, and refuse other changes with 503');
      if (!hasAccount) return false;
    }

    // A follower that is cut off can disable an account that the primary has removed. That account stays removed.
    const mayBeRemoved =
      disables !== undefined && round.hadFault && this.#expected.permitted(`status of ${disables}`).includes(NONE);
    if (status === 200 && !mayBeRemoved) this.#expected.acknowledge(effect);
    else if (status === 200) this.#expected.acknowledgeUnlessRemoved(effect);
    else if (!isWithoutPrimary || disables !== undefined) this.#expected.mayHaveApplied(effect);
    if (disables !== undefined && round.hadFault) this.#expected.mayArriveLater(effect);
    for (const [subject, value] of Object.entries(effect))
      if (subject.startsWith('status ') && value === 'enabled')
        for (const accounts of round.disabled.values()) accounts.delete(namesOf(subject)[0]!);
    if (status !== 200) return true;
    if (disables !== undefined) round.disabled.set(site, new Set([...(round.disabled.get(site) ?? []), disables]));
    if (site.isRunning && round.hasOneHistory) await this.#expectShown(site, effect);
    return true;
  }

  /** A change succeeds only once the site that received it shows it. */
  async #expectShown(site: SiteProcess, effect: State): Promise<void> {
    const state = await stateOf(site);
    const missing = this.#expected.violatedBy(state).filter((subject) => subject in effect);
    if (missing.length > 0) throw new Error(`${site.name} does not show ${this.#describe(missing, state).join()}`);
  }

  /** A site that is about to follow another history may enable the account again, which invariant 1 covers. */
  async #expectDisabled(): Promise<void> {
    const { disabled, forced, hasOldPrimary } = this.#round;
    for (const [site, accounts] of disabled) {
      if (!site.isRunning || accounts.size === 0 || hasOldPrimary || forced.some((one) => one !== site)) continue;
      const state = await stateOf(site);
      for (const accessKey of accounts) {
        const secretKey = state[`secret of ${accessKey}`];
        if (secretKey !== undefined && (await site.accepts({ accessKey, secretKey })))
          throw new Error(`${site.name} accepts ${accessKey}, which was disabled on it`);
      }
    }
  }

  async #put(site: SiteProcess): Promise<void> {
    const [bucket, key] = [this.#pick(BUCKETS), this.#pick(['one', 'two', 'deep/three'])];
    const versionId = await site.put(bucket, key, `content ${this.#counter++}`).catch((error: unknown) => {
      if (!isS3Error(error, 'NoSuchBucket')) throw error;
    });
    this.#note(`${site.name}: put ${bucket}/${key} ${versionId ?? 'NoSuchBucket'}`);
    if (versionId === undefined) return;
    const version = { bucket, key, versionId };
    this.#kept.add(version);
    if (this.#faults.isCutOff(site)) this.#round.unsent.set(version, site);
    // A version that the deleting site never had brings its bucket back.
    if (this.#round.hadFault) this.#expected.mayArriveLater({ [`existence of ${bucket}`]: 'exists' });
  }

  async #deleteVersion(site: SiteProcess, version?: Version): Promise<void> {
    version ??= this.#pick(await versionsOf(site, 'docs')) as Version | undefined;
    if (version === undefined) return;
    const name = nameOf(version);
    await site.s3.delete(version.bucket, version.key, { versionId: version.versionId });
    this.#note(`${site.name}: delete ${name}`);
    for (const one of this.#kept) if (nameOf(one) === name) this.#kept.delete(one);
    // MinIO can send a version again after its deletion, and a deleted bucket takes its unsent deletions with it.
    if (version.bucket === 'docs' && this.sites.every(({ isMts }) => isMts)) this.#deleted.add(name);
  }

  async #deleteBucket(site: SiteProcess): Promise<void> {
    const force = this.#random() < 0.5;
    if (!force) for (const version of await versionsOf(site, 'share')) await this.#deleteVersion(site, version);
    const versions = [...this.#kept].filter(({ bucket }) => bucket === 'share');
    if (versions.length > 0 || this.#hasOldVersions) this.#expected.mayArriveLater({ 'existence of share': 'exists' });
    const isSent = await this.#send(site, `deleteBucket${force ? ' by force' : ''}`, bucketDeletion('share', force));
    if (!isSent || !force) return;
    for (const version of versions) {
      const writer = this.#round.unsent.get(version);
      if (writer === undefined || writer === site || writer === this.#primary) this.#kept.delete(version);
    }
  }

  /** Ends all faults, follows the advice of the status, and waits until the sites agree on a permitted state. */
  async #settle(): Promise<void> {
    const round = this.#round;
    for (const site of this.#shuffled(this.sites)) await this.#faults.end(site);
    this.#note('all sites are online');
    const chosen = this.#pick(this.sites.filter(({ isMts }) => isMts));
    const state = await vi.waitFor(async () => {
      const { primary, isInDoubt, listed, problems } = await this.#administrator.inspect();
      round.listed += listed;
      if (isInDoubt && (round.hasOldPrimary || round.forced.length > 1)) await this.#force(chosen);
      if (primary === undefined || problems.length > 0) throw new Error(`not settled: ${problems.join('; ')}`);
      if (round.hasOneHistory && this.#primary !== primary && this.sites.includes(this.#primary))
        throw new Error(`the primary is ${primary.name}`);
      this.#primary = primary;
      if (round.needsRepair !== undefined) await this.#administrator.repair(primary, round.needsRepair);
      const agreed = await this.#agreedState();
      await this.#properties?.settle(this.sites);
      return agreed;
    }, SETTLED);
    await this.#expectDisabled();
    this.#expected.settle(state);
    this.#round = new Round();
  }

  async #agreedState(): Promise<State> {
    const states = await Promise.all(this.sites.map(stateOf));
    // An mts site shows all that MinIO does, and also CORS rules.
    const state = states[this.sites.findIndex(({ isMts }) => isMts)]!;
    const found = this.sites.flatMap((site, index) =>
      differences(state, states[index]!)
        .filter((subject) => site.isMts || !subject.startsWith('cors '))
        .map((subject) => `${site.name} has another ${subject}: ${states[index]![subject]}, not ${state[subject]}`),
    );
    const { hasOneHistory, listed } = this.#round;
    const isListed = (subject: string): boolean =>
      !hasOneHistory && namesOf(subject).some((name) => new RegExp(`\\b${name}\\b`).test(listed));
    const lost = this.#expected.violatedBy(state).filter((subject) => !isListed(subject));
    found.push(...this.#describe(lost, state), ...(await this.#versionViolations()));
    if (found.length > 0) throw new Error(found.join('\n'));
    return state;
  }

  async #versionViolations(): Promise<string[]> {
    const found: string[] = [];
    for (const site of this.sites) {
      const names = (await Promise.all(BUCKETS.map((bucket) => versionsOf(site, bucket)))).flat().map(nameOf);
      for (const name of [...this.#kept].map(nameOf))
        if (!names.includes(name)) found.push(`${site.name} lacks ${name}`);
      for (const name of this.#deleted) if (names.includes(name)) found.push(`${site.name} has the deleted ${name}`);
    }
    return found;
  }

  #describe(subjects: readonly string[], state: State): string[] {
    return subjects.map((one) => `${one} is ${state[one] ?? NONE}, not ${this.#expected.permitted(one).join(' or ')}`);
  }

  #note(line: string): void {
    this.log.push(`${(performance.now() / 1000).toFixed(1)} ${line}`);
  }

  /** Repeats no item before all others were drawn, so that a short history has every kind of change. */
  #draw<Item>(items: readonly Item[]): Item {
    if (!this.#decks.get(items)?.length) this.#decks.set(items, this.#shuffled(items));
    return this.#decks.get(items)!.pop() as Item;
  }

  #shuffled<Item>(items: readonly Item[]): Item[] {
    const ranked = items.map((item) => ({ item, rank: this.#random() }));
    return ranked.sort((one, other) => one.rank - other.rank).map(({ item }) => item);
  }

  #pick<const Item>(items: readonly Item[]): Item {
    return items[Math.floor(this.#random() * items.length)]!;
  }
}

const describe = (failure: unknown): string => (failure instanceof Error ? failure.message.slice(0, 200) : '');
