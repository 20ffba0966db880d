/** Opens the cache synchronization of a node's main process. */
import type { Closing } from '../closing.js';
import type { RequestWorkers } from '../workers/request-workers.js';
import { CacheSync } from './cache-sync.js';
import type { Peers } from './peers.js';

interface Options extends Omit<Parameters<typeof CacheSync.open>[0], 'role'> {
  readonly peers: Peers | undefined;
  readonly workers: RequestWorkers | undefined;
}

export async function openCaches({ peers, workers, ...tools }: Options, services: Closing): Promise<CacheSync> {
  const caches = await CacheSync.open({ ...tools, role: peers ? 'peer' : workers ? 'main' : 'alone' });
  services.defer(() => caches.close());
  // Reload everything when a node is lost or returns, because it may have failed before it logged its last change.
  peers?.onMembershipChange(() => caches.reloadAll());
  return caches;
}
