/**
 * Sends the queued changes (the outbox) to the peer sites. Each queued change is an entry in one of two categories,
 * identities or buckets. For each peer and category, one node sends at a time. A pass is one attempt to send all of
 * those entries.
 */
import { backoffMs, errorMessage, getOrInsert, isStorageError } from '../../shared/base/index.js';
import { isS3Error } from '../../shared/client/index.js';
import { parseDocument, pathOf } from '../iam/index.js';
import { resendBucket } from './buckets/resend.js';
import type { SiteContext } from './context.js';
import { sendTemporary } from './identities/temporary.js';
import { CATEGORIES, type Entry, type Category } from './outbox.js';
import { Passes } from './passes.js';
import type { Peer } from './peer.js';
import { isDeliverable } from './primary/upgrade.js';
import { findSite, type Site, type SiteState } from './state.js';

/** While a peer is offline, requests do not wait for it, and it is probed this often. */
export const RETRY_MS = 2000;
const BACKOFF = { firstMs: RETRY_MS / 2, maxMs: 60_000 };

/** An entry that could not be delivered, although the peer was online. */
interface Refusal {
  /** Changes whenever the entry is rewritten. A rewritten entry is tried at once. */
  readonly tag: string;
  readonly attempts: number;
  readonly retryMs: number;
  readonly reason: string;
}

/** One category of changes to one peer. */
class Channel extends Passes {
  /** Why the peer could not be reached at the last attempt. */
  outage: string | undefined;
  /** By the path of the entry. One refused entry delays no other. */
  readonly refusals = new Map<string, Refusal>();
}

export class Delivery {
  readonly #channels = new Map<string, Channel>();

  constructor(private readonly context: SiteContext) {}

  /** Sends what is pending. Waits a short time for the peers that are online; never rejects. */
  async run({ peers }: SiteState): Promise<void> {
    this.reset(peers);
    const passes = peers.flatMap((site) =>
      CATEGORIES.map(async (category) => {
        const channel = this.#channel(site, category);
        const done = channel.run(() => this.#pass(site.deploymentID, category, channel));
        if (channel.outage === undefined) await channel.waitForPeer(done);
      }),
    );
    await Promise.all(passes);
  }

  /** Why this node's last attempts failed. */
  errorsOf(site: Site): string[] {
    const reasons = CATEGORIES.map((category) => this.#channel(site, category)).flatMap(({ outage, refusals }) =>
      outage === undefined ? [...refusals.values()].map(({ reason }) => reason) : [outage],
    );
    return [...new Set(reasons)];
  }

  /** Whether a pass of this node left entries behind. */
  get hasFailures(): boolean {
    return [...this.#channels.values()].some(({ outage, refusals }) => outage !== undefined || refusals.size > 0);
  }

  /** Forgets the failures of sites that are no longer peers. */
  reset(peers: readonly Site[] = []): void {
    for (const [key, channel] of this.#channels) {
      if (peers.some(({ deploymentID }) => key.startsWith(`${deploymentID}/`))) continue;
      channel.outage = undefined;
      channel.refusals.clear();
    }
  }

  async idle(): Promise<void> {
    await Promise.all([...this.#channels.values()].map((channel) => channel.idle()));
  }

  #channel({ deploymentID }: Site, category: Category): Channel {
    return getOrInsert(this.#channels, `${deploymentID}/${category}`, () => new Channel());
  }

  async #pass(id: string, category: Category, channel: Channel): Promise<void> {
    const { recorder, outbox, signal, log } = this.context;
    let site: Site | undefined;
    try {
      await outbox.exclusively(`delivery/${id}/${category}`, async () => {
        // Repeat until nothing was sent, because an entry can be replaced while it is being sent.
        for (let hasSent = true; hasSent;) {
          signal.throwIfAborted();
          const state = await recorder.state();
          site = findSite(state?.peers, id);
          if (state === undefined || site === undefined) return;
          hasSent = await this.#sweep(state, site, category, channel);
        }
      });
      if (channel.outage !== undefined && site !== undefined) log.info(`site ${site.name} receives changes again`);
      channel.outage = undefined;
    } catch (error) {
      // A timeout of the lock: another node is sending.
      if (signal.aborted || isStorageError(error, 'timed-out')) return;
      if (channel.outage === undefined)
        log.warn(`sending changes of ${category} to site ${site?.name ?? id} failed; they stay queued`, {
          reason: errorMessage(error),
        });
      channel.outage = errorMessage(error);
    }
  }

  /** Tries each entry once, except those that were refused a moment ago. True if an entry was delivered. */
  async #sweep(state: SiteState, site: Site, category: Category, channel: Channel): Promise<boolean> {
    const { outbox, clients, clock, log, requireAcceptable, requireCurrent } = this.context;
    const gone = new Set(channel.refusals.keys());
    let peer: Peer | undefined;
    let hasSent = false;
    for await (const { path, tag } of outbox.list(site, category)) {
      gone.delete(path);
      const before = channel.refusals.get(path);
      const refusal = before?.tag === tag ? before : undefined;
      if (refusal !== undefined && clock.monotonicMs() < refusal.retryMs) continue;
      peer ??= await clients.connect(site);
      channel.responses++;
      if (category === 'buckets' && !peer.isSettled) throw new Error('the sites are exchanging their deletions');
      await clients.removals.requireMembers(state, site);
      // MinIO cannot tell that this site was restored from a backup, or that this server runs on a copy of the site's
      // drives. So this site checks that itself before it sends.
      if (!peer.isMts) await requireAcceptable(site.deploymentID).then(() => requireCurrent(site.deploymentID));
      let entry: Entry | undefined;
      try {
        entry = await outbox.read(path);
        if (entry === undefined || !isDeliverable(entry)) continue;
        await this.#send(state, peer, entry);
        channel.refusals.delete(path);
        hasSent = true;
      } catch (error) {
        // Tell an outage from a refusal of this one entry: `connect` throws if the peer has gone offline.
        if (!isS3Error(error)) await clients.connect(site);
        const reason = entry === undefined ? errorMessage(error) : `${describe(entry)}: ${errorMessage(error)}`;
        const attempts = (refusal?.attempts ?? 0) + 1;
        const retryMs = clock.monotonicMs() + backoffMs(attempts, BACKOFF);
        if (attempts === 2) log.warn(`site ${site.name} refused a change; retrying`, { reason });
        channel.refusals.set(path, { tag, attempts, retryMs, reason });
      }
    }
    for (const path of gone) channel.refusals.delete(path);
    return hasSent;
  }

  async #send(state: SiteState, peer: Peer, listed: Entry): Promise<void> {
    const { context } = this;
    const { outbox, identityDocuments } = context;
    const { kind, name } = listed;
    const path = kind === 'temporary' || kind === 'attachedToOutsider' ? pathOf[kind](name) : undefined;
    // An entry is queued before the change that it announces is written, both under this lock. Reading without the lock
    // could send the document from before the change.
    const [entry, bytes] = await outbox.locked(listed, () =>
      Promise.all([outbox.pending(peer.site, listed), path === undefined ? undefined : identityDocuments.read(path)]),
    );
    if (entry === undefined) return;
    const document = bytes && parseDocument(bytes);
    if (bytes !== undefined && document === undefined) throw new Error('its document on this site cannot be read');
    if (kind === 'site') await this.#sendSite(state, peer, entry);
    else if (kind === 'bucket') await resendBucket(context, state, peer, entry);
    else await sendTemporary(context, peer, entry, document);
    await outbox.settle(peer.site, entry);
  }

  /** Tells the peer a site's current endpoint and settings, or that the site was removed. */
  async #sendSite({ self, sites }: SiteState, peer: Peer, { name: id }: Entry): Promise<void> {
    if (peer.isAhead) throw new Error('the list of sites may be outdated here');
    const [site, stale] = [findSite(sites, id), findSite(peer.state.peers, id)];
    if (site !== undefined) await peer.client.put('peer/edit', site);
    else if (stale !== undefined)
      await peer.client.put('peer/remove', { requestingDepID: self.deploymentID, sites: [stale.name], all: false });
  }
}

const NOUNS: Readonly<Partial<Record<Entry['kind'], string>>> = {
  attachedToOutsider: 'policies of user',
  temporary: 'temporary credentials',
  bucket: 'resync of bucket',
};

const describe = ({ kind, name }: Entry): string => `${NOUNS[kind] ?? kind} ${JSON.stringify(name)}`;
