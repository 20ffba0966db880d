/** The running parts of site replication in a node's main process, and their background loops. */
import { setMaxListeners } from 'node:events';
import { errorMessage, orUndefined, scheduleByTimers } from '../../shared/base/index.js';
import { nsToMs, SITE_REPLICATION_PATH } from '../../shared/format/index.js';
import { PeriodicTask } from '../../engine/jobs/index.js';
import type { RecordedChange } from '../../engine/store/index.js';
import { CatchUp } from './buckets/catch-up.js';
import { linkOnMinio } from './buckets/minio-calls.js';
import { linkBuckets } from './buckets/rules.js';
import type { SiteContext, SiteOptions } from './context.js';
import { DeletionLog } from './deletion-log.js';
import { Delivery, RETRY_MS } from './delivery.js';
import { Epochs } from './epochs.js';
import { SiteError } from './errors.js';
import { Exchange } from './exchange.js';
import { MinioExport } from './identities/minio-export.js';
import type { Membership } from './membership.js';
import { PeerClients } from './peer.js';
import { PrimarySite } from './primary/primary-site.js';
import { primaryWarnings } from './primary/report.js';
import { Standings } from './primary/standings.js';
import { Problems } from './problems.js';
import { SenderChecks } from './senders.js';
import { findSite, type Site, type SiteState } from './state.js';
import { waitWarnings } from './waits.js';
import { requireCurrentTags } from './witnesses.js';

const HEAL_MS = 30_000;
/** The interval between checks of the buckets that still await a peer's existing versions. */
const CATCH_UP_MS = 3000;
const PRUNE_MS = 3_600_000;
/**
 * How long after a join this site leaves the replication rules to MinIO. MinIO aborts its first synchronization
 * if this site requests a rule while MinIO is setting one.
 */
const MINIO_JOIN_MS = 5 * 60_000;

export class SiteService {
  readonly #closing = new AbortController();
  readonly context: SiteContext;
  readonly senders: SenderChecks;
  readonly primary: PrimarySite;
  readonly delivery: Delivery;
  readonly exchange: Exchange;
  /** Repairs what no request triggers: queued changes that were left behind, and missing replication rules. */
  readonly healing: PeriodicTask;
  /** Polls the peers, and repeats what has failed. */
  readonly retrying: PeriodicTask;
  readonly catchUp: CatchUp;
  readonly #catchingUp: PeriodicTask;
  #hasLinked = false;
  #isCatchingUp = false;
  #prunedMs = -Infinity;

  constructor(options: SiteOptions) {
    const { recorder, documents, log } = options;
    const { signal } = this.#closing;
    const { outbox } = recorder;
    setMaxListeners(0, signal);
    const epochs = new Epochs(documents);
    this.context = {
      ...options,
      outbox,
      epochs,
      signal,
      clients: new PeerClients(options, epochs, signal),
      standings: new Standings(documents, () => recorder.state()),
      deletions: new DeletionLog(options),
      problems: new Problems(),
      minioExport: new MinioExport(options),
      requireAcceptable: (id) => this.senders.requireAcceptable(id),
      requireCurrent: (id) => this.exchange.requireCurrent(id),
      changed: () => {
        this.wakeCatchUp();
        this.deliver().catch(() => undefined);
      },
    };
    this.exchange = new Exchange(this.context, () => this.healing.wake());
    this.senders = new SenderChecks(this.context, (site) => this.exchange.noticeRestore(site));
    this.delivery = new Delivery(this.context);
    const failed = (error: unknown): void =>
      log.warn('site replication healing failed; retrying', { reason: errorMessage(error) });
    this.healing = new PeriodicTask(scheduleByTimers, HEAL_MS, () => this.#heal(), failed);
    this.retrying = new PeriodicTask(scheduleByTimers, RETRY_MS, () => this.#retry(), failed);
    this.catchUp = new CatchUp(this.context);
    this.primary = new PrimarySite(this.context, this.catchUp);
    const catchUpMs = (): number => (this.#isCatchingUp ? CATCH_UP_MS : HEAL_MS);
    this.#catchingUp = new PeriodicTask(scheduleByTimers, catchUpMs, () => this.#checkCatchUp(), failed);
    this.#catchingUp.start();
    this.healing.start();
    this.retrying.start();
  }

  async close(): Promise<void> {
    this.#closing.abort();
    this.context.clients.close();
    await Promise.all([this.healing.close(), this.retrying.close(), this.#catchingUp.close(), this.delivery.idle()]);
    await Promise.all([this.exchange.idle(), this.primary.idle()]);
    await this.context.deletions.flush();
  }

  /** Called after a version was written, received or deleted. */
  recorded({ bucket, key, deleted }: RecordedChange): void {
    if (deleted !== undefined) this.context.deletions.note({ bucket, key, ...deleted });
    this.exchange.touch();
  }

  /**
   * Throws while this site must not send a change of an object to the peer.
   * @param isNew this process has accepted the change, so it cannot come from a backup
   * @param hasOldTags it includes a change of tags from before this process started
   */
  async requireSendable(deploymentId: string, isNew = false, hasOldTags = false): Promise<void> {
    await this.senders.requireAcceptable(deploymentId);
    if (hasOldTags) await requireCurrentTags(this.context, deploymentId);
    if (!isNew) await this.exchange.requireCurrent(deploymentId);
  }

  async warnings(state: SiteState): Promise<string[]> {
    return [...primaryWarnings(await this.primary.lastStatus()), ...(await waitWarnings(this.context, state))];
  }

  /** Sends the changes that are queued for the peers. */
  async deliver(): Promise<void> {
    const state = await this.context.recorder.state();
    if (state === undefined) return this.delivery.reset();
    await this.delivery.run(state);
    this.exchange.touch();
  }

  /** Runs a change of the list of sites under its lock. */
  changeMembership<T>(work: (context: Membership) => Promise<T>): Promise<T> {
    return this.context.outbox
      .exclusively('membership', (lock) => work({ ...this.context, lock }))
      .finally(() => {
        this.exchange.reset();
        this.senders.reset();
        this.retrying.wake();
      });
  }

  /** Throws SiteError unless this site has peers. */
  async state(): Promise<SiteState> {
    const state = await this.context.recorder.state();
    if (state !== undefined) return state;
    throw new SiteError('Site replication is not enabled');
  }

  async peer(deploymentId: string): Promise<Site> {
    const peer = findSite((await this.state()).peers, deploymentId);
    if (peer !== undefined) return peer;
    throw new SiteError(`No peer site has the deployment ID ${JSON.stringify(deploymentId.slice(0, 64))}`);
  }

  /**
   * Starts the check of the buckets that await a peer's versions. Does nothing if that check already repeats every
   * CATCH_UP_MS, because a join calls this once for each bucket.
   */
  wakeCatchUp(): void {
    if (!this.#isCatchingUp) this.#catchingUp.wake();
    this.#isCatchingUp = true;
  }

  async #checkCatchUp(): Promise<void> {
    const { recorder, outbox } = this.context;
    const state = await recorder.state();
    const check = async (): Promise<boolean> => state !== undefined && this.catchUp.check(state);
    // A timeout means that another node is checking.
    this.#isCatchingUp = (await orUndefined(outbox.exclusively('catch-up', check, RETRY_MS), 'timed-out')) ?? true;
  }

  async #retry(): Promise<void> {
    const state = await this.context.recorder.state();
    this.exchange.run(state);
    if (state === undefined) return this.delivery.reset();
    this.primary.tick();
    // Called for its side effect: it records that the site can reach its own endpoint. From then on, a server with
    // these drives replicates only if it is the one that responds at that endpoint. Otherwise a server that was started
    // on a copy of the drives, as in a restore drill, could send its changes to the other sites.
    this.senders.refuseCopy().catch(() => undefined);
    if (this.delivery.hasFailures) await this.delivery.run(state);
  }

  async #heal(): Promise<void> {
    const { recorder, documents, outbox, deletions, clients, clock } = this.context;
    if (clock.monotonicMs() - this.#prunedMs >= PRUNE_MS) {
      this.#prunedMs = clock.monotonicMs();
      await Promise.all([outbox.pruneTombstones(), deletions.prune()]);
    }
    const state = await recorder.state();
    if (state === undefined) return;
    // Send the entries that another node left behind, or this node before a restart.
    await this.deliver();
    // A site that is joining may lack the buckets, and would refuse their objects.
    if (state.peers.some((site) => clients.last(site)?.published?.isJoining === true)) return;
    await linkBuckets(this.context, state, !this.#hasLinked);
    this.#hasLinked = true;
    this.wakeCatchUp();
    // Use the time at which this site stored the list of sites. The time inside the list comes from MinIO's clock.
    const storedNs = (await documents.find(SITE_REPLICATION_PATH))?.modTimeNs ?? 0n;
    if (Math.abs(clock.now() - nsToMs(storedNs)) < MINIO_JOIN_MS) return;
    for (const site of state.peers.filter((one) => clients.last(one)?.product !== 'mts'))
      // Failures are ignored here, because the status reports an offline site and a bucket that lacks a rule.
      await this.#linkOn(state, site).catch(() => undefined);
  }

  async #linkOn(state: SiteState, site: Site): Promise<void> {
    const peer = await this.context.clients.connect(site);
    if (peer.product === 'mts' || !peer.isSettled) return;
    await this.requireSendable(site.deploymentID);
    await linkOnMinio(this.context, state, peer);
  }
}
