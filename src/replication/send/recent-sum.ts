/** The sum of the amounts of a sliding period, in constant memory. */
import type { Amount } from '../status.js';

const SLOTS = 10;

export class RecentSum {
  readonly #slots = Array.from({ length: SLOTS }, () => ({ number: -Infinity, count: 0, bytes: 0 }));

  constructor(private readonly periodMs: number) {}

  add({ count, bytes }: Amount, nowMs: number): void {
    const number = this.#numberAt(nowMs);
    const slot = this.#slots[number % SLOTS];
    if (slot === undefined) return;
    if (slot.number !== number) Object.assign(slot, { number, count: 0, bytes: 0 });
    slot.count += count;
    slot.bytes += bytes;
  }

  sum(nowMs: number): Amount {
    const recent = this.#slots.filter(({ number }) => number > this.#numberAt(nowMs) - SLOTS);
    return {
      count: recent.reduce((sum, { count }) => sum + count, 0),
      bytes: recent.reduce((sum, { bytes }) => sum + bytes, 0),
    };
  }

  #numberAt(nowMs: number): number {
    return Math.floor((nowMs * SLOTS) / this.periodMs);
  }
}
