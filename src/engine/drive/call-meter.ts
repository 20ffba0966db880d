/**
 * Call counts, durations and errors of a drive. Counting a call costs only a few additions, because the code that sends
 * calls to the drive's worker thread measures their duration anyway.
 */
import type { DriveErrorCode } from '../../shared/base/index.js';

/** The `recent` figures cover the current window of this length and the previous one. */
const WINDOW_MS = 30_000;

export interface CallCounts {
  readonly count: number;
  readonly totalMs: number;
}

export interface DriveCalls {
  /** By MinIO's names of storage calls, since the drive was opened. */
  readonly total: Readonly<Record<string, CallCounts>>;
  /** The same for about the last minute. */
  readonly recent: Readonly<Record<string, CallCounts>>;
  /** Calls in flight. */
  readonly waiting: number;
  readonly availabilityErrors: number;
  readonly timeoutErrors: number;
  readonly ioErrors: number;
  /** True if the last write failed because the file system is read-only. */
  readonly isReadOnly: boolean;
  /** True if the last write failed for lack of space. */
  readonly isFull: boolean;
}

interface Counters {
  count: number;
  totalMs: number;
}

type Window = Map<string, Counters>;

export class CallMeter {
  readonly #total: Window = new Map();
  #recent: Window = new Map();
  #previous: Window = new Map();
  #windowStartMs = 0;
  #availabilityErrors = 0;
  #timeoutErrors = 0;
  #ioErrors = 0;
  #isReadOnly = false;
  #isFull = false;

  /** Why the last write failed, if the drive refused it. */
  get writeRejection(): 'read-only' | 'full' | undefined {
    return this.#isReadOnly ? 'read-only' : this.#isFull ? 'full' : undefined;
  }

  /** @param nowMs by the monotonic clock */
  recordCall(name: string, elapsedMs: number, nowMs: number): void {
    this.#rotate(nowMs);
    add(this.#total, name, elapsedMs);
    add(this.#recent, name, elapsedMs);
    if (WRITE_CALLS.has(name)) this.#isReadOnly = this.#isFull = false;
  }

  recordFailure(code: DriveErrorCode | undefined): void {
    switch (code) {
      case 'drive-not-found':
      case 'drive-foreign':
      case 'drive-unformatted':
        this.#availabilityErrors++;
        return;
      case 'drive-timeout':
        this.#timeoutErrors++;
        return;
      case 'drive-faulty':
        this.#ioErrors++;
        return;
      case 'drive-read-only':
        this.#isReadOnly = true;
        return;
      case 'drive-full':
        this.#isFull = true;
        return;
      // Not drive failures: the requested item is missing or not as expected.
      default:
        return;
    }
  }

  report(waiting: number, nowMs: number): DriveCalls {
    this.#rotate(nowMs);
    const recent: Window = new Map();
    for (const window of [this.#previous, this.#recent]) {
      for (const [name, { count, totalMs }] of window) {
        const sum = recent.get(name) ?? { count: 0, totalMs: 0 };
        recent.set(name, { count: sum.count + count, totalMs: sum.totalMs + totalMs });
      }
    }
    return {
      total: Object.fromEntries(this.#total),
      recent: Object.fromEntries(recent),
      waiting,
      availabilityErrors: this.#availabilityErrors,
      timeoutErrors: this.#timeoutErrors,
      ioErrors: this.#ioErrors,
      isReadOnly: this.#isReadOnly,
      isFull: this.#isFull,
    };
  }

  #rotate(nowMs: number): void {
    if (nowMs - this.#windowStartMs < WINDOW_MS) return;
    // If the current window began two window lengths ago or earlier, its counts are too old to keep.
    this.#previous = nowMs - this.#windowStartMs < 2 * WINDOW_MS ? this.#recent : new Map<string, Counters>();
    this.#recent = new Map();
    this.#windowStartMs = nowMs;
  }
}

/** Write calls: a successful one shows that the drive accepts writes again. */
const WRITE_CALLS: ReadonlySet<string> = new Set(['WriteAll', 'WriteMetadata', 'RenameData', 'CreateFile', 'MakeVol']);

function add(window: Window, name: string, elapsedMs: number): void {
  const tally = window.get(name);
  if (tally === undefined) window.set(name, { count: 1, totalMs: elapsedMs });
  else {
    tally.count++;
    tally.totalMs += elapsedMs;
  }
}
