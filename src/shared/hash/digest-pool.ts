/**
 * The worker threads that hash object data. They start when needed, end when idle, and are shared by all bodies (such
 * as the data of one upload). An idle thread does not keep the process alive.
 */
import { availableParallelism } from 'node:os';
import {
  allocateBytes,
  assert,
  RangeSender,
  startThread,
  ThreadPool,
  type PooledThread,
  type RetainedMemory,
  type SharedRange,
} from '../base/index.js';
import type { Digest, DigestName, DigestValues, HashedRange, RangeOwner } from './digest-types.js';

/** A digest thread receives arrays of these. A stream is one body; its requests come in order. */
export type DigestRequest =
  | RetainedMemory
  | {
      readonly kind: 'open';
      readonly stream: number;
      readonly names: readonly DigestName[];
      readonly prefersLanes: boolean;
    }
  | {
      readonly kind: 'update';
      readonly stream: number;
      readonly chunk: Uint8Array | SharedRange;
      readonly ranges: readonly HashedRange[] | undefined;
    }
  | { readonly kind: 'finish'; readonly stream: number }
  | { readonly kind: 'close'; readonly stream: number };

/** The response to one `update` (without values) or `finish` (with them), in the stream's request order. */
export interface DigestResponse {
  readonly stream: number;
  readonly values?: DigestValues;
  /** The hashes of the ranges that end in the chunk of an `update`. */
  readonly hashes?: readonly string[] | undefined;
}

/** One core is left for the event loop. Four threads already hash faster than drives can write. */
const THREAD_COUNT_MAX = Math.min(Math.max(availableParallelism() - 1, 1), 4);

/** V8's young generation can be small, because a digest thread's only garbage is one message per chunk. */
const YOUNG_HEAP_MB = 3;

/**
 * The pool's first thread is kept this long when idle, so that occasional uploads do not each have to start one.
 * Starting a thread takes several times as long as an upload of 1 MiB.
 */
const FIRST_IDLE_MS = 60_000;

const pool = new ThreadPool(
  {
    name: 'digest',
    threadCountMax: THREAD_COUNT_MAX,
    firstIdleMs: FIRST_IDLE_MS,
    start: () => startThread(new URL('./digest-thread.js', import.meta.url), YOUNG_HEAP_MB, { name: 'digest' }),
  },
  (thread) => new DigestThread(thread),
);

export function openThreadedDigest(names: readonly DigestName[], prefersLanes: boolean, owner?: RangeOwner): Digest {
  return new ThreadedDigest(pool.pick(), names, prefersLanes, owner);
}

/** Terminates all digest threads; digests in progress fail. The next threaded digest starts new ones. */
export async function closeDigestThreads(): Promise<void> {
  await pool.terminate();
}

/** One body on its thread. */
interface Stream {
  /** Its pending requests, oldest first. */
  readonly waiters: Waiter[];
  /** True from `finish` or `close` on. */
  isEnded: boolean;
  readonly owner: RangeOwner | undefined;
}

interface Waiter {
  readonly resolve: (values: DigestValues | undefined) => void;
  readonly reject: (error: Error) => void;
}

/**
 * The calling side of one digest thread. Each open stream counts as one job when the pool picks the least busy thread.
 */
class DigestThread {
  readonly #streams = new Map<number, Stream>();
  #nextStream = 1;
  #pendingCount = 0;
  #failure: Error | undefined;
  readonly #ranges = new RangeSender({ postMessage: (memory) => this.#post(memory) });
  #requests: DigestRequest[] = [];
  #transfers: ArrayBuffer[] = [];

  constructor(private readonly thread: PooledThread) {
    thread.worker.on('message', (responses: readonly DigestResponse[]) =>
      responses.forEach((response) => this.#receive(response)),
    );
    thread.onFailure((error) => this.#fail(error));
  }

  open(names: readonly DigestName[], prefersLanes: boolean, owner: RangeOwner | undefined): number {
    this.thread.startJob();
    owner?.delegate();
    const stream = this.#nextStream++;
    this.#streams.set(stream, { waiters: [], isEnded: false, owner });
    this.#post({ kind: 'open', stream, names, prefersLanes });
    return stream;
  }

  async update(stream: number, chunk: Uint8Array): Promise<void> {
    const ranges = this.#streams.get(stream)?.owner?.takeRanges();
    if (chunk.buffer instanceof SharedArrayBuffer) {
      await this.#request({ kind: 'update', stream, chunk: this.#ranges.rangeOf(chunk), ranges });
    } else {
      // Copy, because a Buffer's memory may belong to a pool and cannot be transferred.
      const copy = allocateBytes(chunk.length);
      copy.set(chunk);
      await this.#request({ kind: 'update', stream, chunk: copy, ranges }, [copy.buffer]);
    }
  }

  async finish(stream: number): Promise<DigestValues> {
    const values = await this.#request({ kind: 'finish', stream });
    assert(values, 'the response to a finish request contains the digests');
    return values;
  }

  close(id: number): void {
    const stream = this.#streams.get(id);
    if (!stream || stream.isEnded) return;
    stream.isEnded = true;
    this.#post({ kind: 'close', stream: id });
    if (stream.waiters.length === 0) this.#remove(id);
  }

  #request(
    request: Extract<DigestRequest, { kind: 'update' | 'finish' }>,
    transfer: ArrayBuffer[] = [],
  ): Promise<DigestValues | undefined> {
    return new Promise((resolve, reject) => {
      if (this.#failure) {
        reject(this.#failure);
        return;
      }
      const stream = this.#streams.get(request.stream);
      assert(stream && !stream.isEnded, 'a finished digest receives no more data');
      if (request.kind === 'finish') stream.isEnded = true;
      stream.waiters.push({ resolve, reject });
      if (this.#pendingCount++ === 0) this.thread.worker.ref();
      this.#post(request, transfer);
    });
  }

  /**
   * The requests of one turn of the event loop are sent together, so that the thread can hash the chunks of several
   * bodies at once, in the lanes of a SIMD MD5.
   */
  #post(request: DigestRequest, transfer: readonly ArrayBuffer[] = []): void {
    this.#transfers.push(...transfer);
    if (this.#requests.push(request) > 1) return;
    setImmediate(() => {
      this.thread.worker.postMessage(this.#requests, this.#transfers);
      this.#requests = [];
      this.#transfers = [];
    });
  }

  #receive(response: DigestResponse): void {
    const stream = this.#streams.get(response.stream);
    const waiter = stream?.waiters.shift();
    assert(stream && waiter, 'a digest thread responds only to pending requests');
    if (stream.isEnded && stream.waiters.length === 0) this.#remove(response.stream);
    if (--this.#pendingCount === 0) this.thread.worker.unref();
    response.hashes?.forEach((hex) => stream.owner?.onHash(hex));
    waiter.resolve(response.values);
  }

  #remove(stream: number): void {
    this.#streams.delete(stream);
    this.thread.finishJob();
  }

  #fail(error: Error): void {
    this.#failure ??= error;
    for (const { waiters } of this.#streams.values())
      for (const waiter of waiters.splice(0)) waiter.reject(this.#failure);
  }
}

class ThreadedDigest implements Digest {
  readonly #thread: DigestThread;
  readonly #stream: number;

  constructor(
    thread: DigestThread,
    names: readonly DigestName[],
    prefersLanes: boolean,
    owner: RangeOwner | undefined,
  ) {
    this.#thread = thread;
    this.#stream = thread.open(names, prefersLanes, owner);
  }

  update(chunk: Uint8Array): Promise<void> {
    return this.#thread.update(this.#stream, chunk);
  }

  finish(): Promise<DigestValues> {
    return this.#thread.finish(this.#stream);
  }

  close(): void {
    this.#thread.close(this.#stream);
  }
}
