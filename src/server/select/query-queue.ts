/**
 * Limits the number of running and waiting S3 Select queries, and accounts for their memory. Each running query has a
 * thread to itself. Queries and other kinds of request draw on one memory budget per process, `charges.buffers`.
 *
 * Queries ask for more memory while they hold some, so they could wait for each other forever. To prevent that, the
 * queries together normally stay within a share of the budget (SHARED_PART), and one query at a time, the *large*
 * query, may go beyond it. However much the large query takes, at most CHARGED_PART of the budget is counted as used by
 * queries, so that other requests can still run.
 *
 * A node (one server) can run several processes. If the queries of this process need more than its part of the node's
 * memory, the large query also waits for the node's "turn", which only one process holds at a time.
 */
import { charges, onRoom, startThread, StorageError, ThreadPool, type PooledThread } from '../../shared/base/index.js';
import { SelectError } from './errors.js';
import { HEAP_MB, RUNNING_MAX, STALL_MS_MAX, THREAD_BYTES, WAITING_MAX } from './limits.js';
import { TurnClaim, type NodeTurn } from './node-turn.js';

const YOUNG_HEAP_MB = 24;
/** Fractions of the memory budget; the comment at the top of the file explains both. */
const CHARGED_PART = 0.9;
const SHARED_PART = 0.45;

export interface QueueLimits {
  readonly running: number;
  readonly waiting: number;
  readonly heapMb: number;
  readonly stallMs: number;
}

/** A query, as the queue sees it. */
export interface Member {
  start(thread: PooledThread): void;
  /** Tells the query that it may use a total of `bytes` of memory. */
  granted(bytes: number): void;
  fail(error: unknown): void;
}

export class QueryQueue {
  readonly #pool: ThreadPool<PooledThread>;
  /** The queries without a thread, in order of arrival. */
  readonly #waiting = new Set<Member>();
  /** `#running` has the bytes granted to each running query, and `#growing` the larger total that a query waits for. */
  readonly #running = new Map<Member, number>();
  readonly #growing = new Map<Member, number>();
  #large: Member | undefined;
  /** The large query's request for the node's turn, if it needs the turn. */
  #claim: TurnClaim | undefined;
  #chargedBytes = 0;
  /**
   * Set while queries wait for memory that other kinds of request hold. Calling it cancels the wait and its timeout.
   */
  #endShortage: (() => void) | undefined;
  readonly limits: QueueLimits;
  /** Undefined if the node has no other process. */
  turn: NodeTurn | undefined;

  constructor(limits: Partial<QueueLimits> = {}) {
    this.limits = { running: RUNNING_MAX, waiting: WAITING_MAX, heapMb: HEAP_MB, stallMs: STALL_MS_MAX, ...limits };
    const options = { name: 'select', oldHeapMb: this.limits.heapMb };
    const start = () => startThread(new URL('./select-thread.js', import.meta.url), YOUNG_HEAP_MB, options);
    this.#pool = new ThreadPool({ name: 'Select', threadCountMax: Infinity, start }, (thread) => thread);
  }

  /**
   * True if another query waits: in this process for a thread or for memory, or in another process for the node's turn
   * while `query` holds it.
   */
  async hasWaitersBeside(query: Member): Promise<boolean> {
    if ([...this.#waiting, ...this.#growing.keys()].some((other) => other !== query)) return true;
    return this.#large === query && this.#claim?.isHeld === true && (await this.turn?.isContended()) === true;
  }

  /**
   * Starts the query as soon as it can have a thread, in the order of arrival. Unless this method throws, the caller
   * must call `leave` when the query ends, even if it never started.
   * @throws SelectError SlowDown
   */
  enter(query: Member): void {
    if (this.#waiting.size >= this.limits.waiting)
      throw new SelectError(
        'SlowDown',
        `${this.#running.size} Select queries are running and ${this.#waiting.size} are waiting; retry later`,
      );
    this.#waiting.add(query);
    this.#admit();
  }

  /** Raises the memory of a running query to `bytes`, as soon as there is room. */
  grow(query: Member, bytes: number): void {
    this.#growing.set(query, bytes);
    this.#admit();
  }

  /**
   * @param isFinished false if the thread may still be computing; it is then stopped, which is how a query is cancelled
   */
  async leave(query: Member, thread: PooledThread | undefined, isFinished: boolean): Promise<void> {
    this.#waiting.delete(query);
    this.#growing.delete(query);
    // Reuse the thread of a finished query, unless that was the large query and it grew beyond its initial memory. The
    // thread could keep that memory, and the memory of an idle thread is not accounted for.
    if (isFinished && (this.#large !== query || this.#running.get(query) === THREAD_BYTES)) {
      thread?.worker.unref();
      thread?.finishJob();
    } else if (thread !== undefined) await thread.terminate();
    if (this.#large === query) {
      this.#claim?.end();
      this.#large = this.#claim = undefined;
    }
    this.#running.delete(query);
    this.#charge(this.#usedBytes);
    this.#admit();
  }

  get #usedBytes(): number {
    return [...this.#running.values()].reduce((sum, bytes) => sum + bytes, 0);
  }

  #admit(): void {
    const outcomes = [...this.#growing].map(([query, bytes]) => {
      const outcome = this.#grant(query, bytes);
      if (outcome === 'granted') this.#growing.delete(query);
      return outcome;
    });
    for (const query of this.#waiting) {
      // Start no query while running ones wait for more memory. The exception is a waiting query that is already the
      // large one, because the running ones may be waiting for it to end.
      if ((this.#growing.size > 0 && query !== this.#large) || this.#running.size >= this.limits.running) break;
      outcomes.push(this.#grant(query, THREAD_BYTES));
      if (outcomes.at(-1) !== 'granted') break;
      this.#waiting.delete(query);
      this.#start(query);
    }
    if (outcomes.includes('short')) this.#endShortage ??= this.#awaitRoom();
    else {
      this.#endShortage?.();
      this.#endShortage = undefined;
    }
  }

  /**
   * Tries to raise a query's memory to `bytes`. Returns `behind-queries` if other queries hold the memory or the turn;
   * that wait has no timeout, because those queries will end. Returns `short` if other kinds of request hold the
   * memory; that wait times out.
   */
  #grant(query: Member, bytes: number): 'granted' | 'behind-queries' | 'short' {
    const { buffers } = charges;
    const totalBytes = this.#usedBytes - (this.#running.get(query) ?? 0) + bytes;
    const isLarge = totalBytes > SHARED_PART * buffers.max;
    if (isLarge && (this.#large ?? query) !== query) return 'behind-queries';
    if (isLarge && totalBytes > charges.ownQueryBytes && this.turn !== undefined) {
      this.#large = query;
      this.#claim ??= new TurnClaim(this.turn, () => this.#admit());
      if (!this.#claim.isHeld) return 'behind-queries';
    }
    const addedBytes = chargeFor(totalBytes) - this.#chargedBytes;
    if (addedBytes > 0 && !buffers.fits(addedBytes)) return 'short';
    if (isLarge) this.#large = query;
    this.#running.set(query, bytes);
    this.#charge(totalBytes);
    query.granted(bytes);
    return 'granted';
  }

  #charge(totalBytes: number): void {
    const before = this.#chargedBytes;
    this.#chargedBytes = chargeFor(totalBytes);
    charges.buffers.add(this.#chargedBytes - before);
  }

  #awaitRoom(): () => void {
    const stopListening = onRoom(() => this.#admit());
    const timer = setTimeout(() => {
      const error = new StorageError(
        'out-of-memory',
        'Other requests hold the memory that the query needs; retry later',
      );
      const refused = [...this.#growing.keys(), ...this.#waiting];
      this.#growing.clear();
      this.#waiting.clear();
      for (const query of refused) query.fail(error);
      this.#admit();
    }, charges.waitMs);
    return () => {
      stopListening();
      clearTimeout(timer);
    };
  }

  #start(query: Member): void {
    let thread: PooledThread;
    try {
      thread = this.#pool.pick();
    } catch (error) {
      // The query leaves the queue when it fails, which must not happen inside `#admit`.
      return queueMicrotask(() => query.fail(error));
    }
    thread.startJob();
    thread.worker.ref();
    query.start(thread);
  }
}

const chargeFor = (bytes: number): number => Math.floor(Math.min(bytes, CHARGED_PART * charges.buffers.max));
