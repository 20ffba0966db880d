/** From drive arguments to a running deployment: all pools are judged before the first byte is written. */
import { UsageError } from '../../base/index.js';
import type { Drive } from '../../drive/index.js';
import { checkPools, type PoolList } from '../identity/known-pools.js';
import type { PoolLayout } from '../layout/endpoints.js';
import { storageClasses, type StorageClassOptions } from '../parity.js';
import type { Deployment, Pool } from '../topology.js';
import { DriveMonitor, type MonitorOptions } from './drive-monitor.js';
import type { PoolContext } from './pool-context.js';
import { PoolDrives } from './pool-drives.js';
import type { DriveStatus } from './pool-slots.js';

export interface OpenDeploymentOptions extends PoolContext {
  readonly layouts: readonly PoolLayout[];
  /** `EC:n`, as in MINIO_STORAGE_CLASS_STANDARD and MINIO_STORAGE_CLASS_RRS. */
  readonly standardClass?: string | undefined;
  readonly reducedClass?: string | undefined;
  readonly monitor: MonitorOptions;
  /** What an existing pool, which is only read, keeps of the deployment's pools; undefined where it keeps nothing that can be read. */
  readonly readPoolList?: (pool: Pool) => Promise<PoolList | undefined>;
  /** Pools that are gone for good, as they were given last. */
  readonly withoutPools?: readonly string[] | undefined;
  /** Where drives are on several nodes. */
  readonly waiting?: WaitingOptions;
}

export interface WaitingOptions {
  /** True for the node that formats new drives, its own and those of the others. */
  readonly isFirst: boolean;
  /** Resolves after a pause; rejects where the server is to stop instead. */
  readonly pause: (waitedMs: number) => Promise<void>;
  /** For people: which nodes do not answer, and why; empty where all do. */
  readonly missingNodes: () => string;
}

export interface OpenedDeployment {
  readonly deployment: Deployment;
  /** Every drive given, in the order of the arguments. */
  readonly statuses: () => DriveStatus[];
  /** The drive that serves what people typed so. */
  readonly findDrive: (name: string) => Drive | undefined;
  /** Looks at all drives now, as the monitor does from time to time. */
  readonly checkDrives: () => Promise<void>;
  /** `EC:n`, for objects that are written from now on. Throws a UsageError, with nothing changed, where a set cannot carry it. */
  readonly setClasses: (wanted: StorageClassOptions) => void;
  readonly close: () => Promise<void>;
}

/**
 * Opens the drives, formats new ones, gives each its slot and begins to watch them. Throws a UsageError, with nothing
 * written, where drives, numbers or formats do not fit together.
 */
export async function openDeployment(options: OpenDeploymentOptions): Promise<OpenedDeployment> {
  const { layouts, random, log } = options;
  const setSizes = layouts.map((layout) => layout.setSize);
  const classes = storageClasses({ setSizes, standard: options.standardClass, reduced: options.reducedClass });
  const pools = layouts.map((layout, index) => new PoolDrives(index, layout, options));
  try {
    await planAll(pools, options);
    const id = commonDeploymentId(pools) ?? random.uuid();
    const started = [];
    for (const pool of pools) started.push(await pool.start(id, classes));
    const monitor = new DriveMonitor(pools, log, { claims: options.claims, ...options.monitor });
    monitor.start();
    return {
      deployment: { id, pools: started },
      statuses: () => pools.flatMap((pool) => pool.statuses()),
      findDrive: (name) => pools.map((pool) => pool.find(name)).find((drive) => drive !== undefined),
      checkDrives: () => monitor.check(),
      setClasses: (wanted) => {
        const parities = storageClasses({ setSizes, ...wanted });
        for (const pool of pools) pool.setClasses(parities);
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

/** A start at which all nodes come up together needs no words. */
const SILENT_MS = 3000;
const CHANGED_MS = 2000;
const REPEAT_MS = 30_000;
/** Nodes that start together all see what is wrong before the first of them ends. */
const PAUSES_BEFORE_REFUSAL = 10;

/** Plans every pool, again and again until the other nodes have what that needs; says for whom it waits and why. */
async function planAll(pools: readonly PoolDrives[], options: OpenDeploymentOptions): Promise<void> {
  const { waiting, clock, log } = options;
  const startedMs = clock.monotonicMs();
  let said = '';
  let saidMs = startedMs;
  for (;;) {
    const obstacles = await patiently(options, () => obstaclesOf(pools, options));
    if (obstacles.length === 0) return;
    if (waiting === undefined) throw new Error('assertion failed: only other nodes are waited for');
    const nowMs = clock.monotonicMs();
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
 * Where other nodes see the same, a refusal is said when all of them have had the time to come to it, and not if it holds no more: the
 * first node may have been formatting. Nodes that have ended by it meanwhile tell nothing else.
 */
async function patiently({ waiting }: OpenDeploymentOptions, look: () => Promise<string[]>): Promise<string[]> {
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

/** What must be waited for. Throws a UsageError where the pools must not be started. */
async function obstaclesOf(pools: readonly PoolDrives[], options: OpenDeploymentOptions): Promise<string[]> {
  const obstacles: string[] = [];
  for (const pool of pools) {
    const obstacle = await pool.plan(options.waiting?.isFirst ?? true);
    if (obstacle !== undefined) obstacles.push(obstacle);
  }
  if (pools.every((pool) => pool.isPlanned)) await checkKnownPools(pools, options);
  return obstacles;
}

async function checkKnownPools(
  pools: readonly PoolDrives[],
  { readPoolList, withoutPools }: OpenDeploymentOptions,
): Promise<void> {
  commonDeploymentId(pools);
  const existing = pools.flatMap((pool) => pool.existing() ?? []);
  const lists = await Promise.all(existing.map(async (pool) => readPoolList?.(pool)));
  checkPools(
    pools.map(({ layout, format }) => ({ commandLine: layout.commandLine, format })),
    lists.filter((list) => list !== undefined),
    withoutPools,
  );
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
      'specify the pools of only one deployment, and start a separate server for the other',
    );
  }
  return first?.format?.deploymentId;
}
