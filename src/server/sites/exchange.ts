/**
 * Detects peer sites that were restored from a backup, and sends them (and new peers) what they lack. Sites store
 * numbered checkpoints for each other; a site that has lost a checkpoint that it once confirmed was restored.
 *
 * A round stores a new checkpoint on one peer, and then runs the steps that the peer still needs: sending it the
 * deletions, and comparing all versions.
 */
import { errorMessage, getOrInsert, orUndefined } from '../../shared/base/index.js';
import { changeSiteState, eachBucket } from './buckets/identity.js';
import type { SiteContext } from './context.js';
import { type Epoch } from './epochs.js';
import { STEPS } from './exchange-steps.js';
import { adoptSites } from './membership.js';
import { checkpointReplySchema, readMessage, type Checkpoint } from './messages.js';
import type { Peer } from './peer.js';
import { findSite, timeMs, type Site, type SiteState } from './state.js';
import { laterSites } from './witnesses.js';

const LOCK_WAIT_MS = 200;
const CURSOR_GAP_MS = 2000;
/** A long step is interrupted this often, for a checkpoint. */
const ROUND_MS = 30_000;

export class Exchange {
  /** The running rounds. All collections of this class are keyed by deployment ID. */
  readonly #running = new Map<string, Promise<void>>();
  /** The calls of `requireCurrent` that have succeeded or are still running. */
  readonly #current = new Map<string, Promise<void>>();
  /** The peers that need no round, because nothing has changed here since their last one. */
  readonly #upToDate = new Set<string>();
  /** The peers that have got a checkpoint from this process. */
  readonly #greeted = new Set<string>();
  #membershipMs: number | undefined;

  /** @param onProgress called when a step has ended */
  constructor(
    private readonly context: SiteContext,
    private readonly onProgress: () => void,
  ) {}

  /** The next round sets a checkpoint on every peer. */
  touch(): void {
    this.#upToDate.clear();
  }

  /** Like `touch`, and also discards the cached results of `requireCurrent`. Called when the list of sites changes. */
  reset(): void {
    this.touch();
    this.#current.clear();
  }

  /** Starts a round for each peer that needs one and has none running. */
  run(state: SiteState | undefined): void {
    // Another node may have changed the membership.
    if (state?.updatedMs !== this.#membershipMs) this.reset();
    this.#membershipMs = state?.updatedMs;
    for (const site of state?.peers ?? []) {
      const id = site.deploymentID;
      if (!this.#upToDate.has(id) && !this.#running.has(id))
        this.#running.set(
          id,
          this.#round(site).finally(() => this.#running.delete(id)),
        );
    }
  }

  async idle(): Promise<void> {
    await Promise.all(this.#running.values());
  }

  /** Throws while this site may hold what was deleted on the peer. */
  requireCurrent(deploymentId: string): Promise<void> {
    return getOrInsert(this.#current, deploymentId, () =>
      this.#checkCurrent(deploymentId).catch((error: unknown) => {
        this.#current.delete(deploymentId);
        throw error;
      }),
    );
  }

  /**
   * Handles a peer's request to store a new checkpoint, and returns the checkpoint that this site then holds. If this
   * site holds an older one than it once confirmed to the peer, it was restored from a backup, and keeps the old one.
   */
  async receive(site: Site, { confirmed, isFirst }: Checkpoint): Promise<number> {
    const { epochs, clock } = this.context;
    const { held } = await epochs.of(site);
    if (isFirst) this.#upToDate.delete(site.deploymentID);
    if (held >= confirmed)
      return (await epochs.update(site, (now) => ({ held: Math.max(now.held + 1, clock.now()) }))).held;
    await this.#noteRestore(site);
    return held;
  }

  /**
   * Checks now, without waiting for the peer's next checkpoint, whether this site was restored. The peer's deletions
   * can arrive before that checkpoint. A restored site must not erase the deleted versions, but move them to the
   * quarantine, from which an administrator can bring them back.
   */
  async noticeRestore(site: Site): Promise<void> {
    const confirmed = (await this.context.clients.connect(site)).epoch?.confirmed ?? 0;
    if ((await this.context.epochs.of(site)).held < confirmed) await this.#noteRestore(site);
  }

  /** Adopts the peer's list of sites, and makes each bucket of this restored site wait for the peer's versions. */
  async #noteRestore(site: Site): Promise<void> {
    const { context } = this;
    context.log.warn(`this site was restored from a backup; site ${site.name} sends what has changed since`);
    await adoptSites(context, await context.clients.connect(site));
    this.reset();
    await eachBucket(context, (bucket) =>
      changeSiteState(context, bucket, ({ awaited }) => ({
        awaited: [...new Set([...awaited, site.deploymentID])],
        restoredMs: context.replication.startedMs,
      })),
    );
  }

  /**
   * Detects a restore of this site if `peer` runs MinIO, which keeps no checkpoints. It asks the sites that MinIO lists
   * but this site does not know, because they may have joined after the backup. The one with the latest list of sites
   * decides, and only if all respond: any one of them may have been removed without knowing it.
   */
  async #askLaterSites(peer: Peer): Promise<void> {
    const { clients, epochs, recorder } = this.context;
    const sites = await laterSites(this.context, peer);
    const responses = await clients.others(sites);
    const listMs = ({ state }: Peer): number => timeMs(state.updatedAt);
    const [latest] = responses.filter(({ isMts }) => isMts).sort((a, b) => listMs(b) - listMs(a));
    if (latest?.epoch === undefined || responses.length < sites.length) return;
    const isLater = listMs(latest) > ((await recorder.state())?.updatedMs ?? Infinity);
    if (isLater && (await epochs.of(latest.site)).held < latest.epoch.confirmed) await this.#noteRestore(latest.site);
  }

  async #checkCurrent(deploymentId: string): Promise<void> {
    const { recorder, clients } = this.context;
    const site = findSite((await recorder.state())?.peers, deploymentId);
    if (site === undefined) return;
    const peer = await clients.connect(site);
    await this.#askLaterSites(peer);
    const { peers = [] } = (await recorder.state()) ?? {};
    // Ask the other peers too: MinIO keeps no checkpoints, and a peer that joined late lacks the earlier deletions.
    const ahead = [peer, ...(await clients.others(peers, site))].find(({ isAhead }) => isAhead);
    if (ahead !== undefined) throw new Error(`waiting for the deletions of site ${ahead.site.name}`);
  }

  async #round(site: Site): Promise<void> {
    const { outbox, problems } = this.context;
    const id = site.deploymentID;
    this.#upToDate.add(id);
    try {
      // A timeout of the lock means that another node is running the exchange.
      const round = outbox.exclusively(`exchange/${id}`, () => this.#exchange(site), LOCK_WAIT_MS);
      if ((await orUndefined(round, 'timed-out')) !== true) this.#upToDate.delete(id);
      problems.exchanges.delete(id);
    } catch (error) {
      this.#upToDate.delete(id);
      problems.exchanges.set(id, errorMessage(error));
    }
  }

  /** True if no step is left. */
  async #exchange(site: Site): Promise<boolean> {
    const { clients, epochs, recorder } = this.context;
    const peer = await clients.connect(site);
    await this.#askLaterSites(peer);
    await this.#checkpoint(peer);
    for (;;) {
      const [epoch, state] = [await epochs.of(site), await recorder.state()];
      if (epoch.steps.length === 0 || state === undefined) return true;
      const current = await clients.connect(site);
      await clients.removals.requireMembers(state, site);
      if (!(await this.#runStep(current, epoch))) return false;
      this.onProgress();
    }
  }

  async #checkpoint(peer: Peer): Promise<void> {
    const { epochs, deploymentId, log } = this.context;
    const { site, client } = peer;
    if (peer.epoch === undefined) return;
    const { number, confirmed } = await epochs.of(site);
    const checkpoint: Checkpoint = { from: deploymentId, confirmed, isFirst: !this.#greeted.has(site.deploymentID) };
    const { held } = readMessage(checkpointReplySchema, await client.ask('peer/checkpoint', checkpoint));
    this.#greeted.add(site.deploymentID);
    if (held >= confirmed)
      return void (await epochs.update(site, (now) => (now.number === number ? { confirmed: held } : {})));
    log.warn(`site ${site.name} was restored from a backup; sending what has changed since`);
    await epochs.begin(site, ['deletions', 'versions'], { confirmed: held });
    // Set a new checkpoint, so that a second restore of the same backup is detected too.
    await this.#checkpoint(peer);
  }

  /** Runs the first of the peer's pending steps. False if the round's time ran out, or the steps were restarted. */
  async #runStep(peer: Peer, { number, steps: [step, ...rest], cursor }: Epoch): Promise<boolean> {
    const { epochs, clock, signal } = this.context;
    const save = async (progress: Partial<Epoch>): Promise<boolean> =>
      (await epochs.update(peer.site, (now) => (now.number === number ? progress : {}))).number === number;
    const startedMs = clock.monotonicMs();
    let savedMs = startedMs;
    for await (const next of (step && STEPS[step]?.(this.context, peer, cursor)) ?? []) {
      signal.throwIfAborted();
      if (clock.monotonicMs() - savedMs < CURSOR_GAP_MS) continue;
      savedMs = clock.monotonicMs();
      if (!(await save({ cursor: next })) || savedMs - startedMs > ROUND_MS) return false;
    }
    // Set a checkpoint, so that restoring a backup from the middle of this step is detected.
    await this.#checkpoint(peer);
    return save({ steps: rest, cursor: '' });
  }
}
