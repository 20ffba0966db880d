/**
 * Coordinates the primary, the one site that changes identities and buckets, in a node's main process: the polling
 * timer, the hints by which other sites announce a change, and the status reports.
 *
 * A term is the period in which one site is the primary. A promotion makes another site the primary.
 */
import { errorMessage, getOrInsert, pause, withLimit } from '../../../shared/base/index.js';
import type { PrimaryStatus } from '../../../shared/client/index.js';
import type { CatchUp } from '../buckets/catch-up.js';
import { copyBucket, type BucketSource } from '../buckets/copy.js';
import { findBucket } from '../buckets/identity.js';
import type { SiteContext } from '../context.js';
import type { Hint } from '../messages.js';
import type { BucketRemoval } from '../outbox.js';
import { Passes } from '../passes.js';
import type { Peer } from '../peer.js';
import type { Site, SiteState } from '../state.js';
import { ClientChanges } from './changes.js';
import { Following } from './following.js';
import { Promotion } from './promotion.js';
import { detailedStatus, primaryStatus } from './report.js';
import { canFollow, isFollowing, rolesOf } from './standing.js';
import { contact, survey } from './watch.js';

/** How long the first change after a start waits for a peer that may have been promoted meanwhile. */
const CONTACT_WAIT_MS = 3000;
const SETTLE_WAIT_MS = 5000;
/** MinIO's client waits for the response to a hint. A longer read continues in the background. */
const MINIO_HINT_WAIT_MS = 1000;
const BUCKET_HINT_WAIT_MS = 10_000;
/**
 * How many times to look on the primary for a bucket that was announced as new. With two MinIO sites, the one that is
 * not the primary can announce a bucket here before it has created the bucket on the primary.
 */
const CREATION_POLLS = 10;
const CREATION_POLL_MS = 200;

/** The polls of one peer, and the hints to it. */
class Link {
  readonly polls = new Passes();
  readonly hints = new Passes();
  /** The result of the last poll: the peer, or why it failed. */
  last: Peer | string | undefined;
}

export class PrimarySite {
  readonly changes: ClientChanges;
  readonly promotion: Promotion;
  readonly #following: Following;
  readonly #links = new Map<string, Link>();
  readonly #terms = new Passes();
  /** Resolves once this process has tried to reach each peer, or after CONTACT_WAIT_MS. */
  #contacted: Promise<void> | undefined;
  /**
   * Makes the next tick read the primary once more. With two MinIO sites, the one that is not the primary sends a
   * change here and to the primary at the same time, so the read that its message triggered may have come too early.
   */
  #readsAgain = false;

  constructor(
    private readonly context: SiteContext,
    catchUp: CatchUp,
  ) {
    const following = (this.#following = new Following(context, catchUp));
    this.promotion = new Promotion(context, following);
    this.changes = new ClientChanges(context, {
      following,
      contacted: () => (this.#contacted ??= withLimit(this.#poll(), CONTACT_WAIT_MS)),
      settle: () => this.settle(),
      notify: () => this.notify(),
    });
  }

  /** Called by the timer: polls the peers and copies the primary, in case a hint was lost. Returns without waiting. */
  tick(): void {
    const polled = this.#poll();
    this.#contacted ??= withLimit(polled, CONTACT_WAIT_MS);
    void this.#beginTerm();
    if (this.#readsAgain) void this.#following.run({ readsAll: true });
    this.#readsAgain = false;
    this.#following.tick();
  }

  async idle(): Promise<void> {
    await this.#terms.idle();
    await this.#following.idle();
    for (const { polls, hints } of this.#links.values()) await Promise.all([polls.idle(), hints.idle()]);
  }

  #link({ deploymentID }: Site): Link {
    return getOrInsert(this.#links, deploymentID, () => new Link());
  }

  /** Contacts all peers. Never rejects. */
  async #poll(): Promise<void> {
    const state = await this.context.recorder.state().catch(() => undefined);
    if (state === undefined) return;
    const poll = async (site: Site, link: Link): Promise<void> =>
      void (link.last = await contact(this.context, state, site).catch(errorMessage));
    await Promise.all(state.peers.map((site) => this.#link(site).polls.run(() => poll(site, this.#link(site)))));
  }

  /** Begins a term if the sites have no primary and are equal. Never rejects. */
  #beginTerm(): Promise<void> {
    const { recorder, standings, problems } = this.context;
    const attempt = async (): Promise<void> => {
      if ((await recorder.state()) === undefined) return;
      const before = (await standings.read()).term.id;
      await this.promotion.continueIfEqual();
      problems.copying.term = undefined;
      if ((await standings.read()).term.id === before) return;
      void this.#following.run();
      void this.notify();
    };
    return this.#terms.run(() =>
      attempt().catch((error: unknown) => void (problems.copying.term = errorMessage(error))),
    );
  }

  /** Tries briefly to establish a primary. If that is another site's task, the peers get a hint. */
  async settle(): Promise<void> {
    const settling = this.#beginTerm().then(async () => {
      if (await this.#isStopped()) await this.notify().then(() => this.#poll());
    });
    await withLimit(Promise.allSettled([settling]), SETTLE_WAIT_MS);
  }

  async #isStopped(): Promise<boolean> {
    const { state, standing } = await this.context.standings.view();
    return rolesOf(state, standing).stop !== undefined;
  }

  /** Tells the other mts sites to read the primary now. Waits a short time for those that are online; never rejects. */
  async notify(): Promise<void> {
    const { standings, clients } = this.context;
    const view = await standings.view().catch(() => undefined);
    if (view === undefined) return;
    const { state, standing } = view;
    const hint: Hint = { term: standing.term.number, links: false };
    const { primary } = rolesOf(state, standing);
    const sites = state.peers.filter((site) => canFollow(standing, site) && site !== primary);
    const notifying = sites.map((site) => {
      const { hints } = this.#link(site);
      const send = async (): Promise<void> => {
        const peer = await clients.connect(site);
        hints.responses++;
        if (peer.product === 'mts') await peer.client.put('peer/hint', hint);
      };
      return hints.waitForPeer(hints.run(() => send().catch(() => undefined)));
    });
    await Promise.all(notifying);
  }

  /** Handles the hint of an mts site: learns of a later term if the hint names one, then copies the primary. */
  async receiveHint({ term }: Hint): Promise<void> {
    const { standings } = this.context;
    if (term > (await standings.read()).term.number) await this.#awaitTerm(term);
    if (await this.#isStopped()) await withLimit(this.#beginTerm(), SETTLE_WAIT_MS);
    await withLimit(Promise.all([this.#following.run(), this.#following.runExtras()]), SETTLE_WAIT_MS);
  }

  /**
   * Contacts all peers to learn of the term with this number. Resolves as soon as one reports it, or all have failed
   * to.
   */
  async #awaitTerm(number: number): Promise<void> {
    const { context } = this;
    const { state } = await context.standings.view();
    const shows = async (site: Site): Promise<void> => {
      if (((await contact(context, state, site)).published?.term.number ?? 0) < number) throw new Error('it is behind');
    };
    await Promise.any(state.peers.map(shows)).catch(() => undefined);
  }

  /** Resolves when this site has the primary's changes, or cannot get them now. True in the first case. */
  async catchUp(): Promise<boolean> {
    return this.changes.reachPrimary().then(
      () => this.context.problems.copying.primary === undefined,
      () => false,
    );
  }

  /** Handles a hint of MinIO or an old release about an identity. @param accessKey the key that it names, if any */
  async receiveIdentityHint(state: SiteState, accessKey?: string): Promise<void> {
    const following = this.#following;
    if (accessKey !== undefined) this.context.minioExport.changedKeys.add(accessKey);
    this.#noteMinioHint(state);
    const round = following.run({ readsAll: true });
    // Do not wait while this site is sending a change to MinIO. MinIO echoes the change here before it responds, and
    // the copy waits for that response, so each would wait for the other.
    if (!this.context.clients.isCallingMinio) await following.waitFor(round, MINIO_HINT_WAIT_MS);
  }

  /**
   * Copies the primary now, and waits a limited time for that. A MinIO primary is read completely, because it has no
   * change counter. Used, for example, when temporary credentials arrive before their user.
   */
  async readAll(): Promise<void> {
    const isCounted = (await this.context.standings.read()).term.source === '';
    await withLimit(this.#following.run({ readsAll: !isCounted }), SETTLE_WAIT_MS);
  }

  /**
   * Handles a hint of MinIO or an old release about a bucket. Never rejects: a refusal would end MinIO's first
   * synchronization, and the timer repeats the copy anyway.
   */
  async receiveBucketHint(
    state: SiteState,
    name: string,
    { isNew = false, removal }: { isNew?: boolean; removal?: BucketRemoval | undefined } = {},
  ): Promise<void> {
    const { context } = this;
    const { store, clients, signal } = context;
    const copy = async (): Promise<void> => {
      for (let polls = 0; polls < CREATION_POLLS; polls++) {
        const source = await this.#bucketSource();
        if (source === undefined) return;
        await copyBucket(context, source, name, removal);
        if (!isNew || (await findBucket(store, name)) !== undefined) return;
        await pause(CREATION_POLL_MS, signal);
      }
    };
    const isEcho = clients.isCallingMinio && (await findBucket(store, name).catch(() => undefined)) !== undefined;
    const copied = copy().catch(() => void this.#following.run({ readsAll: true }));
    this.#noteMinioHint(state);
    if (!isEcho) await withLimit(copied, BUCKET_HINT_WAIT_MS);
  }

  #noteMinioHint({ peers }: SiteState): void {
    this.#readsAgain ||= peers.filter((site) => this.context.clients.last(site)?.product !== 'mts').length > 1;
  }

  /** Undefined unless this site copies a primary now. */
  async #bucketSource(): Promise<BucketSource | undefined> {
    const { context } = this;
    if (await this.#isStopped()) await this.settle();
    if (!isFollowing(await context.standings.read())) await this.#following.run();
    const view = await context.standings.view();
    const { primary } = rolesOf(view.state, view.standing);
    if (primary === undefined || primary === view.state.self || !isFollowing(view.standing)) return undefined;
    await context.clients.removals.requireMembers(view.state, primary);
    return this.#following.bucketSource(
      view,
      context.clients.last(primary) ?? (await context.clients.connect(primary)),
    );
  }

  /**
   * Contacts all sites, and reports the primary and the lag of each site.
   * @param hasLists also lists the differences between sites that have no primary, and the changes that each site lost
   * to a forced promotion
   */
  async status({ hasLists }: { readonly hasLists: boolean }): Promise<PrimaryStatus> {
    const { context } = this;
    const found = await survey(context, (await context.standings.view()).state);
    return (hasLists ? detailedStatus : primaryStatus)(context, await context.standings.view(), found);
  }

  /** Like `status`, but uses the results of the last polls, so that an offline site does not delay the caller. */
  async lastStatus(): Promise<PrimaryStatus> {
    await this.#contacted;
    const view = await this.context.standings.view();
    const [online, offline] = [[] as Peer[], new Map<string, string>()];
    for (const site of view.state.peers) {
      const last = this.#link(site).last ?? 'it has not responded yet';
      if (typeof last === 'string') offline.set(site.deploymentID, last);
      else online.push(this.context.clients.last(site) ?? last);
    }
    return primaryStatus(this.context, view, { online, offline });
  }
}
