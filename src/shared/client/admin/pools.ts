/** Pool decommission and rebalance, on mts and MinIO. */
import { S3Error, isS3Error } from '../errors.js';
import type { S3 } from '../s3.js';
import type { ResizeStatus } from './data-types.js';
import { responseBytes } from './response.js';

export interface PoolInfo {
  /** From 0. */
  readonly id: number;
  readonly cmdline: string;
  readonly lastUpdate: string;
  readonly decommissionInfo?: {
    /** Go's zero time (year 1) unless the decommission is running or complete. */
    readonly startTime: string;
    readonly startSize: number;
    readonly totalSize: number;
    /** Free bytes. */
    readonly currentSize: number;
    readonly complete: boolean;
    readonly failed: boolean;
    readonly canceled: boolean;
    readonly objectsDecommissioned: number;
    readonly objectsDecommissionedFailed: number;
    readonly bytesDecommissioned: number;
    readonly bytesDecommissionedFailed: number;
  };
  /** Only from mts. */
  readonly jobId?: string;
}

export interface RebalanceInfo {
  readonly ID: string;
  readonly pools: readonly {
    readonly id: number;
    readonly status: 'None' | 'Started' | 'Completed' | 'Stopped' | 'Failed';
    /** The used fraction of the pool's space, from 0 to 1. */
    readonly used: number;
    /** Times are in nanoseconds. */
    readonly progress?: Readonly<Record<'objects' | 'versions' | 'bytes' | 'elapsed' | 'eta', number>>;
  }[];
  readonly stoppedAt: string;
  /** Only from mts. */
  readonly jobId?: string;
}

/** The result of a dry run. Sizes are usable bytes, without parity. */
export interface MovePlan {
  readonly pools: readonly {
    readonly id: number;
    readonly cmdline: string;
    readonly role: 'source' | 'destination' | 'none';
    readonly totalBytes: number;
    readonly freeBytes: number;
    readonly moveBytes: number;
  }[];
  /** What would be moved. Absent if the sizes are estimated from the used space of the drives instead of counted. */
  readonly counted?: { readonly objects: number; readonly versions: number; readonly uploads: number };
  readonly bytes: number;
  readonly requiredBytes: number;
  readonly availableBytes: number;
  readonly fits: boolean;
}

export type PoolPhase = 'Active' | 'Draining' | 'Complete' | 'Failed' | 'Canceled';

export function poolPhase({ decommissionInfo: info }: PoolInfo): PoolPhase {
  if (info === undefined) return 'Active';
  if (info.complete) return 'Complete';
  if (info.failed) return 'Failed';
  if (info.canceled) return 'Canceled';
  return Date.parse(info.startTime) > 0 ? 'Draining' : 'Active';
}

/** MinIO ends a rebalance when each pool's share of free space is this close to the average. */
const MINIO_BALANCED_WITHIN = 0.05;

export class PoolsClient {
  constructor(private readonly s3: S3) {}

  list(): Promise<readonly PoolInfo[]> {
    return this.#json('GET', 'pools/list');
  }

  status(pool: string): Promise<PoolInfo> {
    return this.#json('GET', 'pools/status', { pool });
  }

  /** @param pool the drive arguments of one pool, or of several, separated by commas */
  async startDecommission(pool: string): Promise<void> {
    await this.#text('POST', 'pools/decommission', { pool });
  }

  async cancelDecommission(pool: string): Promise<void> {
    await this.#text('POST', 'pools/cancel', { pool });
  }

  /** MinIO has no dry run, so for MinIO this client estimates the plan from the sizes of the pools. */
  async planDecommission(pool: string): Promise<MovePlan> {
    const own = await this.#own('mts/decommission-plan', { pool });
    if (own !== undefined) return own;
    const [pools, names] = [await this.#several(), pool.split(',')];
    const unknown = names.find((name) => !pools.some(({ cmdline }) => cmdline === name));
    if (unknown !== undefined) throw new Error(`There is no pool ${JSON.stringify(unknown)}`);
    return planOf(pools, ({ cmdline, decommissionInfo: { totalSize = 0, currentSize = 0 } = {} }) =>
      names.includes(cmdline) ? totalSize - currentSize : undefined,
    );
  }

  async startRebalance(): Promise<string> {
    return (await this.#json<{ readonly id: string }>('POST', 'rebalance/start')).id;
  }

  rebalanceStatus(): Promise<RebalanceInfo> {
    return this.#json('GET', 'rebalance/status');
  }

  async stopRebalance(): Promise<void> {
    await this.#text('POST', 'rebalance/stop');
  }

  async planRebalance(): Promise<MovePlan> {
    const own = await this.#own('mts/rebalance-plan', {});
    if (own !== undefined) return own;
    const pools = await this.#several();
    const sum = (field: 'totalSize' | 'currentSize'): number =>
      pools.reduce((bytes, { decommissionInfo }) => bytes + (decommissionInfo?.[field] ?? 0), 0);
    const freeGoal = sum('currentSize') / Math.max(sum('totalSize'), 1) - MINIO_BALANCED_WITHIN;
    return planOf(pools, ({ decommissionInfo: { totalSize = 0, currentSize = 0 } = {} }) =>
      totalSize * freeGoal > currentSize ? Math.round(totalSize * freeGoal - currentSize) : undefined,
    );
  }

  /**
   * Moves all data to a new layout, given by the drive arguments `drives`. If `starts` is false, it only returns the
   * plan or the progress, and changes nothing. Only mts has this call.
   */
  async resize(
    drives: readonly string[],
    { starts, allowsLowerTolerance }: Readonly<Record<'starts' | 'allowsLowerTolerance', boolean>>,
  ): Promise<ResizeStatus> {
    const plainPath = `/minio/admin/v3/mts/${starts ? 'resize' : 'resize-plan'}`;
    const query = { 'allow-lower-tolerance': String(allowsLowerTolerance) };
    const body = new TextEncoder().encode(JSON.stringify({ drives }));
    const response = await this.s3
      .request({ method: 'POST', plainPath, query, body, attempts: 1 })
      .catch((error: unknown) => {
        if (!isS3Error(error) || error.status !== 426) throw error;
        throw new Error('This server cannot change its layout; start this release of mts on its drives first');
      });
    return JSON.parse((await responseBytes(response)).toString()) as ResizeStatus;
  }

  async #several(): Promise<readonly PoolInfo[]> {
    const pools = await this.list();
    if (pools.length < 2) throw new Error('The deployment has only one pool; add another pool first');
    return pools;
  }

  /** Undefined if the server does not support the call. */
  #own(path: string, query: Readonly<Record<string, string>>): Promise<MovePlan | undefined> {
    return this.#json<MovePlan>('GET', path, query).catch((error: unknown) => {
      if (isS3Error(error) && error.status === 426) return undefined;
      throw error;
    });
  }

  async #json<T>(method: 'GET' | 'POST', path: string, query: Readonly<Record<string, string>> = {}): Promise<T> {
    return JSON.parse(await this.#text(method, path, query)) as T;
  }

  async #text(method: 'GET' | 'POST', path: string, query: Readonly<Record<string, string>> = {}): Promise<string> {
    const response = await this.s3
      .request({ method, plainPath: `/minio/admin/v3/${path}`, query, attempts: 1 })
      .catch(async (error: unknown) => {
        throw isS3Error(error) ? await this.#explained(error, query['pool']) : error;
      });
    return (await responseBytes(response)).toString();
  }

  /** Replaces the generic messages that MinIO sends if the deployment has a single pool, or no pool named `pool`. */
  async #explained(error: S3Error, pool: string | undefined): Promise<S3Error> {
    const saying = (Message: string): S3Error => new S3Error(error.status, { ...error.fields, Message });
    if (error.code === 'NotImplemented' && error.message.startsWith('A header you provided'))
      return saying('The deployment needs at least two pools, each given with an ellipsis such as /mnt/disk{1...4}');
    if (pool === undefined || !error.message.startsWith('Invalid arguments specified')) return error;
    const names = (await this.list().catch(() => [])).map(({ cmdline }) => cmdline);
    const unknown = pool.split(',').find((name) => !names.includes(name));
    if (unknown === undefined || names.length === 0) return error;
    return saying(`There is no pool ${JSON.stringify(unknown)}; the pools are ${names.join(' and ')}`);
  }
}

function planOf(infos: readonly PoolInfo[], moveBytesOf: (pool: PoolInfo) => number | undefined): MovePlan {
  const pools = infos.map((info): MovePlan['pools'][number] => {
    const { id, cmdline, decommissionInfo: { totalSize = 0, currentSize = 0 } = {} } = info;
    const moveBytes = moveBytesOf(info);
    const role = moveBytes !== undefined ? 'source' : poolPhase(info) === 'Active' ? 'destination' : 'none';
    return { id, cmdline, role, totalBytes: totalSize, freeBytes: currentSize, moveBytes: moveBytes ?? 0 };
  });
  const bytes = pools.reduce((sum, { moveBytes }) => sum + moveBytes, 0);
  const destinations = pools.filter(({ role }) => role === 'destination');
  const availableBytes = destinations.reduce((sum, { freeBytes }) => sum + freeBytes, 0);
  return {
    pools,
    bytes,
    requiredBytes: bytes,
    availableBytes,
    fits: destinations.length > 0 && bytes <= availableBytes,
  };
}
