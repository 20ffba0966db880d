/**
 * Lines on their way into objects: they wait in memory until nobody adds any for a moment, a minute is over or there are many. What waits
 * when the process is killed is lost, as it may be by Amazon's rules.
 */
import type { Clock } from '../../base/index.js';

/** So long after the last line an object is written: who asks once finds his line soon. */
const QUIET_MS = 3000;
/** So long after the first line in any case: a busy bucket has an object a minute. */
const OPEN_MS_MAX = 60_000;
const BYTES_MAX = 4 * 1024 * 1024;
/** All that waits or is being written. Where the drives are that slow, further lines are left out. */
const HELD_BYTES_MAX = 64 * 1024 * 1024;

/** Lines that go into the same object. */
export interface AccessLogBatch<P> {
  readonly place: P;
  /** By the bucket that they are about. */
  readonly lines: ReadonlyMap<string, readonly string[]>;
}

interface OpenBook<P> extends AccessLogBatch<P> {
  readonly lines: Map<string, string[]>;
  readonly firstMs: number;
  lastMs: number;
  bytes: number;
}

interface LogBooksOptions<P> {
  /** Never rejects. */
  readonly write: (book: AccessLogBatch<P>) => Promise<void>;
  readonly clock: Pick<Clock, 'monotonicMs'>;
  readonly onLost: () => void;
}

export class AccessLogBuffer<P> {
  /** By the name of their place. */
  readonly #open = new Map<string, OpenBook<P>>();
  readonly #writing = new Set<Promise<void>>();
  #heldBytes = 0;

  constructor(private readonly options: LogBooksOptions<P>) {}

  /** @param name the same for the same place */
  add(name: string, place: P, source: string, line: string): void {
    if (this.#heldBytes + line.length > HELD_BYTES_MAX) return this.options.onLost();
    const nowMs = this.options.clock.monotonicMs();
    let book = this.#open.get(name);
    if (book === undefined) {
      book = { place, lines: new Map(), firstMs: nowMs, lastMs: nowMs, bytes: 0 };
      this.#open.set(name, book);
      this.#watch(name, book);
    }
    const lines = book.lines.get(source);
    if (lines === undefined) book.lines.set(source, [line]);
    else lines.push(line);
    book.lastMs = nowMs;
    book.bytes += line.length;
    this.#heldBytes += line.length;
    if (book.bytes >= BYTES_MAX) this.#close(name, book);
  }

  /** Resolves when all lines are written. */
  async close(): Promise<void> {
    for (const [name, book] of this.#open) this.#close(name, book);
    await Promise.all(this.#writing);
  }

  #watch(name: string, book: OpenBook<P>): void {
    if (this.#open.get(name) !== book) return;
    const dueMs = Math.min(book.lastMs + QUIET_MS, book.firstMs + OPEN_MS_MAX);
    const leftMs = dueMs - this.options.clock.monotonicMs();
    if (leftMs <= 0) this.#close(name, book);
    else setTimeout(() => this.#watch(name, book), leftMs).unref();
  }

  #close(name: string, book: OpenBook<P>): void {
    this.#open.delete(name);
    const writing = this.options.write(book).finally(() => {
      this.#heldBytes -= book.bytes;
      this.#writing.delete(writing);
    });
    this.#writing.add(writing);
  }
}
