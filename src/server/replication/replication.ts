/** Bucket replication in a node's main process. */
import { getOrInsert, isStorageError, withLimit } from '../../shared/base/index.js';
import { afterCreation, replicationRules, targetStatuses, withoutReplicationState } from '../../shared/bucket/index.js';
import type { VerifyLine, VerifyOptions } from '../../shared/client/index.js';
import { msToNs, type Version } from '../../shared/format/index.js';
import type { RecordedChange, Store } from '../../engine/store/index.js';
import { ReplicationConfiguration } from './configuration.js';
import { completedVersions, keyPages, pendingVersions } from './pending.js';
import { TargetProxy } from './proxy.js';
import { Resync, type ResyncOptions } from './resync.js';
import { replicationScanHook } from './scan-hook.js';
import { Senders, TRANSFER_WAIT_MS, type SendersOptions } from './senders.js';
import type { BucketCounts, ReplicationStatus } from './status.js';
import { senderName, TargetClients } from './target-clients.js';
import { readTargets, type RemoteTarget } from './targets.js';

const STATUS_MS = 3000;

export interface ReplicationOptions
  extends
    Omit<SendersOptions, 'clients' | 'store' | 'requireCurrent'>,
    Pick<ResyncOptions, 'documents' | 'random' | 'isIsolated'> {
  readonly store: Store;
  readonly deploymentId: string;
  readonly instanceId: string;
  readonly authorities: readonly string[];
  /**
   * Frees a client request's concurrency slot while the request waits for a target. The target may send requests of its
   * own to this server before it responds, and those need slots too.
   */
  readonly withoutPlace?: (wait: Promise<unknown>) => Promise<void>;
}

/** A version that at least one target lacks, or whose later changes it lacks. */
export interface PendingVersion {
  readonly key: string;
  readonly version: Version;
  readonly arns: readonly string[];
}

export interface PendingFilter {
  readonly arn?: string;
  readonly prefix?: string;
  /** Also lists the versions that a target has. */
  readonly withCompleted?: boolean;
  readonly signal?: AbortSignal;
}

/** What site replication adds to the replication of a bucket. */
export interface SiteHooks {
  recorded(change: RecordedChange): void;
  /**
   * Throws while this site may not send to the peer site `deploymentId`, for example until it has received that site's
   * deletions.
   * @param isNew the change was accepted by this process, so it need not wait for the peer's deletions
   * @param hasOldTags a change of tags from before this process started is still to be sent
   */
  requireCurrent(deploymentId: string, isNew: boolean, hasOldTags: boolean): Promise<void>;
  /** Whether a client's request for an object that this site lacks may be passed to the peer site. Never rejects. */
  mayAsk(deploymentId: string): Promise<boolean>;
}

interface Counts {
  readonly received: { count: number; bytes: number };
  readonly proxied: Record<string, { total: number; failed: number }>;
}

export class Replication {
  readonly configuration: ReplicationConfiguration;
  readonly resync: Resync;
  readonly clients: TargetClients;
  readonly proxy: TargetProxy;
  readonly startedMs: number;
  /** The name of this node in its requests to peer sites. */
  readonly sender: string;
  sites: SiteHooks | undefined;
  readonly #senders: Senders;
  readonly #counts = new Map<string, Counts>();
  #adopting: Promise<void> | undefined;

  constructor(private readonly options: ReplicationOptions) {
    this.sender = senderName(options);
    const clients = new TargetClients(options.authorities, this.sender, options.isIsolated);
    const senders = new Senders({
      ...options,
      clients,
      requireCurrent: async (...of) => this.sites?.requireCurrent(...of),
    });
    const onChange = (bucket: string): Promise<void> => senders.configured(bucket);
    this.clients = clients;
    this.proxy = new TargetProxy({
      ...options,
      clients,
      onProxied: (...counted) => this.proxied(...counted),
      mayAskSite: async (id) => (await this.sites?.mayAsk(id)) === true,
    });
    this.startedMs = options.clock.now();
    this.#senders = senders;
    this.configuration = new ReplicationConfiguration({ ...options, clients, onChange });
    this.resync = new Resync({ ...options, senders, configuration: this.configuration });
    options.cluster?.service.handle('replication.sender', () => this.sender);
    options.cluster?.service.handle('replication.status', ({ payload }) =>
      this.#ownStatus((payload as string) || undefined),
    );
  }

  /** Starts sending. It must not be called on a read-only server. */
  start(): void {
    const { store, log } = this.options;
    store.addScanHook(replicationScanHook(store, this.#senders));
    this.#senders.start();
    this.#adopting = this.resync.adopt().catch((cause: unknown) => {
      if (!isStorageError(cause)) log.error('an unfinished resync could not be continued', { cause });
    });
  }

  /** Queues a committed change. It waits only for a target in synchronous mode. Never rejects. */
  async recorded(change: RecordedChange): Promise<void> {
    const { bucket, targets, receivedBytes } = change;
    this.sites?.recorded(change);
    if (receivedBytes !== undefined) {
      const { received } = this.#countsOf(bucket);
      received.count++;
      received.bytes += receivedBytes;
    }
    if (targets.length === 0) return;
    const isSynchronous = await this.#isSynchronous(change);
    const delivery = this.#senders.deliver({ ...change, kind: 'change' }, isSynchronous ? TRANSFER_WAIT_MS : undefined);
    if (!isSynchronous) return;
    const wait = withLimit(delivery, TRANSFER_WAIT_MS);
    await (this.options.withoutPlace?.(wait) ?? wait);
  }

  /** Queues a version for all targets, regardless of its replication status. */
  async sendAsNew(bucket: string, key: string, versionId: string): Promise<void> {
    const { store, clock } = this.options;
    const settings = await store.bucketSettings(bucket);
    let targets: RecordedChange['targets'] = [];
    await store.records.update(bucket, key, versionId, (current) => {
      if (current?.kind !== 'object') return undefined;
      const version = afterCreation(settings, key, withoutReplicationState(current), msToNs(clock.now()));
      targets = [...targetStatuses(version).keys()].map((arn) => ({ arn, count: 1, bytes: version.size }));
      return version;
    });
    await this.recorded({ bucket, key, targets });
  }

  /** Whether a running node of this deployment has this `sender` name; undefined if a node did not respond. */
  async hasSender(sender: string): Promise<boolean | undefined> {
    if (sender === this.sender) return true;
    const names = await Promise.all(
      (this.options.cluster?.peers ?? []).map((peer) =>
        peer.call('replication.sender', undefined, { deadlineMs: STATUS_MS }).catch(() => undefined),
      ),
    );
    return names.includes(sender) || (names.includes(undefined) ? undefined : false);
  }

  /** Counts a request that was passed to a target. */
  proxied(bucket: string, operation: string, isFailed: boolean): void {
    const counts = (this.#countsOf(bucket).proxied[operation] ??= { total: 0, failed: 0 });
    counts.total++;
    if (isFailed) counts.failed++;
  }

  /**
   * Makes replication pick up a bucket's current rules and targets. Call it after they were stored other than through
   * `this.configuration`, or after the bucket was deleted. Never rejects.
   */
  configured(bucket: string): Promise<void> {
    return this.#senders.configured(bucket);
  }

  /** The status from all nodes that respond, for one bucket or all. Never rejects. */
  async status(bucket?: string): Promise<ReplicationStatus> {
    const peers = this.options.cluster?.peers.filter(({ state }) => state.kind === 'connected') ?? [];
    const replies = await Promise.allSettled(
      peers.map((peer) => peer.call('replication.status', bucket ?? '', { deadlineMs: STATUS_MS })),
    );
    const others = replies.flatMap((reply) => (reply.status === 'fulfilled' ? [reply.value as ReplicationStatus] : []));
    const all = [this.#ownStatus(bucket), ...others];
    return {
      targets: all.flatMap(({ targets }) => targets).sort((a, b) => (a.bucket + a.arn < b.bucket + b.arn ? -1 : 1)),
      buckets: sumCounts(all.flatMap(({ buckets }) => buckets)),
      loads: all.flatMap(({ loads }) => loads),
    };
  }

  /** The versions that wait for a retry. Throws read-quorum. */
  async failedVersions(bucket: string): Promise<{ key: string; versionId: string; failures: number }[]> {
    const { store } = this.options;
    const settings = await store.bucketSettings(bucket);
    const reply = await this.#senders.deliver({ kind: 'failed-keys', bucket });
    const failed = [];
    for (const { key, arn, failures } of (reply?.value ?? []) as { key: string; arn: string; failures: number }[])
      for (const { version } of pendingVersions(
        settings,
        { key, versions: await store.records.ofKey(bucket, key) },
        arn,
      ))
        failed.push({ key, versionId: version.versionId, failures });
    return failed;
  }

  /**
   * Finds the versions that are still to be replicated, by listing the bucket. Throws read-quorum, and the signal's
   * reason.
   */
  async *pending(
    bucket: string,
    { arn, withCompleted = false, ...range }: PendingFilter = {},
  ): AsyncGenerator<PendingVersion, void> {
    const { store } = this.options;
    const settings = await store.bucketSettings(bucket);
    const arns = new Set(replicationRules(settings).flatMap((rule) => (!arn || rule.arn === arn ? [rule.arn] : [])));
    if (arns.size === 0) return;
    for await (const page of keyPages(store, bucket, range))
      for (const listed of page) {
        const byId = new Map<string, PendingVersion>();
        for (const one of arns) {
          const pending = pendingVersions(settings, listed, one).map(({ version }) => version);
          for (const version of withCompleted ? [...completedVersions(listed.versions, one), ...pending] : pending)
            byId.set(version.versionId, {
              key: listed.key,
              version,
              arns: [...(byId.get(version.versionId)?.arns ?? []), one],
            });
        }
        yield* byId.values();
      }
  }

  /** Compares the bucket with a target, version by version. Throws if either side cannot be listed. */
  async *verify(bucket: string, target: RemoteTarget, options: VerifyOptions): AsyncGenerator<VerifyLine, void> {
    const { verifyTarget } = await import('./verify.js');
    const queue = (change: RecordedChange): Promise<unknown> => this.#senders.deliver({ ...change, kind: 'change' });
    yield* verifyTarget({ ...this.options, bucket, target, s3: await this.clients.of(target), queue }, options);
  }

  async close(): Promise<void> {
    await this.#adopting;
    await this.#senders.close();
    this.clients.close();
  }

  async #isSynchronous({ bucket, targets }: RecordedChange): Promise<boolean> {
    const { store, kms } = this.options;
    try {
      const all = await readTargets(bucket, await store.bucketSettings(bucket), kms);
      return all.some(({ arn, replicationSync }) => replicationSync === true && targets.some((one) => one.arn === arn));
    } catch {
      // The background task that replicates the bucket will also fail to read the targets, and reports the error.
      return false;
    }
  }

  #countsOf(bucket: string): Counts {
    return getOrInsert(this.#counts, bucket, noCounts);
  }

  #ownStatus(bucket: string | undefined): ReplicationStatus {
    const counted = [...this.#counts].filter(([name]) => bucket === undefined || name === bucket);
    return {
      targets: this.#senders.statuses(bucket),
      buckets: counted.map(([name, counts]) => ({ bucket: name, ...counts })),
      loads: this.#senders.loads(bucket),
    };
  }
}

function sumCounts(all: readonly BucketCounts[]): BucketCounts[] {
  const sums = new Map<string, Counts>();
  for (const { bucket, received, proxied } of all) {
    const sum = getOrInsert(sums, bucket, noCounts);
    sum.received.count += received.count;
    sum.received.bytes += received.bytes;
    for (const [operation, { total, failed }] of Object.entries(proxied)) {
      const before = sum.proxied[operation] ?? { total: 0, failed: 0 };
      sum.proxied[operation] = { total: before.total + total, failed: before.failed + failed };
    }
  }
  return [...sums].map(([bucket, counts]) => ({ bucket, ...counts }));
}

const noCounts = (): Counts => ({ received: { count: 0, bytes: 0 }, proxied: {} });
