/** What this node's scanner has done since it started, and in the last minute. */
import type { Clock } from '../../../shared/base/index.js';
import type { ScanOperation, ScanOperationCounts } from './types.js';

const SLOT_MS = 5000;
const SLOTS = 12;

interface Slot {
  readonly index: number;
  count: number;
  ms: number;
}

export class ScanStatistics {
  readonly #totals: Record<ScanOperation, number> = { keys: 0, versions: 0, checks: 0 };
  readonly #slots: Record<ScanOperation, Slot[]> = { keys: [], versions: [], checks: [] };

  constructor(private readonly clock: Clock) {}

  /** @param sinceMs when the work began, by the monotonic clock */
  add(operation: ScanOperation, count: number, sinceMs: number): void {
    const nowMs = this.clock.monotonicMs();
    const index = Math.floor(nowMs / SLOT_MS);
    const slots = this.#slots[operation];
    let slot = slots.at(-1);
    if (slot?.index !== index) slots.push((slot = { index, count: 0, ms: 0 }));
    if (slots.length > SLOTS) slots.shift();
    slot.count += count;
    slot.ms += nowMs - sinceMs;
    this.#totals[operation] += count;
  }

  report(): Record<ScanOperation, ScanOperationCounts> {
    const oldest = Math.floor(this.clock.monotonicMs() / SLOT_MS) - SLOTS + 1;
    const of = (operation: ScanOperation): ScanOperationCounts => {
      const slots = this.#slots[operation].filter(({ index }) => index >= oldest);
      return {
        total: this.#totals[operation],
        recent: slots.reduce((sum, { count }) => sum + count, 0),
        recentMs: slots.reduce((sum, { ms }) => sum + ms, 0),
      };
    };
    return { keys: of('keys'), versions: of('versions'), checks: of('checks') };
  }
}
