/**
 * Opens a deployment from its drive arguments. All pools are validated before anything is written.
 *
 * Each pool stores the pool list (pool.bin), which names all pools of the deployment. A slot is a drive's position in
 * its erasure set. To plan a pool is to decide each drive's slot and which drives to format. A resize moves a
 * deployment to other drives; while it runs, the arguments name both the old and the new pools (`isAdded`).
 */
import { basename } from 'node:path';

import { errorMessage, UsageError } from '../../../shared/base/index.js';
import type { Drive } from '../../drive/index.js';
import type { PoolState } from '../../../shared/format/index.js';
import { refuseOccupied } from '../identity/occupied.js';
import { checkPools, type PoolList } from '../identity/known-pools.js';
import { refusePresentPool } from '../identity/present-pool.js';
import { markDrives, readMark, resizeHint, resizeRefusal, unmarkDrives } from '../identity/resize-mark.js';
import { isHiddenName, isOwn, type PoolLayout } from '../layout/endpoints.js';
import { poolClasses, type StorageClassOptions } from '../parity.js';
import { isResizing, type Deployment, type Pool } from '../topology.js';
import { DriveMonitor, type MonitorOptions } from './drive-monitor.js';
import type { PoolContext } from './pool-context.js';
import { PoolDrives } from './pool-drives.js';
import type { DriveStatus } from './pool-slots.js';
import type { WaitingDrive } from './waiting-drives.js';

export interface OpenDeploymentOptions extends PoolContext {
  readonly layouts: readonly PoolLayout[];
  /** `EC:n`, as in MINIO_STORAGE_CLASS_STANDARD and MINIO_STORAGE_CLASS_RRS. */
  readonly standardClass?: string | undefined;
  readonly reducedClass?: string | undefined;
  readonly monitor: MonitorOptions;
  /** Reads the pool list stored in an existing pool, without writing; undefined if there is no readable list. */
  readonly readPoolList?: (pool: Pool) => Promise<PoolList | undefined>;
  /** Pools that the operator has declared permanently lost, each given by its former drive arguments. */
  readonly withoutPools?: readonly string[] | undefined;
  /** Set if the drives are on several nodes. */
  readonly waiting?: WaitingOptions;
}

export interface WaitingOptions {
  /** True for the node that formats new drives, its own and those of the others. */
  readonly isFirst: boolean;
  /** Resolves after a pause; rejects if the server must stop instead. */
  readonly pause: (waitedMs: number) => Promise<void>;
  /** Called before each attempt to start. */
  readonly beforeAttempt?: () => Promise<unknown>;
  /** User-facing text: which nodes are not responding, and why; empty if all respond. */
  readonly missingNodes: () => string;
  /** Called after each failed attempt to start, and with undefined when the wait is over. */
  readonly onState?: (state: WaitingState | undefined) => void;
}

export interface WaitingState {
  readonly waitedMs: number;
  /** User-facing text: why each pool cannot start. */
  readonly obstacles: readonly string[];
  /** In the order of the arguments. */
  readonly drives: readonly WaitingDrive[];
  /** The parity of the STANDARD storage class by `standardClass` or the default. Stored settings are not read yet. */
  readonly parity: number;
}

export interface OpenedDeployment {
  readonly deployment: Deployment;
  /** The decommissioned pools that the pool list still named at this start, and that the arguments omit. */
  readonly emptiedPools?: readonly PoolState[];
  /** Every drive given, in the order of the arguments. */
  readonly statuses: () => DriveStatus[];
  /** Finds a drive by the name it has in the arguments. */
  readonly findDrive: (name: string) => Drive | undefined;
  /** Checks all drives now, as the monitor does periodically. */
  readonly checkDrives: () => Promise<void>;
  /** Sets `EC:n` for new objects. Throws a UsageError, with nothing changed, if it is too high for a set. */
  readonly setClasses: (wanted: StorageClassOptions) => void;
  readonly close: () => Promise<void>;
}

/**
 * Opens the drives, formats new ones, assigns slots and starts monitoring. Throws a UsageError, with nothing written,
 * if drives, counts or formats are inconsistent.
 */
export async function openDeployment(options: OpenDeploymentOptions): Promise<OpenedDeployment> {
  const { layouts, random, log } = options;
  const classes = { standard: options.standardClass, reduced: options.reducedClass };
  const parity = poolClasses(layouts, classes).standard;
  const pools = layouts.map((layout, index) => new PoolDrives(index, layout, options));
  try {
    await planAll(pools, options, parity).finally(() => options.waiting?.onState?.(undefined));
    const id = commonDeploymentId(pools) ?? random.uuid();
    await updateMarks(pools, options);
    const started = [];
    for (const pool of pools) started.push(await pool.start(id, poolClasses(layouts, classes, pool.layout)));
    const monitor = new DriveMonitor(pools, log, { claims: options.claims, ...options.monitor });
    monitor.start();
    return {
      deployment: { id, pools: started },
      emptiedPools: emptiedPools(pools),
      statuses: () => pools.flatMap((pool) => pool.statuses()),
      findDrive: (name) => pools.map((pool) => pool.find(name)).find((drive) => drive !== undefined),
      checkDrives: () => monitor.check(),
      setClasses: (wanted) => {
        for (const pool of pools) pool.setClasses(poolClasses(layouts, wanted, pool.layout));
      },
      close: async () => {
        await monitor.close();
        await Promise.all(pools.map((pool) => pool.close()));
      },
    };
  } catch (error) {
    for (const pool of pools) await pool.abandon();
    await Promise.all(pools.map((pool) => pool.close()));
    throw error;
  }
}

/** Nothing is logged if all nodes come up within this time. */
const SILENT_MS = 3000;
const CHANGED_MS = 2000;
const REPEAT_MS = 30_000;
/**
 * The number of pauses between finding an error and exiting, so that all nodes that start together can report the error
 * too.
 */
const PAUSES_BEFORE_REFUSAL = 10;

/** Plans every pool, retrying until the other nodes are ready, and logs what it is waiting for. */
async function planAll(pools: readonly PoolDrives[], options: OpenDeploymentOptions, parity: number): Promise<void> {
  const { waiting, clock, log } = options;
  const startedMs = clock.monotonicMs();
  let said = '';
  let saidMs = startedMs;
  for (;;) {
    const obstacles = await withDelayedError(options, () => obstaclesOf(pools, options));
    if (obstacles.length === 0) return;
    if (waiting === undefined) throw new Error('assertion failed: only other nodes are waited for');
    const nowMs = clock.monotonicMs();
    const drives = pools.flatMap((pool) => pool.waitingDrives());
    waiting.onState?.({ waitedMs: nowMs - startedMs, obstacles, drives, parity });
    const what = [waiting.missingNodes(), ...obstacles].filter((text) => text !== '').join('; ');
    if (nowMs - startedMs >= SILENT_MS && nowMs - saidMs >= (what === said ? REPEAT_MS : CHANGED_MS)) {
      log.info(`waiting for the other nodes (${Math.round((nowMs - startedMs) / 1000)} s): ${what}`);
      said = what;
      saidMs = nowMs;
    }
    await waiting.pause(nowMs - startedMs);
  }
}

/**
 * Runs `look`. In a cluster, if it throws a UsageError, waits until all nodes have had time to see the error too, and
 * runs `look` again. The error is dropped if it no longer applies, for example because the node that formats new drives
 * had not finished. It is thrown after all if the second run only waits for missing nodes, because those have probably
 * exited with the same error.
 */
async function withDelayedError({ waiting }: OpenDeploymentOptions, look: () => Promise<string[]>): Promise<string[]> {
  try {
    return await look();
  } catch (error) {
    if (waiting === undefined || !(error instanceof UsageError)) throw error;
    for (let pauses = 0; pauses < PAUSES_BEFORE_REFUSAL; pauses++) await waiting.pause(0);
    const obstacles = await look();
    if (obstacles.length > 0 && waiting.missingNodes() !== '') throw error;
    return obstacles;
  }
}

/** Returns the conditions to wait for. Throws a UsageError if the pools must not be started. */
async function obstaclesOf(pools: readonly PoolDrives[], options: OpenDeploymentOptions): Promise<string[]> {
  const obstacles: string[] = [];
  await options.waiting?.beforeAttempt?.();
  for (const pool of pools) {
    const obstacle = await pool.plan(options.waiting?.isFirst ?? true);
    if (obstacle !== undefined) obstacles.push(obstacle);
  }
  if (pools.every((pool) => pool.isPlanned)) {
    obstacles.push(...(await checkKnownPools(pools, options)));
    for (const pool of pools) pool.checkMounts(pools);
    if (obstacles.length === 0 || options.waiting?.isFirst === false)
      obstacles.push(...(await checkNewDrives(pools, options)));
  }
  return obstacles;
}

/** Returns the conditions to wait for. Throws a UsageError if a pool is missing. */
async function checkKnownPools(
  pools: readonly PoolDrives[],
  { readPoolList, withoutPools, waiting, isReadOnly }: OpenDeploymentOptions,
): Promise<string[]> {
  commonDeploymentId(pools);
  const existing = pools.map((pool) => pool.existing());
  const copies = await Promise.all(existing.map(async (pool) => pool && readPoolList?.(pool)));
  pools.forEach((pool, at) => (pool.list = copies[at]));
  const lists = copies.flatMap((list) => list ?? []);
  if (readPoolList !== undefined) for (const pool of pools) pool.resizeMark = await readMark(pool.members().drives);
  const given = pools.map(({ layout, format, resizeMark }, at) => ({
    ...layout,
    format,
    resizeMark,
    list: copies[at],
  }));
  const refusal = resizeRefusal(given, lists);
  // Wait instead of failing: the pool list may become readable when more nodes come up.
  if (refusal !== undefined && waiting !== undefined && pools.some((pool) => pool.members().isPartial))
    return [refusal.message];
  if (refusal !== undefined) throw refusal;
  // Without a list, any arguments would be accepted, even those that omit the pool with the objects.
  for (const pool of readPoolList !== undefined && lists.length === 0 ? pools : []) {
    const shortage = await pool.witnessShortage();
    if (shortage === undefined) continue;
    if (waiting !== undefined) return [shortage];
    throw new UsageError(shortage, 'bring the offline drives back, or replace them if their data is permanently lost');
  }
  const lost = checkPools(given, lists, withoutPools, resizeHint(given));
  if (isReadOnly !== true) for (const pool of lost) await refusePresentPool(pool, given);
  return [];
}

/**
 * Throws a UsageError if a drive of a new pool holds foreign data. Each node checks its own drives, and the node that
 * formats checks all drives. Returns the conditions to wait for.
 */
async function checkNewDrives(
  pools: readonly PoolDrives[],
  { nestedDrives, waiting }: OpenDeploymentOptions,
): Promise<string[]> {
  const deploymentId = commonDeploymentId(pools);
  for (const { layout, drives } of pools.filter(({ format }) => format === undefined))
    for (const [position, endpoint] of layout.drives.entries()) {
      const drive = drives[position];
      if (drive === undefined || (!isOwn(endpoint) && waiting?.isFirst === false)) continue;
      const first = position - (position % layout.setSize);
      const companions = drives.slice(first, first + layout.setSize).filter((other) => other !== drive);
      // The drives may have lost their format.json but still hold objects. They are accepted with those objects if the
      // objects can be read from them and their `companions`, the other drives of the set. This applies only to a new
      // deployment: a pool that is added to an existing deployment must be empty.
      const set = { size: layout.setSize, witnesses: [], ...(deploymentId === undefined && { companions }) };
      try {
        // A new drive of a resize may contain another drive in a hidden subdirectory, because the server ignores hidden
        // directories in a drive's root.
        const nested = ((await nestedDrives?.(endpoint)) ?? []).filter(
          ({ path }) => layout.isAdded !== true || !isHiddenName(basename(path)),
        );
        await refuseOccupied(drive, { deploymentId, nested, set });
      } catch (error) {
        if (error instanceof UsageError || isOwn(endpoint)) throw error;
        return [`the contents of ${endpoint.name} cannot be checked: ${errorMessage(error)}`];
      }
    }
  return [];
}

/** The pools that are missing from the arguments and that every copy of the pool list calls decommissioned. */
function emptiedPools(pools: readonly PoolDrives[]): PoolState[] {
  if (pools.some(({ layout }) => layout.isAdded === true)) return [];
  const entries = pools.flatMap(({ list }) => list?.pools ?? []);
  const isEmptied = ({ id }: PoolState): boolean =>
    id !== undefined &&
    !pools.some(({ format }) => format?.sets[0]?.[0] === id) &&
    entries.every((entry) => entry.id !== id || entry.decommission?.isComplete === true);
  return [...new Map(entries.filter(isEmptied).map((entry) => [entry.id, entry])).values()];
}

/**
 * Writes the resize mark to the new drives of a resize, before they are formatted. The mark is a file that keeps a
 * server from starting on only the old or only the new drives. If the arguments describe no resize, removes any
 * leftover marks, because `checkKnownPools` has already found that these drives may start alone.
 */
async function updateMarks(
  pools: readonly PoolDrives[],
  { layouts, isReadOnly }: OpenDeploymentOptions,
): Promise<void> {
  for (const pool of isReadOnly === true ? [] : pools) {
    if (pool.resizeMark !== undefined && !isResizing({ pools: layouts })) await unmarkDrives(pool.members().drives);
    if (pool.layout.isAdded !== true || pool.format !== undefined) continue;
    await Promise.all(markDrives(pool.drives, layouts)).catch((error: unknown) => {
      throw new UsageError(
        `the drives of "${pool.layout.commandLine}" cannot be formatted: ${errorMessage(error)}`,
        'specify directories that this user can write to',
      );
    });
  }
}

function commonDeploymentId(pools: readonly PoolDrives[]): string | undefined {
  const known = pools.filter((pool) => pool.format?.deploymentId !== undefined);
  const [first] = known;
  const other = known.find((pool) => pool.format?.deploymentId !== first?.format?.deploymentId);
  if (first !== undefined && other !== undefined) {
    throw new UsageError(
      `"${first.layout.commandLine}" is deployment ${first.format?.deploymentId ?? ''} and ` +
        `"${other.layout.commandLine}" is deployment ${other.format?.deploymentId ?? ''}; all pools of a server ` +
        'must belong to the same deployment',
      other.layout.isAdded === true
        ? 'the new drives were started without the current ones, which are unchanged; copy any objects that were ' +
            'written to the new drives with `mts mirror`, then empty those drives'
        : 'specify the pools of only one deployment, and start a separate server for the other',
    );
  }
  return first?.format?.deploymentId;
}
