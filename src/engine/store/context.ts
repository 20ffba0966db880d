/**
 * The context shared by all store operations, and object lookup: pool, set, path and lock.
 *
 * Objects move out of a pool in a decommission or a rebalance. A version is "marked as superseded" if another pool may
 * have a newer copy, because a move or an overwrite has written one there and the old copy is not removed yet.
 */
import {
  StorageError,
  isStorageError,
  withLimit,
  type Clock,
  type Log,
  type Random,
  whileHeld,
} from '../../shared/base/index.js';
import {
  choosePool,
  halfOf,
  setFor,
  withCurrentDrives,
  type Deployment,
  type ErasureSet,
  type Held,
  type LockMode,
  type Locker,
  type Pool,
  type Guard,
} from '../cluster/index.js';
import type { Drive, DriveInfo } from '../drive/index.js';
import type { LockTime } from './lock-time.js';
import type { DriveQueues } from './encode/drive-queues.js';
import type { RunningUploads } from './encode/running-uploads.js';
import { outcomeOf } from './outcomes.js';
import { poolSpace } from './pool-space.js';
import type { Latency } from './read/latency.js';
import {
  NULL_VERSION_ID,
  SYSTEM_VOLUME,
  encodeObjectPath,
  isPurged,
  mayBeSuperseded,
  revisionOf,
  type Version,
} from '../../shared/format/index.js';
import { checkObjectName } from './object-name.js';
import { notFoundError } from './quorum.js';
import { findVersion, type FoundVersion } from './read/read-version.js';
import type { ObjectInfo, Tiers } from './types.js';

/** How operations report objects that need a heal. */
export interface HealNotices {
  /** An object is missing data on some drive, or is corrupted there (`scan` is then `deep`). */
  damaged(set: ErasureSet, volume: string, path: string, scan: 'normal' | 'deep'): void;
  /**
   * Heals an object without delay. Resolves when the attempt has ended, and never rejects. Only background jobs, such
   * as a decommission, pass `scan`; the default is `normal`.
   */
  healNow(set: ErasureSet, volume: string, path: string, scan?: 'normal' | 'deep'): Promise<void>;
  /**
   * Reports that a write to another pool has replaced the key's null version, so that the old one in `set` is removed.
   */
  replaced?: ((set: ErasureSet, bucket: string, key: string) => void) | undefined;
}

/** `emptying`: a decommission is running or has failed. `emptied`: it is complete, and the drives will be removed. */
export type LeavingState = 'rebalancing' | 'emptying' | 'emptied';
/** By pool index. */
export type LeavingPools = ReadonlyMap<number, LeavingState>;

/** The pools that objects can be moving out of right now. */
export function movingPools(leaving: LeavingPools): number[] {
  return [...leaving].flatMap(([index, state]) => (state === 'emptied' ? [] : [index]));
}

/**
 * True for a pool that is being or has been decommissioned. Not even overwrites of its own keys may be stored there.
 */
export function isClosedPool(leaving: LeavingPools, poolIndex: number): boolean {
  return leaving.has(poolIndex) && leaving.get(poolIndex) !== 'rebalancing';
}

export interface StoreContext {
  readonly deployment: Deployment;
  readonly locker: Locker;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
  readonly driveQueues: DriveQueues;
  readonly uploads: RunningUploads;
  /** The recent latency of metadata reads. */
  readonly metaLatency: Latency;
  /** The recent latency of shard reads. */
  readonly dataLatency: Latency;
  readonly notices: HealNotices;
  readonly lockTime: LockTime;
  /** The pools that take no new objects. */
  readonly leavingPools: () => Promise<LeavingPools>;
  /** See `inUse`. Undefined if no pool can have been decommissioned. */
  readonly inUse?: (() => Deployment) | undefined;
  /**
   * Registers a running read of several pools. After the state of the pools has changed, `PoolStates.refresh` waits for
   * these reads, so that no object is moved while a read still relies on the earlier state.
   */
  readonly tracked?: (<T>(read: Promise<T>) => Promise<T>) | undefined;
  /**
   * Like `Drive.info`, but briefly cached, so that not every overwrite measures the free space of its pool's drives.
   */
  readonly recentInfo?: ((drive: Drive) => Promise<DriveInfo>) | undefined;
  /** Overrides the length of a day in lifecycle rules. */
  readonly lifecycleDayMs?: number | undefined;
  /** True if the server must not delete data on its own: it applies no lifecycle rule and deletes nothing on tiers. */
  readonly isIsolated?: boolean | undefined;
  /** undefined if tiered objects cannot be read. */
  readonly tiers?: Tiers | undefined;
}

/**
 * The deployment without the pools whose decommission is complete. They hold nothing, and their drives may be offline
 * until a restart removes them. A pool's `index` is then not its position in `pools`.
 */
export function inUse(context: Pick<StoreContext, 'deployment' | 'inUse'>): Deployment {
  return context.inUse?.() ?? context.deployment;
}

/**
 * The pools in which keys are looked up: `inUse`, and each decommissioned pool while all its drives are online. Objects
 * that MinIO's decommission left behind then stay visible, and can be saved or deleted.
 */
export function searched(context: Pick<StoreContext, 'deployment' | 'inUse'>): Deployment {
  const { deployment } = context;
  const used = inUse(context);
  if (used === deployment) return deployment;
  return {
    ...deployment,
    pools: deployment.pools.filter((pool) => used.pools.includes(pool) || pool.sets.every(isComplete)),
  };
}

export const isComplete = (set: ErasureSet): boolean => set.drives.every((drive) => drive?.state === 'online');

/** How long a listing waits for the drives of a decommissioned pool. */
const EMPTIED_POOL_WAIT_MS = 500;

/**
 * Like `searched`, without the decommissioned pools that lack this bucket because they were offline at its creation.
 */
export async function poolsToList(context: StoreContext, bucket: string): Promise<Deployment> {
  const candidates = searched(context);
  const unfit = new Set(candidates.pools.filter(({ index }) => isEmptiedPool(context, index)));
  if (unfit.size === 0) return candidates;
  const probes = [...unfit].map(async (pool) => {
    await Promise.all(pool.sets.flatMap(({ drives }) => drives.flatMap((drive) => drive?.statVolume(bucket) ?? [])));
    unfit.delete(pool);
  });
  await withLimit(Promise.allSettled(probes), EMPTIED_POOL_WAIT_MS);
  return { ...candidates, pools: candidates.pools.filter((pool) => !unfit.has(pool)) };
}

export function isEmptiedPool(context: Pick<StoreContext, 'deployment' | 'inUse'>, poolIndex: number): boolean {
  return !inUse(context).pools.some(({ index }) => index === poolIndex);
}

/** A validated object name and its path on the drives. */
export interface ObjectRef {
  readonly bucket: string;
  readonly key: string;
  /** The directory within the bucket. */
  readonly path: string;
  readonly versionId?: string | undefined;
}

/** Throws object-name-invalid, object-name-too-long, version-id-invalid. */
export function objectRef(bucket: string, key: string, versionId?: string): ObjectRef {
  checkObjectName(bucket, key);
  if (versionId !== undefined && !VERSION_ID.test(versionId)) {
    throw new StorageError(
      'version-id-invalid',
      `"${versionId}" is not a valid version ID: expected "null" or a UUID`,
      {
        bucket,
        key,
        versionId,
      },
    );
  }
  return { bucket, key, path: encodeObjectPath(key), versionId: versionId?.toLowerCase() };
}

const VERSION_ID = /^(null|[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12})$/i;

/** How long to wait for a lock. It must cover the time for which the slowest other request may hold the lock. */
export const LOCK_TIMEOUT_MS = 60_000;

/** Runs `work` under the named lock. Throws timed-out, aborted, and write-quorum if too few nodes respond. */
export function withLock<T>(
  context: Pick<StoreContext, 'locker'>,
  name: string,
  work: (lock: Held) => Promise<T>,
  signal?: AbortSignal,
  mode: LockMode = 'write',
): Promise<T> {
  return whileHeld(context.locker.acquire([name], mode, { timeoutMs: LOCK_TIMEOUT_MS, signal }), work);
}

/**
 * Returns a context for work that is valid only while the lock `outer` is held. For each lock that is taken through
 * this context, `check` also verifies `outer`.
 */
export function underLock(context: StoreContext, outer: Guard): StoreContext {
  const acquire: Locker['acquire'] = async (...request) => (await context.locker.acquire(...request)).under(outer);
  return { ...context, locker: { acquire } };
}

/** The name of the lock on a bucket's directories and settings. */
export const bucketLock = (bucket: string): string => `${SYSTEM_VOLUME}/buckets/${bucket}`;

export function lockName(ref: ObjectRef): string {
  return `${ref.bucket}/${ref.path}`;
}

export interface LocateOptions {
  readonly inline: boolean;
  /** Query every drive. */
  readonly queryAll?: boolean;
  /** Get every version of the key, with its inline data if `inline` is set. */
  readonly withAllData?: boolean;
  /** The version will be updated in place: query every drive, and wait for enough of them. */
  readonly isForChange?: boolean;
  /**
   * Pools from which the caller has just removed the version. They count as lacking it, which a lookup could not prove
   * while their drives are being rebuilt.
   */
  readonly cleared?: ReadonlySet<number>;
}

/** Finds the version in any pool; the newest copy wins. undefined if all pools prove it absent. Throws read-quorum. */
export async function locate(
  context: StoreContext,
  ref: ObjectRef,
  options: LocateOptions,
): Promise<FoundVersion | undefined> {
  const { pools } = context.deployment;
  const { bucket, key, path, versionId } = ref;
  const look = (set: ErasureSet): Promise<FoundVersion | undefined> => {
    if (options.cleared?.has(set.poolIndex) === true) return Promise.resolve(undefined);
    const onDamage = (slots: readonly number[]): void => {
      // A drive that is still applying a change is not damaged.
      const isBusy = (slot: number): boolean =>
        set.drives[slot] !== undefined &&
        context.driveQueues.pendingChange(set.drives[slot], `${bucket}/${path}`) !== undefined;
      if (!slots.every(isBusy)) context.notices.damaged(set, bucket, path, 'normal');
    };
    return findVersion(
      { set, bucket, key, versionId, volume: bucket, path, onDamage, ...options },
      context.metaLatency,
    );
  };
  const [only] = pools;
  if (only !== undefined && pools.length === 1) return look(setFor(only, ref.path));
  const inPools = (): Promise<FoundVersion | undefined> => tracked(context, newestInPools(context, ref, options, look));
  const found = await inPools();
  // Look again if the null version is marked as superseded by a copy in another pool. A concurrent deletion removes
  // both copies, and this lookup may have seen the old copy before its removal and the newer one's pool afterwards.
  return found?.version.versionId === NULL_VERSION_ID && mayBeSuperseded(found.version) ? inPools() : found;
}

export const tracked = <T>(context: StoreContext, read: Promise<T>): Promise<T> => context.tracked?.(read) ?? read;

async function newestInPools(
  context: StoreContext,
  ref: ObjectRef,
  options: LocateOptions,
  look: (set: ErasureSet) => Promise<FoundVersion | undefined>,
): Promise<FoundVersion | undefined> {
  const { results, moving } = await queryPools(context, (pool) =>
    look(setFor(pool, ref.path)).catch((error: unknown) => {
      if (!isEmptiedPool(context, pool.index)) throw error;
      return undefined;
    }),
  );
  let newest: FoundVersion | undefined;
  for (const result of results) {
    if (result.status !== 'fulfilled' || result.value === undefined) continue;
    if (newest === undefined || isLater(result.value.version, newest.version)) newest = result.value;
  }
  const failures = results.filter((result) => result.status === 'rejected');
  // Ignore bucket-not-found unless the lookup failed in every pool: a new pool may not have the bucket's directory yet.
  const failure =
    failures.find(({ reason }) => !isStorageError(reason, 'bucket-not-found')) ??
    (failures.length === results.length ? failures[0] : undefined);
  // A pool that failed matters if nothing was found, or if it may have a newer version: that is so if the result is
  // from a pool that objects are leaving, or is marked as superseded. During a move, a change needs every pool too.
  const isUncertain =
    newest === undefined ||
    moving.includes(newest.set.poolIndex) ||
    (mayBeSuperseded(newest.version) && (ref.versionId ?? NULL_VERSION_ID) === NULL_VERSION_ID) ||
    (moving.length > 0 && options.isForChange === true);
  if (failure !== undefined && isUncertain) throw failure.reason;
  return newest;
}

/**
 * True if `one` is newer than `other`. An interrupted move leaves two copies with the same time, and a later change in
 * place may reach only one, so revision numbers break the tie. With equal numbers, the copy that the move has not
 * marked as superseded is newer.
 */
export function isLater(one: Version, other: Version): boolean {
  if (one.modTimeNs !== other.modTimeNs) return one.modTimeNs > other.modTimeNs;
  const rank = (version: Version): number => 2 * revisionOf(version).number - Number(mayBeSuperseded(version));
  return one.versionId === other.versionId && rank(one) > rank(other);
}

/**
 * The result of each pool, in pool order. Pools that objects are moving out of are read first: a version that has
 * already left such a pool is then sure to be found in its destination.
 */
async function queryPools<T>(
  context: StoreContext,
  look: (pool: Pool) => Promise<T>,
): Promise<{ readonly results: readonly PromiseSettledResult<T>[]; readonly moving: readonly number[] }> {
  for (;;) {
    const leaving = await context.leavingPools();
    const { pools } = searched(context);
    const moving = movingPools(leaving);
    const first = pools.map((pool) => (moving.includes(pool.index) ? look(pool) : undefined));
    if (moving.length > 0) await Promise.allSettled(first.filter((lookup) => lookup !== undefined));
    const results = await Promise.allSettled(pools.map((pool, index) => first[index] ?? look(pool)));
    if (movingPools(await context.leavingPools()).every((index) => moving.includes(index))) return { results, moving };
  }
}

/** The time of a new version, which comes after `newestNs`. */
export function nextModTime(context: StoreContext, key: string, versionId: string, newestNs?: bigint): bigint {
  const nowNs = context.clock.nextModTimeNs();
  return newestNs === undefined || newestNs < nowNs ? nowNs : modTimeAfter(key, versionId, newestNs);
}

/**
 * An offset of up to 66 microseconds, derived from the version ID, that keeps mod times distinct. Two replicating sites
 * can each write a new version of a key, and both date it just after the same previous version. Without the offset the
 * two times would be equal, and the sites could permanently disagree on which version is the latest.
 */
export const versionSpreadNs = (versionId: string): bigint => BigInt(parseInt(versionId.slice(-4), 16) || 0);

/**
 * The mod time for a write if the clock is behind the key's newest version: 1 ns after that version, plus the offset of
 * `versionSpreadNs`. For a folder object (`dir/`) the step is 1 ms instead of 1 ns: it has no versions, and other sites
 * compare its times in listings, which show only milliseconds.
 */
export const modTimeAfter = (key: string, versionId: string, newestNs: bigint): bigint =>
  newestNs + (key.endsWith('/') ? 1_000_000n : 1n) + versionSpreadNs(versionId);

/** As locate; throws object-not-found or version-not-found. */
export async function requireLocated(
  context: StoreContext,
  ref: ObjectRef,
  options: LocateOptions,
): Promise<FoundVersion> {
  const found = await locate(context, ref, options);
  if (found === undefined) throw notFoundError(ref);
  return found;
}

/**
 * The set for a write of this key, with its current drives: the set that holds the key, or else one in a pool chosen at
 * random by free space. Throws storage-full, read-quorum.
 *
 * @param ifHeld chooses the set if a pool that takes writes has the key
 */
export async function setForWrite(
  context: StoreContext,
  ref: ObjectRef,
  size: number | undefined,
  ifHeld?: (latest: FoundVersion) => Promise<ErasureSet>,
): Promise<ErasureSet> {
  return withCurrentDrives(await chooseSet(context, ref, size, ifHeld));
}

/**
 * The set for a delete marker: the set that has the key's latest version, even if its pool takes no new objects. If the
 * key does not exist, a set is chosen as for any write.
 */
export async function setForMarker(context: StoreContext, ref: ObjectRef): Promise<ErasureSet> {
  const { bucket, key, path } = ref;
  const found =
    context.deployment.pools.length === 1 ? undefined : await locate(context, { bucket, key, path }, { inline: false });
  if (found !== undefined) return withCurrentDrives(found.set);
  // Deleting a key that does not exist writes nothing, and succeeds in full pools too.
  return setForWrite(context, ref, 0).catch((error: unknown) => {
    const first = setsOf(context, ref)[0];
    if (!isStorageError(error, 'storage-full') || first === undefined) throw error;
    return first;
  });
}

async function chooseSet(
  context: StoreContext,
  ref: ObjectRef,
  size: number | undefined,
  ifHeld: ((latest: FoundVersion) => Promise<ErasureSet>) | undefined,
): Promise<ErasureSet> {
  const { pools } = context.deployment;
  const [only] = pools;
  if (only !== undefined && pools.length === 1) return setFor(only, ref.path);
  const { bucket, key, path } = ref;
  const found = await locate(context, { bucket, key, path }, { inline: false }).catch((error: unknown) =>
    locateRemains(context, { bucket, key, path }, error),
  );
  const leaving = await context.leavingPools();
  const holder = found !== undefined && !isClosedPool(leaving, found.set.poolIndex) ? found.set : undefined;
  // Keep system objects in the first pool that takes new objects, because servers look for them there first.
  const first = pools.find((pool) => !leaving.has(pool.index)) ?? only;
  if (bucket !== SYSTEM_VOLUME || first === undefined) {
    if (found === undefined || holder === undefined) return setWithSpace(context, ref, size);
    return ifHeld !== undefined && isFound(found) ? ifHeld(found) : holder;
  }
  const usual = holder ?? setFor(first, path);
  if (leaving.has(usual.poolIndex)) return usual;
  // A system object goes to another pool if its usual pool is full. If no pool has space, try the usual pool anyway:
  // full drives keep preallocated spare files for small writes.
  return setWithSpace(context, ref, size ?? 0, { preferred: [usual.poolIndex] }).catch((error: unknown) => {
    if (!isStorageError(error, 'storage-full', 'write-quorum')) throw error;
    return usual;
  });
}

const isFound = (place: { readonly set: ErasureSet }): place is FoundVersion => 'version' in place;

/**
 * Handles the failure (`error`) of the lookup before a write. If the key has no read quorum in a set although all
 * drives are online, the object is lost, and that set is returned: the new write must go there to replace the
 * unreadable files. In any other case, rethrows `error`.
 */
async function locateRemains(
  context: StoreContext,
  ref: ObjectRef,
  error: unknown,
): Promise<{ readonly set: ErasureSet }> {
  const sets = setsOf(context, ref);
  if (isStorageError(error, 'read-quorum') && sets.every(isComplete))
    for (const set of sets) {
      const lookup = findVersion({ ...ref, set, volume: ref.bucket, inline: false }, context.metaLatency);
      if (!(await outcomeOf(lookup)).ok) return { set };
    }
  throw error;
}

/**
 * The key's set in a pool that takes new objects, chosen at random by free space. Throws storage-full, and
 * write-quorum if a pool's space is unknown.
 *
 * @param move the first pool in `preferred` that has space is chosen; the pool `except` is never chosen
 */
export async function setWithSpace(
  context: StoreContext,
  { bucket, key, path }: ObjectRef,
  size: number | undefined,
  move?: {
    readonly preferred: readonly number[];
    readonly except?: number;
    readonly infoOf?: ((drive: Drive) => Promise<DriveInfo>) | undefined;
  },
): Promise<ErasureSet> {
  const { pools } = context.deployment;
  const leaving = await context.leavingPools();
  const open = pools.filter(({ index }) => !leaving.has(index) && index !== move?.except);
  const query = { path, size, infoOf: move?.infoOf, needsEveryDrive: move?.except !== undefined };
  const spaces = await Promise.all(open.map((pool) => poolSpace(context.driveQueues, pool, query)));
  const preferred = (move?.preferred ?? []).map((index) => spaces.filter((space) => space.index === index));
  for (const candidates of [...preferred, spaces]) {
    const index = choosePool(candidates, size, context.random.fraction());
    const chosen = pools.find((pool) => pool.index === index);
    if (chosen !== undefined) return withCurrentDrives(setFor(chosen, path));
  }
  const isOffline = spaces.some(
    ({ drives }) => drives.filter((drive) => drive !== undefined).length < halfOf(drives.length),
  );
  if (isOffline || leaving.size === pools.length) {
    const message =
      `Too few drives are online in the pools that can take ${bucket}/${key}: ` +
      'bring the offline drives back (`mts cluster status` lists them) and retry';
    throw new StorageError('write-quorum', message, { bucket, key });
  }
  throw new StorageError('storage-full', `No pool has enough free space for ${bucket}/${key}`, { bucket, key });
}

/** The key's set in each pool that is `searched`, with its current drives. */
export function setsOf(context: StoreContext, ref: ObjectRef): ErasureSet[] {
  return searched(context).pools.map((pool) => withCurrentDrives(setFor(pool, ref.path)));
}

/**
 * Calls a precondition with the latest version (undefined if absent or deleted). The caller holds the object's lock.
 */
export async function checkPrecondition(
  context: StoreContext,
  ref: ObjectRef,
  precondition: (current: ObjectInfo | undefined) => void | Promise<void>,
): Promise<void> {
  const { bucket, key, path } = ref;
  const current = await locate(context, { bucket, key, path }, { inline: false });
  const version = current?.version;
  const exists = version?.kind === 'object' && !isPurged(version.metaSys);
  await precondition(exists ? { ...version, key, isLatest: true } : undefined);
}
