/** What an mts server reports about its stored versions: their parity, and those that no heal can bring back. */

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
  /** The key has no later version, so a restore replaces nothing newer. Absent while offline drives could have one. */
  readonly isCurrent?: boolean | undefined;
}

export interface LossPage {
  readonly versions: readonly LostVersion[];
  /** Continues the listing; absent on the last page. */
  readonly next?: string;
}

export interface LossSummary {
  readonly count: number;
  /** When the list was last read to its end. Absent if that has not succeeded, so that there may be more. */
  readonly countedMs?: number | undefined;
  /** At most `LOSS_PAGE_SIZE`. */
  readonly first: readonly LostVersion[];
}

/** Also the most versions that one request acknowledges. */
export const LOSS_PAGE_SIZE = 100;

export interface ParityUsage {
  readonly parity: number;
  /** Their owners chose the storage class REDUCED_REDUNDANCY. */
  readonly isReduced: boolean;
  versions: number;
  bytes: number;
}

/** What is known about the versions of one erasure set. */
export interface StoredParity {
  /**
   * The lowest parity of the counted STANDARD versions, and of every setting since that count began. Without a count,
   * versions can have less.
   */
  readonly lowest: number;
  /** Absent until the scanner has counted the set. */
  readonly counted?: { readonly atMs: number; readonly parities: readonly ParityUsage[] };
}
