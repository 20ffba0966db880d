/** Reads the state of a cluster from its admin API. */
import type { Admin } from '../../../shared/client/index.js';
import { clusterState } from '../../../shared/health/status/cluster-state.js';
import type { ClusterState } from '../../../shared/health/status/cluster-views.js';
import { detailSignal } from './detail-signal.js';

export async function readCluster(admin: Admin, signal: AbortSignal): Promise<ClusterState> {
  const requested = admin.info(signal);
  const details = detailSignal(requested, signal);
  const [info, storage, background] = await Promise.all([
    requested,
    // Optional: a single-drive server has no background healing, and old servers have no storage info.
    admin.storageInfo(details).catch(() => undefined),
    admin.backgroundHeal(details).catch(() => undefined),
  ]);
  return clusterState({ info, storage, background, nowMs: Date.now() });
}
