/**
 * Worker threads that encrypt and decrypt the packages of large objects without blocking the event loop. They start on
 * demand and do not keep the process alive when idle.
 */
import { availableParallelism } from 'node:os';
import type { Worker } from 'node:worker_threads';
import {
  IdleRelease,
  RangeSender,
  startThread,
  StorageError,
  type RetainedMemory,
  type SharedRange,
} from '../base/index.js';
import type { Opened, PackagePosition } from './dare.js';

/** A message to a cipher thread. The thread responds in order to all but memory messages. */
export type CipherRequest = OpenRequest | SealRequest | RetainedMemory;

interface OpenRequest extends PackagePosition {
  readonly kind: 'open';
  /** Decrypted in place; the plaintext starts at offset 0. */
  readonly packages: Uint8Array | SharedRange;
}

interface SealRequest extends PackagePosition {
  readonly kind: 'seal';
  readonly payload: Uint8Array | SharedRange;
  readonly target: Uint8Array | SharedRange;
}

export interface CipherResponse {
  /** Number of bytes decrypted or encrypted. */
  readonly length: number;
  /** Error message for the corrupted package that follows those bytes. */
  readonly damage?: string | undefined;
}

/** One core is left for the event loop; more than four threads outrun any network. */
const THREAD_COUNT_MAX = Math.min(Math.max(availableParallelism() - 1, 1), 4);

/** A thread allocates only one message per request and a few small objects per package. */
const YOUNG_HEAP_MB = 3;

const threads = new Set<CipherThread>();

/** Like openInPlace, on shared memory that the thread owns until this resolves. */
export async function openInThread(packages: Uint8Array, position: PackagePosition): Promise<Opened> {
  const thread = pickThread();
  const { length, damage } = await thread.request({
    kind: 'open',
    packages: thread.ranges.rangeOf(packages),
    ...position,
  });
  return damage === undefined ? { length } : { length, damage: new StorageError('content-corrupt', damage) };
}

/** Like sealInto, with both buffers in shared memory that the thread owns until this resolves. */
export async function sealInThread(target: Uint8Array, payload: Uint8Array, position: PackagePosition): Promise<void> {
  const thread = pickThread();
  await thread.request({
    kind: 'seal',
    payload: thread.ranges.rangeOf(payload),
    target: thread.ranges.rangeOf(target),
    ...position,
  });
}

/** Returns the least busy thread, or starts a new one if all are busy and the limit allows it. */
function pickThread(): CipherThread {
  const [best] = [...threads].sort((a, b) => a.pendingCount - b.pendingCount);
  if (best !== undefined && (best.pendingCount === 0 || threads.size >= THREAD_COUNT_MAX)) return best;
  const started = new CipherThread();
  threads.add(started);
  return started;
}

interface Waiter {
  readonly resolve: (answer: CipherResponse) => void;
  readonly reject: (error: Error) => void;
}

class CipherThread {
  readonly #worker: Worker;
  readonly ranges: RangeSender;
  /** Requests are answered in their order. */
  readonly #waiters: Waiter[] = [];
  readonly #idle = new IdleRelease(
    () => this.#waiters.length > 0,
    () => {
      threads.delete(this);
      void this.#worker.terminate();
    },
  );

  constructor() {
    this.#worker = startThread(new URL('./cipher-thread.js', import.meta.url), YOUNG_HEAP_MB, { name: 'cipher' });
    this.ranges = new RangeSender(this.#worker);
    this.#worker.unref();
    this.#worker.on('message', (answer: CipherResponse) => {
      this.#waiters.shift()?.resolve(answer);
      if (this.#waiters.length === 0) this.#worker.unref();
    });
    this.#worker.on('error', (cause) => this.#fail(new Error('a cipher thread failed', { cause })));
    this.#worker.on('exit', () => this.#fail(new Error('a cipher thread exited')));
  }

  get pendingCount(): number {
    return this.#waiters.length;
  }

  request(request: CipherRequest): Promise<CipherResponse> {
    this.#idle.touch();
    return new Promise((resolve, reject) => {
      if (this.#waiters.push({ resolve, reject }) === 1) this.#worker.ref();
      this.#worker.postMessage(request);
    });
  }

  #fail(error: Error): void {
    threads.delete(this);
    for (const waiter of this.#waiters.splice(0)) waiter.reject(error);
  }
}
