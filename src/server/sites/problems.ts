/**
 * What this node waits for or could not copy, for `status` and `doctor`. A site copies the primary, the site on which
 * all changes of identities and buckets are made first.
 */

export interface CatchUpWait {
  readonly sinceMs: number;
  readonly reason: string;
  /** The command that solves the problem, with site names in place of aliases. */
  readonly remedy: string;
}

export class Problems {
  /**
   * By deployment ID: why the last attempt failed to send a peer what it lacks after a join or a restore from a backup.
   */
  readonly exchanges = new Map<string, string>();
  /** By `DEPLOYMENT/BUCKET`: why the bucket is still waiting for that peer's existing versions. */
  readonly catchUps = new Map<string, CatchUpWait>();
  /** By path or bucket: what this site could not take over from the primary, with the reason in parentheses. */
  readonly skipped = new Map<string, string>();
  /**
   * Why the last attempt failed to copy the `primary`, to copy the `leader` (the mts site that owns what a MinIO
   * primary cannot store), or to establish a new primary (`term`).
   */
  readonly copying: Partial<Record<'primary' | 'leader' | 'term', string | undefined>> = {};
  /** On the monotonic clock: when this site last had all changes of the primary. */
  copiedMs: number | undefined;
}
