/**
 * The keys that wait for tier work on this node. The queue is only in memory; after a crash, the scanner finds the keys
 * again.
 */
import { getOrInsert, type Schedule } from '../../../shared/base/index.js';

const KEYS_MAX = 100_000;
/** Keys that are processed concurrently for one tier. Each may hold one part of an upload in memory. */
export const KEY_CONCURRENCY = 4;
const RETRY_MS = 1000;

/** Why a key must be processed again. */
export interface RetryReason {
  /** A sentence for operators. Keys with the same reason wait together. */
  readonly name: string;
  /** While this returns false, only one of the keys with this reason is retried at a time. */
  readonly isResolved: () => boolean;
}

interface KeyQueueOptions {
  /**
   * Does the key's work on `tier`. If `tier` is undefined, does only the work that needs no tier, and adds the key to
   * the queues of the tiers on which it has work. Never rejects.
   */
  readonly process: (bucket: string, key: string, tier: string | undefined) => Promise<RetryReason | undefined>;
  readonly onOverflow: () => void;
  readonly schedule: Schedule;
}

interface TierQueue {
  readonly ready: Set<string>;
  running: number;
}

/** Each tier has its own queue, so one that stalls does not delay the others. Items are `BUCKET/KEY`. */
export class KeyQueue {
  /**
   * By tier. New and retried keys start in the queue `undefined`, because it is not yet known which tiers they need.
   */
  readonly #tierQueues = new Map<string | undefined, TierQueue>();
  readonly #waiting = new Map<string, { readonly retryReason: RetryReason; readonly items: Set<string> }>();
  readonly #running = new Map<string, Promise<void>>();
  #cancelRetry: (() => void) | undefined;
  #isClosed = false;

  constructor(private readonly options: KeyQueueOptions) {}

  add(bucket: string, key: string, tier?: string): void {
    if (this.#isFull()) return;
    this.#tierQueue(tier).ready.add(`${bucket}/${key}`);
    this.#next();
  }

  postpone(bucket: string, key: string, retryReason: RetryReason): void {
    if (this.#isClosed || this.#isFull()) return;
    getOrInsert(this.#waiting, retryReason.name, () => ({ retryReason, items: new Set<string>() })).items.add(
      `${bucket}/${key}`,
    );
    this.#cancelRetry ??= this.options.schedule(() => this.#retry(), RETRY_MS);
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    this.#cancelRetry?.();
    await Promise.all(this.#running.values());
  }

  /** Excludes the keys that are being processed. */
  get length(): number {
    let count = 0;
    for (const { ready } of this.#tierQueues.values()) count += ready.size;
    for (const { items } of this.#waiting.values()) count += items.size;
    return count;
  }

  #isFull(): boolean {
    const isFull = this.length >= KEYS_MAX;
    if (isFull) this.options.onOverflow();
    return isFull;
  }

  #tierQueue(tier: string | undefined): TierQueue {
    return getOrInsert(this.#tierQueues, tier, () => ({ ready: new Set<string>(), running: 0 }));
  }

  #next(): void {
    for (const [tier, tierQueue] of this.#tierQueues) this.#fill(tier, tierQueue);
  }

  #fill(tier: string | undefined, tierQueue: TierQueue): void {
    for (const item of tierQueue.ready) {
      if (this.#isClosed || tierQueue.running >= KEY_CONCURRENCY) return;
      if (this.#running.has(item)) continue;
      tierQueue.ready.delete(item);
      tierQueue.running++;
      const slash = item.indexOf('/');
      const [bucket, key] = [item.slice(0, slash), item.slice(slash + 1)];
      const work = this.options.process(bucket, key, tier).then((retryReason) => {
        tierQueue.running--;
        this.#running.delete(item);
        if (retryReason !== undefined) this.postpone(bucket, key, retryReason);
        this.#next();
      });
      this.#running.set(item, work);
    }
  }

  #retry(): void {
    for (const [name, { retryReason, items }] of this.#waiting) {
      const isOver = retryReason.isResolved();
      for (const item of items) {
        items.delete(item);
        this.#tierQueue(undefined).ready.add(item);
        if (!isOver) break;
      }
      if (items.size === 0) this.#waiting.delete(name);
    }
    this.#cancelRetry = this.#waiting.size === 0 ? undefined : this.options.schedule(() => this.#retry(), RETRY_MS);
    this.#next();
  }
}
