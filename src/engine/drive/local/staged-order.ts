/**
 * Orders the changes that different servers stage on one drive. Only one of an object's staged changes may become
 * visible: a server that stalled and lost its lock must not commit a change that it computed from an older state. A new
 * change must name the staged change that it replaces, so a call that the network delayed cannot replace a newer one.
 *
 * A change is staged (made durable, but invisible), committed, and settled (cleaned up). This class also tracks
 * abandoned transactions for which the drive's thread still holds state.
 */
import { StorageError } from '../../../shared/base/index.js';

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
  /** Transactions that no caller will finish: their commit or settle failed, or their writer disconnected. */
  readonly #left = new Set<string>();

  /** Unsettled transactions that wrote part files before the drive was last taken offline. */
  readonly #interrupted = new Set<string>();

  constructor(private readonly endpoint: string) {}

  write(transaction: string): void {
    this.#written.add(transaction);
  }

  /** Call it when the drive gets a new thread, which knows none of the part files and has not synced them. */
  interruptWrites(): void {
    for (const transaction of this.#written) this.#interrupted.add(transaction);
  }

  /** Throws drive-not-found if the transaction's part files may be incomplete or gone. */
  requireParts(transaction: string): void {
    if (!this.#interrupted.has(transaction)) return;
    throw new StorageError('drive-not-found', `drive ${this.endpoint} was taken offline during this write`, {
      drive: this.endpoint,
    });
  }

  /** Returns the transaction that blocks this one; undefined if this one may now become visible. */
  stage(transaction: string, volume: string, path: string, inPlaceOf?: string): string | undefined {
    const object = `${volume}/${path}`;
    // Record the transaction even if it is blocked: its server may disconnect without settling what it wrote.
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

  /** True if the transaction wrote no part files: if it also changes nothing, it has nothing on the drive. */
  isEmpty(transaction: string): boolean {
    return !this.#written.has(transaction);
  }

  /** Throws drive-timeout if another change of the object was staged since. */
  commit(transaction: string): void {
    const staged = this.#staged.get(transaction);
    // The transaction was staged before this process opened the drive. The caller holds the object's lock, so allow it.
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

  /**
   * Forgets a transaction. Returns true if it was written or staged through this instance, so the drive may hold data
   * of it.
   */
  settle(transaction: string): boolean {
    this.#interrupted.delete(transaction);
    const wasWritten = this.#written.delete(transaction);
    const staged = this.#staged.get(transaction);
    if (staged === undefined) return wasWritten;
    this.#staged.delete(transaction);
    if (this.#next.get(staged.object) === transaction) this.#next.delete(staged.object);
    return true;
  }

  /** The object's transactions that have been told to commit, and are not settled. */
  committed(volume: string, path: string): string[] {
    const name = `${volume}/${path}`;
    return [...this.#staged].flatMap(([id, { object, isCommitted }]) => (isCommitted && object === name ? id : []));
  }

  /** Records that no caller will finish a transaction, so that `abandoned` returns it. */
  leave(transaction: string): void {
    this.#left.add(transaction);
  }

  /**
   * Transactions that were passed to `leave`, and staged ones that have been idle for `idleMs`, whose server is
   * presumed gone. Transactions that are still writing part files never time out here, because a client may be slow.
   */
  abandoned(idleMs = Infinity): string[] {
    const limitMs = performance.now() - idleMs;
    return [
      ...this.#left,
      ...[...this.#staged].flatMap(([transaction, { touchedMs }]) => (touchedMs <= limitMs ? [transaction] : [])),
    ];
  }

  /** Call once the drive's thread knows that these transactions have ended. */
  acknowledge(transactions: readonly string[]): void {
    for (const transaction of transactions) this.#left.delete(transaction);
  }
}
