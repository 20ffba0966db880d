/**
 * The server's side of a query: feeds the object to a thread and passes the results on. It evaluates nothing itself.
 */
import { MessageChannel, type MessagePort } from 'node:worker_threads';
import { charges, StorageError, type PooledThread } from '../../shared/base/index.js';
import { outOfMemory, SelectError } from './errors.js';
import type { NodeTurn } from './node-turn.js';
import type { Job, ServerMessage, ThreadMessage } from './protocol.js';
import { QueryQueue, type Member } from './query-queue.js';
import type { SelectRequest, Source } from './request.js';

/**
 * How long a query may yield nothing before it yields a heartbeat, which is a progress report without rows. Clients and
 * proxies close a response that stays silent.
 */
const HEARTBEAT_MS = 2000;

export interface SelectProgress {
  /** Whole rows in UTF-8. Empty in a heartbeat. */
  readonly records: Uint8Array;
  readonly isLast: boolean;
  /** The totals so far: bytes read from the object, and the input after decompression. */
  readonly scannedBytes: number;
  readonly processedBytes: number;
}

export interface SelectOptions {
  /** Cancels the query, also while it waits for a thread. */
  readonly signal: AbortSignal;
  readonly queue?: QueryQueue;
  readonly heartbeatMs?: number;
}

const sharedQueue = new QueryQueue();

/**
 * Used if the node (this server) runs several processes, which share its memory. A query that needs more than this
 * process's share of the memory then waits for `turn`, which only one of the processes holds at a time.
 */
export function shareQueryMemory(turn: NodeTurn): void {
  sharedQueue.turn = turn;
}

/**
 * Runs a query in a thread. Yields results as they come, and a heartbeat when there has been none for a while.
 * @throws SelectError, StorageError aborted, and whatever the source throws
 */
export async function* select(
  request: SelectRequest,
  source: Source,
  { signal, queue = sharedQueue, heartbeatMs = HEARTBEAT_MS }: SelectOptions,
): AsyncGenerator<SelectProgress, void> {
  const query = new RunningQuery(request, source, queue);
  const cancel = (): void => query.end(new StorageError('aborted', 'The client closed the connection'));
  const cancelIfAwaited = async (): Promise<void> => {
    if (await queue.hasWaitersBeside(query))
      query.end(
        new SelectError(
          'RequestTimeout',
          'The query was cancelled because its results were not read while other queries were waiting',
        ),
      );
  };
  let stallTimer: NodeJS.Timeout | undefined;
  try {
    signal.addEventListener('abort', cancel);
    if (signal.aborted) cancel();
    for (let isLast = false; !isLast;) {
      const progress = await query.next(heartbeatMs);
      isLast = progress.isLast;
      stallTimer = setInterval(() => void cancelIfAwaited(), queue.limits.stallMs).unref();
      yield progress;
      clearInterval(stallTimer);
    }
  } finally {
    clearInterval(stallTimer);
    signal.removeEventListener('abort', cancel);
    query.end();
    await query.closed;
  }
}

class RunningQuery implements Member {
  #thread: PooledThread | undefined;
  #port: MessagePort | undefined;
  readonly #grant = new BigInt64Array(new SharedArrayBuffer(8));
  #isEnded = false;
  #failure: { readonly error: unknown } | undefined;
  #result: Extract<ThreadMessage, { kind: 'result' }> | undefined;
  #wake: (() => void) | undefined;
  #chunks: AsyncIterator<Uint8Array> | undefined;
  /** Operations on the source run one after the other. */
  #reading: Promise<void> = Promise.resolve();
  #scannedBytes = 0;
  #processedBytes = 0;

  constructor(
    private readonly request: SelectRequest,
    private readonly source: Source,
    private readonly queue: QueryQueue,
  ) {
    queue.enter(this);
    // Count the SQL text against the server's memory budget for requests. At this point the budget does not include the
    // HTTP request that carried the text, and many queries with long texts can be waiting.
    charges.requests.add(2 * request.expression.length);
  }

  /** After `end`: resolves when the source has been released. */
  get closed(): Promise<void> {
    return this.#reading;
  }

  async next(heartbeatMs: number): Promise<SelectProgress> {
    if (this.#result === undefined && this.#failure === undefined) {
      let timer: NodeJS.Timeout | undefined;
      await new Promise<void>((resolve) => (timer = setTimeout((this.#wake = resolve), heartbeatMs)));
      clearTimeout(timer);
    }
    if (this.#failure !== undefined) throw this.#failure.error;
    const result = this.#result;
    this.#result = undefined;
    if (result !== undefined) this.#send({ kind: 'acknowledge' });
    return {
      records: result?.bytes ?? new Uint8Array(0),
      isLast: result?.isLast ?? false,
      scannedBytes: this.#scannedBytes,
      processedBytes: this.#processedBytes,
    };
  }

  /**
   * Releases the thread and the source. Only the first call has an effect.
   * @param isFinished the thread has reported the end of the query and can be reused
   */
  end(error?: unknown, isFinished = false): void {
    if (this.#isEnded) return;
    this.#isEnded = true;
    if (error !== undefined) this.#failure = { error };
    charges.requests.add(-2 * this.request.expression.length);
    this.#port?.close();
    this.#thread?.worker.off('error', this.#onError).off('exit', this.#onExit);
    void this.queue.leave(this, this.#thread, isFinished);
    this.#enqueue(() => this.#closeRead());
    this.#wake?.();
  }

  fail(error: unknown): void {
    this.end(error);
  }

  granted(bytes: number): void {
    Atomics.store(this.#grant, 0, BigInt(bytes));
    Atomics.notify(this.#grant, 0);
  }

  start(thread: PooledThread): void {
    const { port1, port2 } = new MessageChannel();
    this.#thread = thread;
    thread.worker.on('error', this.#onError).on('exit', this.#onExit);
    this.#port = port1.on('message', (message: ThreadMessage) => this.#receive(message));
    const { residentBytesMax } = charges;
    const job: Job = {
      request: this.request,
      size: this.source.size,
      port: port2,
      grant: this.#grant,
      residentBytesMax,
    };
    thread.worker.postMessage(job, [port2]);
  }

  readonly #onError = (error: Error): void => {
    const isOutOfMemory = 'code' in error && error.code === 'ERR_WORKER_OUT_OF_MEMORY';
    this.end(isOutOfMemory ? outOfMemory() : error);
  };

  readonly #onExit = (): void => this.end(new Error('the Select thread exited unexpectedly'));

  #receive(message: ThreadMessage): void {
    if (this.#isEnded) return;
    switch (message.kind) {
      case 'open':
        return this.#enqueue(async () => {
          await this.#closeRead();
          this.#chunks = this.source.read(message.start, message.length)[Symbol.asyncIterator]();
        });
      case 'pull':
        return this.#enqueue(() => this.#pull());
      case 'grow':
        return this.queue.grow(this, message.bytes);
      case 'refusal':
        return this.end(new SelectError(message.code, message.message), true);
      case 'result':
        this.#processedBytes = message.processedBytes;
        if (message.bytes.length === 0 && !message.isLast) return this.#send({ kind: 'acknowledge' });
        this.#result = message;
        return message.isLast ? this.end(undefined, true) : this.#wake?.();
    }
  }

  async #pull(): Promise<void> {
    if (this.#isEnded) return;
    const step = await this.#chunks?.next();
    // The source reuses its buffers, so the thread gets a copy.
    const bytes = step === undefined || step.done === true ? undefined : new Uint8Array(step.value);
    this.#scannedBytes += bytes?.length ?? 0;
    this.#send({ kind: 'chunk', bytes }, bytes && [bytes.buffer]);
  }

  async #closeRead(): Promise<void> {
    await this.#chunks?.return?.();
    this.#chunks = undefined;
  }

  #enqueue(operation: () => Promise<void>): void {
    this.#reading = this.#reading.then(operation).catch((error: unknown) => this.end(error));
  }

  #send(message: ServerMessage, transfer?: ArrayBuffer[]): void {
    if (!this.#isEnded) this.#port?.postMessage(message, transfer);
  }
}
