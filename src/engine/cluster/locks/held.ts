/**
 * Every write requires a `Guard`, which shows that the caller holds a lock or needs none. The classes have private
 * fields, and this module's index.ts exports them only as types. So other modules cannot construct a guard: they get one
 * from a locker or from `unshared`.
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
   * Fails with write-quorum if the lock is lost. It reads the clock, so it notices a lease that expired while the
   * process was stalled, before the timer that aborts `signal` has run.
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

  /** This lock, for a change that also depends on `outer`. */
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

/** Permits a write without a lock. The reason tells the reader why no other writer can conflict with it. */
export const unshared = (_reason: string): Guard => new Guard(PERMANENT);
