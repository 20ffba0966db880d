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
  /** The removals that a mirror has planned. `removedCount` counts those that are done. */
  extraCount = 0;
  removedCount = 0;
  backedUpCount = 0;
  /** False while `expected` is only a lower bound. */
  isCounted = false;
  /** The large files in flight. */
  readonly active = new Set<ActiveFile>();
  /** The items and bytes that `countAhead` has counted and that `plan` has not been called for yet. */
  #ahead: { itemCount: number; sizeBytes: number; readonly stop: AbortController } | undefined;

  /** @param isShown the totals are displayed during the run. Only then does `countAhead` list the source again. */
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

  /** Records the outcome of a planned item. It leaves `movedBytes` alone, which the caller updates during the copy. */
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

  /** Adds a file to `active`, from which the caller later deletes it. Undefined if it gets no line in the display. */
  activate(name: string, sizeBytes = 0): ActiveFile | undefined {
    if (!this.isShown || sizeBytes < ACTIVE_BYTES_MIN) return undefined;
    const file = { name, sizeBytes, movedBytes: 0 };
    this.active.add(file);
    return file;
  }

  /**
   * Shows the progress of `work`, which reads the bytes of a file `passCount` times. The progress is capped at the
   * file's size, in case `work` reads more. It is subtracted from `movedBytes` again when `work` ends, so the caller
   * adds the bytes once it knows the outcome.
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
   * Counts, in the background, the items that are not planned yet. Planning runs only a limited distance ahead, because
   * a whole plan may not fit into memory. Only the first call has an effect. If the count fails, the total stays a
   * lower bound. The error is ignored, because planning lists the same items and reports its own errors.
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
