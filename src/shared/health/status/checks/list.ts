/**
 * The health checks. `mts cluster status`, the terminal dashboard, the web console, `mts doctor`, the metric
 * `mts_health_check` and docs/reference/checks.md all take their checks from this list.
 */
import type { Problem, ProblemContext } from '../problem.js';
import { certificateProblems } from './certificates.js';
import { clockProblems } from './clocks.js';
import { lossProblems, parityProblems, quorumProblems } from './data.js';
import { driveErrorProblems } from './drive-errors.js';
import { driveProblems } from './drives.js';
import { forecastProblems } from './forecast.js';
import { cordonProblems, takenOfflineProblems } from './maintenance.js';
import { nodeProblems } from './nodes.js';
import { isolationProblems, kmsProblems, queueProblems, siteProblems } from './services.js';
import { capacityProblems } from './space.js';
import { versionProblems } from './versions.js';

export interface HealthCheck<Code extends string = string> {
  /** Stable: scripts and alerts match it, and `doctor --ignore` takes it. */
  readonly code: Code;
  /** The causes of each severity, for the reference page. A check has only the severities that it describes. */
  readonly warning?: string;
  readonly critical?: string;
  /** Absent if the check probes the server or audits its configuration, which only `doctor` does. */
  readonly evaluate?: (context: ProblemContext) => Problem[];
}

const ROWS = [
  {
    code: 'nodes',
    warning: 'A node is slow, stopping or cordoned, cannot reach another, or does not use a working drive',
    critical: 'A node is offline or starting, except during its announced maintenance',
    evaluate: (context) => [...nodeProblems(context), ...cordonProblems(context)],
  },
  { code: 'versions', warning: 'The nodes run different releases', evaluate: versionProblems },
  { code: 'clock', warning: 'A clock differs by 2 seconds', critical: 'By 5 minutes', evaluate: clockProblems },
  {
    code: 'certificate',
    warning: "A node's TLS certificate expires within 21 days",
    critical: 'Within 7 days, or it has expired',
    evaluate: certificateProblems,
  },
  { code: 'credentials', critical: 'Default or example credentials work; the attempts appear in the audit log' },
  { code: 'public-buckets', warning: 'Anonymous reads, or conditional writes', critical: 'Anonymous writes' },
  {
    code: 'policies',
    warning: 'A policy [grants less](guides/access-control.md#policies-that-grant-less-than-on-minio) than on MinIO',
  },
  { code: 'policy-evaluation', warning: '`MTS_POLICY_EVALUATION=minio` is set' },
  {
    code: 'provisioning',
    warning: 'An entry differs from the [startup file](guides/provisioning.md#applying-a-file-at-startup)',
  },
  { code: 'quorum', critical: 'An erasure set lacks read or write quorum', evaluate: quorumProblems },
  {
    code: 'drives',
    warning: 'A drive is slow, misplaced, taken offline, being rebuilt or lacking writes',
    critical: 'It is unmounted, offline, faulty or not writable, or has a wrong `format.json`',
    evaluate: (context) => [...driveProblems(context, 'drives'), ...takenOfflineProblems(context)],
  },
  {
    code: 'drive-errors',
    warning: 'A drive has had 5 corrupt shards or I/O errors, or 10 timeouts, and its last error is under 30 days old',
    evaluate: driveErrorProblems,
  },
  {
    code: 'space',
    warning: "90% of a drive's space is used",
    critical: '99%, or the drive is full',
    evaluate: (context) => capacityProblems(context, 'space'),
  },
  {
    code: 'inodes',
    warning: "90% of a drive's inodes are used",
    critical: '99%, or the drive is full',
    evaluate: (context) => capacityProblems(context, 'inodes'),
  },
  {
    code: 'forecast',
    warning: 'A pool [will be full](guides/history.md#forecast) within 30 days',
    evaluate: forecastProblems,
  },
  {
    code: 'file-system',
    warning: 'A drive is on a [file system without shortcuts](reference/file-systems.md), such as NFS, SMB or mergerfs',
  },
  { code: 'permissions', warning: 'Other local users can [enter a drive](reference/drives.md#permissions)' },
  { code: 'shared-disk', warning: 'Drives share a file system (partitions are not detected)' },
  { code: 'node-loss', warning: "One node's loss would cost a quorum" },
  {
    code: 'unreadable-objects',
    warning: 'The list of lost versions could not be read',
    critical: 'Versions are [lost](guides/losses.md), because their damage exceeds the parity',
    evaluate: lossProblems,
  },
  { code: 'parity', warning: 'Versions have less parity than the current setting', evaluate: parityProblems },
  { code: 'jobs', warning: 'A job waits, has stalled for 15 minutes, or failed within 24 hours' },
  {
    code: 'queues',
    warning: 'A replication, event or log target is offline or rejects changes, or replication lags by 15 minutes',
    evaluate: queueProblems,
  },
  {
    code: 'kms',
    warning: 'A KMS server is offline',
    critical: 'All are; or `doctor` finds identities, settings or objects that cannot be decrypted',
    evaluate: kmsProblems,
  },
  {
    code: 'tiers',
    warning: 'A tier does not respond within half of the timeout',
    critical: 'It is offline, or rejects the credentials',
  },
  {
    code: 'site-replication',
    warning: "It is not running, a minute behind or stalled, or a peer's change was refused",
    evaluate: siteProblems,
  },
  { code: 'isolation', warning: 'The server is isolated by `--isolated`', evaluate: isolationProblems },
] as const satisfies readonly HealthCheck[];

export type Check = (typeof ROWS)[number]['code'];
export const HEALTH_CHECKS: readonly HealthCheck<Check>[] = ROWS;
