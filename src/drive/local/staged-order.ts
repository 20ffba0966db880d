/**
 * The order of changes that different servers stage on one drive. A server that is slow, or that stood still and goes on
 * without knowing that it lost its lock, must not commit what it computed from an older state: of the changes staged for an
 * object only one may still become visible. The next one takes its place by naming it, so that a call which the network held
 * back cannot take the place of what was staged since.
 *
 * Beside it, what the drive's thread holds for transactions and nobody will ask for any more.
 */
import { StorageError } from '../../base/index.js';

interface Staged {
  readonly object: string;
  touchedMs: number;
  isCommitted: boolean;
}

export class StagedOrder {
  /** Transaction -> what it changes, from stage to settle. */
  readonly #staged = new Map<string, Staged>();
  /** Object -> the transaction that may become visible. */
  readonly #next = new Map<string, string>();
  /** Transactions whose part files are being written, until they are settled. */
  readonly #written = new Set<string>();
  /** Over, but the drive could not be told, or did not commit: it was away, or hung. */
  readonly #left = new Set<string>();

  constructor(private readonly endpoint: string) {}

  write(transaction: string): void {
    this.#written.add(transaction);
  }

  /** Gives the transaction that is in the way; undefined where this one may become visible now. */
  stage(transaction: string, volume: string, path: string, inPlaceOf?: string): string | undefined {
    const object = `${volume}/${path}`;
    // Known in either case: its server may go away before it settles what it wrote.
    this.#staged.set(transaction, { object, touchedMs: performance.now(), isCommitted: false });
    const next = this.#next.get(object);
    if (
      next !== undefined &&
      next !== transaction &&
      next !== inPlaceOf &&
      this.#staged.get(next)?.isCommitted === false
    )
      return next;
    this.#next.set(object, transaction);
    return undefined;
  }

  /** True where no part files were written in a transaction: one that finds nothing to change then has nothing on the drive. */
  isEmpty(transaction: string): boolean {
    return !this.#written.has(transaction);
  }

  /** Throws drive-timeout where another change of the object was staged since. */
  commit(transaction: string): void {
    const staged = this.#staged.get(transaction);
    // One of an earlier life of the drive: whoever commits that holds the object's lock.
    if (staged === undefined) return;
    staged.touchedMs = performance.now();
    if (this.#next.get(staged.object) === transaction) {
      staged.isCommitted = true;
      return;
    }
    throw new StorageError(
      'drive-timeout',
      `a change to ${staged.object} arrived too late on drive ${this.endpoint}: a newer change is already staged`,
      { drive: this.endpoint },
    );
  }

  /** True where the drive may have something of the transaction that was made through here. */
  settle(transaction: string): boolean {
    const wasWritten = this.#written.delete(transaction);
    const staged = this.#staged.get(transaction);
    if (staged === undefined) return wasWritten;
    this.#staged.delete(transaction);
    if (this.#next.get(staged.object) === transaction) this.#next.delete(staged.object);
    return true;
  }

  /** Notes that the commit or the settling of a transaction failed. */
  leave(transaction: string): void {
    this.#left.add(transaction);
  }

  /**
   * Transactions whose commit or settling failed, and staged ones that nobody has touched for this long: their server is gone.
   * How long part files take that are not staged is their client's business.
   */
  abandoned(idleMs = Infinity): string[] {
    const limitMs = performance.now() - idleMs;
    return [
      ...this.#left,
      ...[...this.#staged].flatMap(([transaction, { touchedMs }]) => (touchedMs <= limitMs ? [transaction] : [])),
    ];
  }

  /** The drive knows now that these are over. */
  told(transactions: readonly string[]): void {
    for (const transaction of transactions) this.#left.delete(transaction);
  }
}
