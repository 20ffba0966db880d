/** Synchronizes identities across processes: a change takes effect in all of them before it is acknowledged. */
import type { IdentitySync } from '../../admin/index.js';
import { errorMessage, type Clock, type Log } from '../../../shared/base/index.js';
import { Changes } from '../../iam/index.js';
import type { RequestWorkers } from '../workers/request-workers.js';
import type { CacheSync } from './cache-sync.js';
import { IDENTITIES, type OpenIdentities } from './identities.js';
import type { Peers } from './peers.js';
import { missedWrites, RecentWrites, type Writer } from './recent-writes.js';

interface Options {
  readonly open: Pick<OpenIdentities, 'identities' | 'documents' | 'exclusively'>;
  readonly caches: Pick<CacheSync, 'follow' | 'record' | 'reloadAll'>;
  /** The root user's access key. */
  readonly root: string;
  readonly peers: Pick<Peers, 'broadcast' | 'followIdentities' | 'shareIdentityWrites'> | undefined;
  readonly workers: Pick<RequestWorkers, 'reloadDocuments' | 'reloadCaches'> | undefined;
  /** The paths of the IAM documents that any process of this node has written recently. Other nodes query it. */
  readonly writes: RecentWrites;
  readonly clock: Clock;
  readonly log: Log;
}

export interface SharedIdentities {
  readonly changes: Changes;
  readonly identitySync: () => IdentitySync;
  /**
   * Called when a worker process has written the IAM document at `path`: temporary credentials, or the policies of a
   * login. The worker waits for this call before it responds to its client.
   */
  readonly workerWrote: (path: string) => void;
}

export function shareIdentities(options: Options): SharedIdentities {
  const { open, caches, root, peers, workers, writes, clock, log } = options;
  const { identities, documents, exclusively } = open;
  const whole = (paths: readonly string[]): string[] => paths.map((path) => IDENTITIES + path);
  let sync: IdentitySync = { successes: 0, failures: 0, last: undefined };
  const timed = async <T>(loading: Promise<T>): Promise<T> => {
    const startedMs = clock.monotonicMs();
    const result = await loading;
    const last = { endedMs: clock.now(), durationMs: clock.monotonicMs() - startedMs };
    sync = { ...sync, successes: sync.successes + 1, last };
    return result;
  };
  void timed(identities.load());
  const ofWorkers = new RecentWrites();
  const writers: readonly Writer[] = [
    { since: (from) => Promise.resolve(ofWorkers.since(from)), loaded: ofWorkers.position },
    ...(peers?.shareIdentityWrites(writes) ?? []),
  ];
  let isFailing = false;
  let knownLosses = new Set<string>();
  const refresh = async (folders?: readonly string[]): Promise<void> => {
    try {
      const missed = folders === undefined ? await missedWrites(writers) : undefined;
      const changed = await timed(identities.refresh(folders));
      missed?.markLoaded();
      isFailing = false;
      if (changed.length > 0) await workers?.reloadDocuments(whole(changed));
      // If a document has newly been found lost (unreadable through drive failures), make the workers reload
      // everything. A worker that never read that document learns of the loss only from a full listing.
      const losses = [...identities.directory().losses.keys()];
      if (losses.some((path) => !knownLosses.has(path))) await workers?.reloadCaches();
      knownLosses = new Set(losses);
    } catch (error) {
      sync = { ...sync, failures: sync.failures + 1 };
      if (!isFailing)
        log.warn('checking other nodes for user and policy changes failed; retrying', {
          reason: errorMessage(error),
        });
      isFailing = true;
      throw error;
    }
  };
  const catchUp = async (): Promise<boolean> => {
    const { paths, markLoaded } = await missedWrites(writers);
    // Another node no longer remembers all the paths that it has written since the last query. Reload everything in
    // the background, so that later calls can rely on the nodes' lists of recent writes again.
    if (paths === 'outdated') caches.reloadAll();
    if (typeof paths === 'string') return false;
    await identities.reload(paths);
    markLoaded();
    return identities.unreadable('').length === 0;
  };
  peers?.followIdentities(async (paths) => {
    await Promise.all([identities.learn(paths), workers?.reloadDocuments(whole(paths))]);
  });
  caches.follow(IDENTITIES, {
    reload: (paths) => identities.reload(paths),
    isBehind: () => identities.unreadable('').length > 0,
    reloadAll: () => refresh(),
  });
  return {
    changes: new Changes({
      identities,
      documents,
      root,
      clock,
      refresh,
      catchUp,
      exclusively,
      announce: async (paths, logged = paths) => {
        writes.add(paths);
        await Promise.all([
          logged.length > 0 && caches.record(whole(logged)),
          paths.length > 0 && peers?.broadcast('identities.changed', paths),
          paths.length > 0 && workers?.reloadDocuments(whole(paths)),
        ]);
      },
    }),
    identitySync: () => sync,
    workerWrote(path) {
      for (const list of [ofWorkers, writes]) list.add([path]);
    },
  };
}
