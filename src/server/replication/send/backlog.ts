/**
 * A bounded in-memory queue of the keys with changes that one replication target lacks. It only says which keys to look
 * at: the replication status of the versions on the drives says what is to be sent. Keys beyond the bound are only
 * counted, and are found again by listing the bucket.
 */
import { backoffMs } from '../../../shared/base/index.js';
import type { Amount } from '../status.js';
import type { ReplacedTags } from '../transfer/send-metadata-minio.js';
import type { KeyResult } from './key-sync.js';

/** The most keys that wait for their first attempt. */
const WAITING_MAX = 10_000;
/**
 * A listing of the bucket fills the queue only up to this many keys, so that new changes do not wait behind all
 * existing objects.
 */
const LISTED_MAX = 2000;
/** The most keys that wait for a retry. */
const FAILED_MAX = 1000;
/** The most keys that one call of `recount` reads. */
const RECOUNTED_MAX = 200;
const LARGE_BYTES = 32 * 1024 * 1024;
/** Limits the transfers of large objects, so that small ones always have a free slot. */
const LARGE_ACTIVE_MAX = 8;
const BACKOFF = { firstMs: 500, maxMs: 60_000 };

export interface PendingWork extends Amount {
  readonly sinceMs: number;
}

const NOTHING: PendingWork = { count: 0, bytes: 0, sinceMs: Infinity };

/** A sum of pending work. */
export class Tally implements PendingWork {
  count = 0;
  bytes = 0;
  sinceMs = Infinity;

  add({ count, bytes, sinceMs }: PendingWork): this {
    this.count = Math.max(0, this.count + count);
    this.bytes = Math.max(0, this.bytes + bytes);
    this.sinceMs = Math.min(this.sinceMs, sinceMs);
    return this;
  }
}

export class Entry extends Tally {
  failures = 0;
  retryMs = 0;
  /** The last attempt left work without failing: the key changed while it was sent. */
  isRepeated = false;
  /** An earlier attempt may have reached the target. */
  mayBeSent = false;
  /**
   * Set by a resync: versions before this time are compared with the target, regardless of their replication status.
   */
  resyncBeforeMs: number | undefined;
  /** Changes of tags that were sent to a MinIO target. The next attempt checks that MinIO has not reverted them. */
  tagChecks: ReplacedTags[] | undefined;
  /** Called with the result of the next attempt, or with undefined if no attempt will be made soon. */
  waiters: ((result: KeyResult | undefined) => void)[] | undefined;

  constructor(readonly key: string) {
    super();
  }

  notify(result: KeyResult | undefined): void {
    for (const waiter of this.waiters ?? []) waiter(result);
    this.waiters = undefined;
    this.resyncBeforeMs = undefined;
  }
}

type Queue = Map<string, Entry>;

export class Backlog {
  /** The changes that did not fit in the queue since the current listing began. */
  dropped = new Tally();
  /** True once a change did not fit. `dropped` may still be zero, because some changes add nothing to the count. */
  hasDropped = false;
  /** What the current listing has counted but not yet queued. */
  unlisted = new Tally();
  /**
   * The work of rejected keys that did not fit among the FAILED_MAX keys that wait for a retry. It is only counted, and
   * a later listing finds the keys again.
   */
  parked = new Tally();
  /** The keys for which a client is waiting, as in synchronous replication. */
  readonly #urgent: Queue = new Map();
  readonly #small: Queue = new Map();
  readonly #large: Queue = new Map();
  readonly #failed: Queue = new Map();
  /**
   * The keys being sent. A key is never sent twice at once, which keeps its changes in order, but may be queued again.
   */
  readonly #active: Queue = new Map();
  /**
   * Keys whose version count and bytes are estimates: they were added up from several reports of changes, which may
   * overlap or leave something out.
   */
  readonly #estimated = new Set<string>();
  readonly #queues = [this.#urgent, this.#large, this.#small];

  get activeCount(): number {
    return this.#active.size;
  }

  get canQueueListed(): boolean {
    return this.#waitingCount < LISTED_MAX;
  }

  get isHalfDrained(): boolean {
    return this.#waitingCount < LISTED_MAX / 2;
  }

  get #waitingCount(): number {
    return this.#urgent.size + this.#small.size + this.#large.size;
  }

  has(key: string): boolean {
    return this.#active.has(key) || this.#failed.has(key) || this.#waiting(key) !== undefined;
  }

  /** Queues a change, or only counts it if the queue is full. */
  add(key: string, pending: PendingWork): void {
    if (this.#waitingCount < WAITING_MAX || this.has(key)) this.force(key, pending);
    else {
      this.dropped.add(pending);
      this.hasDropped = true;
    }
  }

  /** Queues a key that a listing found, unless the backlog already has it. Returns false if the queue is full. */
  offer(key: string, pending: PendingWork): boolean {
    if (this.has(key)) {
      this.#estimated.add(key);
      return true;
    }
    if (!this.canQueueListed) return false;
    this.force(key, pending).mayBeSent = true;
    return true;
  }

  /**
   * Queues a key regardless of the bound. With `isUrgent`, it goes ahead of the others, because a client waits for it.
   */
  force(key: string, pending: PendingWork = NOTHING, isUrgent = false): Entry {
    if (pending !== NOTHING && this.has(key)) this.#estimated.add(key);
    const waiting = this.#waiting(key);
    const entry = (waiting ?? this.#failed.get(key) ?? new Entry(key)).add(pending);
    if (waiting !== undefined && !isUrgent) return entry;
    for (const queue of [this.#failed, this.#small, this.#large]) queue.delete(key);
    (isUrgent ? this.#urgent : this.#queueOf(entry)).set(key, entry);
    return entry;
  }

  /** The next key to send, which is active from now on. */
  take(): Entry | undefined {
    for (const queue of this.#queues) {
      if (queue.size === 0 || (queue === this.#large && this.#largeActive() >= LARGE_ACTIVE_MAX)) continue;
      for (const entry of queue.values()) {
        if (this.#active.has(entry.key)) continue;
        queue.delete(entry.key);
        this.#active.set(entry.key, entry);
        return entry;
      }
    }
    return undefined;
  }

  finish(entry: Entry, { remaining, failure }: KeyResult, nowMs: number): void {
    this.#active.delete(entry.key);
    const waiting = this.#waiting(entry.key);
    if (waiting === undefined) this.#estimated.delete(entry.key);
    if (remaining?.count === 0 && failure === undefined) return;
    const pending = remaining ?? entry;
    const next = waiting ?? new Entry(entry.key);
    next.add(pending);
    next.mayBeSent = true;
    next.failures = entry.failures + (failure === undefined ? 0 : 1);
    next.retryMs = nowMs + backoffMs(entry.failures + 1, BACKOFF);
    if (waiting !== undefined) return;
    next.isRepeated = failure === undefined;
    if ((failure !== undefined || entry.isRepeated) && this.#failed.size < FAILED_MAX) this.#failed.set(next.key, next);
    else if (failure?.isRejection === true) this.parked.add(pending);
    else this.#queueOf(next).set(next.key, next);
  }

  /** Queues the failed keys whose retry is due by this time. */
  release(untilMs: number): void {
    for (const entry of this.#failed.values()) if (entry.retryMs <= untilMs) this.force(entry.key);
  }

  /**
   * Queues the small failed key that has waited longest, ahead of its retry time, to find out early whether the cause
   * of the failures is gone.
   */
  releaseOne(): void {
    const entry = [...this.#failed.values()].find(({ bytes }) => bytes < LARGE_BYTES);
    if (entry !== undefined) this.force(entry.key);
  }

  /** Replaces the estimated version count and bytes of up to RECOUNTED_MAX keys with the values on the drives. */
  async recount(read: (key: string) => Promise<PendingWork>): Promise<void> {
    for (const key of [...this.#estimated].filter((one) => !this.#active.has(one)).slice(0, RECOUNTED_MAX)) {
      this.#estimated.delete(key);
      const { count, bytes, sinceMs } = await read(key);
      const entry = this.#active.has(key) ? undefined : (this.#waiting(key) ?? this.#failed.get(key));
      if (entry !== undefined) Object.assign(entry, { count, bytes, sinceMs });
    }
  }

  /** Ends the wait of all callers that wait for a queued key. Used when the target is offline or sending stops. */
  dismissWaiters(): void {
    for (const queue of this.#queues) for (const entry of queue.values()) entry.notify(undefined);
    for (const entry of this.#urgent.values()) this.#queueOf(entry).set(entry.key, entry);
    this.#urgent.clear();
  }

  totals(): { readonly all: PendingWork; readonly failing: PendingWork } {
    const failing = new Tally().add(this.parked);
    const all = new Tally().add(this.parked).add(this.dropped).add(this.unlisted);
    for (const queue of [...this.#queues, this.#failed, this.#active])
      for (const entry of queue.values()) {
        all.add(entry);
        if (entry.failures > 0) failing.add(entry);
      }
    return { all, failing };
  }

  failedKeys(): { readonly key: string; readonly failures: number }[] {
    return [...this.#failed.values()].map(({ key, failures }) => ({ key, failures }));
  }

  #waiting(key: string): Entry | undefined {
    return this.#small.get(key) ?? this.#large.get(key) ?? this.#urgent.get(key);
  }

  #queueOf({ bytes }: Entry): Queue {
    return bytes < LARGE_BYTES ? this.#small : this.#large;
  }

  #largeActive(): number {
    return [...this.#active.values()].filter(({ bytes }) => bytes >= LARGE_BYTES).length;
  }
}
