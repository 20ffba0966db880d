/** What the checks report. */

/** The names are stable: scripts match them and `--ignore` takes them. */
export const CHECKS = [
  'nodes',
  'versions',
  'clock',
  'certificate',
  'credentials',
  'public-buckets',
  'policies',
  'policy-evaluation',
  'provisioning',
  'quorum',
  'drives',
  'space',
  'inodes',
  'file-system',
  'permissions',
  'shared-disk',
  'node-loss',
  'unreadable-objects',
  'jobs',
  'queues',
  'kms',
  'tiers',
  'site-replication',
] as const;

export type Check = (typeof CHECKS)[number];

/** `critical`: data is unavailable, exposed or about to be. `unknown`: the check could not run. */
export type Severity = 'critical' | 'warning' | 'unknown';

export interface Finding {
  readonly check: Check;
  readonly severity: Severity;
  /** The node, drive, bucket or job. */
  readonly subject: string;
  readonly problem: string;
  /** What to do, as a sentence. */
  readonly advice: string;
  /** A shell command that fixes the problem, or leads to its cause if no command can. */
  readonly command: string;
}

export { shell } from '../../shared/base/index.js';
