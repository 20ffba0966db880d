/**
 * Every write requires a `Guard`, which shows that the caller holds a lock (`Held`) or needs none. Both classes have
 * private fields, and cluster/index.ts exports them only as types. So code outside cluster/ cannot construct a guard:
 * it gets one from a `Locker` or from `unshared`.
 */
import { StorageError } from '../../../shared/base/index.js';
import type { Drive } from '../../drive/index.js';

/** What a locker knows about a lock that it has granted. */
interface Grant {
  /** Aborts if the lock is lost while held. */
  readonly signal: AbortSignal;
  check(): void | Promise<void>;
  release(): void;
}

type DriveChanges = Pick<
  Drive,
  | 'makeVolume'
  | 'deleteVolume'
  | 'writeFile'
  | 'remove'
  | 'removeFiles'
  | 'moveData'
  | 'commit'
  | 'commitPart'
  | 'handleOrphan'
>;

/** The grant of a lock that cannot be lost. */
export const PERMANENT: Omit<Grant, 'release'> = { signal: new AbortController().signal, check: () => undefined };

/** The permission to write: a lock, or the statement that none is needed. */
export class Guard {
  readonly #grant: Omit<Grant, 'release'>;
  #nextCheck: Promise<void> | undefined;

  constructor(grant: Omit<Grant, 'release'>) {
    this.#grant = grant;
  }

  get signal(): AbortSignal {
    return this.#grant.signal;
  }

  /**
   * Fails with a `write-quorum` StorageError if the lock is lost. Unlike `signal`, which a timer aborts, the check
   * compares the lock's lease with the clock. So it notices at once a lease that expired while the process was stalled.
   */
  check(): void | Promise<void> {
    return this.#grant.check();
  }

  /** The drive's methods that change files. Each checks the lock first; simultaneous calls share a check. */
  on(drive: Drive): DriveChanges {
    const checked =
      (name: keyof DriveChanges) =>
      async (...args: unknown[]): Promise<unknown> => {
        await (this.#nextCheck ??= Promise.resolve().then(() => {
          this.#nextCheck = undefined;
          return this.check();
        }));
        return Reflect.apply(drive[name], drive, args);
      };
    return new Proxy({} as DriveChanges, { get: (_, name: keyof DriveChanges) => checked(name) });
  }
}

export class Held extends Guard {
  #grant: Grant | undefined;

  constructor(grant: Grant) {
    super(grant);
    this.#grant = grant;
  }

  override check(): void | Promise<void> {
    if (this.#grant !== undefined) return super.check();
    throw new StorageError('write-quorum', 'the lock was released before the change was complete; retry the request');
  }

  /**
   * Wraps this lock for a change that also depends on `outer`. `check` on the result checks both guards; its `signal`
   * and `release` concern only this lock.
   */
  under(outer: Guard): Held {
    const check = async (): Promise<void> => {
      await outer.check();
      await this.check();
    };
    return new Held({ signal: this.signal, check, release: () => this.release() });
  }

  /** Idempotent. */
  release(): void {
    const grant = this.#grant;
    this.#grant = undefined;
    grant?.release();
  }
}

/** Permits a write without a lock. `_reason` only documents, at the call site, why no other writer can conflict. */
export const unshared = (_reason: string): Guard => new Guard(PERMANENT);
