/** Opens a server's store, writable or read-only. */
import type { Clock, Log, Random } from '../../../shared/base/index.js';
import type { Deployment, Locker } from '../../../engine/cluster/index.js';
import {
  createStore,
  openFsStore,
  readOnlyStore,
  type Expired,
  type FsDrive,
  type RecordedChange,
  type Store,
  type TierEvent,
  type Tiers,
} from '../../../engine/store/index.js';
import { convertHint } from './fs-drive.js';

export interface StoreOptions extends Pick<
  Parameters<typeof createStore>[0],
  'announcePools' | 'cluster' | 'isBusy' | 'isIsolated' | 'speeds'
> {
  /** undefined if the drives use erasure coding. */
  readonly fsDrive: FsDrive | undefined;
  readonly isReadOnly: boolean;
  readonly deployment: Deployment;
  readonly locker: Locker;
  /** Set if other processes serve the same drives. Resolves when the reachable ones know that a bucket changed. */
  readonly announceBucket: ((bucket: string) => Promise<void>) | undefined;
  /** The same for a drive that has been healed. */
  readonly announceDrives: (() => Promise<void>) | undefined;
  readonly onExpired: (expired: Expired) => Promise<void>;
  /** The pause between scan cycles. */
  readonly scannerCycleMs: () => number | undefined;
  readonly onRecorded: (change: RecordedChange) => Promise<void>;
  readonly lifecycleDayMs: number | undefined;
  readonly tiers: Tiers;
  readonly onTierEvent: (event: TierEvent) => Promise<void>;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
}

export function openStore(options: StoreOptions): Store {
  const { fsDrive, isReadOnly, deployment, locker, announceBucket, announceDrives, clock, random, log } = options;
  if (fsDrive !== undefined)
    return openFsStore(fsDrive.path, `this is an FS drive, without erasure coding; ${convertHint(fsDrive.path)}`);
  const store = createStore({
    deployment,
    locker,
    clock,
    random,
    log,
    announcePools: options.announcePools,
    ...(announceBucket && { announceBucket }),
    ...(announceDrives && { announceDrives }),
    ...(isReadOnly && { schedule: never }),
    cluster: options.cluster,
    isBusy: options.isBusy,
    isIsolated: options.isIsolated,
    speeds: options.speeds,
    onExpired: options.onExpired,
    onRecorded: options.onRecorded,
    scannerCycleMs: options.scannerCycleMs,
    lifecycleDayMs: options.lifecycleDayMs,
    tiers: options.tiers,
    onTierEvent: options.onTierEvent,
  });
  return isReadOnly
    ? readOnlyStore(store, 'it was started with --read-only; restart it without that flag to make changes')
    : store;
}

/** A scheduler that disables background work. */
const never = (): (() => void) => () => undefined;
