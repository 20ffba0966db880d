/**
 * Plans and applies the changes of `drive offline|online` and `node cordon|uncordon`, which take a drive or node out of
 * service or return it to service. The commands and the dashboard both use this module.
 */
import { UsageError, type Confirmed } from '../../../shared/base/index.js';
import {
  isUnknownAdminCall,
  loadAdmin,
  type Admin,
  type MaintenancePlan,
  type MaintenanceRequest,
  type MaintenanceResult,
} from '../../../shared/client/index.js';
import { diskName, driveName } from '../../../shared/health/status/checks/subjects.js';
import { clusterState } from '../../../shared/health/status/cluster-state.js';
import type { ClusterState } from '../../../shared/health/status/cluster-views.js';
import { isMinio } from '../../../shared/health/status/summary.js';
import { findDrive, findNode } from './names.js';

export interface WantedChange {
  readonly action: MaintenanceRequest['action'];
  /** The drive or node, as the user named it. */
  readonly name: string;
  /** How long the node's absence raises no alert. Only `cordon` uses it. */
  readonly forMs?: number | undefined;
}

export interface PlannedChange extends MaintenancePlan {
  readonly request: MaintenanceRequest;
  /** The name of the drive or node in the cluster status. */
  readonly name: string;
  /** The device, model and serial number of a drive, as far as they are known; otherwise empty. */
  readonly disk: string;
}

/**
 * Asks the server what the change would do, without applying it. Throws a UsageError for an unknown or ambiguous name,
 * and for a server without the maintenance API.
 */
export async function planChange(admin: Admin, wanted: WantedChange, signal: AbortSignal): Promise<PlannedChange> {
  const state = clusterState({ info: await admin.info(signal), nowMs: Date.now() });
  if (isMinio(state))
    throw new UsageError(
      'The server runs MinIO, which cannot take a drive or node out of service.',
      'To see whether a node can be stopped, run `mts ready --maintenance`.',
    );
  const subject = subjectOf(state, wanted);
  const { MaintenanceClient } = await loadAdmin();
  const plan = await new MaintenanceClient(admin.s3).plan(subject.request, signal).catch((error: unknown) => {
    if (!isUnknownAdminCall(error)) throw error;
    throw new UsageError(
      'The server runs an older release, which cannot take a drive or node out of service.',
      'Upgrade all nodes first.',
    );
  });
  return { ...plan, ...subject };
}

function subjectOf(state: ClusterState, wanted: WantedChange): Omit<PlannedChange, keyof MaintenancePlan> {
  const { action, name, forMs } = wanted;
  if (action === 'offline' || action === 'online') {
    const drive = findDrive(state, name);
    return { request: { action, drive: drive.endpoint }, name: driveName(drive), disk: diskName(drive) };
  }
  const { endpoint: node } = findNode(state, name);
  return { request: action === 'cordon' ? { action, node, forMs } : { action, node }, name: node, disk: '' };
}

/** Applies the change. The server checks it again, and refuses it if it has become unsafe since the plan was shown. */
export async function makeChange(
  admin: Admin,
  { request }: Confirmed<PlannedChange>,
  signal: AbortSignal,
): Promise<MaintenanceResult> {
  const { MaintenanceClient } = await loadAdmin();
  return new MaintenanceClient(admin.s3).apply(request, signal);
}
