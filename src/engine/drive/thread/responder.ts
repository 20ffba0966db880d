/** Handles batches of calls and batches their responses, in order except for calls that wait for a sync. */
import {
  errorStack,
  freeMemory,
  LARGE_BUFFER_BYTES,
  StorageError,
  type DriveErrorCode,
} from '../../../shared/base/index.js';
import { driveFailure } from '../failures.js';
import type { OutgoingBatch } from '../mailbox.js';
import {
  BatchBuffer,
  type DriveResponse,
  type ResponseBatch,
  type Failure,
  type Request,
  type RequestBatch,
  type ThreadData,
} from '../messages.js';
import type { AlignedMemory } from './parts/aligned-memory.js';
import { ThreadCalls, WalkResponse } from './thread-calls.js';

/** One drive's end of the channel to the event loop. */
export class Responder {
  readonly #batchBuffer = new BatchBuffer();
  readonly #root: string;
  readonly #calls: ThreadCalls;
  #responses: DriveResponse[] = [];
  #transfers: ArrayBuffer[] = [];

  /** @param schedule schedules sending the responses, at the latest at the end of the turn */
  constructor(
    private readonly schedule: (write: () => OutgoingBatch<ResponseBatch>) => void,
    { root, arena, isReadOnly, writesParts, poolShare, filesMax }: ThreadData,
    memory: AlignedMemory,
  ) {
    this.#root = root;
    this.#calls = new ThreadCalls(root, arena, isReadOnly, writesParts, memory, poolShare, filesMax);
    // Reports that the thread is ready: call deadlines start now.
    this.#announce();
  }

  receive({ requests, buffers }: RequestBatch): void {
    const running = requests.map((request) => this.#handle(request, buffers));
    // Large buffers are freed explicitly. They live until a sync ends, so only a full garbage collection would free
    // them, and V8 starts one only after 64 MB have accumulated in a thread.
    const large = buffers.filter(({ byteLength }) => byteLength >= LARGE_BUFFER_BYTES);
    if (large.length > 0)
      void Promise.all(running.filter((call) => call !== undefined)).then(() => {
        for (const buffer of large) freeMemory(new Uint8Array(buffer));
      });
  }

  /** Returns a promise if the call has not ended. */
  #handle(request: Request, buffers: readonly ArrayBuffer[]): Promise<void> | undefined {
    const id = request[0];
    try {
      const result = this.#calls.execute(request, buffers);
      if (result instanceof Promise)
        return result.then(
          (value) => this.#succeed(id, value),
          (error: unknown) => this.#fail(id, error),
        );
      this.#succeed(id, result);
    } catch (error) {
      this.#fail(id, error);
    }
    return undefined;
  }

  #succeed(id: number, value: unknown): void {
    if (id === 0) return;
    this.#announce();
    if (value instanceof WalkResponse) {
      this.#transfers.push(value.batch.metas.buffer, value.batch.sizes.buffer);
      this.#responses.push([id, 'value', value.batch]);
    } else if (value instanceof Uint8Array) this.#responses.push([id, 'bytes', this.#batchBuffer.add(value)]);
    else this.#responses.push([id, 'value', value]);
  }

  #fail(id: number, error: unknown): void {
    if (id === 0) return;
    this.#announce();
    this.#responses.push([id, 'failure', describe(driveFailure(error, 'handle a call', this.#root))]);
  }

  #announce(): void {
    if (this.#responses.length === 0) this.schedule(() => this.#write());
  }

  #write(): OutgoingBatch<ResponseBatch> {
    const buffers = this.#batchBuffer.seal();
    const outgoing = {
      batch: { answers: this.#responses, buffers, state: this.#calls.state },
      transfers: [...buffers, ...this.#transfers],
    };
    this.#responses = [];
    this.#transfers = [];
    return outgoing;
  }
}

function describe(error: unknown): Failure {
  if (error instanceof StorageError) return { code: error.code as DriveErrorCode, message: error.message };
  return { code: undefined, message: errorStack(error) };
}
