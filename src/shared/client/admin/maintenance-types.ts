/**
 * The requests and responses that take a drive or a node out of service, and that bring it back. Only mts has them.
 *
 * A cordoned node is one that an operator is about to stop: it fails its readiness probe, so that load balancers drain
 * it.
 */

/** Who took a drive offline or cordoned a node, and when. */
export interface WireAnnouncement {
  /** The user who ran the command. */
  readonly by: string;
  /** RFC 3339. */
  readonly since: string;
}

export interface WireCordon extends WireAnnouncement {
  /**
   * Until this time, the node can be offline without raising a critical alert. The cordon itself does not expire: it
   * lasts until an operator uncordons the node.
   */
  readonly until: string;
}

export const DEFAULT_CORDON_MS = 4 * 3_600_000;
export const LONGEST_CORDON_MS = 30 * 24 * 3_600_000;

export type MaintenanceRequest =
  /** `drive` is the drive's `endpoint` in the server information. */
  | { readonly action: 'offline' | 'online'; readonly drive: string }
  /** `node` is the node's `endpoint` in the server information. */
  | { readonly action: 'cordon'; readonly node: string; readonly forMs?: number | undefined }
  | { readonly action: 'uncordon'; readonly node: string };

/**
 * Why a drive or node cannot be taken out of service.
 * - `layout`: even a healthy cluster needs the node or drive.
 * - `unknown`: a node has not reported enough for a decision.
 * - `rebuild`, `missed-writes`: a drive is being rebuilt, or has missed writes. Healing ends both without an operator.
 * - `drive`, `node`, `link`: a drive, a node or a connection between nodes has failed.
 * - `maintenance`: another drive was taken offline, or another node is cordoned.
 * - `release`: a node runs a release of mts that would ignore the command.
 */
export type ObstacleKind =
  | 'layout'
  | 'unknown'
  | 'rebuild'
  | 'missed-writes'
  | 'drive'
  | 'node'
  | 'link'
  | 'maintenance'
  | 'release';

export interface Obstacle {
  readonly kind: ObstacleKind;
  /** A clause, such as `drive X is being rebuilt`. */
  readonly reason: string;
  /** The estimated time until the obstacle ends by itself. */
  readonly remainingMs?: number | undefined;
}

/** The further drive failures that an erasure set tolerates after the change, with all cordoned nodes stopped. */
export interface SetAfterChange {
  /** Zero-based. */
  readonly pool: number;
  readonly set: number;
  readonly readFailuresLeft: number;
  readonly writeFailuresLeft: number;
}

export interface MaintenancePlan {
  /** Why the server refuses the change; empty if it allows the change. */
  readonly obstacles: readonly Obstacle[];
  /** The drive or node is already in the requested state. Repeating a cordon still sets a new `until`. */
  readonly isUnchanged: boolean;
  /** The erasure sets of the drive or node. */
  readonly sets: readonly SetAfterChange[];
}

export interface MaintenanceResult extends MaintenancePlan {
  /** The nodes that did not confirm the change. Each of them adopts it when it starts or reconnects. */
  readonly unconfirmed: readonly { readonly node: string; readonly reason: string }[];
  /**
   * Only for `offline`. `released`: the drive's node has closed all files on it, so it can be unmounted. `hung`: a
   * system call has not returned and still holds the drive. `unknown`: the drive's node did not confirm.
   */
  readonly files?: 'released' | 'hung' | 'unknown';
  /**
   * Only for `online`: what the drive's node found at the path. `same`: the drive gets the writes that it has missed.
   * `empty`: it is rebuilt. `unusable`: it is missing, faulty or of another deployment, and `remark` says what to do.
   * `unknown`: the drive's node did not confirm.
   */
  readonly found?: { readonly disk: 'same' | 'empty' | 'unusable' | 'unknown'; readonly remark: string };
  /** Only for `cordon`. */
  readonly cordon?: WireCordon;
}
