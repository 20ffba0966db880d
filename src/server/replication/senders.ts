/**
 * Decides which node of the cluster replicates ("sends for") a bucket, and passes messages to that node. The node that
 * holds the bucket's replication lock runs the bucket's sender. A node that takes the lock lists the bucket to find the
 * versions that await replication, so no work is lost with the in-memory state of the previous lock holder.
 */
import { errorMessage, isStorageError, orUndefined, scheduleByTimers } from '../../shared/base/index.js';
import { replicationRules } from '../../shared/bucket/index.js';
import type { Locker } from '../../engine/cluster/index.js';
import { SYSTEM_VOLUME } from '../../shared/format/index.js';
import { PeriodicTask } from '../../engine/jobs/index.js';
import type { Peer, PeerService } from '../../shared/net/index.js';
import type { RecordedChange, Store } from '../../engine/store/index.js';
import { LoadMeter } from './load-meter.js';
import type { PendingWork } from './send/backlog.js';
import type { BucketSender } from './send/bucket-sender.js';
import type { TargetSenderOptions } from './send/target-sender.js';
import type { NodeLoad, TargetStatus } from './status.js';
import type { TargetClients } from './target-clients.js';
import { readTargets } from './targets.js';

const ROUND_MS = 2000;
/** How often the settings of all buckets are read, in case this node missed a `replication.configured` call. */
const DISCOVERY_MS = 60_000;
const RECHECKED_PER_ROUND = 20;
const LOCK_WAIT_MS = 200;
const CALL_MS = 5000;
/** The deadline for delivering a message that the sender answers only after a transfer to a target has ended. */
export const TRANSFER_WAIT_MS = 110_000;

export type Message = { readonly bucket: string } & (
  | ({ readonly kind: 'change' } & RecordedChange)
  | { readonly kind: 'found'; readonly key: string; readonly arn: string; readonly owed: PendingWork }
  | { readonly kind: 'resync'; readonly key: string; readonly arn: string; readonly beforeMs: number }
  | { readonly kind: 'rescan' | 'failed-keys' }
);

/** A node's response to a `Message`. It is null if the node does not send for the bucket. */
type Reply = { readonly value: unknown } | null;

export interface Cluster {
  readonly peers: readonly Peer[];
  readonly service: PeerService;
}

export interface SendersOptions extends Omit<TargetSenderOptions, 'bucket' | 'store' | 'load' | 'onPending'> {
  readonly store: Pick<Store, 'records' | 'bucketSettings' | 'open' | 'listBuckets'>;
  readonly locker: Locker;
  readonly clients: TargetClients;
  readonly cluster: Cluster | undefined;
}

export class Senders {
  readonly #own = new Map<string, BucketSender>();
  /** The buckets that have enabled rules, each with the peer that sends for it where that is known. */
  readonly #replicated = new Map<string, Peer | undefined>();
  /** Buckets for which a `change` message reached no sender. Their senders are later asked to list them again. */
  readonly #missed = new Set<string>();
  readonly #refreshing = new Map<string, Promise<void>>();
  readonly #problems = new Map<string, string>();
  readonly #rounds: PeriodicTask;
  readonly #load: LoadMeter;
  #discoveredMs = -Infinity;
  #recheckFrom = 0;
  #isRunning = false;

  constructor(private readonly options: SendersOptions) {
    const { cluster, log, clock } = options;
    this.#load = new LoadMeter(clock);
    const onFailure = (error: unknown): void =>
      isStorageError(error) ? undefined : log.error('replication failed unexpectedly', { cause: error });
    this.#rounds = new PeriodicTask(scheduleByTimers, ROUND_MS, () => this.#round(), onFailure);
    cluster?.service.handle('replication.message', ({ payload }) => this.#handle(payload as Message));
    cluster?.service.handle('replication.configured', ({ payload }) => this.#refresh(payload as string));
    cluster?.service.handle('replication.owned', () => [...this.#own.keys()]);
    for (const peer of cluster?.peers ?? []) {
      let wasConnected = peer.state.kind === 'connected';
      peer.onChange(({ kind }) => {
        // The peer may have accepted writes from clients and stopped before it sent the `change` messages. So list this
        // node's buckets again to find those writes.
        if (wasConnected && kind !== 'connected') this.#rescanAll();
        if (kind === 'connected') this.#discoveredMs = -Infinity;
        wasConnected = kind === 'connected';
      });
    }
  }

  start(): void {
    this.#isRunning = true;
    this.#rounds.start();
  }

  /** Applies a bucket's changed settings on all nodes. Never rejects. */
  async configured(bucket: string): Promise<void> {
    await this.#refresh(bucket);
    await Promise.allSettled(
      this.#peers.map((peer) => peer.call('replication.configured', bucket, { deadlineMs: CALL_MS })),
    );
  }

  /**
   * Passes a message to the node that sends for its bucket, and returns that node's reply. Returns undefined if no such
   * node answers. Never rejects.
   */
  async deliver(message: Message, deadlineMs = CALL_MS): Promise<{ readonly value: unknown } | undefined> {
    const { bucket } = message;
    if (!this.#replicated.has(bucket)) await this.#refresh(bucket);
    else if (!this.#own.has(bucket) && this.#replicated.get(bucket) === undefined) await this.#refreshing.get(bucket);
    const known = this.#replicated.get(bucket);
    const ask = async (peer: Peer): Promise<Reply> =>
      (await peer.call('replication.message', message, { deadlineMs }).catch(() => null)) as Reply;
    const replies = this.#own.has(bucket)
      ? [await this.#handle(message)]
      : await Promise.all(this.#peers.filter((peer) => known === undefined || peer === known).map(ask));
    const reply = replies.find((one) => one !== null) ?? undefined;
    if (reply === undefined && message.kind === 'change') this.#missed.add(bucket);
    return reply;
  }

  #rescanAll(): void {
    for (const sender of this.#own.values()) sender.rescan();
  }

  statuses(bucket: string | undefined): TargetStatus[] {
    return [...this.#own]
      .filter(([name]) => bucket === undefined || name === bucket)
      .flatMap(([, sender]) => [...sender.targets.values()].map((target) => target.status()));
  }

  /** The load of this node, or of one bucket if this node sends for it. */
  loads(bucket: string | undefined): NodeLoad[] {
    const sender = bucket === undefined ? undefined : this.#own.get(bucket);
    if (bucket === undefined) this.#sample();
    else if (sender === undefined) return [];
    sender?.sample();
    return [{ node: this.options.node, ...(sender?.load ?? this.#load).report() }];
  }

  #sample(): void {
    this.#load.record([...this.#own.values()].map((sender) => sender.sample()));
  }

  async close(): Promise<void> {
    this.#isRunning = false;
    await this.#rounds.close();
    await Promise.all(this.#refreshing.values());
    await Promise.all([...this.#own.keys()].map((bucket) => this.#stop(bucket)));
  }

  get #peers(): Peer[] {
    return this.options.cluster?.peers.filter(({ state }) => state.kind === 'connected') ?? [];
  }

  async #handle(message: Message): Promise<Reply> {
    const sender = this.#own.get(message.bucket);
    if (sender === undefined) return null;
    switch (message.kind) {
      case 'change': {
        // A bucket's sender has a separate sender for each target. Skip a target that has none yet: when the target's
        // sender starts, it lists the bucket and finds this change.
        await Promise.all(
          message.targets.map(async (pending) => sender.targets.get(pending.arn)?.add(message.key, pending)),
        );
        return { value: null };
      }
      case 'found':
        sender.targets.get(message.arn)?.offer(message.key, message.owed);
        return { value: null };
      case 'resync':
        return { value: (await sender.targets.get(message.arn)?.resync(message.key, message.beforeMs)) ?? null };
      case 'rescan':
        sender.rescan();
        return { value: null };
      case 'failed-keys':
        return {
          value: [...sender.targets].flatMap(([arn, target]) => target.failedKeys().map((one) => ({ ...one, arn }))),
        };
    }
  }

  async #round(): Promise<void> {
    const { store, clock } = this.options;
    this.#sample();
    const isDiscovering = clock.monotonicMs() - this.#discoveredMs > DISCOVERY_MS;
    const buckets = new Set([...this.#replicated.keys(), ...this.#problems.keys()]);
    if (isDiscovering) for (const { name } of await store.listBuckets()) buckets.add(name);
    if (isDiscovering) this.#discoveredMs = clock.monotonicMs();
    if (this.#replicated.size > 0) await this.#learnOwners();
    const rechecked = this.#nextToRecheck();
    for (const bucket of buckets) {
      const own = this.#own.get(bucket);
      const isServed = own === undefined ? this.#replicated.get(bucket) !== undefined : !own.lock.signal.aborted;
      if (isDiscovering || rechecked.includes(bucket) || !isServed || this.#problems.has(bucket))
        await this.#refresh(bucket);
    }
    for (const bucket of [...this.#missed]) {
      this.#missed.delete(bucket);
      const isAccepted = (await this.deliver({ kind: 'rescan', bucket })) !== undefined;
      if (!isAccepted && this.#replicated.has(bucket)) this.#missed.add(bucket);
    }
  }

  /**
   * Of the buckets that this node sends for, the next few whose settings are read again. This detects a removed bucket
   * or changed settings if this node missed the `replication.configured` call.
   */
  #nextToRecheck(): string[] {
    if (this.#recheckFrom >= this.#own.size) this.#recheckFrom = 0;
    return [...this.#own.keys()].slice(this.#recheckFrom, (this.#recheckFrom += RECHECKED_PER_ROUND));
  }

  async #learnOwners(): Promise<void> {
    const owners = new Map<string, Peer>();
    await Promise.allSettled(
      this.#peers.map(async (peer) => {
        const buckets = (await peer.call('replication.owned', undefined, { deadlineMs: CALL_MS })) as string[];
        for (const bucket of buckets) owners.set(bucket, peer);
      }),
    );
    for (const bucket of this.#replicated.keys()) this.#replicated.set(bucket, owners.get(bucket));
  }

  /** Starts, reconfigures or stops this node's sender for a bucket; one such change at a time. Never rejects. */
  #refresh(bucket: string): Promise<void> {
    const apply = async (): Promise<void> => {
      try {
        if (this.#isRunning) await this.#apply(bucket);
        this.#problems.delete(bucket);
      } catch (error) {
        const reason = errorMessage(error);
        const isNew = this.#problems.get(bucket) !== reason && !isStorageError(error, 'read-quorum', 'write-quorum');
        if (isNew) this.options.log.warn('a bucket is not being replicated; its changes are kept', { bucket, reason });
        this.#problems.set(bucket, reason);
      }
      if (this.#refreshing.get(bucket) === refreshing) this.#refreshing.delete(bucket);
    };
    const refreshing = (this.#refreshing.get(bucket) ?? Promise.resolve()).then(apply);
    this.#refreshing.set(bucket, refreshing);
    return refreshing;
  }

  async #apply(bucket: string): Promise<void> {
    const { store, kms, locker, clock } = this.options;
    const settings = await orUndefined(store.bucketSettings(bucket), 'bucket-not-found');
    const rules = settings === undefined ? [] : replicationRules(settings);
    if (settings === undefined || !rules.some(({ isEnabled }) => isEnabled)) {
      this.#replicated.delete(bucket);
      return this.#stop(bucket);
    }
    if (!this.#replicated.has(bucket)) this.#replicated.set(bucket, undefined);
    if (this.#own.get(bucket)?.lock.signal.aborted === true) await this.#stop(bucket);
    const configuration = { rules, targets: await readTargets(bucket, settings, kms) };
    const own = this.#own.get(bucket);
    if (own !== undefined) return own.configure(configuration);
    if (this.#replicated.get(bucket) !== undefined) return;
    const { BucketSender } = await import('./send/bucket-sender.js');
    const name = `${SYSTEM_VOLUME}/replication-sender/${bucket}`;
    const lock = await orUndefined(locker.acquire([name], 'write', { timeoutMs: LOCK_WAIT_MS }), 'timed-out');
    if (lock === undefined) return;
    const onPending = (arn: string, key: string): void =>
      void sender.targets.get(arn)?.add(key, { count: 1, bytes: 0 });
    const sender: BucketSender = new BucketSender(
      { ...this.options, bucket, onPending, load: new LoadMeter(clock, this.#load) },
      lock,
    );
    this.#own.set(bucket, sender);
    // Only a lock in a cluster can be lost.
    if (this.options.cluster !== undefined)
      lock.signal.addEventListener('abort', () => void this.#refresh(bucket), { once: true });
    await sender.configure(configuration);
  }

  async #stop(bucket: string): Promise<void> {
    const sender = this.#own.get(bucket);
    this.#own.delete(bucket);
    await sender?.close();
  }
}
