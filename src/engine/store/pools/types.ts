/**
 * The API of pool decommission and rebalance, and of a resize, which moves all objects from one layout of drives to
 * another. See docs/internals/pools.md.
 */
import type { Deployment } from '../../cluster/index.js';
import type { DecommissionRecord, Rebalance } from '../../../shared/format/index.js';
import type { DriveInfo } from '../../drive/index.js';
import type { ResizePlan } from '../../../shared/health/index.js';
import type { JobStatus } from '../../jobs/index.js';
import type { LeavingPools } from '../context.js';

export interface PoolCapacity {
  /** Raw bytes of all drives. Offline drives count with the average of their set. */
  readonly totalBytes: number;
  readonly freeBytes: number;
  /** The share of raw bytes that holds data rather than parity. */
  readonly dataShare: number;
  /** False if no drive of some set responded. */
  readonly isKnown: boolean;
}

export interface PoolStatus {
  readonly index: number;
  readonly commandLine: string;
  readonly lastUpdateNs: bigint;
  /**
   * The record of the pool's decommission, with current sizes and counters. Every pool has one, even if it is not being
   * decommissioned.
   */
  readonly decommission: DecommissionRecord;
  /** The job of the latest decommission, unless only MinIO ran it. */
  readonly job: JobStatus | undefined;
}

export interface RebalanceStatus {
  readonly rebalance: Rebalance;
  /** The capacity of each pool, by pool index. */
  readonly capacities: readonly PoolCapacity[];
  readonly job: JobStatus | undefined;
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
  /** Absent if the sizes come from the drives' usage, not from a count of the objects. */
  readonly counted?: { readonly objects: number; readonly versions: number; readonly uploads: number };
  readonly bytes: number;
  /** `bytes` and the space that the metadata takes. */
  readonly requiredBytes: number;
  readonly availableBytes: number;
  readonly fits: boolean;
}

/** An erasure set of either layout of a resize. Its drives need not exist yet. */
export interface PlannedSet {
  readonly pool: number;
  readonly parity: number;
  readonly drives: readonly {
    readonly endpoint: string;
    /** Undefined if the drive could not be measured. */
    readonly disk: Pick<DriveInfo, 'deviceId' | 'diskId' | 'usedBytes' | 'freeBytes'> | undefined;
  }[];
}

export interface ResizeRequest {
  /**
   * The layout to move to. If the server was started with two layouts, `original` is the one before `resize-to` in its
   * arguments and `added` the one after. A list of sets describes a layout that the server does not have yet.
   */
  readonly target: 'original' | 'added' | readonly PlannedSet[];
  readonly nodeOf: (endpoint: string) => string;
  readonly allowsLowerTolerance: boolean;
  readonly signal?: AbortSignal | undefined;
}

/** The objects that a parity upgrade covers. Without `bucket`, it covers all buckets. */
export interface ParityScope {
  readonly bucket?: string;
  readonly prefix?: string;
}

/** All methods work on any node. They throw PoolError, JobError and quorum errors. */
export interface PoolMoves {
  readonly status: () => Promise<PoolStatus[]>;
  readonly planDecommission: (pools: readonly number[], signal?: AbortSignal) => Promise<MovePlan>;
  readonly startDecommission: (pools: readonly number[], startedBy: string) => Promise<void>;
  /**
   * Cancels the decommission of this pool and of the pools that were started with it. All of them take new objects
   * again.
   */
  readonly cancelDecommission: (pool: number) => Promise<void>;
  readonly planResize: (request: ResizeRequest) => Promise<ResizePlan>;
  /** Starts, resumes or reverses the move, if the server has both layouts and the plan has no problems. */
  readonly startResize: (request: ResizeRequest, startedBy: string) => Promise<ResizePlan>;
  readonly planRebalance: () => Promise<MovePlan>;
  /** Returns the ID of the rebalance. */
  readonly startRebalance: (startedBy: string) => Promise<string>;
  readonly rebalanceStatus: () => Promise<RebalanceStatus>;
  readonly stopRebalance: () => Promise<void>;
  /**
   * Starts a job that rewrites versions with more parity, or returns the job that is running for the same scope. Unlike
   * a decommission or rebalance, this also works in a deployment with a single pool.
   */
  readonly upgradeParity: (scope: ParityScope, startedBy: string) => Promise<JobStatus>;
  /** Starts a job for a decommission or rebalance that is recorded as running but has none, because MinIO began it. */
  readonly adopt: (options: { readonly retriesFailed: boolean }) => Promise<void>;
}

export interface Pools {
  readonly leaving: () => Promise<LeavingPools>;
  /**
   * The deployment without the pools whose decommission is complete. Absent if no pool can have been decommissioned.
   */
  readonly inUse?: () => Deployment;
  /** Reloads which pools are leaving (being rebalanced or decommissioned), after another process has changed that. */
  readonly refresh: () => Promise<void>;
  /** Loads the code for moves on first use. */
  readonly moves: () => Promise<PoolMoves>;
}

export class PoolError extends Error {
  override readonly name = 'PoolError';

  constructor(
    readonly code: 'single-pool' | 'not-allowed' | 'rebalance-running' | 'rebalance-not-started',
    message: string,
  ) {
    super(message);
  }
}
