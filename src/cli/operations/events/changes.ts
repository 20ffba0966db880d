/**
 * Collects the names that change events have reported, until a watching command (such as `mirror --watch`) takes them
 * to compare each with its target. A gap means that events were missed, so that everything must be compared.
 */

/** A file is compared once it has been idle this long, because editors and copies write in many steps. */
const SETTLE_MS = 300;
/** A file that is never idle, such as a log, is compared after this time. */
const DELAY_MS_MAX = 5_000;
/** If more names than this are waiting, a gap is recorded instead of the new name. This bounds memory use. */
const NAMES_MAX = 10_000;

export class Changes {
  readonly #pending = new Map<string, { readonly firstMs: number; readonly lastMs: number }>();
  #takenBusy = new Set<string>();
  #hasGap = false;

  /** @param onFirst called when a name arrives while none is waiting, and on every `addGap` */
  constructor(private readonly onFirst: () => void) {}

  add(name: string, nowMs: number): void {
    if (this.#pending.size >= NAMES_MAX && !this.#pending.has(name)) return this.addGap();
    const isFirst = this.#pending.size === 0;
    this.#pending.set(name, { firstMs: this.#pending.get(name)?.firstMs ?? nowMs, lastMs: nowMs });
    if (isFirst) this.onFirst();
  }

  /** Records that unknown names may have changed. */
  addGap(): void {
    this.#hasGap = true;
    this.onFirst();
  }

  takeGap(): boolean {
    const hadGap = this.#hasGap;
    this.#hasGap = false;
    return hadGap;
  }

  /** Removes and returns the names that are due. */
  take(nowMs: number): string[] {
    const names: string[] = [];
    this.#takenBusy = new Set();
    for (const [name, { firstMs, lastMs }] of this.#pending) {
      const isIdle = nowMs - lastMs >= SETTLE_MS;
      if (!isIdle && nowMs - firstMs < DELAY_MS_MAX) continue;
      if (!isIdle) this.#takenBusy.add(name);
      this.#pending.delete(name);
      names.push(name);
    }
    return names;
  }

  /** The time until `take` should be called again. */
  get waitMs(): number {
    return this.#hasGap ? 0 : this.#pending.size > 0 ? SETTLE_MS : Infinity;
  }

  /** True if the file may still be being written. */
  isBusy(name: string): boolean {
    return this.#pending.has(name) || this.#takenBusy.has(name);
  }
}
