/** How far a peer's clock is from this site's. MinIO dates what it receives by its own clock, and drops what is older. */

export class PeerClock {
  /** The bounds of the peer's time minus this site's. Each response narrows them. */
  #leastMs = -Infinity;
  #mostMs = Infinity;

  /** @param date the `Date` header of a response, which has whole seconds */
  observe(date: string | undefined, sentMs: number, receivedMs: number): void {
    const peerMs = Date.parse(date ?? '');
    if (Number.isNaN(peerMs)) return;
    const [leastMs, mostMs] = [peerMs - receivedMs, peerMs + 1000 - sentMs];
    const hasJumped = leastMs > this.#mostMs || mostMs < this.#leastMs;
    this.#leastMs = hasJumped ? leastMs : Math.max(leastMs, this.#leastMs);
    this.#mostMs = hasJumped ? mostMs : Math.min(mostMs, this.#mostMs);
  }

  /** The latest time that the peer's clock can have shown at a time of this site. */
  toPeer(ms: number): number {
    return this.#shifted(ms, this.#mostMs);
  }

  /** The inverse of `toPeer`: the earliest time here at which the peer's clock can have shown this. */
  earliest(ms: number): number {
    return this.#shifted(ms, -this.#mostMs);
  }

  latest(ms: number): number {
    return this.#shifted(ms, -this.#leastMs);
  }

  /** Times stay as they are unless the clocks are known to differ. 0 stands for no time. */
  #shifted(ms: number, byMs: number): number {
    return ms <= 0 || (this.#leastMs <= 0 && this.#mostMs >= 0) ? ms : Math.max(ms + byMs, 1);
  }
}
