/**
 * Checks who sends a change. A removed site, and a server that runs on a copy of a site's drives, both know the key
 * with which the sites sign their requests. So each request names its sender, as the site's deployment ID and the ID of
 * a running node. The site at the member's endpoint must confirm that the node is its own.
 */
import { errorMessage } from '../../shared/base/index.js';
import type { SenderRefusal } from '../s3/index.js';
import type { SiteContext } from './context.js';
import { OutdatedSite, RemovedSite, SiteError } from './errors.js';
import { PROBE_TIMEOUT_MS } from './peer.js';
import { findSite, OWN_PREFIX, timeMs, type Site, type SiteState } from './state.js';
import { unshared } from '../../engine/cluster/index.js';

/** How soon a node notices that another node has removed a site. */
const VERDICT_MS = 2000;
/**
 * How often a sender's site is asked again to confirm the node. The node stays confirmed if the site does not respond.
 */
const CONFIRMATION_MS = 30_000;
const SENDERS_MAX = 4096;

/**
 * Stores this site's endpoint once the site has reached itself there. Only from then on must the endpoint confirm this
 * node, because in some networks a site can never reach its own endpoint.
 */
const REACHED_PATH = `${OWN_PREFIX}reached-endpoint`;

type Recent<T> = Map<string, { readonly atMs: number; readonly value: T }>;

/** Returns the result that is remembered under `key`, or computes it again after VERDICT_MS. */
function recent<T>(memory: Recent<T>, key: string, atMs: number, compute: () => T): T {
  const known = memory.get(key);
  if (known !== undefined && atMs - known.atMs < VERDICT_MS) return known.value;
  if (memory.size >= SENDERS_MAX) memory.clear();
  const value = compute();
  memory.set(key, { atMs, value });
  return value;
}

const siteOf = ({ sites }: SiteState, sender: string): Site | undefined =>
  sites.find(({ deploymentID }) => sender.startsWith(`${deploymentID}/`));

export class SenderChecks {
  readonly #verdicts: Recent<Promise<SenderRefusal | undefined>> = new Map();
  readonly #ownChecks: Recent<Promise<void>> = new Map();
  /** A peer has confirmed that this site's drives know of its last join. */
  #areDrivesCurrent = false;
  readonly #confirmedMs = new Map<string, number>();

  /** @param onContact runs before the first change of a node is accepted */
  constructor(
    private readonly context: SiteContext,
    private readonly onContact: (site: Site) => Promise<void>,
  ) {}

  reset(): void {
    this.#verdicts.clear();
    this.#ownChecks.clear();
    this.#confirmedMs.delete(this.context.replication.sender);
  }

  /** Throws if another server with these drives responds at this site's endpoint. */
  async refuseCopy(): Promise<void> {
    const refusal = await this.refusalOf(this.context.replication.sender);
    if (refusal?.isCertain === true) throw new SiteError(refusal.reason);
  }

  /**
   * Throws if this site or the peer was removed. For a MinIO peer, which checks no sender, it also throws if this
   * server runs on a copy of the site's drives or on outdated ones.
   */
  async requireAcceptable(deploymentId: string): Promise<void> {
    const { clients, recorder, replication, clock } = this.context;
    const check = async (): Promise<void> => {
      const state = await recorder.state();
      const site = findSite(state?.peers, deploymentId);
      // The ID belongs to no peer: a bucket keeps its rule for a moment after a site is removed. If this deployment
      // never joined, the rule is a user's own, with an ID that only looks like a site's.
      if (site === undefined && recorder.hasEverJoined)
        throw new SiteError('The target is no longer a peer site; if its rule stays, run "mts replicate remove"');
      if (state === undefined || site === undefined) return;
      // An mts peer refuses a removed sender itself, unless a MinIO site made the removal and the peer missed it.
      if (clients.last(site)?.isMts === true && !(await clients.removals.hasThirdMinio(state, site))) return;
      if (!(await clients.connect(site)).isMts) {
        const refusal = await this.refusalOf(replication.sender);
        if (refusal !== undefined) throw new SiteError(refusal.reason);
        await this.#requireCurrentDrives();
      }
      await clients.removals.requireMembers(state, site);
    };
    return recent(this.#ownChecks, deploymentId, clock.monotonicMs(), check);
  }

  /** Why this sender's requests are refused; undefined if they are accepted. MinIO's sender is the empty text. */
  refusalOf(sender: string): Promise<SenderRefusal | undefined> {
    const nowMs = this.context.clock.monotonicMs();
    if (this.#confirmedMs.size >= SENDERS_MAX) this.#confirmedMs.clear();
    return recent(this.#verdicts, sender, nowMs, () => this.#decide(sender, nowMs));
  }

  /**
   * Throws if this site or the reading peer was removed. A MinIO peer would copy what it reads here when it
   * periodically compares the sites.
   */
  async requireMembers(reader: string): Promise<void> {
    const state = await this.context.recorder.state();
    if (state !== undefined) await this.context.clients.removals.requireMembers(state, siteOf(state, reader));
  }

  /**
   * Throws until a peer has confirmed that these drives are not a backup from before the site's last join. A MinIO peer
   * counts as a confirmation only if its list of sites is no newer than this site's.
   */
  async #requireCurrentDrives(): Promise<void> {
    if (this.#areDrivesCurrent) return;
    const { clients, epochs, recorder } = this.context;
    const { peers = [], updatedMs = 0 } = (await recorder.state()) ?? {};
    // Only an mts peer can detect a restore. `held` is 0 for a peer that has never run mts.
    const own = await Promise.all(peers.map((site) => epochs.of(site)));
    if (own.every(({ held }) => held === 0)) return;
    const confirm = async (site: Site): Promise<void> => {
      const { epoch, state } = await clients.connect(site);
      // MinIO before 2024 does not show when its sites last changed, so it never confirms.
      if (epoch === undefined && (timeMs(state.updatedAt) || Infinity) > updatedMs)
        throw new Error(`site ${site.name} cannot tell`);
    };
    await Promise.any(peers.map(confirm)).catch((error: unknown) => {
      const reasons = (error as AggregateError).errors.map((one) => errorMessage(one)).join('; ');
      throw new SiteError(`No mts peer has confirmed that this site's drives are current (${reasons})`);
    });
    this.#areDrivesCurrent = true;
  }

  async #decide(sender: string, nowMs: number): Promise<SenderRefusal | undefined> {
    const state = await this.context.recorder.state();
    if (state === undefined) return undefined;
    if (sender === '' && (await this.#hasUnnamedPeer(state))) return this.#removalRefusal(state, undefined, sender);
    const site = siteOf(state, sender);
    if (site === undefined)
      return {
        isCertain: true,
        reason: `The sender was removed from site replication; run "mts admin replicate remove --all --force" on it`,
      };
    const refusal = await this.#nodeRefusal(site, sender, nowMs);
    return refusal !== undefined || site === state.self ? refusal : this.#removalRefusal(state, site, sender);
  }

  async #removalRefusal(state: SiteState, site: Site | undefined, sender: string): Promise<SenderRefusal | undefined> {
    try {
      await this.context.clients.removals.requireMembers(state, site);
      return undefined;
    } catch (error) {
      if (!(error instanceof RemovedSite)) throw error;
      // Do not cache this verdict: during a join, the third site may be about to add the missing one.
      this.#verdicts.delete(sender);
      return { isCertain: false, isLeaving: true, reason: error.message };
    }
  }

  async #nodeRefusal(site: Site, sender: string, nowMs: number): Promise<SenderRefusal | undefined> {
    const confirmedMs = this.#confirmedMs.get(sender);
    if (confirmedMs === undefined) return this.#confirm(site, sender, nowMs);
    if (nowMs - confirmedMs < CONFIRMATION_MS) return undefined;
    this.#confirmedMs.set(sender, nowMs);
    void this.#confirm(site, sender, nowMs);
    return undefined;
  }

  /** Asks the site's endpoint whether the sender is one of its nodes. Never rejects. */
  async #confirm(site: Site, sender: string, nowMs: number): Promise<SenderRefusal | undefined> {
    const { clients, replication, documents } = this.context;
    const isOwn = sender === replication.sender;
    let mustRespond = true;
    const where = `site ${site.name} at ${site.endpoint}`;
    const remedy = 'If the site has moved, run "mts admin replicate update" on a peer; start a copy with --isolated';
    try {
      if (isOwn) mustRespond = Buffer.from((await documents.read(REACHED_PATH)) ?? []).toString() === site.endpoint;
      const info = await (await clients.of(site)).info(site, { 'mts-sender': sender }, PROBE_TIMEOUT_MS);
      const guard = unshared('a stale endpoint is replaced by the next probe');
      if (!mustRespond) await documents.write(REACHED_PATH, Buffer.from(site.endpoint), guard);
      if (info.mtsHasSender === undefined) throw new Error('not all of its nodes respond');
      if (!info.mtsHasSender) {
        this.#confirmedMs.delete(sender);
        return { isCertain: true, reason: `The sender is a second copy of ${where}. ${remedy}` };
      }
      if (!isOwn) await this.onContact(site);
    } catch (error) {
      if (error instanceof OutdatedSite) return { isCertain: true, reason: error.message };
      const reason = `The sender was not confirmed by ${where} (${errorMessage(error)}). ${remedy}`;
      if (mustRespond) return { isCertain: false, reason };
    }
    this.#confirmedMs.set(sender, nowMs);
    return undefined;
  }

  /**
   * True if some peer does not name its sending node. Peers are asked again, because one may have gone back to MinIO.
   */
  async #hasUnnamedPeer({ peers }: SiteState): Promise<boolean> {
    const { clients, epochs } = this.context;
    if (peers.some((site) => clients.last(site)?.isMts === false)) return true;
    const isNamed = async (site: Site): Promise<boolean> =>
      (await epochs.of(site)).held > 0 && (await clients.connect(site).catch(() => undefined))?.isMts !== false;
    return (await Promise.all(peers.map(isNamed))).includes(false);
  }
}
