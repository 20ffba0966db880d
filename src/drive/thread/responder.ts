/** Handles batches of calls and batches their responses, in order except for calls that wait for a sync. */
import { errorStack, StorageError, type DriveErrorCode } from '../../base/index.js';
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
import { ThreadCalls, WalkResponse } from './thread-calls.js';

/** One drive's end of the channel to the event loop. */
export class Responder {
  readonly #batchBuffer = new BatchBuffer();
  readonly #root: string;
  readonly #calls: ThreadCalls;
  #answers: DriveResponse[] = [];
  #transfers: ArrayBuffer[] = [];

  /** @param plan schedules sending the responses, at the latest at the end of the turn */
  constructor(
    private readonly plan: (write: () => OutgoingBatch<ResponseBatch>) => void,
    { root, arena, isReadOnly, writesParts }: ThreadData,
  ) {
    this.#root = root;
    this.#calls = new ThreadCalls(root, arena, isReadOnly, writesParts);
    // Reports that the thread is ready: call deadlines start now.
    this.#announce();
  }

  take(batch: RequestBatch): void {
    for (const request of batch.requests) this.#handle(request, batch.buffers);
  }

  #handle(request: Request, buffers: readonly ArrayBuffer[]): void {
    const id = request[0];
    try {
      const result = this.#calls.answer(request, buffers);
      if (result instanceof Promise)
        result.then(
          (value) => this.#succeed(id, value),
          (error: unknown) => this.#fail(id, error),
        );
      else this.#succeed(id, result);
    } catch (error) {
      this.#fail(id, error);
    }
  }

  #succeed(id: number, value: unknown): void {
    if (id === 0) return;
    this.#announce();
    if (value instanceof WalkResponse) {
      this.#transfers.push(value.batch.metas.buffer, value.batch.sizes.buffer);
      this.#answers.push([id, 'value', value.batch]);
    } else if (value instanceof Uint8Array) this.#answers.push([id, 'bytes', this.#batchBuffer.add(value)]);
    else this.#answers.push([id, 'value', value]);
  }

  #fail(id: number, error: unknown): void {
    if (id === 0) return;
    this.#announce();
    this.#answers.push([id, 'failure', describe(driveFailure(error, 'handle a call', this.#root))]);
  }

  #announce(): void {
    if (this.#answers.length === 0) this.plan(() => this.#write());
  }

  #write(): OutgoingBatch<ResponseBatch> {
    const buffers = this.#batchBuffer.seal();
    const outgoing = {
      batch: { answers: this.#answers, buffers, state: this.#calls.state },
      transfers: [...buffers, ...this.#transfers],
    };
    this.#answers = [];
    this.#transfers = [];
    return outgoing;
  }
}

function describe(error: unknown): Failure {
  if (error instanceof StorageError) return { code: error.code as DriveErrorCode, message: error.message };
  return { code: undefined, message: errorStack(error) };
}
