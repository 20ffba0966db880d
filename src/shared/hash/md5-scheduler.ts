/**
 * Computes the MD5 of several bodies at once, one in each SIMD lane. It works in slices of a few milliseconds, between
 * which the event loop runs.
 */
import { Md5Kernel } from './md5-kernel.js';
import { Md5Lanes } from './md5-lanes.js';
import { Md5Stream } from './md5-stream.js';

/**
 * The size of a slice of work, in 64 KiB windows (the kernel's input buffers): 1 MiB of each body, about 3 ms in all.
 */
const SLICE_WINDOWS = 16;

/** The MD5 of one body. Callbacks come in the order of the calls. */
export interface ScheduledMd5 {
  /** The memory of the chunk is needed until `done` is called. */
  update(chunk: Uint8Array, done: () => void): void;
  finish(done: (value: Uint8Array) => void): void;
  /** Abandons an unfinished digest, and calls back for its pending chunks at once. */
  close(): void;
}

export class Md5Scheduler {
  readonly #lanes: Md5Lanes;
  #isWorking = false;

  private constructor(
    private readonly kernel: Md5Kernel,
    private readonly afterWork: () => void,
  ) {
    this.#lanes = new Md5Lanes(kernel);
  }

  /** Returns undefined if WebAssembly has no SIMD. `afterWork` follows the callbacks of each slice of work. */
  static create(afterWork: () => void = () => {}): Md5Scheduler | undefined {
    const kernel = Md5Kernel.open();
    return kernel && new Md5Scheduler(kernel, afterWork);
  }

  open(): ScheduledMd5 {
    const stream = new Md5Stream(this.kernel);
    let isFinished = false;
    return {
      update: (chunk, done) => {
        this.#lanes.add(stream, chunk, done);
        this.#schedule();
      },
      finish: (done) => {
        isFinished = true;
        if (this.#lanes.pending.has(stream)) this.#lanes.add(stream, new Uint8Array(0), () => done(stream.finish()));
        else done(stream.finish());
        this.#schedule();
      },
      close: () => {
        if (isFinished) return;
        this.#lanes.drop(stream);
        this.#schedule();
      },
    };
  }

  #schedule(): void {
    if (this.#isWorking || this.#lanes.isIdle) return;
    this.#isWorking = true;
    setImmediate(() => this.#work());
  }

  /** Yields between slices of work, so that new chunks join those in progress. */
  #work(): void {
    this.#isWorking = false;
    if (this.#lanes.isIdle) return;
    this.#lanes.work(SLICE_WINDOWS);
    this.afterWork();
    this.#schedule();
  }
}
