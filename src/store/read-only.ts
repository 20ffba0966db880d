/** A store that answers reads and refuses whatever would change something, saying why and what to do instead. */
import { StorageError } from '../base/index.js';
import { readOnlyJobs, type Jobs } from '../jobs/index.js';
import type { Store } from './store.js';

/** What changes something, or would. */
type Changes = Pick<
  Store,
  | 'makeBucket'
  | 'updateBucket'
  | 'deleteBucket'
  | 'put'
  | 'updateMetadata'
  | 'setLock'
  | 'updateReplica'
  | 'delete'
  | 'requestRestore'
  | 'tiering'
  | 'createUpload'
  | 'putPart'
  | 'completeUpload'
  | 'abortUpload'
  | 'importBucket'
  | 'importVersion'
  | 'recover'
  | 'rememberPools'
  | 'expireUploads'
  | 'jobs'
  | 'addScanHook'
>;

/** `why` completes the refusal, e.g. "the server was started with --read-only; ...". */
export function readOnlyStore(store: Store, why: string): Store {
  return { ...store, ...refusedChanges(why, store.jobs) };
}

/** Every change, refused with `store-read-only`; what a server does by itself does nothing. */
export function refusedChanges(why: string, jobs?: Jobs): Changes {
  const refuse = (): Promise<never> =>
    Promise.reject(new StorageError('store-read-only', `The server is read-only: ${why}`));
  return {
    makeBucket: refuse,
    updateBucket: refuse,
    deleteBucket: refuse,
    put: refuse,
    updateMetadata: refuse,
    setLock: refuse,
    updateReplica: refuse,
    delete: refuse,
    requestRestore: refuse,
    tiering: {
      start: () => undefined,
      notify: () => undefined,
      recall: refuse,
      recentTransitions: () => [],
      close: () => Promise.resolve(),
    },
    createUpload: refuse,
    putPart: refuse,
    completeUpload: refuse,
    abortUpload: refuse,
    importBucket: refuse,
    importVersion: refuse,
    jobs: readOnlyJobs(refuse, jobs),
    addScanHook: () => undefined,
    recover: () => Promise.resolve({ completed: 0, dropped: 0, unread: [] }),
    rememberPools: () => Promise.resolve(),
    expireUploads: () => Promise.resolve(0),
  };
}
