/** The services that jobs run on. */
import { isStorageError, orUndefined, type Clock, type Log, type Schedule } from '../../shared/base/index.js';
import type { Deployment, Held, Locker, Guard } from '../cluster/index.js';
import { SYSTEM_VOLUME } from '../../shared/format/index.js';
import type { StoredDocument } from '../../shared/encoding/index.js';

/**
 * The methods of `Documents` (engine/store), which stores system documents on the drives, that jobs use. The type
 * cannot be imported, because engine/store depends on this module.
 */
interface JobDocuments {
  load<T>(path: string, codec: StoredDocument<T>): Promise<T | undefined>;
  update<T>(
    path: string,
    codec: StoredDocument<T>,
    edit: (current: T | undefined, lock: Held) => Promise<T | undefined>,
  ): Promise<unknown>;
  write(path: string, bytes: Uint8Array, guard: Guard): Promise<void>;
  remove(path: string, guard: Guard): Promise<void>;
}

export interface JobContext {
  readonly deployment: Deployment;
  /** The deployment without its decommissioned pools, whose drives may be offline. */
  readonly inUse?: (() => Deployment) | undefined;
  readonly locker: Locker;
  readonly clock: Clock;
  readonly log: Log;
  readonly schedule: Schedule;
  readonly objects: JobDocuments;
  /** This node's `host:port`; empty on a single server. */
  readonly node: string;
}

export const JOBS_PREFIX = 'mts/jobs/';

const LEASE_WAIT_MS = 1000;

/**
 * Takes a cluster-wide lock, which is freed automatically if its holder's process dies. Returns undefined if the lock
 * is still held elsewhere after a short wait, or if too few nodes respond.
 */
export async function tryLease(locker: Locker, name: string, signal?: AbortSignal): Promise<Held | undefined> {
  const acquiring = locker.acquire([`${SYSTEM_VOLUME}/${name}`], 'write', { timeoutMs: LEASE_WAIT_MS, signal });
  return orUndefined(acquiring, 'timed-out', 'write-quorum');
}

/** True for errors that end when drives or nodes return. */
export function isTransient(error: unknown): boolean {
  return isStorageError(error, 'read-quorum', 'write-quorum', 'timed-out', 'drive-not-found', 'drive-timeout');
}
