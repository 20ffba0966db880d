/**
 * What an mts server reports about its stored versions: their parity, and those that no heal can bring back.
 *
 * A resize moves all data from one layout of nodes and drives to another, while the server runs with both.
 */

export interface LostVersion {
  readonly id: string;
  /** `.minio.sys` for a document of the server. */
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
   * unknown, because offline drives could have one.
   */
  readonly isCurrent?: boolean | undefined;
  /** It is probably the remains of a deletion or a failed write by MinIO, and counts as no loss. */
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
  /** At most `LOSS_PAGE_SIZE`. */
  readonly first: readonly LostVersion[];
}

/** Also the most versions that one request acknowledges. */
export const LOSS_PAGE_SIZE = 100;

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
   * The lowest parity among the counted STANDARD versions and all parity settings since that count began. If there is
   * no count yet, stored versions can have a lower parity.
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
  /** `planned`: the server has only the current layout. `ready`: it has both. `moved`: the current one is empty. */
  readonly stage: 'planned' | 'ready' | 'moving' | 'failed' | 'moved';
  readonly before: LayoutSummary;
  readonly after: LayoutSummary;
  /** What remains to be moved. Absent while the move runs, and afterwards. */
  readonly move?: {
    readonly bytes: number;
    /** Absent if `bytes` comes from the drives' usage. */
    readonly counted?: { readonly objects: number; readonly versions: number; readonly uploads: number };
    /** Absent if that depends on drives that could not be measured. */
    readonly fits?: boolean;
  };
  /** Each of them prevents the start, and says what to do. */
  readonly problems: readonly string[];
  readonly warnings: readonly string[];
  /** The job of the decommission that is running or has failed. */
  readonly jobId?: string | undefined;
}

/** The drive arguments for a start of these nodes. A single server has no node names. */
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
      /** Known from the last restart of a resize until the next one. */ readonly oldDrives?: readonly OldDrive[];
    }
  | (ResizePlan & Readonly<Record<'from' | 'both' | 'to', NodeArguments>>);
