/**
 * Sends the queued events of one notification or log target: at least once, and in order for each object. During an
 * outage of the target, sending is retried indefinitely with backoff. An event that the target keeps rejecting moves to
 * the dead-letter store.
 */
import { backoffMs, isOverload, pause, withLimit, type Clock, type Log } from '../../shared/base/index.js';
import type { DeadLetterStore } from './dead-letter-store.js';
import type { EventQueue, QueuedEvent, QueueRecord } from './event-queue.js';
import { ObjectQueues, type ObjectQueue } from './object-queues.js';
import { limited, reasonOf, RejectedError, type Receiver } from './receiver.js';

const CONCURRENCY = 16;
/** The most retries in flight. It is below `CONCURRENCY`, so new events are sent even if every retry hangs. */
const RETRY_CONCURRENCY = 12;
const BACKOFF = { firstMs: 250, maxMs: 3000 };
/** Failed events are retried together, in rounds. This is the interval between rounds while the target is online. */
const RETRY_MS = 500;
/**
 * How long a probe (a single event sent after a connection failure) holds back the next event. The wait is limited
 * because the receiver may hang on this one event and accept the others.
 */
const PROBE_MS = 1000;
const REJECTIONS_MAX = 5;
const AMBIGUOUS_REJECTIONS_MAX = 10;
/**
 * The least time before the same log message is repeated. The server log can itself be sent to a target. Without this
 * limit, each failure of that target would queue a message for it, which would fail too, without end.
 */
const LOG_INTERVAL_MS = 60_000;
const REASON_LENGTH_MAX = 500;
const CLOSE_MS_MAX = 1000;

export interface DeliveryState {
  /** Why the target is offline; undefined if it is online. */
  readonly fault: string | undefined;
  readonly waiting: number;
  /** Attempts in flight. */
  readonly sending: number;
  /** The URL of an audit or log webhook, without credentials and query. */
  readonly endpoint?: string;
  /** Events in the dead-letter store. */
  readonly deadLetters: number;
  /** Events delivered. This and the following counters start at 0 when the server starts. */
  readonly sent: number;
  /** Events dropped because the queue or the dead-letter store was full. */
  readonly refused: number;
  /** Events moved to the dead-letter store. */
  readonly rejected: number;
}

interface Tools {
  readonly clock: Clock;
  readonly log: Log;
}

interface Connection<E> {
  readonly receiver: Receiver<E>;
  /** Attempts in flight. */
  active: number;
}

type LogTopic = 'offline' | 'queue-full' | 'rejected' | 'store-full' | 'store-failed';

export class Delivery<E extends QueueRecord> {
  readonly #closing = new AbortController();
  readonly #objectQueues: ObjectQueues<E>;
  readonly #running = new Set<Promise<void>>();
  /** Includes failed connections whose last attempts are still in flight. */
  readonly #connections = new Set<Connection<E>>();
  readonly #logged = new Map<LogTopic, { readonly ms: number; readonly message: string }>();
  readonly #done: Promise<void>;
  #wake: (() => void) | undefined;
  #connection: Connection<E> | undefined;
  #retryTimer: NodeJS.Timeout | undefined;
  #retrying = 0;
  #failures = 0;
  #mustPause = false;
  /**
   * True from a connection failure until the target accepts an event. Meanwhile events are sent one at a time (see
   * `PROBE_MS`), so that an event that breaks the connection does not make other events fail with it.
   */
  #isProbing = false;
  /** Set while the latest probe holds back other events. */
  #probeTimer: NodeJS.Timeout | undefined;
  #attempts = 0;
  /** The value of `#attempts` for the latest attempt that succeeded. */
  #acceptedAt = 0;
  #fault: string | undefined = 'not connected yet';
  #cannotConnect = true;
  #mustLogOnline = true;
  #sent = 0;
  #refused = 0;
  #rejected = 0;

  constructor(
    /** The target's name, such as `primary:webhook`. */
    readonly name: string,
    private readonly queue: EventQueue<E>,
    readonly deadLetters: DeadLetterStore,
    private readonly open: () => Promise<Receiver<E>>,
    private readonly tools: Tools,
  ) {
    this.#objectQueues = new ObjectQueues(queue, (queued) => this.#discard(queued));
    this.#done = this.#run();
  }

  get state(): DeliveryState {
    return {
      fault: this.#fault,
      waiting: this.queue.length,
      sending: [...this.#connections].reduce((sum, { active }) => sum + active, 0),
      deadLetters: this.deadLetters.length,
      sent: this.#sent,
      refused: this.#refused,
      rejected: this.#rejected,
    };
  }

  /**
   * Resolves when the event is in the queue or was dropped. Never rejects, because the operation that caused the event
   * has already succeeded.
   *
   * @param mayDefer delays writing the event to disk, so that no file is written if the target accepts it promptly
   */
  async publish(event: E, mayDefer = false): Promise<void> {
    if (await this.#enqueue(event, mayDefer && this.#fault === undefined)) return;
    const fields = { waiting: this.queue.length, lost: ++this.#refused, reason: this.#fault };
    this.#log('error', 'queue-full', `the queue of target ${this.name} is full; new events are dropped`, fields);
  }

  /** Moves dead letters to the end of the queue, as long as the queue has space. Returns the IDs that were moved. */
  replay(ids: readonly string[]): Promise<string[]> {
    return this.deadLetters.remove(ids, async ({ record }) => {
      const event = record === '' ? undefined : this.queue.parse(record);
      return event !== undefined && this.#enqueue(event);
    });
  }

  /** Undelivered events stay in the queue. Waits only briefly for an unresponsive target. */
  async close(): Promise<void> {
    this.#closing.abort();
    clearTimeout(this.#retryTimer);
    clearTimeout(this.#probeTimer);
    this.#wake?.();
    await withLimit(this.#done, CLOSE_MS_MAX);
    await this.queue.flush();
    await withLimit(Promise.all([...this.#connections].map((open) => this.#disconnect(open))), CLOSE_MS_MAX);
  }

  #enqueue(event: E, isDeferred = false): Promise<boolean> {
    const added = this.queue.add(event, this.tools.clock.now(), isDeferred);
    this.#wake?.();
    return added;
  }

  async #run(): Promise<void> {
    const { signal } = this.#closing;
    while (!signal.aborted) {
      const mayRetry = this.#retrying < RETRY_CONCURRENCY;
      const awaitsProbe = this.#isProbing && this.#probeTimer !== undefined && (this.#connection?.active ?? 0) > 0;
      const isBusy = this.#running.size >= CONCURRENCY || awaitsProbe;
      const canSend = !isBusy && this.#objectQueues.hasNext(mayRetry);
      if (this.#mustPause) {
        await pause(this.#backOff(), signal);
        this.#mustPause = false;
      } else if (this.#connection === undefined && (canSend || this.#cannotConnect)) await this.#connect();
      else if (this.#connection !== undefined && canSend) await this.#startNext(this.#connection, mayRetry);
      else await new Promise<void>((resolve) => (this.#wake = resolve));
    }
    await Promise.all(this.#running);
  }

  async #connect(): Promise<void> {
    const opening = this.open();
    try {
      this.#connection = { receiver: await limited(opening), active: 0 };
    } catch (error) {
      void opening.then((late) => late.close()).catch(() => undefined);
      this.#cannotConnect = this.#mustPause = true;
      return this.#setOffline(error);
    }
    this.#connections.add(this.#connection);
    if (this.#closing.signal.aborted) return this.#disconnect(this.#connection);
    if (this.#cannotConnect) this.#setOnline();
    this.#cannotConnect = false;
  }

  async #disconnect(connection: Connection<E>): Promise<void> {
    if (this.#connections.delete(connection)) await connection.receiver.close().catch(() => undefined);
  }

  async #startNext(connection: Connection<E>, mayRetry: boolean): Promise<void> {
    const release = (): void => {
      if (--connection.active === 0 && connection !== this.#connection) void this.#disconnect(connection);
    };
    connection.active++;
    const objectQueue = await this.#objectQueues.next(mayRetry);
    if (objectQueue === undefined) return release();
    if (this.#isProbing) this.#timeProbe();
    const isRetry = objectQueue.failedAt !== undefined;
    if (isRetry) this.#retrying++;
    const work = this.#attempt(objectQueue, connection).then(() => {
      if (isRetry) this.#retrying--;
      this.#running.delete(work);
      release();
      this.#wake?.();
    });
    this.#running.add(work);
  }

  #timeProbe(): void {
    clearTimeout(this.#probeTimer);
    this.#probeTimer = setTimeout(() => {
      this.#probeTimer = undefined;
      this.#wake?.();
    }, PROBE_MS).unref();
  }

  /** Never rejects. */
  async #attempt(objectQueue: ObjectQueue<E>, connection: Connection<E>): Promise<void> {
    const [queued] = objectQueue.events;
    const event = await this.queue.read(queued);
    if (event === undefined) await this.#discard(queued);
    else if (await this.#send(event, objectQueue, connection)) await this.queue.remove(queued);
    else return this.#park(objectQueue);
    this.#objectQueues.advance(objectQueue);
  }

  /** Returns true if the event was delivered or is in the dead-letter store. */
  async #send(event: E, objectQueue: ObjectQueue<E>, connection: Connection<E>): Promise<boolean> {
    const attempt = ++this.#attempts;
    try {
      await limited(connection.receiver.send(event), connection.receiver.timeoutMs);
    } catch (error) {
      return this.#handleFailure(error, objectQueue, connection) && this.#moveToDeadLetters(event, reasonOf(error));
    }
    this.#sent++;
    this.#acceptedAt = Math.max(this.#acceptedAt, attempt);
    this.#failures = 0;
    if (connection === this.#connection) this.#isProbing = false;
    this.#setOnline();
    return true;
  }

  /** Returns true if the event has been rejected too often. */
  #handleFailure(error: unknown, objectQueue: ObjectQueue<E>, connection: Connection<E>): boolean {
    const rejection = error instanceof RejectedError ? error : undefined;
    if ((rejection?.closesConnection ?? true) && connection === this.#connection) {
      this.#connection = undefined;
      this.#isProbing = true;
      this.#mustPause = rejection?.isAmbiguous ?? true;
    }
    // An ambiguous failure, such as HTTP 500, counts against the event only if the target has accepted another event
    // since this one last failed. Otherwise it counts as an outage.
    const acceptsOthers = objectQueue.failedAt !== undefined && this.#acceptedAt > objectQueue.failedAt;
    if (rejection === undefined || (rejection.isAmbiguous && !acceptsOthers)) {
      this.#setOffline(error);
      return false;
    }
    this.#setOnline();
    return ++objectQueue.rejections >= (rejection.isAmbiguous ? AMBIGUOUS_REJECTIONS_MAX : REJECTIONS_MAX);
  }

  async #moveToDeadLetters({ path, record }: E, reason: string): Promise<boolean> {
    const { name } = this;
    let evicted: number;
    try {
      const letter = { path, record, reason: reason.slice(0, REASON_LENGTH_MAX), rejectedMs: this.tools.clock.now() };
      evicted = await this.deadLetters.add(letter);
    } catch (error) {
      const message = `cannot write to the dead-letter store of target ${name}; rejected events stay in the queue`;
      this.#log('error', 'store-failed', message, { reason: reasonOf(error) });
      return false;
    }
    this.#rejected++;
    this.#refused += evicted;
    const fields = { deadLetters: this.deadLetters.length, reason };
    this.#log('warn', 'rejected', `target ${name} rejects events; see \`mts event dead-letter list\``, fields);
    if (evicted > 0) {
      const message = `the dead-letter store of target ${name} is full; its oldest events are dropped`;
      this.#log('error', 'store-full', message, fields);
    }
    return true;
  }

  #park(objectQueue: ObjectQueue<E>): void {
    this.#objectQueues.park(objectQueue, this.#attempts);
    this.#scheduleRetries();
  }

  /** Schedules the next retry round. An offline target gets a few retries per round, however many events wait. */
  #scheduleRetries(): void {
    if (this.#retryTimer !== undefined || !this.#objectQueues.hasParked || this.#closing.signal.aborted) return;
    const round = (): void => {
      this.#retryTimer = undefined;
      this.#objectQueues.release(this.#fault === undefined ? Infinity : CONCURRENCY);
      this.#scheduleRetries();
      this.#wake?.();
    };
    this.#retryTimer = setTimeout(round, this.#fault === undefined ? RETRY_MS : this.#backOff()).unref();
  }

  #backOff(): number {
    this.#failures += 1;
    return backoffMs(this.#failures, BACKOFF);
  }

  #discard(queued: QueuedEvent<E>): Promise<void> {
    this.tools.log.error(`dropped an unreadable event from the queue of target ${this.name}`, { file: queued.name });
    return this.queue.remove(queued);
  }

  /**
   * Marks the target offline, unless the error is an overload of this server or the target, which only delays events.
   */
  #setOffline(error: unknown): void {
    const reason = reasonOf(error);
    if (this.#fault === reason || isOverload(error)) return;
    this.#fault = reason;
    void this.queue.flush();
    const message = `target ${this.name} is offline; events are queued: ${reason}`;
    if (this.#log('warn', 'offline', message, { waiting: this.queue.length })) this.#mustLogOnline = true;
  }

  #setOnline(): void {
    this.#fault = undefined;
    if (!this.#mustLogOnline) return;
    this.#mustLogOnline = false;
    this.tools.log.info(`target online: events reach ${this.name}`, { waiting: this.queue.length });
  }

  /** Suppresses repetitions. Returns true if the message was logged. */
  #log(level: 'warn' | 'error', topic: LogTopic, message: string, fields: Record<string, unknown>): boolean {
    const [ms, last] = [this.tools.clock.monotonicMs(), this.#logged.get(topic)];
    if (this.#closing.signal.aborted || (last?.message === message && ms - last.ms < LOG_INTERVAL_MS)) return false;
    this.#logged.set(topic, { ms, message });
    this.tools.log[level](message, fields);
    return true;
  }
}
