/** Counts and sums the values that were added within a sliding time window, in constant memory. */
const SLOTS = 10;

export class RecentSum {
  readonly #slots = Array.from({ length: SLOTS }, () => ({ number: -Infinity, count: 0, total: 0 }));

  constructor(private readonly periodMs: number) {}

  add(value: number, nowMs: number): void {
    const number = this.#numberAt(nowMs);
    const slot = this.#slots[number % SLOTS];
    if (slot === undefined) return;
    if (slot.number !== number) Object.assign(slot, { number, count: 0, total: 0 });
    slot.count++;
    slot.total += value;
  }

  sum(nowMs: number): { readonly count: number; readonly total: number } {
    const recent = this.#slots.filter(({ number }) => number > this.#numberAt(nowMs) - SLOTS);
    return {
      count: recent.reduce((sum, { count }) => sum + count, 0),
      total: recent.reduce((sum, { total }) => sum + total, 0),
    };
  }

  #numberAt(nowMs: number): number {
    return Math.floor((nowMs * SLOTS) / this.periodMs);
  }
}
