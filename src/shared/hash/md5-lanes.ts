/**
 * Schedules the chunks of several MD5 streams onto the kernel's lanes, keeping each stream's chunks in order.
 *
 * The kernel is WebAssembly code that hashes up to eight streams at once, one in each SIMD lane. A window is the most
 * bytes of a stream that the kernel takes in one step.
 */
import { MD5_LANES_MAX, type Md5Kernel } from './md5-kernel.js';
import type { Md5Stream } from './md5-stream.js';

interface Job {
  readonly chunk: Uint8Array;
  readonly done: () => void;
}

export class Md5Lanes {
  readonly #kernel: Md5Kernel;
  /**
   * The pending chunks of each stream; the first of them has been passed to `stream.begin`. The first eight streams of
   * the map get the lanes. A stream moves to the end after each chunk, so that the streams take turns.
   */
  readonly #jobs = new Map<Md5Stream, Job[]>();

  constructor(kernel: Md5Kernel) {
    this.#kernel = kernel;
  }

  get isIdle(): boolean {
    return this.#jobs.size === 0;
  }

  /** Its keys are the streams that have chunks to hash. */
  get pending(): ReadonlyMap<Md5Stream, unknown> {
    return this.#jobs;
  }

  /** `work` calls `done` when the chunk, which may be empty, and all before it are in the stream's state. */
  add(stream: Md5Stream, chunk: Uint8Array, done: () => void): void {
    const jobs = this.#jobs.get(stream);
    if (jobs === undefined) this.#enqueue(stream, [{ chunk, done }]);
    else jobs.push({ chunk, done });
  }

  /** Abandons a stream and calls `done` for its pending chunks immediately. */
  drop(stream: Md5Stream): void {
    for (const { done } of this.#dequeue(stream)) done();
  }

  /**
   * Hashes at most `windowCount` windows of the current chunk of each stream that has a lane. One window of all those
   * streams together takes about 200 microseconds.
   */
  work(windowCount = 1): void {
    const active: Md5Stream[] = [];
    const chunkSizes = new Set<number | undefined>();
    for (const [stream, jobs] of this.#jobs) {
      chunkSizes.add(jobs[0]?.chunk.length);
      if (active.push(stream) === MD5_LANES_MAX) break;
    }
    for (let lanes = active, budget = windowCount * this.#kernel.windowSize; lanes.length > 0 && budget > 0;) {
      const byteCount = Math.min(budget, ...lanes.map(({ bytes }) => bytes.length));
      if (byteCount > 0) this.#kernel.hash(lanes, byteCount);
      for (const stream of lanes) stream.advance(byteCount);
      budget -= byteCount;
      // If all chunks have the same size, continue with the unfinished ones, so that the streams begin their next
      // chunks together. Otherwise their chunks would keep ending at different times, and each end would need its own
      // call of `work`. If the sizes differ, stop as soon as one chunk is finished.
      lanes = chunkSizes.size === 1 ? lanes.filter(({ bytes }) => bytes.length > 0) : [];
    }
    for (const stream of active) {
      if (stream.bytes.length > 0) continue;
      // Call back before the next chunk begins, because the callback may read the stream's state.
      this.#jobs.get(stream)?.shift()?.done();
      this.#enqueue(stream, this.#dequeue(stream));
    }
  }

  #enqueue(stream: Md5Stream, jobs: Job[]): void {
    if (jobs[0] === undefined) return;
    stream.begin(jobs[0].chunk);
    this.#jobs.set(stream, jobs);
  }

  #dequeue(stream: Md5Stream): Job[] {
    const jobs = this.#jobs.get(stream) ?? [];
    this.#jobs.delete(stream);
    return jobs;
  }
}
