/**
 * Loads the site replication service when this site has peers, or when an administrator calls it. The primary is the
 * site on which all changes of identities and buckets are made first. The outbox is this site's durable queue of the
 * changes that each peer has yet to receive.
 */
import { errorMessage, isStorageError, scheduleByTimers, StorageError, withLimit } from '../../shared/base/index.js';
import { isSiteRule, replicationDocument, replicationRules, type ReplicationRule } from '../../shared/bucket/index.js';
import { loadPolicyWrites, type PrimaryStatus } from '../../shared/client/index.js';
import { SITE_REPLICATION_PATH } from '../../shared/format/index.js';
import { PeriodicTask } from '../../engine/jobs/index.js';
import type { SenderRefusal } from '../s3/index.js';
import type { AdminCalls } from './admin-calls.js';
import type { SiteOptions } from './context.js';
import type { PeerCalls } from './peer-calls.js';
import type { BucketRequest, SharedWriter, SiteCalls } from './recorder.js';
import type { SiteService } from './service.js';
import { decodeState, type Site } from './state.js';

/** How soon a node notices that another node of the deployment has joined other sites. */
const CHECK_MS = 30_000;
const RELEASE_WAIT_MS = 2000;

export interface SiteApi {
  readonly service: SiteService;
  readonly admin: AdminCalls;
  readonly peer: PeerCalls;
}

export class Sites implements SiteCalls {
  #service: Promise<SiteService> | undefined;
  #isStarted = false;
  #isClosed = false;
  readonly #watching: PeriodicTask;

  constructor(private readonly options: SiteOptions) {
    const check = async (): Promise<void> => {
      if (this.#service !== undefined) return;
      await options.changes.directory();
      if ((await options.recorder.state()) !== undefined) await this.service();
    };
    // A failure is ignored here, because it is reported where the identities are loaded.
    this.#watching = new PeriodicTask(scheduleByTimers, CHECK_MS, check, () => undefined);
    options.replication.sites = {
      recorded: (change) =>
        void (change.deleted === undefined ? this.#service : this.service())?.then((service) =>
          service.recorded(change),
        ),
      requireCurrent: async (...of) => (await this.service()).requireSendable(...of),
      // A read-only server proxies no requests to peers. It runs no site service, so it cannot check that it is still
      // a member.
      mayAsk: async (deploymentId) => {
        if (!this.#isStarted) return false;
        const checked = this.service().then(({ context }) => context.requireAcceptable(deploymentId));
        return checked.then(() => true).catch(() => false);
      },
    };
  }

  start(): void {
    this.#isStarted = true;
    this.#watching.start();
  }

  service(): Promise<SiteService> {
    return (this.#service ??= import('./service.js').then(async ({ SiteService }) => {
      const service = new SiteService(this.options);
      if (this.#isClosed) await service.close();
      return service;
    }));
  }

  async api(): Promise<SiteApi> {
    const [service, { AdminCalls }, { PeerCalls }] = await Promise.all([
      this.service(),
      import('./admin-calls.js'),
      import('./peer-calls.js'),
    ]);
    return { service, admin: new AdminCalls(service), peer: new PeerCalls(service) };
  }

  /** Never rejects: the change is durable in the outbox. */
  async deliver(): Promise<void> {
    try {
      await (await this.service()).deliver();
    } catch (error) {
      this.options.log.warn('starting the delivery to peer sites failed; retrying', { reason: errorMessage(error) });
    }
  }

  async changeBucket(request: BucketRequest): Promise<void> {
    const service = await this.service();
    await service.primary.changes.bucket(request);
    service.context.changed();
  }

  async changeIdentities<T>(attempt: (write: SharedWriter) => Promise<T>): Promise<T> {
    return (await this.service()).primary.changes.identities(attempt);
  }

  async peers(): Promise<readonly Site[]> {
    await this.options.changes.directory();
    return (await this.options.recorder.state())?.peers ?? [];
  }

  /** Copies the primary now. False if this site may lack some of its changes. */
  async catchUp(): Promise<boolean> {
    return (await this.peers()).length === 0 || (await this.service()).primary.catchUp();
  }

  /** Undefined unless site replication is running. */
  async primaryStatus(): Promise<PrimaryStatus | undefined> {
    if (this.#service === undefined || (await this.options.recorder.state()) === undefined) return undefined;
    return (await this.#service).primary.lastStatus();
  }

  async refusalOf(sender: string): Promise<SenderRefusal | undefined> {
    return (await this.service()).senders.refusalOf(sender);
  }

  /**
   * Throws policy-invalid for a policy that a MinIO peer cannot store, because that peer would keep the previous one.
   * @param bucket undefined for a named policy
   */
  async checkPolicy(document: unknown, bucket?: string): Promise<void> {
    for (const site of await this.peers()) {
      const { clients } = (await this.service()).context;
      if (!clients.hasMinio([site])) continue;
      const [{ policyForMinio }, { s3 }] = [await loadPolicyWrites(), await clients.of(site)];
      const check = policyForMinio(s3, document, bucket).catch((error: unknown) => {
        if (isStorageError(error, 'policy-invalid'))
          throw new StorageError('policy-invalid', `the site ${site.name} cannot store this policy: ${error.message}`);
      });
      // A site that does not report its release must not delay a revocation here.
      await withLimit(check, RELEASE_WAIT_MS);
    }
  }

  /** Whether a client's new replication rules for a bucket leave the rules for the peer sites as they are. */
  async keepsSiteRules(bucket: string, rules: readonly ReplicationRule[]): Promise<boolean> {
    const { recorder, store } = this.options;
    if ((await recorder.state()) === undefined) return true;
    const ofSites = (all: readonly ReplicationRule[]): string =>
      replicationDocument(all.filter(({ id }) => isSiteRule(id)).toSorted((a, b) => a.priority - b.priority));
    return ofSites(rules) === ofSites(replicationRules(await store.bucketSettings(bucket)));
  }

  /** For the log and `cluster status`: a configuration that cannot be used, and every long wait. */
  async warnings(): Promise<string[]> {
    const { documents, deploymentId, recorder } = this.options;
    const state = decodeState(await documents.read(SITE_REPLICATION_PATH), deploymentId);
    if (state === undefined) return [];
    const problem = typeof state === 'string' ? state : await recorder.secretKey().then(() => undefined, errorMessage);
    if (problem !== undefined || typeof state === 'string')
      return [
        `site replication is configured on these drives but is not running (${problem}): users and access keys that ` +
          'are removed on other sites keep working here. Remove this site on the others, then add it again',
      ];
    const backlogs = await Promise.all(
      state.peers.map(async (site) => ({ site, ...(await recorder.outbox.backlog(site)) })),
    );
    const lags = backlogs
      .filter(({ oldestAgeSeconds }) => oldestAgeSeconds >= 60)
      .map(
        ({ site, pendingChanges, oldestAgeSeconds }) =>
          `site ${JSON.stringify(site.name)} lacks ${pendingChanges} changes of temporary credentials, sites or restored buckets, the oldest for ` +
          `${Math.floor(oldestAgeSeconds / 60)} min; see "mts admin replicate status"`,
      );
    return [...lags, ...((await (await this.#service)?.warnings(state)) ?? [])];
  }

  async close(): Promise<void> {
    const service = this.#service;
    this.#isClosed = true;
    // Not awaited: its check may be waiting for the identities, which close after this.
    void this.#watching.close();
    await (await service)?.close();
  }
}
