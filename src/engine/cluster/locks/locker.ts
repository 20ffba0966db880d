/** The lock interface for object changes: the same in a single process, in a cluster and in a request worker. */
export type LockMode = 'read' | 'write';

export interface LockRequest {
  /** Cancels the wait with `aborted`. */
  readonly signal?: AbortSignal | undefined;
  /** Ends the wait with `timed-out`. */
  readonly timeoutMs: number;
}

export interface LockHandle {
  /** Aborts if the lock is lost while held, which never happens to an in-process lock. */
  readonly signal: AbortSignal;
  /**
   * Fails with write-quorum if the lock is lost. Reads the clock, so it is more reliable than the signal after a stall.
   */
  check(): void | Promise<void>;
  /** Idempotent. */
  release(): void;
}

export interface Locker {
  /** Locks all names or none. Throws `timed-out` or `aborted`; nothing is held then. */
  acquire(names: readonly string[], mode: LockMode, request: LockRequest): Promise<LockHandle>;
}
