/**
 * Detects removals of sites that this site has missed. MinIO does not repeat a removal for peers that were offline. If
 * the removed site and a remaining one have both missed it, only a third site's list of members shows that they must
 * stop exchanging changes.
 *
 * A peer's list is its list of the member sites. A check is a call of `requireMembers`, which precedes the exchange of
 * a change.
 */
import { withLimit, type Clock } from '../../shared/base/index.js';
import { RemovedSite } from './errors.js';
import type { SiteInfo } from './messages.js';
import { sitesExcept, timeMs, type Site, type SiteState } from './state.js';

/** MinIO's list is requested again after this time. An mts site repeats a removal, so its list needs no polling. */
const FRESH_MS = 2000;
/**
 * The usual wait for a peer's list. After a start, an outage or a failed request, the wait for MinIO's list can last
 * until the request times out.
 */
const WAIT_MS = 1000;
/**
 * A check that comes this long after the previous one waits again for a peer that has stopped responding. Checks in
 * quicker succession share one wait, so that such a peer does not delay every change.
 */
const PAUSE_MS = 4000;

type SiteList = SiteInfo['State'];

interface Probe {
  readonly askedMs: number;
  /** `silent`: the request failed only after `WAIT_MS`, as when the peer does not respond at all. */
  readonly outcome: 'responded' | 'failed' | 'silent';
  /** The deployment IDs of the members that the peer has removed. */
  readonly removed: readonly string[];
}

interface Peers {
  /** Must pass the request to `observe`. */
  connect(site: Site): Promise<unknown>;
  isMts(site: Site): Promise<boolean>;
  /** When the site has become a peer of this one, if that is recorded. */
  joinedMs(site: Site): Promise<number | undefined>;
}

export class MissedRemovals {
  /** All maps of this class are keyed by deployment ID. */
  readonly #last = new Map<string, Probe>();
  readonly #running = new Map<string, { readonly askedMs: number; readonly done: Promise<unknown> }>();
  /** When the last outage of a peer has ended; Infinity while it lasts. */
  readonly #returnedMs = new Map<string, number>();
  #checkedMs = -Infinity;
  /** When the last pause between two checks has ended. */
  #resumedMs = -Infinity;

  constructor(
    private readonly peers: Peers,
    private readonly clock: Pick<Clock, 'monotonicMs'>,
  ) {}

  /** Records the result of a request for a peer's list. A removal stays known while that peer is offline. */
  async observe<T extends { readonly state: SiteList }>(
    site: Site,
    own: SiteState | undefined,
    request: () => Promise<T>,
  ): Promise<T> {
    if (own === undefined) return request();
    const askedMs = this.clock.monotonicMs();
    let removed: readonly string[] | undefined;
    try {
      const response = await request();
      removed = await this.#removedIn(response.state, site, own);
      return response;
    } finally {
      this.#record(site, askedMs, removed);
    }
  }

  /**
   * The members that are missing from a peer's list. A site that joined after the list's time does not count: that peer
   * was restored from a backup, or is about to add the site.
   */
  async #removedIn({ peers, updatedAt }: SiteList, peer: Site, own: SiteState): Promise<string[]> {
    // After a removal, MinIO's list has no time. Such a list counts as later than every join.
    const listMs = timeMs(updatedAt) || Infinity;
    const hadJoined = async (site: Site): Promise<boolean> =>
      site === own.self || ((await this.peers.joinedMs(site)) ?? own.updatedMs) <= listMs;
    const removed: string[] = [];
    for (const site of sitesExcept(own.sites, peers))
      if ((await hadJoined(site)) && (await hadJoined(peer))) removed.push(site.deploymentID);
    return removed;
  }

  /** @param removed undefined if the request has failed */
  #record({ deploymentID: id }: Site, askedMs: number, removed: readonly string[] | undefined): void {
    const [before, nowMs] = [this.#last.get(id), this.clock.monotonicMs()];
    if (before !== undefined && before.askedMs > askedMs) return;
    const wasOnline = (before?.outcome ?? 'responded') === 'responded';
    if (wasOnline !== (removed !== undefined)) this.#returnedMs.set(id, wasOnline ? Infinity : nowMs);
    const outcome = removed !== undefined ? 'responded' : nowMs - askedMs < WAIT_MS ? 'failed' : 'silent';
    this.#last.set(id, { askedMs, outcome, removed: removed ?? before?.removed ?? [] });
  }

  /** Called after a join, which has given all sites the same list. */
  forget(): void {
    this.#last.clear();
  }

  /** True if a peer besides `other` runs MinIO, and so may have made a removal that it does not repeat. */
  async hasThirdMinio(state: SiteState, other: Site): Promise<boolean> {
    return (await this.#minios(sitesExcept(state.peers, [other]))).length > 0;
  }

  /**
   * The removal of `member`, according to the peers' last responses; sends no request. A peer that was itself removed
   * is believed only if `member` removed it, because only an administrator knows which of those two is right.
   * @param except a peer whose list is ignored
   */
  removalOf(state: SiteState, member: Site, except?: Site): RemovedSite | undefined {
    const removersOf = ({ deploymentID }: Site): Site[] =>
      state.peers.filter((site) => this.#last.get(site.deploymentID)?.removed.includes(deploymentID));
    const remover = removersOf(member).find(
      (site) =>
        site !== except && removersOf(site).every((one) => one === site || one.deploymentID === member.deploymentID),
    );
    return remover && new RemovedSite(member.name, remover.name);
  }

  /**
   * Throws RemovedSite if one of the parties to a change was removed.
   * @param other the peer that has just responded or sent a request; undefined for MinIO's requests, which name no site
   */
  async requireMembers(state: SiteState, other: Site | undefined): Promise<void> {
    const parties = other === undefined ? await this.#minios(state.peers) : [other];
    const sinceMs = Math.max(...parties.map(({ deploymentID }) => this.#noteReturn(deploymentID)));
    const nowMs = this.clock.monotonicMs();
    if (nowMs - this.#checkedMs > PAUSE_MS) this.#resumedMs = nowMs;
    this.#checkedMs = nowMs;
    const isThird = (site: Site): boolean => state.peers.length > 1 && site.deploymentID !== other?.deploymentID;
    const asked = state.peers.filter((site) => isThird(site) || this.#showsRemoval(site));
    await Promise.all(asked.map((site) => this.#refresh(site, sinceMs)));
    const removals = parties.map((site) => this.removalOf(state, site));
    const mayBeMember = removals.includes(undefined);
    const removal = this.removalOf(state, state.self) ?? (mayBeMember ? undefined : removals[0]);
    if (removal !== undefined) throw removal;
  }

  /**
   * True if the site's last list lacked a member. That list is requested again for each check, because during a join it
   * lacks the new site only for a moment.
   */
  #showsRemoval({ deploymentID }: Site): boolean {
    return (this.#last.get(deploymentID)?.removed.length ?? 0) > 0;
  }

  async #minios(sites: readonly Site[]): Promise<Site[]> {
    const areMts = await Promise.all(sites.map((site) => this.peers.isMts(site)));
    return sites.filter((_, index) => !areMts[index]);
  }

  #noteReturn(id: string): number {
    if (this.#returnedMs.get(id) === Infinity) this.#returnedMs.set(id, this.clock.monotonicMs());
    return this.#returnedMs.get(id) ?? -Infinity;
  }

  /**
   * Requests the site's list of members, unless the last result is still valid.
   * @param sinceMs when the last outage ended. Results from before then are not used, because a request may have failed
   * only because this site was disconnected.
   */
  async #refresh(site: Site, sinceMs: number): Promise<void> {
    const isMts = await this.peers.isMts(site);
    const [last, nowMs] = [this.#last.get(site.deploymentID), this.clock.monotonicMs()];
    const isKnown = last !== undefined && last.askedMs >= sinceMs;
    if (isKnown && !this.#showsRemoval(site) && (isMts || nowMs - last.askedMs < FRESH_MS)) return;
    const { askedMs, done } = this.#ask(site, Math.max(sinceMs, this.#resumedMs));
    if (!isMts && (!isKnown || last.outcome === 'failed')) return void (await done);
    const fromMs = last?.outcome === 'silent' ? this.#resumedMs : askedMs;
    await withLimit(done, Math.max(fromMs + WAIT_MS - nowMs, 0));
  }

  #ask(site: Site, sinceMs: number): { readonly askedMs: number; readonly done: Promise<unknown> } {
    const id = site.deploymentID;
    const running = this.#running.get(id);
    if (running !== undefined && running.askedMs >= sinceMs) return running;
    const askedMs = this.clock.monotonicMs();
    const done: Promise<unknown> = Promise.allSettled([this.peers.connect(site)]).then(
      () => this.#running.get(id)?.done === done && this.#running.delete(id),
    );
    this.#running.set(id, { askedMs, done });
    return { askedMs, done };
  }
}
