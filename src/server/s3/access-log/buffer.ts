/**
 * Buffers log lines in memory until a short idle period, one minute or a size limit is reached. Buffered lines are lost
 * if the process is killed, which AWS's best-effort delivery allows.
 */
import { getOrInsert, type Clock } from '../../../shared/base/index.js';

/** A batch is written this long after its last line, so that a single request is logged promptly. */
const QUIET_MS = 3000;
/** The maximum age of a batch: a busy bucket gets one log object per minute. */
const OPEN_MS_MAX = 60_000;
const BYTES_MAX = 4 * 1024 * 1024;
/** Limit on all bytes buffered or being written. If the drives fall this far behind, further lines are dropped. */
const HELD_BYTES_MAX = 64 * 1024 * 1024;

/** Lines that go into the same object. */
export interface AccessLogBatch<P> {
  readonly destination: P;
  /** Keyed by source bucket. */
  readonly lines: ReadonlyMap<string, readonly string[]>;
}

interface OpenBatch<P> extends AccessLogBatch<P> {
  readonly lines: Map<string, string[]>;
  readonly firstMs: number;
  lastMs: number;
  bytes: number;
}

interface AccessLogBufferOptions<P> {
  /** Never rejects. */
  readonly write: (batch: AccessLogBatch<P>) => Promise<void>;
  readonly clock: Pick<Clock, 'monotonicMs'>;
  readonly onLost: () => void;
}

export class AccessLogBuffer<P> {
  /** Keyed by destination name. */
  readonly #open = new Map<string, OpenBatch<P>>();
  readonly #writing = new Set<Promise<void>>();
  #heldBytes = 0;

  constructor(private readonly options: AccessLogBufferOptions<P>) {}

  /** @param name a key for `destination`; lines with the same name go into the same batch */
  add(name: string, destination: P, source: string, line: string): void {
    if (this.#heldBytes + line.length > HELD_BYTES_MAX) return this.options.onLost();
    const nowMs = this.options.clock.monotonicMs();
    let batch = this.#open.get(name);
    if (batch === undefined) {
      batch = { destination, lines: new Map(), firstMs: nowMs, lastMs: nowMs, bytes: 0 };
      this.#open.set(name, batch);
      this.#watch(name, batch);
    }
    getOrInsert(batch.lines, source, () => []).push(line);
    batch.lastMs = nowMs;
    batch.bytes += line.length;
    this.#heldBytes += line.length;
    if (batch.bytes >= BYTES_MAX) this.#close(name, batch);
  }

  /** Resolves when all lines are written. */
  async close(): Promise<void> {
    for (const [name, batch] of this.#open) this.#close(name, batch);
    await Promise.all(this.#writing);
  }

  #watch(name: string, batch: OpenBatch<P>): void {
    if (this.#open.get(name) !== batch) return;
    const dueMs = Math.min(batch.lastMs + QUIET_MS, batch.firstMs + OPEN_MS_MAX);
    const leftMs = dueMs - this.options.clock.monotonicMs();
    if (leftMs <= 0) this.#close(name, batch);
    else setTimeout(() => this.#watch(name, batch), leftMs).unref();
  }

  #close(name: string, batch: OpenBatch<P>): void {
    this.#open.delete(name);
    const writing = this.options.write(batch).finally(() => {
      this.#heldBytes -= batch.bytes;
      this.#writing.delete(writing);
    });
    this.#writing.add(writing);
  }
}
