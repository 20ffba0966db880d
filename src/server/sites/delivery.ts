/** Delivers the outbox. For each peer and category, one node of the deployment sends at a time. */
import { backoffMs, errorMessage, getOrInsert, isStorageError, withLimit } from '../../shared/base/index.js';
import { isS3Error } from '../../shared/client/index.js';
import { accountOf, parseDocument, pathOf, type Document } from '../iam/index.js';
import { findBucket } from './buckets/identity.js';
import { sendRemoval } from './buckets/send-removal.js';
import { sendBucketChange } from './buckets/send.js';
import type { SiteContext } from './context.js';
import { confirmRevocation } from './identities/confirm.js';
import { requireRecreatedUsers } from './identities/former-users.js';
import { asRestored, joinTimes, revoking } from './identities/grant-times.js';
import { enforceForOfflineAuthor } from './identities/offline-author.js';
import { isCredential } from './identities/precedence.js';
import type { IdentitySubject } from './identities/changes.js';
import { disableReplaced } from './identities/replaced-users.js';
import { sendIdentity } from './identities/send.js';
import { isInTransit, UntimedPeer, type IdentityEntry } from './identities/untimed-peer.js';
import { FORWARDED, CATEGORIES, type Entry, type Category } from './outbox.js';
import type { Peer } from './peer.js';
import type { Site, SiteState } from './state.js';
import { HeldChanges, waitingFor } from './witnesses.js';

/** While a peer is offline, requests do not wait for it, and it is probed this often. */
export const RETRY_MS = 2000;
const BACKOFF = { firstMs: RETRY_MS / 2, maxMs: 60_000 };
/** How long a client's change waits for a peer before it is acknowledged anyway. */
const WAIT_MS = 5000;
/** The same for a peer that has not responded at all. */
const SILENCE_MS = 1500;
/** MinIO dates a state by its arrival, so one that is passed on at once could displace the author's next change. */
const AUTHOR_WAIT_MS = 10_000;

interface Refusal {
  readonly tag: string;
  readonly attempts: number;
  readonly retryMs: number;
  readonly reason: string;
}

interface PendingIdentity {
  readonly entry: IdentityEntry;
  readonly document: Document | undefined;
}

/** True if another site's change was queued here, but storing it failed. Its missing document is not a removal. */
const wasNeverStored = ({ entry, document }: PendingIdentity): boolean =>
  document === undefined && entry.detail === FORWARDED && entry.removedMs === undefined && entry.kind !== 'temporary';

/** One category of changes to one peer. */
class Channel {
  /** Why the peer could not be reached at the last attempt. */
  outage: string | undefined;
  /** The site for which the entries from before this process started are waiting. */
  awaited: Site | undefined;
  /** True from a wait that ran out until its pass ends, so that a peer that stalls delays only the first requests. */
  #isOverdue = false;
  /** Counts the responses of the peer. */
  responses = 0;
  /** By the path of the entry. One refused entry delays no other. */
  readonly refusals = new Map<string, Refusal>();
  /** By the path of the entry: since when it has waited for the site that made the change. */
  readonly waits = new Map<string, { readonly tag: string; readonly sinceMs: number }>();
  /** By path: the tags of the entries that were examined for an offline author during this outage. */
  readonly examined = new Map<string, string>();
  #running: Promise<void> | undefined;
  #next: Promise<void> | undefined;

  /** Resolves after a pass that began after this call. */
  run(pass: () => Promise<void>): Promise<void> {
    if (this.#running === undefined) return (this.#running = pass().finally(() => (this.#running = undefined)));
    return (this.#next ??= this.#running.then(() => {
      this.#next = undefined;
      return this.run(pass);
    }));
  }

  /** Waits a short time for a pass, unless the peer is known to be offline or slow. */
  async waitFor(pass: Promise<void>): Promise<void> {
    if (this.outage !== undefined || this.#isOverdue) return;
    let isDone = false;
    const done = pass.then(() => {
      isDone = true;
      this.#isOverdue = false;
    });
    const before = this.responses;
    await withLimit(done, SILENCE_MS);
    if (this.responses > before) await withLimit(done, WAIT_MS - SILENCE_MS);
    if (!isDone) this.#isOverdue = true;
  }

  async idle(): Promise<void> {
    while (this.#running !== undefined) await (this.#next ?? this.#running);
  }
}

export class Delivery {
  readonly #channels = new Map<string, Channel>();

  /** @param requireCurrent throws while this site, after a restore or a join, may hold what a peer has deleted */
  constructor(
    private readonly context: SiteContext,
    private readonly requireCurrent: (deploymentId: string) => Promise<void>,
  ) {}

  /** Sends what is pending. Waits a short time for the peers that are online; never rejects. */
  async run({ peers }: SiteState, { waitsForAll = false } = {}): Promise<void> {
    this.reset(peers);
    const passes = peers.flatMap((site) =>
      CATEGORIES.map((category) => {
        const channel = this.#channel(site, category);
        const done = channel.run(() => this.#pass(site.deploymentID, category, channel));
        return waitsForAll ? done : channel.waitFor(done);
      }),
    );
    await Promise.all(passes);
  }

  /** Why this node's last attempts failed. */
  errorsOf(site: Site): string[] {
    const reasons = CATEGORIES.map((category) => this.#channel(site, category)).flatMap(
      ({ outage, refusals, awaited }) =>
        outage === undefined
          ? [...(awaited ? [waitingFor(awaited)] : []), ...[...refusals.values()].map(({ reason }) => reason)]
          : [outage],
    );
    return [...new Set(reasons)];
  }

  /** Whether a pass of this node left entries behind. */
  get hasFailures(): boolean {
    return [...this.#channels.values()].some(
      ({ outage, awaited, refusals, waits }) =>
        outage !== undefined || awaited !== undefined || refusals.size + waits.size > 0,
    );
  }

  /** Forgets the failures of sites that are no longer peers. */
  reset(peers: readonly Site[] = []): void {
    for (const [key, channel] of this.#channels) {
      if (peers.some(({ deploymentID }) => key.startsWith(`${deploymentID}/`))) continue;
      channel.outage = channel.awaited = undefined;
      channel.refusals.clear();
      channel.waits.clear();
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
        for (let isDue = true, isRetry = false; isDue; isRetry = true) {
          signal.throwIfAborted();
          const state = await recorder.state();
          site = state?.peers.find(({ deploymentID }) => deploymentID === id);
          if (state === undefined || site === undefined) return;
          if (category === 'identities' && channel.outage !== undefined && !isRetry)
            await enforceForOfflineAuthor(this.context, state, site, channel.examined);
          isDue = await this.#sweep(state, site, { category, channel, isRetry });
        }
      });
      if (channel.outage !== undefined && site !== undefined) log.info(`site ${site.name} receives changes again`);
      channel.outage = undefined;
      channel.examined.clear();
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

  /** True if another sweep may deliver more: an entry can depend on a later one, or be replaced while it is sent. */
  async #sweep(
    state: SiteState,
    site: Site,
    {
      category,
      channel,
      isRetry,
    }: { readonly category: Category; readonly channel: Channel; readonly isRetry: boolean },
  ): Promise<boolean> {
    const { outbox, clients, clock, log } = this.context;
    const gone = new Set([...channel.refusals.keys(), ...channel.waits.keys()]);
    let peer: Peer | undefined;
    let untimed: UntimedPeer | undefined;
    const held = new HeldChanges(this.context, state, site);
    let hasSent = false;
    for await (const { path, tag } of outbox.list(site, category)) {
      gone.delete(path);
      const before = channel.refusals.get(path);
      const refusal = before?.tag === tag ? before : undefined;
      if (refusal !== undefined && clock.monotonicMs() < refusal.retryMs && !(isRetry && refusal.attempts === 1))
        continue;
      peer ??= await clients.connect(site);
      if (!peer.takesGrantTimes) untimed ??= new UntimedPeer(this.context, state, peer);
      channel.responses++;
      if (category === 'buckets' && !peer.isSettled) throw new Error('the sites are exchanging their deletions');
      await clients.removals.requireMembers(state, site);
      // MinIO cannot recognize the outdated changes of a restored site, nor those of a second copy.
      if (!peer.isMts) await this.requireCurrent(site.deploymentID);
      let entry: Entry | undefined;
      try {
        entry = await outbox.read(path);
        if (entry === undefined || (!peer.isMts && (await held.includes(entry)))) continue;
        const wait = channel.waits.get(path);
        const sinceMs = wait?.tag === tag ? wait.sinceMs : clock.monotonicMs();
        const isDone = await this.#send(state, peer, entry, untimed, clock.monotonicMs() - sinceMs < AUTHOR_WAIT_MS);
        channel.refusals.delete(path);
        if (isDone) channel.waits.delete(path);
        else channel.waits.set(path, { tag, sinceMs });
        hasSent ||= isDone;
      } catch (error) {
        // Throws if the peer has gone offline, as opposed to refusing this entry.
        if (!isS3Error(error)) await clients.connect(site);
        const reason = entry === undefined ? errorMessage(error) : `${describe(entry)}: ${errorMessage(error)}`;
        const attempts = (refusal?.attempts ?? 0) + 1;
        const retryMs = clock.monotonicMs() + backoffMs(attempts, BACKOFF);
        if (attempts === 2) log.warn(`site ${site.name} refused a change; retrying`, { reason });
        channel.refusals.set(path, { tag, attempts, retryMs, reason });
      }
    }
    for (const path of gone) for (const records of [channel.refusals, channel.waits]) records.delete(path);
    if (held.witness !== undefined && channel.awaited === undefined)
      log.warn(`for site ${site.name}, ${waitingFor(held.witness)}`);
    channel.awaited = held.witness;
    return hasSent;
  }

  /** False if the entry waits for the site that made the change. */
  async #send(
    state: SiteState,
    peer: Peer,
    listed: Entry,
    untimed: UntimedPeer | undefined,
    mayWait: boolean,
  ): Promise<boolean> {
    if (!Object.hasOwn(pathOf, listed.kind)) return this.#sendOther(state, peer, listed).then(() => true);
    const pending = await this.#pendingIdentity(peer, listed as IdentityEntry);
    if (pending === undefined) return true;
    if (wasNeverStored(pending)) return this.context.outbox.settle(peer.site, pending.entry, false).then(() => true);
    if (untimed !== undefined && isInTransit(peer, pending.entry, pending.document)) {
      const isLacking = await untimed.holdsEarlierState(pending.entry, pending.document);
      if (!isLacking) {
        if (mayWait && (await untimed.awaitsEnabling(pending.entry, pending.document))) return false;
        await untimed.noteAgreements(pending.entry, pending.document);
        return this.context.outbox.settle(peer.site, pending.entry, false).then(() => true);
      }
      // The grants of a recreated user follow this entry, and must not serve the former secret key.
      const isUrgent =
        pending.entry.removedMs !== undefined &&
        (await untimed.missedRevocations(pending.entry, pending.document)).length > 0;
      if (mayWait && !isUrgent) return false;
    }
    const replaced = (await untimed?.replacedUsers(pending.entry)) ?? [];
    // A third site may be about to send the removal, which ends this change.
    for (const name of mayWait && state.peers.length > 1 ? [] : replaced)
      await disableReplaced(this.context, state, peer.site, name);
    if (replaced.length > 0) return false;
    await this.#sendIdentity(state, peer, pending, untimed);
    return true;
  }

  async #sendOther(state: SiteState, peer: Peer, listed: Entry): Promise<void> {
    const { context } = this;
    const { outbox } = context;
    const { kind, name } = listed;
    // An entry is written before its change; the lock is free once both are done.
    const entry = await outbox.locked(listed, () => outbox.pending(peer.site, listed));
    if (entry === undefined) return;
    if (kind === 'site') await this.#sendSite(state, peer, entry);
    else if (kind === 'bucket-removal') await sendRemoval(context, state, peer, entry);
    else await sendBucketChange(context, state, peer, entry);
    await outbox.settle(peer.site, entry, false);
    // A bucket that has been created again could not be linked with this peer until now.
    if (kind === 'bucket-removal' && (await findBucket(context.store, name)) !== undefined)
      await outbox.queue([peer.site], { kind: 'bucket', name, atMs: context.clock.now(), detail: 'resync' });
  }

  async #sendIdentity(state: SiteState, peer: Peer, first: PendingIdentity, untimed?: UntimedPeer): Promise<void> {
    const [{ context }, listed] = [this, first.entry];
    if (!peer.isMts && first.document) await requireRecreatedUsers(context, peer.site, listed, first.document);
    await untimed?.mergeBeforeDelivery(listed, first.document);
    const pending = untimed === undefined ? first : await this.#pendingIdentity(peer, listed);
    if (pending === undefined) return;
    const { entry, document } = pending;
    const mayBeOutdated = entry.detail === FORWARDED || entry.writtenMs < context.replication.startedMs;
    if (!peer.isMts && document === undefined && isCredential(entry.kind) && mayBeOutdated) {
      await this.#requireRemoved(state, peer, entry.name);
      // That takes seconds if a site is offline, in which the account can be created again. The next sweep sends it.
      if ((await this.#pendingIdentity(peer, listed))?.document !== undefined) return;
    }
    const mergeGroup = async (name: string): Promise<void> => {
      const group = await this.#pendingIdentity(peer, { kind: 'group', name });
      if (group !== undefined) await untimed?.mergeBeforeDelivery(group.entry, group.document);
    };
    // A peer is also ahead after a join, but no backup can have been restored since without a start.
    const isRestored = peer.isAhead && peer.takesGrantTimes && context.replication.startedMs > state.updatedMs;
    const sent = isRestored ? { ...entry, grantTimes: asRestored(entry.grantTimes) } : entry;
    const missed = (await untimed?.missedRevocations(entry, document)) ?? [];
    const holdsFormerUser = await untimed?.holdsFormerUser(entry, document);
    await sendIdentity(context, peer, sent, document, { mergeGroup, holdsFormerUser });
    if ((await untimed?.prepareOverride(entry, document)) === true || missed.length > 0) {
      const current = await this.#pendingIdentity(peer, listed);
      if (current?.document !== undefined) {
        const grantTimes = joinTimes(current.entry.grantTimes, revoking(missed, entry.atMs).grantTimes);
        const overriding = missed.length > 0 ? { ...current.entry, grantTimes } : current.entry;
        await sendIdentity(context, peer, overriding, current.document, { isOverride: true });
      }
    }
    // The peer may have a later state than what another site has passed on.
    if (entry.detail !== FORWARDED) await confirmRevocation(context, peer, entry, document);
    if (!peer.isMts) context.known.note(peer.site, entry, document !== undefined);
    await untimed?.noteAgreements(entry, document);
    const isRevoked = document === undefined || accountOf(document, entry.name)?.isEnabled === false;
    await context.outbox.settle(peer.site, entry, isRevoked);
  }

  /** Reads the entry and its identity under the lock that covers both writes of a change. */
  async #pendingIdentity({ site }: Peer, listed: IdentitySubject): Promise<PendingIdentity | undefined> {
    const { outbox, identityDocuments } = this.context;
    const [entry, bytes] = await outbox.locked(listed, () =>
      Promise.all([outbox.pending(site, listed), identityDocuments.read(pathOf[listed.kind](listed.name))]),
    );
    if (entry === undefined) return undefined;
    const document = bytes && parseDocument(bytes);
    if (bytes !== undefined && document === undefined) throw new Error('its document on this site cannot be read');
    return { entry: entry as IdentityEntry, document };
  }

  /** MinIO applies a removal also to a user who was created again, of whom another site may know first. */
  async #requireRemoved({ peers }: SiteState, minio: Peer, name: string): Promise<void> {
    for (const { site, client, isMts } of await this.context.clients.others(peers, minio.site))
      if (isMts && (await client.info(site, { entity: 'user', entityvalue: name })).UserInfoMap.has(name))
        throw new Error(`it may have been created again on site ${site.name}`);
  }

  async #sendSite({ sites }: SiteState, peer: Peer, { name: id }: Entry): Promise<void> {
    if (peer.isAhead) throw new Error('the list of sites may be outdated here');
    const hasId = ({ deploymentID }: Site): boolean => deploymentID === id;
    const [site, stale] = [sites.find(hasId), peer.state.peers.find(hasId)];
    if (site !== undefined) await peer.client.put('peer/edit', site);
    else if (stale !== undefined)
      await peer.client.put('peer/remove', {
        requestingDepID: this.context.deploymentId,
        sites: [stale.name],
        all: false,
      });
  }
}

const NOUNS: Readonly<Partial<Record<Entry['kind'], string>>> = {
  attachedToUser: 'policies of user',
  attachedToOutsider: 'policies of user',
  attachedToGroup: 'policies of group',
  accessKey: 'access key',
  temporary: 'temporary credentials',
  'bucket-removal': 'deletion of bucket',
  policy: 'policy',
  user: 'user',
  group: 'group',
  site: 'site',
  bucket: 'bucket',
};

const describe = ({ kind, name }: Entry): string => `${NOUNS[kind] ?? `${kind} of bucket`} ${JSON.stringify(name)}`;
