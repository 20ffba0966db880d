/**
 * What an mts server reports about its stored data: the parity of versions, the lost versions (losses) that healing
 * cannot repair, and the progress of a resize.
 *
 * A resize moves all data from one layout of nodes and drives to another, while the server runs with both.
 */

export interface LostVersion {
  readonly id: string;
  /** `.minio.sys` for one of the server's own objects, such as its configuration. */
  readonly bucket: string;
  readonly key: string;
  /** Empty if no drive has readable metadata for the key. */
  readonly versionId: string;
  readonly isDeleteMarker: boolean;
  readonly size: number;
  readonly reason: string;
  readonly foundMs: number;
  /**
   * True if the key has no later version, so that restoring this one replaces nothing newer. Absent while that is
   * unknown, because an offline drive could hold a later version.
   */
  readonly isCurrent?: boolean | undefined;
  /** True if the version is probably left over from a deletion or failed write by MinIO. It then counts as no loss. */
  readonly isProbablyDeleted?: boolean | undefined;
}

export interface LossPage {
  readonly versions: readonly LostVersion[];
  /** Continues the listing; absent on the last page. */
  readonly next?: string;
}

export interface LossSummary {
  readonly count: number;
  /**
   * When the server last read its whole list of losses. Absent if it has not managed to; `count` may then be too low.
   */
  readonly countedMs?: number | undefined;
  /** The start of the list of losses: at most `LOSS_PAGE_SIZE` versions. */
  readonly first: readonly LostVersion[];
}

/** The most lost versions in the first page of the listing, and in one request that acknowledges losses. */
export const LOSS_PAGE_SIZE = 100;

/** With this header, a HEAD fails with `XMtsObjectLost` if the drives show that the key's current version is lost. */
export const CHECK_LOSS_HEADER = 'x-mts-check-loss';

export interface ParityUsage {
  readonly parity: number;
  /** True for versions with the storage class REDUCED_REDUNDANCY. */
  readonly isReduced: boolean;
  versions: number;
  bytes: number;
}

/** What is known about the versions of one erasure set. */
export interface StoredParity {
  /**
   * The lowest parity that a STANDARD version can have: the minimum of the parities in the scanner's last count and of
   * every parity that was configured since that count began. Before the first count, stored versions can have less.
   */
  readonly lowest: number;
  /** Absent until the scanner has counted the set. */
  readonly counted?: { readonly atMs: number; readonly parities: readonly ParityUsage[] };
}

/** One layout of a resize. */
export interface LayoutSummary {
  readonly nodes: number;
  readonly drives: number;
  readonly pools: readonly { readonly sets: number; readonly dataShards: number; readonly parityShards: number }[];
  /** Without parity. Absent if a drive could not be measured. */
  readonly capacityBytes?: number;
  /** The failures that it tolerates with all drives online. Drives on one file system fail together. */
  readonly tolerance: Readonly<Record<'drives' | 'nodes', { readonly reads: number; readonly writes: number }>>;
}

export interface ResizePlan {
  /**
   * `planned`: the server runs with only the old layout (`before`). `ready`: it runs with both layouts, and the move
   * has not started. `moved`: the old layout is empty.
   */
  readonly stage: 'planned' | 'ready' | 'moving' | 'failed' | 'moved';
  readonly before: LayoutSummary;
  readonly after: LayoutSummary;
  /** What remains to be moved. Absent while the move runs, and afterwards. */
  readonly move?: {
    readonly bytes: number;
    /** Absent if `bytes` is estimated from the used space of the drives instead of counted. */
    readonly counted?: { readonly objects: number; readonly versions: number; readonly uploads: number };
    /** Whether the data fits into the new layout. Absent if that depends on drives that could not be measured. */
    readonly fits?: boolean;
  };
  /** Each problem prevents the resize from starting, and its text says what to do. */
  readonly problems: readonly string[];
  readonly warnings: readonly string[];
  /** The ID of the decommission job that moves the data, while that job is running or after it has failed. */
  readonly jobId?: string | undefined;
}

/** The drive arguments with which `nodes` are started. A single server has no node names. */
export interface NodeArguments {
  readonly nodes: readonly string[];
  readonly args: readonly string[];
}

/** A drive of the layout that a resize has emptied. `left` and `problem` are both absent if no node has examined it. */
export interface OldDrive {
  readonly endpoint: string;
  /** The files and directories that the drive still holds, apart from the file that marks it as part of a resize. */
  readonly left?: readonly string[];
  readonly problem?: string;
}

/** `done`: the server has only the wanted layout. */
export type ResizeStatus =
  | {
      readonly stage: 'done';
      /** Reported after the server restart that completes a resize, until the server is restarted again. */
      readonly oldDrives?: readonly OldDrive[];
    }
  | (ResizePlan & Readonly<Record<'from' | 'both' | 'to', NodeArguments>>);
