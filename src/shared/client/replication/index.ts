/**
 * The calls of bucket replication and site replication.
 *
 * In a join, a site is added to a site replication, whose existing sites are the members. A returning site has
 * replicated with the members before, and is being added again. A join quarantines those versions on the added site
 * that the members have deleted: it removes them from their bucket, but keeps them on the drives so that an
 * administrator can restore them. A promotion makes a site the primary, whose identities and buckets the other sites
 * copy.
 */
import type { Confirmed } from '../../base/index.js';
import { responseBytes } from '../admin/response.js';
import { IdentityCalls } from '../identities/calls.js';
import { PeerSites, type PeerReach } from '../identities/peer-sites.js';
import type { S3 } from '../s3.js';
import type { Query } from '../sign.js';
import type { PromotionPlan } from '../admin/primary-types.js';
import type {
  BacklogEntry,
  RemoteTarget,
  ReplicationMetrics,
  ResyncInfo,
  Site,
  SiteResyncProgress,
  SiteResyncResult,
  SitesInfo,
  SitesResult,
  SitesStatus,
  TargetPart,
} from './types.js';

export type * from '../admin/primary-types.js';
export type * from './types.js';

/** The bit of the real-time metrics that selects a site's resync. */
const SITE_RESYNC_METRICS = 16;

export class ReplicationAdmin {
  readonly #calls: IdentityCalls;

  constructor(readonly s3: S3) {
    this.#calls = new IdentityCalls(s3);
  }

  async targets(bucket: string): Promise<readonly RemoteTarget[]> {
    const query = { bucket, type: '' };
    return (await this.#calls.json<RemoteTarget[] | null>('GET', 'list-remote-targets', { query })) ?? [];
  }

  /** Returns the ARN. With `parts`, updates only those parts of the existing target with this ARN. */
  async setTarget(bucket: string, target: RemoteTarget, parts?: readonly TargetPart[]): Promise<string> {
    const update = parts && Object.fromEntries(['update', ...parts].map((part) => [part, 'true']));
    const body = await this.#calls.seal({ ...target, sourcebucket: bucket, type: 'replication' });
    return this.#calls.json('PUT', 'set-remote-target', { query: { bucket, ...update }, body, attempts: 1 });
  }

  async removeTarget(bucket: string, arn: string): Promise<void> {
    await this.#calls.bytes('DELETE', 'remove-remote-target', { query: { bucket, arn } });
  }

  metrics(bucket: string): Promise<ReplicationMetrics> {
    return this.#bucketJson('GET', bucket, { 'replication-metrics': '2' });
  }

  startResync(bucket: string, arn: string, olderThanMs: number | undefined): Promise<ResyncInfo> {
    const olderThan = olderThanMs === undefined ? undefined : `${Math.round(olderThanMs / 1000)}s`;
    return this.#bucketJson('PUT', bucket, { 'replication-reset': '', arn, 'older-than': olderThan });
  }

  resyncStatus(bucket: string, arn: string | undefined): Promise<ResyncInfo> {
    return this.#bucketJson('GET', bucket, { 'replication-reset-status': '', arn });
  }

  /** `mrf` lists recent failures; `diff` scans the bucket for everything that is not replicated. */
  backlog(kind: 'mrf' | 'diff', query: Query): AsyncGenerator<BacklogEntry, void> {
    const entries = this.#calls.objects(kind === 'mrf' ? 'GET' : 'POST', `replication/${kind}`, { query });
    return entries as AsyncGenerator<BacklogEntry, void>;
  }

  async failures(bucket: string, node: string): Promise<BacklogEntry[]> {
    const entries: BacklogEntry[] = [];
    for await (const entry of this.backlog('mrf', { bucket, node })) {
      if (entry.object) entries.push(entry);
      else if (entry.error) throw new Error(entry.error);
    }
    return entries;
  }

  /** Throws S3Error unless every target of the bucket is reachable and permits what its rules send. */
  async checkTargets(bucket: string): Promise<void> {
    await responseBytes(
      await this.s3.request({ method: 'GET', bucket, query: { 'replication-check': '' }, attempts: 1 }),
    );
  }

  sites(): Promise<SitesInfo> {
    return this.#site('GET', 'info', {});
  }

  sitesStatus(query: Query): Promise<SitesStatus> {
    return this.#site('GET', 'status', query);
  }

  /** The status of buckets and queues, with one attempt. */
  sitesBacklog(signal: AbortSignal): Promise<SitesStatus> {
    const query = { buckets: 'true', metrics: 'true', 'api-version': '1' };
    return this.#calls.json('GET', 'site-replication/status', { query, attempts: 1, signal });
  }

  async addSites(
    sites: readonly { name: string; endpoints: string; accessKey: string; secretKey: string }[],
    options: {
      readonly replicateILMExpiry: boolean;
      readonly force: boolean;
      /** The names of the returning sites. */
      readonly returning?: readonly string[];
      /** Confirms that the join quarantines versions or revokes access. */
      readonly allowRemovals?: boolean;
      /** The plan that the operator has confirmed. The join stops before it removes more items than the plan lists. */
      readonly plan?: Confirmed<{ limits(allowsMoreQuarantined: boolean): string }>;
      /** True with `--yes`. The join may then quarantine more versions of a returning site than `plan` lists. */
      readonly isUnattended?: boolean;
    },
  ): Promise<SitesResult> {
    const query = {
      replicateILMExpiry: String(options.replicateILMExpiry),
      force: String(options.force),
      returning: options.returning?.join('\n') || undefined,
      allowRemovals: options.allowRemovals ? 'true' : undefined,
      limits: options.plan?.limits(options.isUnattended === true),
    };
    return this.#site('PUT', 'add', query, await this.#calls.seal(sites));
  }

  /** @param expiry whether expiration rules replicate; undefined leaves that as it is */
  async editSite(site: Partial<Site>, expiry: boolean | undefined): Promise<SitesResult> {
    const query = {
      enableILMExpiryReplication: String(expiry === true),
      disableILMExpiryReplication: String(expiry === false),
    };
    return this.#site('PUT', 'edit', query, await this.#calls.seal(site));
  }

  /** The peers of a MinIO site, and whether it reaches them. For an mts site, the list of peers is empty. */
  peersOfMinio(signal: AbortSignal): Promise<PeerReach> {
    return new PeerSites(this.#calls).reach({ signal });
  }

  removeSites(sites: readonly string[], all: boolean): Promise<SitesResult> {
    return this.#site('PUT', 'remove', {}, Buffer.from(JSON.stringify({ sites, all })));
  }

  async planPromotion(): Promise<PromotionPlan> {
    return (await this.#site<{ plan: PromotionPlan }>('PUT', 'promote', { dryRun: 'true' }, new Uint8Array())).plan;
  }

  /**
   * Promotes this site. A forced promotion discards the changes that only other sites have, so the request is forced
   * only if the plan that the operator confirmed has `needsForce`.
   */
  async promote({ needsForce }: Confirmed<PromotionPlan>): Promise<PromotionPlan> {
    return (
      await this.#site<{ plan: PromotionPlan }>('PUT', 'promote', { force: String(needsForce) }, new Uint8Array())
    ).plan;
  }

  clearSavedChanges(): Promise<SitesResult> {
    return this.#site('PUT', 'clear-saved', {}, new Uint8Array());
  }

  resyncSite(operation: 'start' | 'cancel', site: Site): Promise<SiteResyncResult> {
    return this.#site('PUT', 'resync/op', { operation }, Buffer.from(JSON.stringify(site)));
  }

  /** Undefined if there was no resync to this site. */
  async siteResync({ deploymentID }: Site): Promise<SiteResyncProgress | undefined> {
    const query = { types: String(SITE_RESYNC_METRICS), n: '1', interval: '1s', 'by-depID': deploymentID };
    const { aggregated } = await this.#calls.json<{ aggregated?: { siteResync?: SiteResyncProgress } }>(
      'GET',
      'metrics',
      { query },
    );
    return aggregated?.siteResync?.resyncID ? aggregated.siteResync : undefined;
  }

  /**
   * Sends a site replication call. A call with a body is a change. It gets the longer timeout (`isSlow`), because the
   * server responds only after it has applied the change to every bucket and identity.
   */
  #site<T>(method: 'GET' | 'PUT', path: string, query: Query, body?: Uint8Array): Promise<T> {
    const options = { query: { ...query, 'api-version': '1' }, ...(body && { body, attempts: 1, isSlow: true }) };
    return this.#calls.json(method, `site-replication/${path}`, options);
  }

  async #bucketJson<T>(method: 'GET' | 'PUT', bucket: string, query: Query): Promise<T> {
    const response = await this.s3.request({ method, bucket, query, attempts: method === 'PUT' ? 1 : undefined });
    return JSON.parse((await responseBytes(response)).toString('utf8')) as T;
  }
}
