/** A locker that can list the locks that this node holds. */
import type { Clock } from '../../../shared/base/index.js';
import { Held } from './held.js';
import type { LockMode, LockRequest, Locker } from './locker.js';

export interface HeldLock {
  readonly name: string;
  readonly mode: LockMode;
  readonly heldMs: number;
}

export class ListedLocker implements Locker {
  /** Oldest first. */
  readonly #held = new Set<{ readonly names: readonly string[]; readonly mode: LockMode; readonly sinceMs: number }>();

  constructor(
    private readonly locker: Locker,
    private readonly clock: Clock,
  ) {}

  async acquire(names: readonly string[], mode: LockMode, request: LockRequest): Promise<Held> {
    const lock = await this.locker.acquire(names, mode, request);
    const entry = { names, mode, sinceMs: this.clock.monotonicMs() };
    this.#held.add(entry);
    return new Held({
      signal: lock.signal,
      check: () => lock.check(),
      release: () => {
        this.#held.delete(entry);
        lock.release();
      },
    });
  }

  oldest(count: number): HeldLock[] {
    const nowMs = this.clock.monotonicMs();
    const locks: HeldLock[] = [];
    for (const { names, mode, sinceMs } of this.#held) {
      if (locks.length >= count) break;
      locks.push(...names.slice(0, count - locks.length).map((name) => ({ name, mode, heldMs: nowMs - sinceMs })));
    }
    return locks;
  }
}
