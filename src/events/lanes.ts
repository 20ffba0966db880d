/**
 * Chooses the next event to send. The events of one object form a lane and are sent in order. A lane whose first event
 * failed is parked until the next retry round, so that it holds up no other object.
 */
import type { EventQueue, QueuedEvent, QueueRecord } from './event-queue.js';

/** Further events of a lane are kept on disk only. */
const CACHED_MAX = 16;

export interface Lane<E extends QueueRecord> {
  readonly path: string;
  /** Never empty. The other fields describe the first event. */
  readonly events: [QueuedEvent<E>, ...QueuedEvent<E>[]];
  rejections: number;
  /** The number of attempts that the target had started at the last failure; undefined before the first failure. */
  failedAt: number | undefined;
}

export class Lanes<E extends QueueRecord> {
  readonly #byPath = new Map<string, Lane<E>>();
  /** Lanes whose first event has not been attempted. */
  readonly #ready: Lane<E>[] = [];
  readonly #parked: Lane<E>[] = [];
  /** Lanes that a retry round has released. */
  #due: Lane<E>[] = [];
  #wasRetry = false;

  constructor(
    private readonly queue: EventQueue<E>,
    private readonly discard: (unreadable: QueuedEvent<E>) => Promise<void>,
  ) {}

  get hasParked(): boolean {
    return this.#parked.length > 0;
  }

  hasNext(mayRetry: boolean): boolean {
    return this.#hasNew || (mayRetry && this.#due.length > 0);
  }

  /** Alternates between retries and new events. Returns undefined if the next event has to wait in its lane. */
  async next(mayRetry: boolean): Promise<Lane<E> | undefined> {
    this.#wasRetry = mayRetry && this.#due.length > 0 && !(this.#wasRetry && this.#hasNew);
    return this.#wasRetry ? this.#due.shift() : (this.#ready.shift() ?? this.#take());
  }

  /** Call when the first event has left the queue. */
  advance(lane: Lane<E>): void {
    if (lane.events.length === 1) return void this.#byPath.delete(lane.path);
    lane.events.shift();
    lane.rejections = 0;
    lane.failedAt = undefined;
    this.#ready.push(lane);
  }

  park(lane: Lane<E>, attempts: number): void {
    for (const queued of lane.events.slice(0, CACHED_MAX)) this.queue.evict(queued);
    lane.failedAt = attempts;
    this.#parked.push(lane);
  }

  /** Releases the lanes that have been parked longest, until `limit` are due. */
  release(limit: number): void {
    this.#due = this.#due.concat(this.#parked.splice(0, Math.max(0, limit - this.#due.length)));
  }

  get #hasNew(): boolean {
    return this.#ready.length > 0 || this.queue.hasNext;
  }

  async #take(): Promise<Lane<E> | undefined> {
    const queued = this.queue.take();
    if (queued === undefined) return undefined;
    const event = await this.queue.read(queued);
    if (event === undefined) {
      await this.discard(queued);
      return undefined;
    }
    const busy = this.#byPath.get(event.path);
    if (busy !== undefined) {
      if (busy.events.push(queued) > CACHED_MAX || busy.failedAt !== undefined) this.queue.evict(queued);
      return undefined;
    }
    const lane: Lane<E> = { path: event.path, events: [queued], rejections: 0, failedAt: undefined };
    this.#byPath.set(lane.path, lane);
    return lane;
  }
}
