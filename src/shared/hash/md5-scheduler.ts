/**
 * Decides when the MD5 lanes of a thread work. Hashing eight streams costs little more than hashing one, so a stream that
 * may wait does so until the others have a chunk too, its time is up, or its owner needs the memory back.
 */
import { MD5_LANES_MAX, Md5Kernel } from './md5-kernel.js';
import { Md5Lanes } from './md5-lanes.js';
import { Md5Stream } from './md5-stream.js';

/** A slice of work: 1 MiB of each stream, which takes about 3 ms. */
const SLICE_WINDOWS = 16;

/** The MD5 of one body. Callbacks come in the order of the calls. */
export interface ScheduledMd5 {
  /** The memory of the chunk is needed until `done` is called. */
  update(chunk: Uint8Array, done: () => void): void;
  /** The first `chunkCount` chunks of the body wait no longer. */
  hurry(chunkCount: number): void;
  finish(done: (value: Uint8Array) => void): void;
  /** Abandons an unfinished digest, and calls back for its pending chunks at once. */
  close(): void;
}

export class Md5Scheduler {
  readonly #lanes: Md5Lanes;
  /** The streams that are worth waiting for because they have kept up, and how long each may wait itself. */
  readonly #expected = new Map<Md5Stream, number>();
  readonly #hurried = new Set<Md5Stream>();
  #waiting: NodeJS.Timeout | undefined;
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

  open(waitMs: number): ScheduledMd5 {
    const stream = new Md5Stream(this.kernel);
    let isFinished = false;
    let [doneCount, neededCount] = [0, 0];
    if (waitMs > 0) this.#expected.set(stream, waitMs);
    return {
      update: (chunk, done) => {
        if (waitMs > 0) this.#expected.set(stream, waitMs);
        // While lanes keep filling, the time goes to receiving their chunks.
        if (!this.#lanes.pending.has(stream)) this.#waiting?.refresh();
        this.#lanes.add(stream, chunk, () => {
          if (++doneCount === neededCount) this.#hurried.delete(stream);
          done();
        });
        this.#schedule();
      },
      hurry: (chunkCount) => {
        neededCount = Math.max(neededCount, chunkCount);
        if (doneCount < neededCount) this.#hurried.add(stream);
        this.#schedule();
      },
      finish: (done) => {
        isFinished = true;
        this.#expected.delete(stream);
        if (this.#lanes.pending.has(stream)) this.#lanes.add(stream, new Uint8Array(0), () => done(stream.finish()));
        else done(stream.finish());
        this.#schedule();
      },
      close: () => {
        if (isFinished) return;
        this.#expected.delete(stream);
        this.#lanes.drop(stream);
        this.#schedule();
      },
    };
  }

  #schedule(): void {
    if (this.#isWorking || this.#lanes.isIdle) return;
    if (this.#waiting !== undefined && this.#shouldWait()) return;
    this.#isWorking = true;
    setImmediate(() => this.#work());
  }

  /** Yields between slices of work, so that new chunks join those in progress. */
  #work(): void {
    this.#isWorking = false;
    if (this.#lanes.isIdle) return;
    if (this.#shouldWait()) {
      const waits = [...this.#lanes.pending.keys()].map((stream) => this.#expected.get(stream) ?? 0);
      this.#waiting ??= setTimeout(() => this.#stopWaiting(), Math.min(...waits));
      return;
    }
    clearTimeout(this.#waiting);
    this.#waiting = undefined;
    this.#lanes.work(SLICE_WINDOWS);
    this.afterWork();
    this.#schedule();
  }

  #shouldWait(): boolean {
    const expected = this.#expected;
    if (expected.size === 0 || this.#hurried.size > 0) return false;
    const { pending } = this.#lanes;
    return (
      pending.size < Math.min(expected.size, MD5_LANES_MAX) && [...pending.keys()].every((md5) => expected.has(md5))
    );
  }

  #stopWaiting(): void {
    this.#waiting = undefined;
    const { pending } = this.#lanes;
    for (const stream of this.#expected.keys()) if (!pending.has(stream)) this.#expected.delete(stream);
    this.#schedule();
  }
}
