/** How far a peer's clock is from this site's. MinIO dates what it receives by its own clock, and drops what is older. */

/** Two conversions of one time can differ by this much, also between sites, because the `Date` header has whole seconds. */
export const CONVERSION_ERROR_MS = 1000;

/** Unless noted, the times of this site are those of its clock for changes (`change-clock.ts`). */
export class PeerClock {
  /** The bounds of the peer's time minus that of this site's own clock. Each response narrows them. */
  #leastMs = -Infinity;
  #mostMs = Infinity;

  constructor(private readonly changeClock: { readonly leadMs: number } = { leadMs: 0 }) {}

  /** @param date the `Date` header of a response, which has whole seconds. The other times are of this site's own clock. */
  observe(date: string | undefined, sentMs: number, receivedMs: number): void {
    const peerMs = Date.parse(date ?? '');
    if (Number.isNaN(peerMs)) return;
    const [leastMs, mostMs] = [peerMs - receivedMs, peerMs + 1000 - sentMs];
    const hasJumped = leastMs > this.#mostMs || mostMs < this.#leastMs;
    this.#leastMs = hasJumped ? leastMs : Math.max(leastMs, this.#leastMs);
    this.#mostMs = hasJumped ? mostMs : Math.min(mostMs, this.#mostMs);
  }

  /** The time in a peer's message has passed there. That bound is exact, so that no change is dated after its arrival. */
  observeMessage(shownMs: number, receivedMs: number): void {
    const leastMs = shownMs - receivedMs;
    if (this.#differs && leastMs <= this.#mostMs) this.#leastMs = Math.max(leastMs, this.#leastMs);
  }

  /** The latest time that the peer's clock can have shown at a time of this site. */
  toPeer(ms: number): number {
    return shifted(ms, (this.#differs ? this.#mostMs : 0) - this.changeClock.leadMs);
  }

  /** The inverse of `toPeer`: the earliest time here at which the peer's clock can have shown this. */
  earliest(ms: number): number {
    return shifted(ms, this.changeClock.leadMs - (this.#differs ? this.#mostMs : 0));
  }

  latest(ms: number): number {
    return shifted(ms, this.shiftMs);
  }

  /** True if a time of this site is later than one of the peer, and cannot be an earlier conversion of it. */
  isBefore(peerMs: number, ms: number): boolean {
    const isConverted = this.#differs || this.changeClock.leadMs > 0;
    return this.latest(peerMs) + (isConverted ? CONVERSION_ERROR_MS : 0) < ms;
  }

  /** A converted time by this site's own clock, which dates the creation and deletion of buckets. */
  toOwn(ms: number): number {
    return shifted(ms, -this.changeClock.leadMs);
  }

  /** What `latest` adds to a time. */
  get shiftMs(): number {
    return this.changeClock.leadMs - (this.#differs ? this.#leastMs : 0);
  }

  /** A copy that converts as if this site's clock for changes were further ahead. */
  aheadBy(ms: number): PeerClock {
    const copy = new PeerClock({ leadMs: this.changeClock.leadMs + ms });
    [copy.#leastMs, copy.#mostMs] = [this.#leastMs, this.#mostMs];
    return copy;
  }

  /** The two clocks count as equal unless they are known to differ. */
  get #differs(): boolean {
    return this.#leastMs > 0 || this.#mostMs < 0;
  }
}

const COMPRESSION = 10;

/**
 * The time of MinIO's change by this site's clock, which can be behind MinIO's creation time of the bucket. The changes
 * until it has caught up are dated closely after the creation, in their order. They would otherwise all count as undated.
 */
export const afterCreation = (convertedMs: number, shownMs: number, originMs: number): number =>
  shownMs > originMs ? Math.max(convertedMs, originMs + Math.ceil((shownMs - originMs) / COMPRESSION)) : convertedMs;

/** 0 stands for no time. */
const shifted = (ms: number, byMs: number): number => (ms <= 0 ? ms : Math.max(ms + byMs, 1));
