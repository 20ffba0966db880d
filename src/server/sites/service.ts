/** Site replication in a node's main process: the admin calls, the calls of peers, and the background loops. */
import { setMaxListeners } from 'node:events';
import { errorMessage, orUndefined, scheduleByTimers, withLimit } from '../../shared/base/index.js';
import { SITE_ACCESS_KEY, type Requester } from '../iam/index.js';
import { PeriodicTask } from '../../engine/jobs/index.js';
import { S3Error } from '../s3/index.js';
import type { RecordedChange } from '../../engine/store/index.js';
import { CatchUp } from './buckets/catch-up.js';
import { findBucket } from './buckets/identity.js';
import { restoreAfterJoin } from './buckets/join-record.js';
import { linkOnMinio } from './buckets/minio-calls.js';
import { indexOfPending } from './buckets/pending-versions.js';
import { linkBucket } from './buckets/rules.js';
import type { SiteContext, SiteOptions } from './context.js';
import { DeletionLog } from './deletion-log.js';
import { Delivery, RETRY_MS } from './delivery.js';
import { Epochs } from './epochs.js';
import { SiteError } from './errors.js';
import { Exchange } from './exchange.js';
import { isTemporaryItem, receiveTemporary, UnknownUser } from './identities/temporary.js';
import { idpSettings } from './idp-settings.js';
import { completeJoin, linkBuckets } from './linking.js';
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
  changeRequestSchema,
  checkpointSchema,
  handoverSchema,
  hintSchema,
  missingSchema,
  removeSchema,
  stateEditSchema,
} from './messages.js';
import { metainfo, type InfoQuery } from './metainfo.js';
import { PeerClients } from './peer.js';
import { PrimarySite } from './primary/primary-site.js';
import { primaryWarnings } from './primary/report.js';
import { wireSnapshot } from './primary/snapshots.js';
import { rolesOf, sourceOf } from './primary/standing.js';
import { Standings } from './primary/standings.js';
import { Problems } from './problems.js';
import { cancelResync, resyncProgress, startResync } from './resync.js';
import { SenderChecks } from './senders.js';
import { siteSchema, timeMs, type Site, type SiteState } from './state.js';
import { siteStatus } from './status.js';
import { waitWarnings } from './waits.js';
import { requireCurrentTags } from './witnesses.js';
import type { Held } from '../../engine/cluster/index.js';

const HEAL_MS = 30_000;
/** Between two checks of the buckets that are catching up. */
const CATCH_UP_MS = 3000;
/** How long a peer's call waits for the first such check, which is all that a new, empty bucket needs. */
const CATCH_UP_WAIT_MS = 1000;
const PRUNE_MS = 3_600_000;
/** How long `add` waits for the first synchronization, which continues afterwards. */
const FIRST_SYNC_WAIT_MS = 45_000;
/** MinIO ends its first synchronization if this site asks for a rule while it sets one itself. */
const MINIO_JOIN_MS = 5 * 60_000;

type Body = string | Uint8Array;

export class SiteService {
  readonly #closing = new AbortController();
  readonly context: SiteContext;
  readonly senders: SenderChecks;
  readonly primary: PrimarySite;
  readonly #delivery: Delivery;
  readonly #exchange: Exchange;
  readonly #healing: PeriodicTask;
  readonly #retrying: PeriodicTask;
  readonly #catchUp: CatchUp;
  readonly #catchingUp: PeriodicTask;
  #hasLinked = false;
  #isCatchingUp = false;
  #prunedMs = -Infinity;

  constructor(options: SiteOptions) {
    const { recorder, documents, deploymentId, clock, log } = options;
    const { signal } = this.#closing;
    const { outbox } = recorder;
    setMaxListeners(0, signal);
    const epochs = new Epochs(documents);
    this.context = {
      ...options,
      outbox,
      epochs,
      signal,
      clients: new PeerClients(deploymentId, recorder, epochs, options, signal, clock),
      standings: new Standings(documents, () => recorder.state()),
      deletions: new DeletionLog(options),
      problems: new Problems(),
    };
    this.#exchange = new Exchange(this.context, () => this.#healing.wake());
    this.senders = new SenderChecks(this.context, (site) => this.#exchange.noticeRestore(site));
    this.#delivery = new Delivery(this.context, (id) => this.requireCurrent(id));
    const failed = (error: unknown): void =>
      log.warn('site replication healing failed; retrying', { reason: errorMessage(error) });
    this.#healing = new PeriodicTask(scheduleByTimers, HEAL_MS, () => this.#heal(), failed);
    this.#retrying = new PeriodicTask(scheduleByTimers, RETRY_MS, () => this.#retry(), failed);
    this.#catchUp = new CatchUp(this.context);
    this.primary = new PrimarySite(this.context, {
      catchUp: this.#catchUp,
      requireAcceptable: (id) => this.senders.requireAcceptable(id),
      requireCurrent: (id) => this.#exchange.requireCurrent(id),
      deliver: () => this.changed(),
    });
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
    await Promise.all([this.#exchange.idle(), this.primary.idle()]);
    await this.context.deletions.flush();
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

  async warnings(state: SiteState): Promise<string[]> {
    return [...primaryWarnings(await this.primary.lastStatus()), ...(await waitWarnings(this.context, state))];
  }

  /** A bucket was created, deleted or restored here. */
  changed(): void {
    this.#wakeCatchUp();
    this.deliver().catch(() => undefined);
  }

  /** Sends what is in the outbox. */
  async deliver(): Promise<void> {
    const state = await this.context.recorder.state();
    if (state === undefined) return this.#delivery.reset();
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
    if (state === undefined) return { Enabled: false };
    const primary = this.primary.status({ hasLists: true });
    return (await Promise.all([siteStatus(this.context, state, this.#delivery, query, primary), primary]))[0];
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
    if ((await this.context.recorder.state()) !== undefined) await this.primary.changes.reachPrimary();
    await this.#changing(async (context) => addSites(context, who, await prepare()));
    let problems = ['It takes longer than this request waits, and continues in the background'];
    const synced = completeJoin(this.context, this.primary, FIRST_SYNC_WAIT_MS).then(
      (errors) => (problems = errors),
      (error: unknown) => (problems = [errorMessage(error)]),
    );
    await withLimit(synced, FIRST_SYNC_WAIT_MS + 10_000);
    this.#wakeCatchUp();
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
    // The endpoint of a primary that has moved can only be changed without it.
    if (expiry !== undefined) await this.primary.changes.reachPrimary();
    const changes = await this.#changing(async (context) => editSite(context, await this.#state(), edit, expiry));
    await this.deliver();
    this.#healing.wake();
    return { success: true, status: ['The site replication configuration was updated:', ...changes].join('\n- ') };
  }

  async remove(body: Body): Promise<object> {
    const removal = readMessage(removeSchema, body);
    await this.#prepareRemoval(removal.all ? undefined : removal.sites);
    const failures = await this.#changing(async (context) =>
      removeSites(context, await this.#state(), removal, this.senders),
    );
    await this.deliver();
    if ((await this.context.recorder.state()) !== undefined) await this.primary.settle();
    const details = failures.map(({ site, reason }) => `Site ${site.name} was not notified: ${reason}`);
    return {
      // mc compares these texts.
      status: failures.every(({ isRemoved }) => isRemoved)
        ? 'Requested site(s) were removed from cluster replication successfully.'
        : 'Some site(s) could not be removed from cluster replication configuration.',
      ...(details.length > 0 && { errorDetail: details.join('\n') }),
    };
  }

  /**
   * The sites that stay continue by themselves only if they are equal, so they first copy a primary that is removed. That
   * needs no response, and neither does a site that leaves, or a group that has no primary. @param names undefined for all
   */
  async #prepareRemoval(names: readonly string[] | undefined): Promise<void> {
    const { state, standing } = await this.context.standings.view();
    const roles = rolesOf(state, standing);
    if (roles.stop !== undefined) return;
    if (names === undefined || names.includes(roles.primary.name) || names.includes(state.self.name))
      await Promise.all([this.primary.readAll(), this.primary.notify()]);
    else
      await this.primary.changes.reachPrimary().catch((error: unknown) => {
        // If the primary and a named site have removed each other, this removal is the administrator's choice between them.
        const { removals } = this.context.clients;
        const isRemoved = (except?: Site): boolean => removals.removalOf(state, roles.primary, except) !== undefined;
        if (!isRemoved() || state.peers.filter(({ name }) => names.includes(name)).every(isRemoved)) throw error;
      });
  }

  async promote(options: { readonly isForced: boolean; readonly isDryRun: boolean }): Promise<object> {
    await this.#state();
    await this.senders.refuseCopy();
    const plan = await this.primary.promotion.promote(options);
    if (!options.isDryRun) await Promise.all([this.primary.catchUp(), this.primary.notify()]);
    return { status: 'success', plan };
  }

  async clearSaved(): Promise<object> {
    await this.#state();
    return { success: true, status: `Saved changes cleared: ${await this.context.standings.clearSaved()}` };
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
    const { context, primary } = this;
    const state = await this.#stateFor(who);
    const item = readMessage(identityItemSchema, body);
    const { crSvcAccCreate, crSvcAccUpdate } = item.serviceAccountChange ?? {};
    if (!isTemporaryItem(item)) {
      await this.#refuseOldNode(item.mts.from);
      return primary.receiveIdentityHint(state, (crSvcAccCreate ?? crSvcAccUpdate)?.accessKey);
    }
    try {
      await receiveTemporary(context, item).catch(async (error: unknown) => {
        if (!(error instanceof UnknownUser)) throw error;
        await primary.readAll();
        await receiveTemporary(context, item);
      });
    } catch (error) {
      // An mts site repeats the message. MinIO would end its healing at a refusal.
      if (!(error instanceof SiteError) || item.mts.from !== '' || who.accessKey !== SITE_ACCESS_KEY) throw error;
      context.log.warn('temporary credentials from MinIO were skipped', { reason: error.message });
    }
  }

  async receiveSetting(who: Requester, body: Body): Promise<void> {
    await this.#stateFor(who);
    const { bucket, mts } = readMessage(bucketItemSchema, body);
    await this.#refuseOldNode(mts.from);
    await this.primary.receiveBucketHint(bucket);
  }

  /**
   * Release 0.6 takes a response for a delivery. While the nodes of a follower are upgraded one by one, such a node must keep
   * its change queued, so that the site stops and shows it instead of undoing it.
   */
  async #refuseOldNode(sender: string): Promise<void> {
    const { term, peers } = await this.context.standings.read();
    const isPrimary = sender === (term.source || term.leader);
    if (!isPrimary && peers[sender]?.product === 'mts')
      throw new SiteError('Other nodes of the sending site already follow a primary; upgrade this node too');
  }

  async receiveHint(who: Requester, body: Body): Promise<void> {
    const state = await this.#stateFor(who);
    const hint = readMessage(hintSchema, body);
    await this.primary.receiveHint(hint);
    if (hint.links) await linkBuckets(this.context, state, false).then(() => this.#wakeCatchUp());
  }

  async receiveChange(who: Requester, body: Body): Promise<object> {
    await this.#stateFor(who);
    const request = readMessage(changeRequestSchema, body);
    return this.primary.changes.accept(request).finally(() => 'bucket' in request.change && this.changed());
  }

  async receiveHandover(who: Requester, body: Body): Promise<object> {
    await this.#stateFor(who);
    return { isDone: await this.primary.promotion.handOver(readMessage(handoverSchema, body)) };
  }

  /** @param since the counter up to which the reader has all changes */
  async snapshot(who: Requester, since: number): Promise<object> {
    await this.#stateFor(who);
    return wireSnapshot(this.context, Number.isSafeInteger(since) ? since : -1);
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
    const { context, primary } = this;
    const state = await this.#stateFor(who);
    const { bucket = '', operation, mts } = query;
    switch (operation) {
      case 'make-with-versioning':
        return primary.receiveBucketHint(bucket, { isNew: true });
      case 'configure-replication': {
        // MinIO makes this call after it has reset the bucket on all sites.
        const source = mts === undefined ? sourceOf(state, await context.standings.read()) : undefined;
        const minio = source && context.clients.last(source);
        if (minio !== undefined) await restoreAfterJoin(context, minio, bucket).catch(() => undefined);
        await primary.receiveBucketHint(bucket);
        if ((await findBucket(context.store, bucket)) === undefined) return;
        await linkBucket(context, bucket);
        await withLimit(
          this.#catchUp.check(state, bucket).catch(() => true),
          CATCH_UP_WAIT_MS,
        );
        return this.#wakeCatchUp();
      }
      case 'delete-bucket':
      case 'force-delete-bucket':
        return primary.receiveBucketHint(bucket, {
          removal: mts === undefined ? undefined : readMessage(bucketRemovalSchema, mts),
        });
      // MinIO's marker of a deleted bucket has no counterpart here.
      case 'purge-deleted-bucket':
        return;
      case undefined:
      default:
        throw new SiteError(`Unknown bucket operation ${JSON.stringify(operation?.slice(0, 64) ?? '')}`);
    }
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
    this.primary.tick();
    // This records that the site reaches its endpoint, before its drives can be copied.
    this.senders.refuseCopy().catch(() => undefined);
    if (this.#delivery.hasFailures) await this.#delivery.run(state);
  }

  async #heal(): Promise<void> {
    const { recorder, outbox, deletions, clients, clock } = this.context;
    if (clock.monotonicMs() - this.#prunedMs >= PRUNE_MS) {
      this.#prunedMs = clock.monotonicMs();
      await Promise.all([outbox.pruneTombstones(), deletions.prune()]);
    }
    const state = await recorder.state();
    if (state === undefined) return;
    // Entries that another node left behind, or this one before a restart.
    await this.deliver();
    // A site that is joining may lack the buckets, and would refuse their objects.
    if (state.peers.some((site) => clients.last(site)?.published?.isJoining === true)) return;
    await linkBuckets(this.context, state, !this.#hasLinked);
    this.#hasLinked = true;
    this.#wakeCatchUp();
    if (state.peers.length === 1 && Math.abs(clock.now() - state.updatedMs) < MINIO_JOIN_MS) return;
    for (const site of state.peers.filter((one) => clients.last(one)?.product !== 'mts'))
      // The status reports a site that is offline, and a bucket that lacks a rule.
      await this.#linkOn(state, site).catch(() => undefined);
  }

  async #linkOn(state: SiteState, site: Site): Promise<void> {
    const peer = await this.context.clients.connect(site);
    if (peer.product === 'mts' || !peer.isSettled) return;
    await this.requireCurrent(site.deploymentID);
    await linkOnMinio(this.context, state, peer);
  }
}
