/** What this node waits for or could not copy, for `status` and `doctor`. */

export interface CatchUpWait {
  readonly sinceMs: number;
  readonly reason: string;
  /** The command that solves the problem, with site names in place of aliases. */
  readonly remedy: string;
}

export class Problems {
  /** By deployment ID: why the last round of the exchange failed. */
  readonly exchanges = new Map<string, string>();
  /** By `DEPLOYMENT/BUCKET`. */
  readonly catchUps = new Map<string, CatchUpWait>();
  /** By path or bucket: what this site could not take over from the primary, with the reason in parentheses. */
  readonly skipped = new Map<string, string>();
  /** Why the last attempt to copy from each of these sites failed, or to begin a term. */
  readonly copying: Partial<Record<'primary' | 'leader' | 'term', string | undefined>> = {};
  /** On the monotonic clock: when this site last had all changes of the primary. */
  copiedMs: number | undefined;
}
