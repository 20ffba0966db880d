/** A store that serves reads and rejects all changes, with an error that gives the reason and the remedy. */
import { StorageError } from '../../shared/base/index.js';
import { readOnlyJobs, type Jobs } from '../jobs/index.js';
import type { PoolMoves } from './pools/types.js';
import type { Store } from './store.js';
import type { GuardedChanges } from './types.js';

/** The members that can modify the store. */
type Changes = Pick<
  Store,
  | 'under'
  | keyof GuardedChanges
  | 'admitPut'
  | 'spool'
  | 'updateMetadata'
  | 'setLock'
  | 'updateReplica'
  | 'requestRestore'
  | 'tiering'
  | 'createUpload'
  | 'putPart'
  | 'completeUpload'
  | 'abortUpload'
  | 'importBucket'
  | 'importVersion'
  | 'importVersions'
  | 'recover'
  | 'rememberPools'
  | 'expireUploads'
  | 'jobs'
  | 'records'
  | 'quotas'
  | 'addScanHook'
>;

/** @param reason the end of the error message for a change, e.g. "the server was started with --read-only; ..." */
export function readOnlyStore(store: Store, reason: string): Store {
  const changes = rejectedChanges(reason, store.jobs);
  const refuse = readOnlyError(reason);
  const refused = {
    startDecommission: refuse,
    cancelDecommission: refuse,
    startRebalance: refuse,
    stopRebalance: refuse,
  };
  const moves = async (): Promise<PoolMoves> => ({
    ...(await store.pools.moves()),
    ...refused,
    startResize: refuse,
    adopt: refuse,
  });
  return {
    ...store,
    ...changes,
    pools: { ...store.pools, moves },
    records: { ...store.records, update: (...change) => changes.records.update(...change) },
  };
}

/** Rejects every change with `store-read-only`; background tasks become no-ops. */
export function rejectedChanges(reason: string, jobs?: Jobs): Changes {
  const refuse = readOnlyError(reason);
  const guarded = { makeBucket: refuse, updateBucket: refuse, deleteBucket: refuse, put: refuse, delete: refuse };
  return {
    ...guarded,
    under: () => guarded,
    // These empty results are for the store of fs/open.ts, which serves a drive without erasure coding and has no
    // version records. `readOnlyStore` takes only `update` from here, and keeps the reads of the store that it wraps.
    records: {
      ofKey: () => Promise.resolve([]),
      find: () => Promise.resolve(undefined),
      list: () => Promise.resolve({ keys: [], isTruncated: false }),
      update: refuse,
    },
    quotas: { open: refuse, find: () => undefined, bucketDeleted: () => undefined },
    admitPut: refuse,
    spool: refuse,
    updateMetadata: refuse,
    setLock: refuse,
    updateReplica: refuse,
    requestRestore: refuse,
    tiering: {
      start: () => undefined,
      notify: () => undefined,
      recall: refuse,
      recentTransitions: () => [],
      activity: () => undefined,
      close: () => Promise.resolve(),
    },
    createUpload: refuse,
    putPart: refuse,
    completeUpload: refuse,
    abortUpload: refuse,
    importBucket: refuse,
    importVersion: refuse,
    importVersions: refuse,
    jobs: readOnlyJobs(refuse, jobs),
    addScanHook: () => undefined,
    recover: () => Promise.resolve({ completed: 0, dropped: 0, unread: [] }),
    rememberPools: () => Promise.resolve(),
    expireUploads: () => Promise.resolve(0),
  };
}

function readOnlyError(reason: string): () => Promise<never> {
  return () => Promise.reject(new StorageError('store-read-only', `The server is read-only: ${reason}`));
}
