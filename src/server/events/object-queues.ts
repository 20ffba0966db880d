/**
 * Chooses the next event to send to a target. Events are taken from the target's `EventQueue` and grouped into one
 * `ObjectQueue` per object, whose events are sent in order. If the first event of an object queue fails, that queue is
 * parked (set aside) so that it holds up no other object. The caller periodically calls `release` to retry parked
 * queues, which is a retry round.
 */
import type { EventQueue, QueuedEvent, QueueRecord } from './event-queue.js';

/** How many events of one object are cached in memory. Further ones are kept on disk only. */
const CACHED_MAX = 16;

export interface ObjectQueue<E extends QueueRecord> {
  readonly path: string;
  /** Never empty. `rejections` and `failedAt` describe the first event. */
  readonly events: [QueuedEvent<E>, ...QueuedEvent<E>[]];
  rejections: number;
  /**
   * How many send attempts the target had seen, over all objects, when the first event last failed; undefined if it has
   * not failed. The caller compares it with the number of the latest successful attempt, to tell whether the target has
   * accepted another event since.
   */
  failedAt: number | undefined;
}

export class ObjectQueues<E extends QueueRecord> {
  readonly #byPath = new Map<string, ObjectQueue<E>>();
  /** Queues whose first event has not been attempted. */
  readonly #ready: ObjectQueue<E>[] = [];
  readonly #parked: ObjectQueue<E>[] = [];
  /** Queues that a retry round has released. */
  #due: ObjectQueue<E>[] = [];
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

  /**
   * Returns the object queue whose first event is to be sent next, alternating between retries and new events. Returns
   * undefined if there is no event, or if the event taken is unreadable or must wait behind an earlier event of its
   * object.
   */
  async next(mayRetry: boolean): Promise<ObjectQueue<E> | undefined> {
    this.#wasRetry = mayRetry && this.#due.length > 0 && !(this.#wasRetry && this.#hasNew);
    return this.#wasRetry ? this.#due.shift() : (this.#ready.shift() ?? this.#take());
  }

  /** Moves on to the next event of the object. Call it when the first event has been removed from the `EventQueue`. */
  advance(objectQueue: ObjectQueue<E>): void {
    if (objectQueue.events.length === 1) return void this.#byPath.delete(objectQueue.path);
    objectQueue.events.shift();
    objectQueue.rejections = 0;
    objectQueue.failedAt = undefined;
    this.#ready.push(objectQueue);
  }

  park(objectQueue: ObjectQueue<E>, attempts: number): void {
    for (const queued of objectQueue.events.slice(0, CACHED_MAX)) this.queue.evict(queued);
    objectQueue.failedAt = attempts;
    this.#parked.push(objectQueue);
  }

  /** Releases the queues that have been parked longest, until `limit` are due. */
  release(limit: number): void {
    this.#due = this.#due.concat(this.#parked.splice(0, Math.max(0, limit - this.#due.length)));
  }

  get #hasNew(): boolean {
    return this.#ready.length > 0 || this.queue.hasNext;
  }

  async #take(): Promise<ObjectQueue<E> | undefined> {
    const queued = this.queue.take();
    if (queued === undefined) return undefined;
    const event = await this.queue.read(queued);
    if (event === undefined) {
      await this.discard(queued);
      return undefined;
    }
    queued.event = event;
    const busy = this.#byPath.get(event.path);
    if (busy !== undefined) {
      if (busy.events.push(queued) > CACHED_MAX || busy.failedAt !== undefined) this.queue.evict(queued);
      return undefined;
    }
    const objectQueue: ObjectQueue<E> = { path: event.path, events: [queued], rejections: 0, failedAt: undefined };
    this.#byPath.set(objectQueue.path, objectQueue);
    return objectQueue;
  }
}
