/** What the scanner of this node has done since the node started. */
export interface ScanTotals {
  objects: number;
  /** Including delete markers. */
  versions: number;
  /** Buckets, and the prefixes that directly contain objects. */
  directories: number;
  /** One for each bucket and erasure set in each cycle. */
  bucketsStarted: number;
  bucketsFinished: number;
  /** Keys that were checked on all their drives. */
  checked: number;
  /** Versions that were compared with lifecycle rules. */
  lifecycleVersions: number;
  /** Keys whose expiration is in progress. */
  expiring: number;
  /** Expirations of current versions, and permanent deletions of single versions. */
  expiredObjects: number;
  expiredVersions: number;
}

export const noScanTotals = (): ScanTotals => ({
  objects: 0,
  versions: 0,
  directories: 0,
  bucketsStarted: 0,
  bucketsFinished: 0,
  checked: 0,
  lifecycleVersions: 0,
  expiring: 0,
  expiredObjects: 0,
  expiredVersions: 0,
});
