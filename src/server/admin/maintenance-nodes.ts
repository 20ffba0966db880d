/**
 * What the admin calls need from the nodes to take a drive or node out of service, and to bring it back. The
 * maintenance state, of which each node has a copy, lists the drives that are taken offline and the cordoned nodes.
 */
import type { MaintenanceView } from '../../engine/cluster/index.js';
import type { MaintenanceResult } from '../../shared/health/index.js';
import type { DriveReport, HealthReport } from './node-report.js';

/**
 * In every step, the node that runs the command and each other node exchange and merge their maintenance states. `read`
 * does only that. With `save`, each node also writes the state to its drives before it responds. `apply` is like
 * `save`, and the node that has `drive` also waits until the change of that drive has taken effect.
 */
export interface MaintenanceStep {
  readonly step: 'read' | 'save' | 'apply';
  /** The drive that the command is about. */
  readonly drive?: string | undefined;
}

/**
 * Only the node that has the drive sets `files` and `found`, in the step `apply`. `files` says whether a drive that was
 * taken offline still has open files. `found` says what is mounted at the path of a drive that was brought back.
 */
export interface StepOutcome extends Pick<MaintenanceResult, 'files' | 'found'> {
  /** The maintenance state is stored on at least one of the node's drives. */
  readonly isSaved?: boolean;
}

export interface NodeOutcome extends StepOutcome {
  readonly node: string;
  /**
   * Why the node did not take part. `down`: it is unreachable. `old`: it runs a release without these commands.
   * `silent`: it is running but did not respond, so its release is not known.
   */
  readonly failure?: { readonly kind: 'down' | 'old' | 'silent'; readonly reason: string };
}

export interface MaintenanceNodes {
  readonly view: MaintenanceView;
  /** The names of all drives in the server's arguments. */
  readonly drives: readonly string[];
  /** Runs a step on all nodes, this one first. Never rejects. */
  exchange(step: MaintenanceStep): Promise<NodeOutcome[]>;
}

/** Adds to a node's report whether it is cordoned, and which of its drives were taken offline. */
export function withMaintenance<Report extends HealthReport>(report: Report, view: MaintenanceView): Report {
  const cordon = view.entryOf({ kind: 'node', name: report.endpoint });
  return { ...report, drives: report.drives.map((drive) => withTakenOffline(drive, view)), ...(cordon && { cordon }) };
}

export function withTakenOffline(drive: DriveReport, view: MaintenanceView): DriveReport {
  const takenOffline = view.entryOf({ kind: 'drive', name: drive.endpoint });
  if (takenOffline === undefined) return drive;
  const remark = `drive ${drive.endpoint} was taken offline; \`mts drive online\` brings it back`;
  return { ...drive, takenOffline, state: 'offline', condition: 'offline', remark };
}
