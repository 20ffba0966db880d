/** The counters of a run. Operations update them, and a display reads them at its own pace. */

/** Smaller files get no line of their own in the progress display, because they are done too soon. */
const ACTIVE_BYTES_MIN = 1024 * 1024;

export interface ActiveFile {
  readonly name: string;
  readonly sizeBytes: number;
  movedBytes: number;
}

interface Sized {
  readonly sizeBytes?: number | undefined;
}

export class TransferTotals {
  /** Items and bytes planned so far. */
  itemCount = 0;
  sizeBytes = 0;
  movedBytes = 0;
  doneCount = 0;
  /** Also counts failures that are not those of a planned item, such as an unreadable directory. */
  failedCount = 0;
  failedBytes = 0;
  skippedCount = 0;
  /** Of the failed entries, those that differ but may not be overwritten. */
  conflictCount = 0;
  /** The removals that a mirror has planned, and those that are done. */
  extraCount = 0;
  removedCount = 0;
  backedUpCount = 0;
  /** False while `expected` is only a lower bound. */
  isCounted = false;
  /** The large files in flight. */
  readonly active = new Set<ActiveFile>();
  /** What `countAhead` has seen and the plan has not reached. */
  #ahead: { itemCount: number; sizeBytes: number; readonly stop: AbortController } | undefined;

  /** @param isShown the totals are displayed during the run, which justifies a second listing */
  constructor(private readonly isShown = false) {}

  get expected(): { readonly itemCount: number; readonly sizeBytes: number } {
    return {
      itemCount: this.itemCount + Math.max(0, this.#ahead?.itemCount ?? 0),
      sizeBytes: this.sizeBytes + Math.max(0, this.#ahead?.sizeBytes ?? 0),
    };
  }

  plan(sizeBytes = 0): void {
    this.itemCount += 1;
    this.sizeBytes += sizeBytes;
    if (this.#ahead === undefined) return;
    this.#ahead.itemCount -= 1;
    this.#ahead.sizeBytes -= sizeBytes;
  }

  /** Takes a planned item out of the plan. */
  unplan(sizeBytes = 0): void {
    this.itemCount -= 1;
    this.sizeBytes -= sizeBytes;
  }

  /** Records the outcome of a planned item. `movedBytes` of a copy are added as they move. */
  settle(outcome: 'done' | 'skipped' | 'failed', sizeBytes = 0): void {
    if (outcome === 'done') this.doneCount += 1;
    else if (outcome === 'skipped') {
      this.skippedCount += 1;
      this.unplan(sizeBytes);
    } else {
      this.failedCount += 1;
      this.failedBytes += sizeBytes;
    }
  }

  /** Undefined unless the file gets a line in the display. The caller deletes it from `active`. */
  activate(name: string, sizeBytes = 0): ActiveFile | undefined {
    if (!this.isShown || sizeBytes < ACTIVE_BYTES_MIN) return undefined;
    const file = { name, sizeBytes, movedBytes: 0 };
    this.active.add(file);
    return file;
  }

  /**
   * Shows the progress of work that reads a file `passCount` times, and may read it again. The bytes count only while
   * it runs, so the caller adds them once it knows the outcome.
   */
  async whileReading<T>(
    { name, sizeBytes }: Omit<ActiveFile, 'movedBytes'>,
    passCount: number,
    work: (onBytes: (count: number) => void) => Promise<T>,
  ): Promise<T> {
    const file = this.activate(name, sizeBytes);
    if (file === undefined) return work(() => {});
    try {
      return await work((count) => {
        if (!this.active.has(file)) return;
        const added = Math.min(Math.ceil(count / passCount), sizeBytes - file.movedBytes);
        file.movedBytes += added;
        this.movedBytes += added;
      });
    } finally {
      this.active.delete(file);
      this.movedBytes -= file.movedBytes;
    }
  }

  /**
   * Counts the items that are not planned yet in the background, because a whole plan may not fit into memory. Only the
   * first call has an effect. If the count fails, the total stays a lower bound, and the run reports the error itself.
   */
  countAhead(rest: (signal: AbortSignal) => AsyncIterable<Sized>): void {
    if (!this.isShown || this.#ahead !== undefined) return;
    const ahead = (this.#ahead = { itemCount: 0, sizeBytes: 0, stop: new AbortController() });
    const count = async (): Promise<void> => {
      for await (const { sizeBytes = 0 } of rest(ahead.stop.signal)) {
        if (ahead.stop.signal.aborted) return;
        ahead.itemCount += 1;
        ahead.sizeBytes += sizeBytes;
      }
      this.isCounted = true;
    };
    count().catch(() => undefined);
  }

  /** No more items will be planned. */
  endPlan(): void {
    this.#ahead?.stop.abort();
    this.#ahead = undefined;
    this.isCounted = true;
  }
}
