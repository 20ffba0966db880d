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
  // Reload all cached documents when a node is lost or returns. That node may have crashed after changing a document,
  // but before adding it to the change log from which the other nodes learn of changes.
  peers?.onMembershipChange(() => caches.reloadAll());
  return caches;
}
