/** How the pools of a deployment were given when they were last served: MinIO's `.minio.sys/pool.bin`, of which each pool has a copy. */
import { isStorageError } from '../base/index.js';
import { LocalLocker, type Pool, type PoolList } from '../cluster/index.js';
import { decodePoolBin, encodePoolBin, isDecommissioning, msToNs, type PoolState } from '../format/index.js';
import type { DecommissionState, StoreContext } from './context.js';
import { LockTime } from './lock-time.js';
import { DriveLanes } from './write/drive-lanes.js';
import { Latency } from './read/latency.js';
import { systemObjects } from './system-objects.js';

const PATH = 'pool.bin';

/** The copy of a pool that nobody serves yet; undefined where it has none, or none that can be read. */
export async function readPoolList(
  pool: Pool,
  tools: Pick<StoreContext, 'clock' | 'random' | 'log'>,
): Promise<PoolList | undefined> {
  const context = {
    ...tools,
    locker: new LocalLocker(),
    lanes: new DriveLanes(),
    metaLatency: new Latency(),
    dataLatency: new Latency(),
    notices: { damaged: () => undefined },
    lockTime: new LockTime(tools.clock),
    leavingPools: () => Promise.resolve(new Map<number, DecommissionState>()),
  };
  return readCopy(withPool(context, pool));
}

/** Has each pool keep how all are given now. A single pool needs no list, but one of several that is the last gets a new one. */
export async function rememberPools(context: StoreContext): Promise<void> {
  const { pools } = context.deployment;
  const copies = await Promise.all(pools.map((pool) => readCopy(withPool(context, pool))));
  if (pools.length === 1 && copies[0] === undefined) return;
  const known = copies.flatMap((copy) => copy?.pools ?? []);
  const states = pools.map(({ commandLine }, index): PoolState => {
    const before = known.find((pool) => pool.commandLine === commandLine);
    return before === undefined
      ? { index, commandLine, lastUpdateNs: msToNs(context.clock.now()) }
      : { ...before, index };
  });
  const names = JSON.stringify(pools.map(({ commandLine }) => commandLine));
  await Promise.all(
    pools.map(async (pool, index) => {
      if (JSON.stringify(copies[index]?.pools.map(({ commandLine }) => commandLine)) === names) return;
      try {
        await systemObjects(withPool(context, pool)).write(PATH, encodePoolBin(states));
      } catch (error) {
        if (!isStorageError(error)) throw error;
        context.log.warn(
          `the pool list cannot be saved on "${pool.commandLine}", so a missing pool may go undetected at the ` +
            `next start: ${error.message}`,
          { pool: index + 1 },
        );
      }
    }),
  );
}

/** For StoreContext. Read once: nobody but MinIO empties pools, and not while we serve them. */
export function decommissioningPools(context: () => StoreContext): StoreContext['leavingPools'] {
  let known: Promise<ReadonlyMap<number, DecommissionState>> | undefined;
  return () => {
    known ??= findLeaving(context()).then((found) => {
      // No copy could be read: the drives may be away for now.
      if (found === undefined) known = undefined;
      return found ?? new Map<number, DecommissionState>();
    });
    known.catch(() => (known = undefined));
    return known;
  };
}

async function findLeaving(context: StoreContext): Promise<ReadonlyMap<number, DecommissionState> | undefined> {
  const { pools } = context.deployment;
  const copies = await Promise.all(pools.map((pool) => readCopy(withPool(context, pool))));
  const lists = copies.filter((copy) => copy !== undefined).sort((a, b) => (a.writtenNs > b.writtenNs ? -1 : 1));
  const [newest] = lists;
  if (newest === undefined) return undefined;
  const states = new Map(newest.pools.filter(isDecommissioning).map((pool) => [pool.commandLine, pool.decommission]));
  return new Map(
    pools.flatMap(({ commandLine, index }) => {
      const state = states.get(commandLine);
      return state === undefined ? [] : [[index, state.isComplete ? 'emptied' : 'emptying'] as const];
    }),
  );
}

async function readCopy(context: StoreContext): Promise<PoolList | undefined> {
  try {
    const copy = await systemObjects(context).readDated(PATH);
    return copy && { pools: decodePoolBin(copy.bytes), writtenNs: copy.modTimeNs };
  } catch (error) {
    if (isStorageError(error)) return undefined;
    throw error;
  }
}

/** A context in which one pool is the whole deployment. */
function withPool(context: Omit<StoreContext, 'deployment'>, pool: Pool): StoreContext {
  return { ...context, deployment: { id: '', pools: [pool] } };
}
