/** Site replication in a node's main process: the admin calls, the calls of peers, and the background loops. */
import { setMaxListeners } from 'node:events';
import { errorMessage, orUndefined, pause, scheduleByTimers, withLimit } from '../../shared/base/index.js';
import { SITE_ACCESS_KEY, type Requester } from '../iam/index.js';
import { PeriodicTask } from '../../engine/jobs/index.js';
import { S3Error } from '../s3/index.js';
import type { RecordedChange } from '../../engine/store/index.js';
import { CatchUp } from './buckets/catch-up.js';
import { healBuckets } from './buckets/heal.js';
import { restoreAfterJoin } from './buckets/join-record.js';
import { indexOfPending } from './buckets/pending-versions.js';
import { receiveBucket, receiveSetting } from './buckets/receive.js';
import { checkForRecreation } from './buckets/recreation.js';
import { receiveRemoval, receiveUndatedRemoval } from './buckets/removal.js';
import { linkBucket } from './buckets/rules.js';
import type { SiteContext, SiteOptions } from './context.js';
import { DeletionLog } from './deletion-log.js';
import { Delivery, RETRY_MS } from './delivery.js';
import { Epochs } from './epochs.js';
import { SiteError } from './errors.js';
import { Exchange } from './exchange.js';
import { healIdentities, ownIdentities } from './identities/heal.js';
import { awaitGroupsOf } from './identities/joined-groups.js';
import { KnownIdentities } from './identities/known.js';
import { receiveIdentity } from './identities/receive.js';
import { healAccounts, type Findings } from './identities/undelivered-accounts.js';
import { idpSettings } from './idp-settings.js';
import {
  addSites,
  editSite,
  joinSites,
  notifiedRemovals,
  removeSites,
  saveSites,
  withExpiry,
  type Membership,
  type PreparedJoin,
} from './membership.js';
import { bucketItemSchema, editSchema, identityItemSchema, joinSchema, readMessage } from './messages.js';
import {
  bucketRemovalSchema,
  checkpointSchema,
  missingSchema,
  newBucketSchema,
  removeSchema,
  stateEditSchema,
} from './messages.js';
import { metainfo, type InfoQuery } from './metainfo.js';
import { PeerClients } from './peer.js';
import { Problems } from './problems.js';
import { settingItem, skippingRefusal } from './refusals.js';
import { cancelResync, resyncProgress, startResync } from './resync.js';
import { SenderChecks } from './senders.js';
import { replicatesExpiry, siteSchema, SKEW_MS, timeMs, type Site, type SiteState } from './state.js';
import { siteStatus } from './status.js';
import { waitWarnings } from './waits.js';
import { requireCurrentTags, requireNoWaitingIdentities } from './witnesses.js';
import type { Held } from '../../engine/cluster/index.js';

const HEAL_MS = 30_000;
/** Between two checks of the buckets that are catching up. */
const CATCH_UP_MS = 3000;
/** How long a peer's call waits for the first such check, which is all that a new, empty bucket needs. */
const CATCH_UP_WAIT_MS = 1000;
const PRUNE_MS = 3_600_000;
/** How long `add` waits for the first synchronization, which continues afterwards. */
const FIRST_SYNC_WAIT_MS = 45_000;
const SETTLE_POLL_MS = 200;

type Body = string | Uint8Array;

export class SiteService {
  readonly #closing = new AbortController();
  readonly context: SiteContext;
  readonly senders: SenderChecks;
  readonly #delivery: Delivery;
  readonly #exchange: Exchange;
  readonly #healing: PeriodicTask;
  readonly #retrying: PeriodicTask;
  readonly #catchUp: CatchUp;
  readonly #catchingUp: PeriodicTask;
  /** Of the last comparison with each MinIO peer. */
  readonly #findings = new Map<string, Findings>();
  #missedPeer = false;
  #isCatchingUp = false;
  #prunedMs = -Infinity;

  constructor(options: SiteOptions) {
    const { recorder, documents, deploymentId, clock, log } = options;
    const { signal } = this.#closing;
    const { outbox, changeClock } = recorder;
    setMaxListeners(0, signal);
    const epochs = new Epochs(documents);
    this.context = {
      ...options,
      outbox,
      changeClock,
      epochs,
      signal,
      clients: new PeerClients(deploymentId, recorder, epochs, options, signal, clock),
      known: new KnownIdentities(documents, signal, log),
      deletions: new DeletionLog(options),
      problems: new Problems(clock),
    };
    this.#exchange = new Exchange(this.context, () => this.#healing.wake());
    this.senders = new SenderChecks(this.context, (site) => this.#exchange.noticeRestore(site));
    this.#delivery = new Delivery(this.context, (id) => this.requireCurrent(id));
    const failed = (error: unknown): void =>
      log.warn('site replication healing failed; retrying', { reason: errorMessage(error) });
    const pauseMs = (): number => (this.#missedPeer ? 2 * RETRY_MS : HEAL_MS);
    this.#healing = new PeriodicTask(scheduleByTimers, pauseMs, () => this.#heal(), failed);
    this.#retrying = new PeriodicTask(scheduleByTimers, RETRY_MS, () => this.#retry(), failed);
    this.#catchUp = new CatchUp(this.context);
    const catchUpMs = (): number => (this.#isCatchingUp ? CATCH_UP_MS : HEAL_MS);
    this.#catchingUp = new PeriodicTask(scheduleByTimers, catchUpMs, () => this.#checkCatchUp(), failed);
    this.#catchingUp.start();
    this.#healing.start();
    this.#retrying.start();
  }

  async close(): Promise<void> {
    this.#closing.abort();
    this.context.clients.close();
    await Promise.all([this.#healing.close(), this.#retrying.close(), this.#catchingUp.close(), this.#delivery.idle()]);
    await this.#exchange.idle();
    await Promise.all([this.context.known.saved(), this.context.deletions.flush()]);
  }

  /** A version was written, received or deleted. */
  recorded({ bucket, key, deleted }: RecordedChange): void {
    if (deleted !== undefined) this.context.deletions.note({ bucket, key, ...deleted });
    this.#exchange.touch();
  }

  async requireCurrent(deploymentId: string, isNew = false, hasOldTags = false): Promise<void> {
    await this.senders.requireAcceptable(deploymentId);
    if (hasOldTags) await requireCurrentTags(this.context, deploymentId);
    if (!isNew) await this.#exchange.requireCurrent(deploymentId);
  }

  warnings(state: SiteState): Promise<string[]> {
    return waitWarnings(this.context, state);
  }

  /** Sends what the recorder queued. A new bucket gets its rules first. */
  async deliver(newBucket?: string): Promise<void> {
    const state = await this.context.recorder.state();
    if (state === undefined) return this.#delivery.reset();
    if (newBucket !== undefined) await linkBucket(this.context, newBucket, state.peers);
    await this.#delivery.run(state);
    this.#exchange.touch();
  }

  async info(): Promise<object> {
    const state = await this.context.recorder.state();
    if (state === undefined) return { enabled: false };
    return { enabled: true, name: state.self.name, sites: state.sites, serviceAccountAccessKey: SITE_ACCESS_KEY };
  }

  async status(query: InfoQuery): Promise<object> {
    const state = await this.context.recorder.state();
    return state === undefined ? { Enabled: false } : siteStatus(this.context, state, this.#delivery, query);
  }

  /** MinIO's healing copies the latest bucket settings that it reads here, and sends its own identities where they differ. */
  async requireComparable({ entity, entityvalue = '' }: InfoQuery): Promise<void> {
    await this.senders.requireCurrentDrives();
    await requireNoWaitingIdentities(this.context);
    if (entity === 'bucket') await checkForRecreation(this.context, entityvalue);
  }

  async metainfo(query: InfoQuery): Promise<object> {
    return metainfo(this.context, await this.context.recorder.state(), query);
  }

  idpSettings(): object {
    return idpSettings(this.context);
  }

  /** @param prepare checks the sites and aligns them, under the membership lock */
  async add(who: Requester, prepare: () => Promise<PreparedJoin>): Promise<object> {
    await this.senders.refuseCopy();
    const added = await this.#changing(async (context) => addSites(context, who, await prepare()));
    let problems = ['It takes longer than this request waits, and continues in the background'];
    const synced = this.#synchronize(added).then(
      (errors) => (problems = errors),
      (error: unknown) => (problems = [errorMessage(error)]),
    );
    await withLimit(synced, FIRST_SYNC_WAIT_MS);
    return {
      success: true,
      status: 'Requested sites were configured for replication successfully.',
      ...(problems.length > 0 && { initialSyncErrorMessage: problems.join('\n') }),
    };
  }

  /** @param expiry whether expiration rules replicate from now on; undefined leaves that as it is */
  async edit(body: Body, expiry: boolean | undefined): Promise<object> {
    const edit = readMessage(editSchema, body);
    await this.senders.refuseCopy();
    const changes = await this.#changing(async (context) => editSite(context, await this.#state(), edit, expiry));
    await this.deliver();
    this.#healing.wake();
    return { success: true, status: ['The site replication configuration was updated:', ...changes].join('\n- ') };
  }

  async remove(body: Body): Promise<object> {
    const removal = readMessage(removeSchema, body);
    const failures = await this.#changing(async (context) =>
      removeSites(context, await this.#state(), removal, this.senders),
    );
    await this.deliver();
    const details = failures.map(({ site, reason }) => `Site ${site.name} was not notified: ${reason}`);
    return {
      // mc compares these texts.
      status: failures.every(({ isRemoved }) => isRemoved)
        ? 'Requested site(s) were removed from cluster replication successfully.'
        : 'Some site(s) could not be removed from cluster replication configuration.',
      ...(details.length > 0 && { errorDetail: details.join('\n') }),
    };
  }

  async resync(operation: string, body: Body): Promise<object> {
    const peer = await this.#peer(readMessage(editSchema, body).deploymentID);
    if (operation === 'start') return startResync(this.context, peer);
    if (operation === 'cancel') return cancelResync(this.context, peer);
    throw new SiteError('The operation must be "start" or "cancel"');
  }

  async resyncProgress(deploymentId: string): Promise<object | undefined> {
    const peer = (await this.context.recorder.state())?.peers.find((site) => site.deploymentID === deploymentId);
    return peer && resyncProgress(this.context, peer);
  }

  /** @param admit runs before this site joins at the request of a server that has not aligned it */
  async join(who: Requester, body: Body, admit: (sites: readonly Site[], lock: Held) => Promise<void>): Promise<void> {
    const join = readMessage(joinSchema, body);
    await this.#changing((context) => joinSites(context, who, join, admit));
  }

  async receiveIdentity(who: Requester, body: Body): Promise<void> {
    const state = await this.#stateFor(who);
    await receiveIdentity(
      this.context,
      state,
      readMessage(identityItemSchema, body),
      who.accessKey === SITE_ACCESS_KEY,
    );
    if (state.peers.length > 1) void this.#delivery.run(state);
  }

  async receiveSetting(who: Requester, body: Body): Promise<void> {
    const state = await this.#stateFor(who);
    const item = readMessage(bucketItemSchema, body);
    const apply = (): Promise<void> => receiveSetting(this.context, state, item);
    const isFromMinio = item.mts === undefined && who.accessKey === SITE_ACCESS_KEY;
    const senders = this.context.clients.possibleMinios(state.peers);
    await (isFromMinio ? skippingRefusal(this.context, senders, settingItem(item.type, item.bucket), apply) : apply());
    if (state.peers.length > 1) void this.#delivery.run(state);
  }

  async receiveCheckpoint(who: Requester, body: Body): Promise<object> {
    await this.#stateFor(who);
    const checkpoint = readMessage(checkpointSchema, body);
    const held = await this.#exchange.receive(await this.#peer(checkpoint.from), checkpoint);
    if (checkpoint.isFirst) this.#retrying.wake();
    if (held < checkpoint.confirmed) this.#healing.wake();
    return { held };
  }

  async receiveMissing(who: Requester, body: Body): Promise<object> {
    await this.#stateFor(who);
    const missing = readMessage(missingSchema, body);
    return { firstPending: await indexOfPending(this.context, await this.#peer(missing.from), missing) };
  }

  async receiveBucketOperation(who: Requester, query: InfoQuery): Promise<void> {
    const context = this.context;
    const state = await this.#stateFor(who);
    const { bucket = '', operation, mts } = query;
    switch (operation) {
      case 'make-with-versioning':
        // A refusal would end MinIO's first synchronization, and healing repeats the check.
        if (mts === undefined) await checkForRecreation(context, bucket).catch(() => this.#healing.wake());
        return receiveBucket(context, state, bucket, {
          ...(mts !== undefined && readMessage(newBucketSchema, mts)),
          liveMs: timeMs(query['createdAt']),
          objectLock: query['lockEnabled'] === 'true',
        });
      case 'configure-replication':
        await linkBucket(context, bucket);
        // MinIO makes this call after it has reset the bucket on all sites.
        if (mts === undefined && (await restoreAfterJoin(context, state, bucket))) await this.#delivery.run(state);
        await withLimit(
          this.#catchUp.check(state, bucket).catch(() => true),
          CATCH_UP_WAIT_MS,
        );
        return this.#wakeCatchUp();
      case 'delete-bucket':
      case 'force-delete-bucket':
        return this.#removeBucket(state, bucket, operation === 'force-delete-bucket', mts).finally(
          () => void this.#delivery.run(state),
        );
      // MinIO's marker of a deleted bucket has no counterpart here.
      case 'purge-deleted-bucket':
        return;
      case undefined:
      default:
        throw new SiteError(`Unknown bucket operation ${JSON.stringify(operation?.slice(0, 64) ?? '')}`);
    }
  }

  async #removeBucket(state: SiteState, bucket: string, isForced: boolean, mts: string | undefined): Promise<void> {
    if (mts === undefined) return receiveUndatedRemoval(this.context, state, bucket, { isForced });
    const removal = readMessage(bucketRemovalSchema, mts);
    if (removal.atMs > this.context.clock.now() + SKEW_MS)
      throw new SiteError('The deletion is dated in the future; check the clocks of the sites');
    return receiveRemoval(this.context, state, bucket, { ...removal, isForced });
  }

  receiveEdit(who: Requester, body: Body): Promise<void> {
    return this.#changeSites(who, ({ sites }) => {
      const { deploymentID, endpoint, 'replicate-ilm-expiry': expiry } = readMessage(siteSchema, body);
      return sites.map((site) => withExpiry(site.deploymentID === deploymentID ? { ...site, endpoint } : site, expiry));
    });
  }

  receiveState(who: Requester, body: Body): Promise<void> {
    return this.#changeSites(who, ({ sites, updatedMs }) => {
      const { peers, updatedAt } = readMessage(stateEditSchema, body);
      const expiry = timeMs(updatedAt) > updatedMs ? peers.some((site) => site['replicate-ilm-expiry']) : undefined;
      return sites.map((site) => withExpiry(site, expiry));
    });
  }

  receiveRemoval(who: Requester, body: Body): Promise<void> {
    return this.#changeSites(who, (state) => {
      const removed = notifiedRemovals(this.context, state, readMessage(removeSchema, body));
      return state.sites.filter((site) => !removed.includes(site));
    });
  }

  #changeSites(who: Requester, change: (state: SiteState) => readonly Site[]): Promise<void> {
    return this.#changing(async (context) => {
      const state = await this.#stateFor(who);
      await saveSites(context, state, change(state), this.context.clock.now());
    });
  }

  #changing<T>(work: (context: Membership) => Promise<T>): Promise<T> {
    return this.context.outbox
      .exclusively('membership', (lock) => work({ ...this.context, lock }))
      .finally(() => {
        this.#exchange.reset();
        this.senders.reset();
        this.#retrying.wake();
      });
  }

  async #state(): Promise<SiteState> {
    const state = await this.context.recorder.state();
    if (state !== undefined) return state;
    throw new SiteError('Site replication is not enabled');
  }

  /** Peer calls create users and delete buckets, so a policy that allows them is not enough. */
  #stateFor({ accessKey, isOwner }: Requester): Promise<SiteState> {
    if (accessKey === SITE_ACCESS_KEY || isOwner) return this.#state();
    throw new S3Error('AccessDenied', `Only ${SITE_ACCESS_KEY} and the root user may make the calls of a peer site.`);
  }

  async #peer(deploymentId: string): Promise<Site> {
    const peer = (await this.#state()).peers.find(({ deploymentID }) => deploymentID === deploymentId);
    if (peer !== undefined) return peer;
    throw new SiteError(`No peer site has the deployment ID ${JSON.stringify(deploymentId.slice(0, 64))}`);
  }

  /** Sends all identities and buckets to new peers. Gives the failures. */
  async #synchronize(added: readonly Site[]): Promise<string[]> {
    const { changes, outbox, store, clients, clock, signal } = this.context;
    for (const site of added) while (!(await clients.connect(site)).isSettled) await pause(SETTLE_POLL_MS, signal);
    for (const { kind, name, atMs } of [...ownIdentities(await changes.directory(), changes.root, clock.now())]) {
      signal.throwIfAborted();
      await outbox.queue(added, { kind, name, atMs });
    }
    for (const { name, createdMs } of await store.listBuckets())
      await outbox.queue(added, { kind: 'bucket', name, atMs: createdMs });
    await this.#delivery.run(await this.#state(), { waitsForAll: true });
    this.#wakeCatchUp();
    this.#healing.wake();
    const errors = added.flatMap((site) => this.#delivery.errorsOf(site).map((error) => `Site ${site.name}: ${error}`));
    return errors.length > 0
      ? errors
      : (await Promise.all(added.map((site) => awaitGroupsOf(this.context, site)))).flat();
  }

  /** A task that is running at its short interval is not woken, because a join calls this for each bucket. */
  #wakeCatchUp(): void {
    if (!this.#isCatchingUp) this.#catchingUp.wake();
    this.#isCatchingUp = true;
  }

  async #checkCatchUp(): Promise<void> {
    const { recorder, outbox } = this.context;
    const state = await recorder.state();
    const check = async (): Promise<boolean> => state !== undefined && this.#catchUp.check(state);
    // A timeout means that another node is checking.
    this.#isCatchingUp = (await orUndefined(outbox.exclusively('catch-up', check, RETRY_MS), 'timed-out')) ?? true;
  }

  async #retry(): Promise<void> {
    const state = await this.context.recorder.state();
    this.#exchange.run(state);
    if (state === undefined) return this.#delivery.reset();
    // This records that the site reaches its endpoint, before its drives can be copied.
    this.senders.refuseCopy().catch(() => undefined);
    if (this.#delivery.hasFailures) await this.#delivery.run(state);
  }

  async #heal(): Promise<void> {
    const { recorder, outbox, deletions, clock } = this.context;
    this.#missedPeer = false;
    if (clock.monotonicMs() - this.#prunedMs >= PRUNE_MS) {
      this.#prunedMs = clock.monotonicMs();
      await Promise.all([outbox.pruneTombstones(), deletions.prune()]);
    }
    const state = await recorder.state();
    if (state === undefined) return;
    // Entries that another node left behind, or this one before a restart.
    await this.deliver();
    const compare = async (): Promise<void> => {
      for (const site of state.peers) await this.#compare(site);
    };
    // A timeout means that another node is healing.
    await orUndefined(outbox.exclusively('healing', compare, RETRY_MS), 'timed-out');
    await this.deliver();
    this.#wakeCatchUp();
  }

  async #compare({ deploymentID }: Site): Promise<void> {
    const context = this.context;
    const state = await context.recorder.state();
    const site = state?.peers.find((one) => one.deploymentID === deploymentID);
    if (state === undefined || site === undefined) return;
    const peer = await context.clients.connect(site).catch(() => undefined);
    const isReady =
      peer?.isSettled === true &&
      (await this.requireCurrent(deploymentID).then(
        () => true,
        () => false,
      ));
    this.#missedPeer ||= !isReady;
    if (!isReady) return;
    try {
      // Until both sites agree on it, one of them refuses expiration rules.
      const agreed = peer.state.peers.some((one) => one['replicate-ilm-expiry']) && replicatesExpiry(state);
      const sites = state.sites.map((one) => withExpiry(one, agreed));
      await context.clients.setBacks.comparing(peer, async (clock) => {
        const isComplete = await healIdentities(context, state, { ...peer, clock });
        this.#missedPeer ||= !isComplete;
        await healBuckets(context, { ...state, sites }, { ...peer, clock });
        return isComplete;
      });
      if (!peer.isMts)
        this.#findings.set(deploymentID, await healAccounts(context, state, peer, this.#findings.get(deploymentID)));
    } catch (error) {
      if (context.signal.aborted) throw error;
      context.log.warn(`comparing this site with site ${site.name} failed; retrying`, { reason: errorMessage(error) });
    }
  }
}
