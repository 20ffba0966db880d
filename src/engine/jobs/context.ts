/** The services that jobs run on. */
import {
  isStorageError,
  orUndefined,
  type Clock,
  type Log,
  type Schedule,
  type OuterLock,
} from '../../shared/base/index.js';
import type { Deployment, LockHandle, Locker } from '../cluster/index.js';
import { SYSTEM_VOLUME } from '../../shared/format/index.js';
import type { StoredDocument } from '../../shared/encoding/index.js';

/** Small objects below `.minio.sys`. */
interface JobDocuments {
  /** Throws object-not-found. */
  read(path: string): Promise<Uint8Array>;
  write(path: string, bytes: Uint8Array, outerLock?: OuterLock): Promise<void>;
  remove(path: string): Promise<void>;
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

/** Undefined if the document does not exist. Throws state-unreadable, read-quorum. */
export async function readStored<T>(
  objects: Pick<JobDocuments, 'read'>,
  path: string,
  document: StoredDocument<T>,
): Promise<T | undefined> {
  const bytes = await orUndefined(objects.read(path), 'object-not-found');
  return bytes && document.decode(bytes, path);
}

const LEASE_WAIT_MS = 1000;

/** A cluster-wide lock that ends with its holder's process. Undefined if another has it, or without a lock quorum. */
export async function tryLease(locker: Locker, name: string, signal?: AbortSignal): Promise<LockHandle | undefined> {
  const acquiring = locker.acquire([`${SYSTEM_VOLUME}/${name}`], 'write', { timeoutMs: LEASE_WAIT_MS, signal });
  return orUndefined(acquiring, 'timed-out', 'write-quorum');
}

/** True for errors that end when drives or nodes return. */
export function isTransient(error: unknown): boolean {
  return isStorageError(error, 'read-quorum', 'write-quorum', 'timed-out', 'drive-not-found', 'drive-timeout');
}
