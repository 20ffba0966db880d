/**
 * The result of `mts format inspect`. The reference deployment is the one that most of the inspected drives belong to.
 * A drive table is the list of a pool's drive IDs in format.json, and a slot is a position in an erasure set.
 */

export type DriveCondition =
  /** Belongs to the reference deployment and agrees with the other drives of its pool. */
  | 'ok'
  /**
   * Belongs to a pool of the reference deployment, but its format.json differs from that of the pool's other drives in
   * the drive table, distribution algorithm, format version or deployment ID.
   */
  | 'different'
  /** Belongs to another deployment. */
  | 'foreign'
  /** Another directory has the same drive ID. */
  | 'doubled'
  /** The drive's ID in format.json is empty, which happens when a MinIO of 2025 is started on a drive of 2017. */
  | 'nameless'
  | 'unformatted'
  /** The directory does not exist. */
  | 'missing'
  /** Its format.json is unreadable or invalid. */
  | 'unreadable'
  /** The drive is on another machine, and could not be read through a server or over SSH. */
  | 'offline';

export interface DriveFinding {
  readonly path: string;
  readonly condition: DriveCondition;
  /** Details beyond the condition. For `ok`, it is empty unless the drive is healing. */
  readonly remark: string;
  /** The backend and version of format.json, such as `xl 3`, which MinIO has written since 2018. */
  readonly generation?: string;
  readonly deploymentId?: string;
  readonly driveId?: string;
  /**
   * `pool`, `set` and `slot` count from 0. They are undefined if the drive has no known position in the reference
   * deployment.
   */
  readonly pool?: number;
  readonly set?: number;
  readonly slot?: number;
  readonly isHealing: boolean;
}

/** A slot in a pool's table whose drive is not among the given directories. */
export interface MissingDrive {
  readonly pool: number;
  readonly set: number;
  readonly slot: number;
  readonly driveId: string;
}

interface PoolFinding {
  readonly setCount: number;
  readonly drivesPerSet: number;
  readonly algorithm: string;
  readonly generation: string;
}

export interface FormatReport {
  /** In the order of the arguments. */
  readonly drives: readonly DriveFinding[];
  /** The ID of the reference deployment; empty if that deployment has no ID, or if no drive is readable. */
  readonly deploymentId: string;
  /** The pools of the reference deployment. */
  readonly pools: readonly PoolFinding[];
  readonly missing: readonly MissingDrive[];
  /** True where all drives agree and none is missing. */
  readonly isWhole: boolean;
  /** One human-readable sentence. */
  readonly summary: string;
}
