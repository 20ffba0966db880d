/**
 * Makes a site the primary, which begins a new term: by `promote`, or automatically if the sites have no primary and
 * hold the same identities and buckets.
 *
 * The primary is the site on which all changes of identities and buckets are made first; the other sites copy them from
 * it. A term is the period in which one site is the primary. The leader is the primary, unless that runs MinIO or an
 * old release: then it is one mts site, which owns the data that MinIO cannot store.
 */
import { randomUUID } from 'node:crypto';
import { plural, shell } from '../../../shared/base/index.js';
import type { PromotionPlan } from '../../../shared/client/index.js';
import type { SiteContext } from '../context.js';
import { SiteError } from '../errors.js';
import { readMessage, handoverReplySchema, type Handover } from '../messages.js';
import { peerAmong, type Peer } from '../peer.js';
import { idsOf, type Site } from '../state.js';
import { bring, ownSubjects } from './bring.js';
import { currentDifferences } from './differences.js';
import type { Following } from './following.js';
import { Forwarder } from './forward.js';
import { peerSnapshot } from './snapshots.js';
import {
  canFollow,
  contains,
  inTerm,
  leaderOf,
  leading,
  rolesOf,
  sourceOf,
  type Standing,
  type Term,
} from './standing.js';
import type { View } from './standings.js';
import { forgetUnsentChanges, hasUnsentChanges } from './upgrade.js';
import { survey, type Survey } from './watch.js';

/** Sites that differ are compared again this often. */
const COMPARE_MS = 10_000;
const HANDOVER_ATTEMPTS = 5;
/** How long a promotion waits for this site to copy the current primary. */
const COPY_WAIT_MS = 5000;

/** This site's state, its standing (its term, and what it has copied), and which peers have just responded. */
interface Situation extends View, Survey {
  /** The member that has to be the primary, because it runs MinIO or an old release and cannot copy another site. */
  readonly source: Site | undefined;
}

export type PromotionOptions = Readonly<Record<'isForced' | 'isDryRun', boolean>>;

export class Promotion {
  #differedMs = -Infinity;

  constructor(
    private readonly context: SiteContext,
    private readonly following: Following,
  ) {}

  /** Begins a term if the sites have no primary, if it is this site's turn, and if nothing can be lost. */
  async continueIfEqual(): Promise<void> {
    const { context } = this;
    const { standings, clock, deploymentId, log } = context;
    const isOpen = ({ state, standing }: View): boolean =>
      ['unsettled', 'differs'].includes(rolesOf(state, standing).stop ?? '');
    if (!isOpen(await standings.view()) || clock.monotonicMs() - this.#differedMs < COMPARE_MS) return;
    await this.#exclusively(async (situation) => {
      const { state, standing, online, source } = situation;
      if (!isOpen(situation) || candidateOf(situation) !== deploymentId) return;
      const primary = peerAmong(online, source);
      const isUnknown = (site: Site): boolean => standing.peers[site.deploymentID] === undefined;
      if ((source !== undefined && primary === undefined) || state.peers.some(isUnknown)) return;
      const hasDoubt = standing.doubt !== undefined;
      // A newly added MinIO becomes the primary. Send it this site's state first, which copying MinIO would erase.
      if (primary && !hasDoubt && !standing.isJoining && standing.newcomers.includes(primary.site.deploymentID)) {
        await context.requireAcceptable(primary.site.deploymentID);
        const theirs = await peerSnapshot(context, primary);
        await bring(context, new Forwarder(context, situation, primary), theirs, await ownSubjects(context));
        return this.#begin(situation, { equal: idsOf(state.sites) });
      }
      // A site that has only ever copied MinIO, or ran MinIO itself, has no changes of its own that could be lost.
      const hasFollowed = standing.term.number === 0 || standing.term.source !== '';
      if (primary?.product === 'minio' && hasFollowed && !hasDoubt && !(await hasUnsentChanges(context, state)))
        return this.#begin(situation);
      if (offlineFollowers(situation).length > 0) return;
      const differences = await currentDifferences(context, situation, online);
      if (differences.length === 0) return this.#begin(situation, { equal: comparedSites(situation) });
      if (this.#differedMs === -Infinity)
        log.error(
          `the sites have ${plural(differences.length, 'difference')}, and no primary; see "mts admin replicate status"`,
        );
      this.#differedMs = clock.monotonicMs();
    });
  }

  /** Throws SiteError unless this site is the primary afterwards, or it is a dry run. */
  async promote(options: PromotionOptions): Promise<PromotionPlan> {
    for (let attempt = 1; ; attempt++) {
      await this.following.waitFor(this.following.run(), COPY_WAIT_MS);
      const plan = await this.#exclusively((situation) => this.#promote(situation, options));
      if (plan !== undefined) return plan;
      if (attempt === HANDOVER_ATTEMPTS)
        throw new SiteError(
          'This site has not caught up with the primary. See "mts admin replicate status", then retry',
        );
    }
  }

  /** Undefined if the primary has changes that this site must copy first. */
  async #promote(situation: Situation, { isForced, isDryRun }: PromotionOptions): Promise<PromotionPlan | undefined> {
    const { state, standing, online, source } = situation;
    const { self } = state;
    const roles = rolesOf(state, standing);
    const leader = peerAmong(online, roles.leader);
    const isLeader = roles.leader === self;
    if (source !== undefined)
      refuseBesideSource(situation, source, (isLeader || leader !== undefined) && !standing.isJoining);
    const plan = { site: self.name, primary: (source ?? self).name, term: standing.term.number + 1, needsForce: false };
    if (isLeader && source === undefined) return { ...plan, term: standing.term.number, offline: [], differences: [] };
    if (leader !== undefined && source === undefined)
      return isDryRun || (await this.#takeOver(situation, leader))
        ? { ...plan, offline: [], differences: [] }
        : undefined;
    const offline = offlineFollowers(situation).map(({ name }) => name);
    const asMember = { state, standing: { ...standing, isJoining: false } };
    const differences = await currentDifferences(this.context, asMember, online);
    const needsForce = offline.length + differences.length > 0;
    if (needsForce && !isForced && !isDryRun)
      throw new SiteError(
        (offline.length > 0
          ? `The site ${offline.join(', ')} does not respond`
          : `The sites have ${plural(differences.length, 'difference')}`) +
          `, so changes could be lost. Review that with "${shell`mts admin replicate promote ${self.name} --force`}"`,
      );
    if (!isDryRun) {
      await this.context.standings.update((now) => ({ ...now, isJoining: false, brings: undefined }));
      await this.#begin(situation, needsForce ? { forced: plan.term } : { equal: comparedSites(situation) });
    }
    return { ...plan, needsForce, offline, differences };
  }

  /**
   * Takes over from a primary that is online. It hands over under its own lock, and only if this site has its last
   * change, so no acknowledged change is lost.
   */
  async #takeOver({ standing }: Situation, { client }: Peer): Promise<boolean> {
    const { standings } = this.context;
    const term = this.#nextTerm(standing);
    // Hold the lock during the call. Otherwise this site could see the new term on the former primary before storing
    // it, and conclude that it was restored from a backup.
    const after = await standings.updateInTerm(standing, async (now) => {
      const position = now.runs.at(-1);
      if (position === undefined || position.last !== now.copied || now.held.length > 0 || now.isJoining) return now;
      const handover: Handover = { previous: now.term.id, position, term };
      return readMessage(handoverReplySchema, await client.ask('peer/handover', handover)).isDone
        ? leading(now, term)
        : now;
    });
    return after.term.id === term.id;
  }

  /** The primary's side of a promotion without force. */
  async handOver({ previous, position, term }: Handover): Promise<boolean> {
    const after = await this.context.standings.update((now) => {
      const isCurrent = now.term.id === previous && now.doubt === undefined && term.number === now.term.number + 1;
      return isCurrent && contains(now.runs, position) && position.last === now.copied ? inTerm(now, term) : now;
    });
    return after.term.id === term.id;
  }

  /** Unless `changes` says otherwise, this site is the primary in the term, and no site is known to equal it. */
  #nextTerm({ term: { number, forced } }: Standing, changes: Partial<Term> = {}): Term {
    const leader = this.context.deploymentId;
    return { number: number + 1, id: randomUUID(), leader, source: '', forced, equal: [], ...changes };
  }

  async #begin({ state, standing, source }: Situation, changes: Partial<Term> = {}): Promise<void> {
    const { context } = this;
    const term = this.#nextTerm(standing, { ...changes, source: source?.deploymentID ?? '' });
    const after = await context.standings.updateInTerm(standing, (now) => leading(now, term));
    if (after.term.id !== term.id)
      throw new SiteError('Another site has been promoted meanwhile. See "mts admin replicate status"');
    this.#differedMs = -Infinity;
    if (source === undefined) await forgetUnsentChanges(context, state);
    context.log.info(
      `site ${(source ?? state.self).name} is the primary for identities and buckets, in term ${term.number}`,
    );
  }

  /**
   * Runs work under the locks that keep this site from copying another. The peers are contacted before the locks are
   * taken, so that an offline peer does not hold up the copying.
   */
  async #exclusively<T>(work: (situation: Situation) => Promise<T>): Promise<T> {
    const { context } = this;
    const { outbox, standings } = context;
    const found = await survey(context, (await standings.view()).state);
    return outbox.exclusively('copy/primary', () =>
      outbox.exclusively('copy/leader', async () => {
        const view = await standings.view();
        return work({ ...view, ...found, source: sourceOf(view.state, view.standing) });
      }),
    );
  }
}

/** The offline sites that run this release of mts, or whose software is not known. */
const offlineFollowers = ({ state, standing, offline }: Situation): Site[] =>
  state.peers.filter((site) => offline.has(site.deploymentID) && canFollow(standing, site));

const comparedSites = ({ state, online }: Situation): string[] =>
  idsOf([state.self, ...online.filter(({ product }) => product === 'mts').map(({ site }) => site)]);

/** The mts site that should begin the next term: the current leader, or else the first by name that is not joining. */
function candidateOf({ state, standing, online }: Situation): string | undefined {
  const isJoining = (site: Site): boolean =>
    (site === state.self ? standing : peerAmong(online, site)?.published)?.isJoining === true;
  const able = state.sites.filter(
    (site) => site === state.self || standing.peers[site.deploymentID]?.product === 'mts',
  );
  // If all mts sites are joining, one of them may lead only if MinIO is the primary.
  const fallback = sourceOf(state, standing) && able[0];
  return (leaderOf(state, standing) ?? able.find((site) => !isJoining(site)) ?? fallback)?.deploymentID;
}

/** If MinIO is the primary, a promotion is allowed only to restart stopped replication or to replace a lost leader. */
function refuseBesideSource({ state, standing, online }: Situation, source: Site, isWorking: boolean): void {
  const removal = shell`mts admin replicate remove ${state.self.name} ${source.name} --force`;
  if (standing.peers[source.deploymentID]?.product === 'old')
    throw new SiteError(
      `The site ${source.name} runs a release of mts that cannot follow a primary. Upgrade it, or run "${removal}"`,
    );
  if (isWorking || peerAmong(online, source) === undefined)
    throw new SiteError(
      `The site ${source.name} runs MinIO, so it is the primary while it is a member. To replace it, run "${removal}"`,
    );
}
