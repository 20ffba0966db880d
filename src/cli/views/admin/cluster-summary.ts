/** The figures that `cluster status` and the dashboard both show. */
import { plural } from '../../../shared/base/index.js';
import type { ClusterState, SetHealth } from '../../operations/index.js';
import { formatRoughDuration } from '../output/short-time.js';
import { formatSize } from '../output/size.js';

/** `5 drives online, 1 drive offline, EC:3`, as in mc. */
export function drivesSentence({ drivesOnline, drivesOffline, parity }: ClusterState): string {
  const counts = `${plural(drivesOnline, 'drive')} online, ${plural(drivesOffline, 'drive')} offline`;
  return parity > 0 ? `${counts}, EC:${parity}` : counts;
}

/** `19 MiB in 7 objects, 3 buckets`; empty without buckets. */
export function usageSentence({ buckets = 0, objects, usedByObjectsBytes = 0 }: ClusterState): string {
  if (buckets === 0) return '';
  return objects === undefined
    ? `${plural(buckets, 'bucket')}, objects not scanned yet`
    : `${formatSize(usedByObjectsBytes)} in ${objects.toLocaleString('en')} ${objects === 1 ? 'object' : 'objects'}, ${plural(buckets, 'bucket')}`;
}

/** The state of the replication target that is worst off, such as its lag; empty without replication. */
export function replicationSentence({ replication = [] }: ClusterState): string {
  if (replication.length === 0) return '';
  const lag = Math.max(...replication.map(({ oldestAgeSeconds }) => oldestAgeSeconds));
  const isBehind = replication.some(({ count }) => count > 0);
  if (isBehind) return `replication lag ${formatRoughDuration(lag * 1000)}`;
  return replication.every(({ online }) => online) ? 'replication up to date' : 'replication target offline';
}

/** `25%`. */
export function formatPercent(part: number, whole: number): string {
  return `${whole === 0 ? 0 : Math.round((part * 100) / whole)}%`;
}

export const HEALTH_LABELS: Readonly<Record<SetHealth, string>> = {
  healthy: 'healthy',
  degraded: 'degraded',
  'no-writes': 'below write quorum',
  'no-reads': 'below read quorum',
};
