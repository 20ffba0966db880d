/**
 * The threads that seal and open the packages of large objects, so that the event loop does not stand still meanwhile: started when first needed, never
 * keeping the process alive by themselves.
 */
import { availableParallelism } from 'node:os';
import type { Worker } from 'node:worker_threads';
import { PlaceSender, startThread, StorageError, type RetainedMemory, type SharedPlace } from '../base/index.js';
import type { Opened, PackagePlace } from './dare.js';

/** What a cipher thread is told; it answers all but memory, in order. */
export type CipherRequest = OpenRequest | SealRequest | RetainedMemory;

interface OpenRequest extends PackagePlace {
  readonly kind: 'open';
  /** What they hold takes their place, from its start. */
  readonly packages: Uint8Array | SharedPlace;
}

interface SealRequest extends PackagePlace {
  readonly kind: 'seal';
  readonly payload: Uint8Array | SharedPlace;
  readonly target: Uint8Array | SharedPlace;
}

export interface CipherResponse {
  /** Bytes that were opened or sealed. */
  readonly length: number;
  /** The message of what is wrong with the package behind them. */
  readonly damage?: string | undefined;
}

/** One core is the event loop's; more than four threads outrun any network. */
const THREAD_COUNT_MAX = Math.min(Math.max(availableParallelism() - 1, 1), 4);

/** Its garbage is a message for each request, and small change for each package. */
const YOUNG_HEAP_MB = 3;

const threads = new Set<CipherThread>();

/** As openInPlace, in shared memory, which is the thread's until this resolves. */
export async function openInThread(packages: Uint8Array, place: PackagePlace): Promise<Opened> {
  const thread = pickThread();
  const { length, damage } = await thread.ask({ kind: 'open', packages: thread.places.placeOf(packages), ...place });
  return damage === undefined ? { length } : { length, damage: new StorageError('content-corrupt', damage) };
}

/** As sealInto, with both in shared memory, which is the thread's until this resolves. */
export async function sealInThread(target: Uint8Array, payload: Uint8Array, place: PackagePlace): Promise<void> {
  const thread = pickThread();
  await thread.ask({
    kind: 'seal',
    payload: thread.places.placeOf(payload),
    target: thread.places.placeOf(target),
    ...place,
  });
}

/** The thread with the least to do; a new one as long as all are busy and there may be more. */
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
  readonly places: PlaceSender;
  /** Requests are answered in their order. */
  readonly #waiters: Waiter[] = [];

  constructor() {
    this.#worker = startThread(new URL('./cipher-thread.js', import.meta.url), YOUNG_HEAP_MB, { name: 'cipher' });
    this.places = new PlaceSender(this.#worker);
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

  ask(request: CipherRequest): Promise<CipherResponse> {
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
