/** Schedules the chunks of several MD5 streams onto the kernel's lanes, keeping each stream's chunks in order. */
import { MD5_LANES_MAX, type Md5Kernel } from './md5-kernel.js';
import type { Md5Stream } from './md5-stream.js';

interface Job {
  readonly stream: Md5Stream;
  readonly chunk: Uint8Array;
  readonly done: () => void;
}

export class Md5Lanes {
  readonly #kernel: Md5Kernel;
  /** First come, first served. */
  #waiting: Job[] = [];
  /** At most one per stream. */
  #active: Job[] = [];

  constructor(kernel: Md5Kernel) {
    this.#kernel = kernel;
  }

  get isIdle(): boolean {
    return this.#active.length === 0 && this.#waiting.length === 0;
  }

  /** The streams that have chunks to hash. */
  get pending(): ReadonlySet<Md5Stream> {
    return new Set([...this.#active, ...this.#waiting].map(({ stream }) => stream));
  }

  /** `work` calls `done` when the chunk, which may be empty, and all before it are in the stream's state. */
  add(stream: Md5Stream, chunk: Uint8Array, done: () => void): void {
    this.#waiting.push({ stream, chunk, done });
  }

  /** Abandons a stream and calls `done` for its pending chunks immediately. */
  drop(stream: Md5Stream): void {
    const dropped = [...this.#active, ...this.#waiting].filter((job) => job.stream === stream);
    this.#active = this.#active.filter((job) => job.stream !== stream);
    this.#waiting = this.#waiting.filter((job) => job.stream !== stream);
    for (const { done } of dropped) done();
  }

  /** Hashes at most `windowCount` windows of each active chunk, each of which takes about 200 microseconds. */
  work(windowCount = 1): void {
    this.#fillLanes();
    const lanes = this.#active.map(({ stream }) => stream).filter(({ bytes }) => bytes.length > 0);
    if (lanes.length > 0) {
      const byteCount = Math.min(windowCount * this.#kernel.windowSize, ...lanes.map(({ bytes }) => bytes.length));
      this.#kernel.hash(lanes, byteCount);
      for (const lane of lanes) lane.advance(byteCount);
    }
    const finished = this.#active.filter(({ stream }) => stream.bytes.length === 0);
    this.#active = this.#active.filter(({ stream }) => stream.bytes.length > 0);
    for (const { done } of finished) done();
  }

  #fillLanes(): void {
    const streams = new Set(this.#active.map(({ stream }) => stream));
    this.#waiting = this.#waiting.filter((job) => {
      if (streams.has(job.stream) || streams.size === MD5_LANES_MAX) return true;
      streams.add(job.stream);
      job.stream.begin(job.chunk);
      this.#active.push(job);
      return false;
    });
  }
}
