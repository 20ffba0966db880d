/** The lock interface for object changes: the same in a single process, in a cluster and in a request worker. */
import type { Held } from './held.js';

export type LockMode = 'read' | 'write';

export interface LockRequest {
  /** Cancels the wait with `aborted`. */
  readonly signal?: AbortSignal | undefined;
  /** Ends the wait with `timed-out`. */
  readonly timeoutMs: number;
}

export interface Locker {
  /** Locks all names or none. Throws `timed-out` or `aborted`; nothing is held then. */
  acquire(names: readonly string[], mode: LockMode, request: LockRequest): Promise<Held>;
}
