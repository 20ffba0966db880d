/**
 * MinIO's records of the pools. `.minio.sys/pool.bin` has the drive arguments and the decommission state of each pool,
 * and every pool has a copy. `.minio.sys/rebalance.bin` is in the first pool only.
 *
 * A resize moves all objects from one layout of drives to another. Meanwhile the deployment has the pools of both
 * layouts, and those of the new one have `isAdded`.
 */
import { unlessStorageError, assert, isStorageError, orUndefined } from '../../../shared/base/index.js';
import { isResizing, LocalLocker, type Pool, type PoolList, type Held } from '../../cluster/index.js';
import {
  NO_DECOMMISSION,
  SYSTEM_VOLUME,
  decodePoolBin,
  decodeRebalanceBin,
  encodeDecommission,
  encodePoolBin,
  encodeRebalanceBin,
  isEntryOf,
  msToNs,
  type PoolState,
  type Rebalance,
} from '../../../shared/format/index.js';
import { inUse, withLock, type StoreContext } from '../context.js';
import { LockTime } from '../lock-time.js';
import { outcomeOf } from '../outcomes.js';
import { Latency } from '../read/latency.js';
import { DriveQueues } from '../encode/drive-queues.js';
import { RunningUploads } from '../encode/running-uploads.js';
import { documentsOf } from '../documents.js';

export const POOL_LIST_PATH = 'pool.bin';
const POOL_LIST_LOCK = `${SYSTEM_VOLUME}/${POOL_LIST_PATH}.lock`;
export const REBALANCE_PATH = 'rebalance.bin';

/** Reads a pool's copy of `pool.bin` before the store is open; undefined if it has none, or none that can be read. */
export async function readPoolList(
  pool: Pool,
  tools: Pick<StoreContext, 'clock' | 'random' | 'log'>,
): Promise<PoolList | undefined> {
  const context = {
    ...tools,
    locker: new LocalLocker(),
    driveQueues: new DriveQueues(),
    uploads: new RunningUploads(),
    metaLatency: new Latency(),
    dataLatency: new Latency(),
    notices: { damaged: () => undefined, healNow: () => Promise.resolve() },
    lockTime: new LockTime(tools.clock),
  };
  return orUndefined(readCopy(withPool(context, pool)));
}

/**
 * Writes the current drive arguments to each pool's `pool.bin`, so that the next start can detect a missing pool. A
 * single pool needs no such file, but one that it still has from a deployment of several pools is updated.
 */
export async function rememberPools(context: StoreContext): Promise<void> {
  // A resize changes nothing on the current drives until its move starts.
  if (isResizing(context.deployment)) return;
  const { pools } = context.deployment;
  const names = JSON.stringify(pools.map(({ sets, commandLine }) => [sets[0]?.id, commandLine]));
  const readAll = (): Promise<(PoolList | undefined)[]> =>
    Promise.all(pools.map((pool) => orUndefined(readCopy(withPool(context, pool)))));
  const isCurrent = (copy: PoolList | undefined): boolean =>
    JSON.stringify(copy?.pools.map(({ id, commandLine }) => [id, commandLine])) === names;
  const warn = ({ commandLine, index }: Pool, error: unknown): void => {
    if (!isStorageError(error)) throw error;
    context.log.warn(
      `the pool list cannot be saved on "${commandLine}", so a missing pool may go undetected at the next start: ` +
        error.message,
      { pool: index + 1 },
    );
  };
  const before = await readAll();
  if ((pools.length === 1 && before[0] === undefined) || before.every(isCurrent)) return;
  const saved = await outcomeOf(
    withLock(context, POOL_LIST_LOCK, async (lock) => {
      const copies = await readAll();
      const bytes = encodePoolBin(statesOf(context, copies));
      const stale = pools.filter((_, index) => !isCurrent(copies[index]));
      await Promise.all(
        stale.map((pool) => writeCopy(context, pool, bytes, lock).catch((error: unknown) => warn(pool, error))),
      );
    }),
  );
  if (!saved.ok) for (const pool of pools) warn(pool, saved.error);
}

/** One entry for each pool of the deployment, from the newest readable copy. Throws if no pool responds. */
export async function readNewestPoolList(context: StoreContext): Promise<PoolState[]> {
  const reads = await Promise.all(context.deployment.pools.map((pool) => outcomeOf(readCopy(withPool(context, pool)))));
  const [first] = reads;
  const isUnknown = reads.every((read) => !read.ok && !isStorageError(read.error, 'metadata-corrupt'));
  if (first?.ok === false && isUnknown) throw first.error;
  const copies = reads.map((read) => (read.ok ? read.value : undefined));
  // Ignore a copy that MinIO wrote in the new layout of a resize. MinIO cannot be started with both layouts, so it
  // wrote that copy without seeing the old layout, and the copy says nothing about which layout has the objects.
  const usable = copies.filter((copy, index) => context.deployment.pools[index]?.isAdded !== true || !isMinios(copy));
  const failure = reads.find((read) => !read.ok);
  if (usable.length < copies.length && failure !== undefined) throw failure.error;
  return statesOf(context, usable);
}

const isMinios = (copy: PoolList | undefined): boolean => copy?.pools.every(({ id }) => id === undefined) === true;

/** True if MinIO was the last to write the pool's copy of the list. Throws read-quorum, metadata-corrupt. */
export async function isListedByMinio(context: StoreContext, pool: Pool): Promise<boolean> {
  return isMinios(await readCopy(withPool(context, pool)));
}

/**
 * Changes the list under a cluster-wide lock. Throws what `change` throws, and the error of a write.
 *
 * @param required `every`: the write must succeed in each pool in use. This is needed if the change allows objects to
 * be moved or a pool to be removed. `any`: the write must succeed in at least one pool.
 */
export function updatePoolList(
  context: StoreContext,
  required: 'every' | 'any',
  change: (pools: readonly PoolState[]) => readonly PoolState[],
): Promise<void> {
  return withLock(context, POOL_LIST_LOCK, async (lock) => {
    const { pools } = inUse(context);
    const states = change(await readNewestPoolList(context));
    const bytesOf = (pool: Pool): Uint8Array => encodePoolBin(states, needsOtherLayout(context, pool, states));
    const writes = await Promise.all(
      context.deployment.pools.map((pool) => outcomeOf(writeCopy(context, pool, bytesOf(pool), lock))),
    );
    const failure = pools.map(({ index }) => writes[index]).find((write) => write?.ok === false);
    if (failure?.ok === false && (required === 'every' || !writes.some(({ ok }) => ok))) throw failure.error;
  });
}

/**
 * True while the other layout of a resize may have objects. This pool's copy is then written in a form with which MinIO
 * refuses to start. If MinIO were started on this pool's layout alone, it would hide those objects, accept writes, and
 * store default settings that replace the real ones.
 */
function needsOtherLayout({ deployment }: StoreContext, { isAdded }: Pool, states: readonly PoolState[]): boolean {
  return states.some(
    ({ index, decommission }) => deployment.pools[index]?.isAdded !== isAdded && decommission?.isComplete !== true,
  );
}

/** Undefined if no rebalance was ever started. Throws read-quorum, metadata-corrupt. */
export function readRebalance(context: StoreContext): Promise<Rebalance | undefined> {
  return documentsOf(firstPool(context)).load(REBALANCE_PATH, { decode: decodeRebalanceBin });
}

/**
 * The codec of `rebalance.bin` for updates. A corrupted file decodes as undefined, so that an update can replace it.
 */
const REBALANCE = {
  encode: encodeRebalanceBin,
  decode: (bytes: Uint8Array) => unlessStorageError(() => decodeRebalanceBin(bytes), 'metadata-corrupt'),
};

/**
 * Changes `rebalance.bin` under a cluster-wide lock and returns its new content. Nothing is written if `change` returns
 * its argument.
 */
export function updateRebalance(
  context: StoreContext,
  change: (current: Rebalance | undefined) => Rebalance | undefined,
): Promise<Rebalance | undefined> {
  return documentsOf(firstPool(context)).update(REBALANCE_PATH, REBALANCE, change);
}

/**
 * The state of each pool, from the newest copy of the list. During a resize, a pool that the newest copy omits keeps
 * its state from an older copy. A pool that no copy lists counts as decommissioned if it belongs to the new layout, or
 * if the new layout is in use: it is empty, takes no objects and may be dropped from the server's arguments again.
 */
function statesOf({ deployment, clock }: StoreContext, copies: readonly (PoolList | undefined)[]): PoolState[] {
  const sorted = copies.filter((copy) => copy !== undefined).sort((a, b) => (a.writtenNs > b.writtenNs ? -1 : 1));
  const known = (isResizing(deployment) ? sorted : sorted.slice(0, 1)).flatMap(({ pools }) => pools);
  const entryOf = ({ commandLine, sets }: Pool): PoolState | undefined =>
    known.find((entry) => isEntryOf(entry, { commandLine, id: sets[0]?.id }));
  const isAddedInUse = deployment.pools
    .flatMap((pool) => (pool.isAdded === true ? (entryOf(pool) ?? []) : []))
    .some(({ decommission }) => decommission?.isComplete !== true);
  return deployment.pools.map((pool): PoolState => {
    const { index, commandLine, sets, isAdded = false } = pool;
    const state =
      entryOf(pool) ??
      ((isAdded || isAddedInUse) && { decommission: encodeDecommission({ ...NO_DECOMMISSION, isComplete: true }) });
    return { lastUpdateNs: msToNs(clock.now()), ...state, index, commandLine, id: sets[0]?.id };
  });
}

async function readCopy(context: StoreContext): Promise<PoolList | undefined> {
  const copy = await documentsOf(context).find(POOL_LIST_PATH);
  return copy && { pools: decodePoolBin(copy.bytes), writtenNs: copy.modTimeNs };
}

function writeCopy(context: StoreContext, pool: Pool, bytes: Uint8Array, lock: Held): Promise<void> {
  return documentsOf(withPool(context, pool)).write(POOL_LIST_PATH, bytes, lock);
}

function firstPool(context: StoreContext): StoreContext {
  const [first] = context.deployment.pools;
  assert(first !== undefined, 'a deployment has a pool');
  return withPool(context, first);
}

/** A context in which one pool is the whole deployment. */
export function withPool(context: Omit<StoreContext, 'deployment' | 'leavingPools'>, pool: Pool): StoreContext {
  const deployment = { id: '', pools: [pool] };
  return { ...context, deployment, inUse: undefined, leavingPools: () => Promise.resolve(new Map()) };
}
