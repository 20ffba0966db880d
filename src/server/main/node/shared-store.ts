/** The store of a node's main process, kept in step with the other processes that serve the same drives. */
import { createStore, openFsStore, readOnlyStore, type Store, type StoreOptions } from '../../../engine/store/index.js';
import type { RemoteTiers } from '../../tiers/index.js';
import type { Closing } from '../closing.js';
import type { OpenNode } from '../open-node.js';
import { convertHint } from './fs-drive.js';
import { NodePools } from './pools.js';
import { openTiers } from './tiers.js';

interface SharedStoreOptions
  extends
    Omit<StoreOptions, 'deployment' | 'announceBucket' | 'announceDrives' | 'announcePools' | 'cluster' | 'tiers'>,
    Pick<OpenNode, 'layout' | 'fsDrive' | 'isReadOnly' | 'kms' | 'opened' | 'peers' | 'workers'> {
  readonly authorities: readonly string[];
  readonly services: Closing;
}

export async function openSharedStore({ opened, peers, workers, services, ...options }: SharedStoreOptions): Promise<{
  readonly store: Store;
  readonly tiers: RemoteTiers;
  readonly pools: NodePools;
  /** Resolves when all other reachable processes know that a bucket changed. */
  readonly announceBucket: (bucket: string) => Promise<void>;
}> {
  const announceBucket = async (bucket: string): Promise<void> => {
    await Promise.all([peers?.broadcast('bucket.changed', bucket), workers?.forgetBucket(bucket)]);
  };
  const { layout, kms, authorities, isReadOnly, isIsolated, clock, log } = options;
  const tiers = openTiers(() => store, { kms, authorities, isIsolated, clock, services });
  const pools = new NodePools({ layout, peers, workers, isReadOnly, log });
  const store: Store = openStore({
    ...options,
    tiers,
    deployment: opened.deployment,
    ...((peers ?? workers) && { announceBucket }),
    ...(peers && { announceDrives: () => peers.broadcast('drives.changed', undefined) }),
    announcePools: pools.announce,
    cluster: peers && { node: peers.self, announce: (what) => peers.broadcast(`${what}.changed`, undefined) },
  });
  pools.follow(store.pools);
  peers?.server.handle('jobs.changed', () => store.jobs.wake());
  peers?.server.handle('scanner.changed', () => store.healing.wakeScanner());
  peers?.server.handle('usage.changed', () => store.healing.wakeScanner({ rescans: true }));
  services.defer(async () => {
    await store.healing.close();
    // Cleanup after acknowledged changes may still be running on the drives.
    await store.idle();
  });
  await peers?.join(opened, async (bucket) => {
    store.forgetBucket(bucket);
    await workers?.forgetBucket(bucket);
  });
  return { store, tiers, pools, announceBucket };
}

function openStore({
  fsDrive,
  isReadOnly,
  ...options
}: StoreOptions & Pick<OpenNode, 'fsDrive' | 'isReadOnly'>): Store {
  if (fsDrive !== undefined)
    return openFsStore(fsDrive.path, `this is an FS drive, without erasure coding; ${convertHint(fsDrive.path)}`);
  if (!isReadOnly) return createStore(options);
  const withoutBackgroundWork = createStore({ ...options, schedule: () => () => undefined });
  return readOnlyStore(
    withoutBackgroundWork,
    'it was started with --read-only; restart it without that flag to make changes',
  );
}
