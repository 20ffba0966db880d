/** The summary lines at the top of every cluster view. */
import { plural } from '../../../shared/base/index.js';
import { storedData } from '../../../shared/health/status/stored-data.js';
import type { ClusterState, SetHealth } from '../../operations/index.js';
import { formatRoughDuration } from '../output/short-time.js';
import { formatSize } from '../output/size.js';

/** `5 drives online, 1 drive offline`, as in mc. */
export function drivesSentence({ drivesOnline, drivesOffline }: ClusterState): string {
  return `${plural(drivesOnline, 'drive')} online, ${plural(drivesOffline, 'drive')} offline`;
}

/** The failure tolerance of the worst erasure set. */
export function toleranceSentence(state: ClusterState): string {
  const { sets, health, waitingFor, isOutOfSpace, readFailuresLeft: reads, writeFailuresLeft: writes } = state;
  if (waitingFor !== undefined) {
    const more = waitingFor.length > 2 ? ` and ${waitingFor.length - 2} more` : '';
    return `Not started: waiting for ${waitingFor.slice(0, 2).join(', ') || 'usable drives'}${more}.`;
  }
  if (sets.length === 0) return 'The server did not report its erasure set layout.';
  const isRefusing = sets.some(({ drives }) => drives.some(({ refusesWrites }) => refusesWrites !== undefined));
  if (health === 'no-reads')
    return (
      `Below read quorum: some objects cannot be read until ${plural(-reads, 'more drive')} ` +
      `${-reads === 1 ? 'is' : 'are'} ${sets.some(({ healing }) => healing > 0) ? 'restored' : 'back online'}.`
    );
  if (isOutOfSpace)
    return 'Drives are full: writes fail until you delete objects or add space. Reads and deletions work.';
  if (health === 'no-writes')
    return (
      `Below write quorum: writes fail until ${plural(-writes, 'more drive')} ${-writes === 1 ? 'is' : 'are'} ` +
      `${isRefusing ? 'writable again' : 'back online'}. Reads tolerate ${plural(reads, 'more drive failure')}.`
    );
  return `Writes tolerate ${plural(writes, 'more drive failure')}, reads ${reads}.`;
}

/** Empty if no version is known to be lost. */
export function lossSentence(state: ClusterState): string {
  const { lost } = storedData(state);
  const isPartial = state.losses !== undefined && state.losses.countedMs === undefined;
  if (lost === 0) return isPartial ? 'The list of lost versions could not be read in time.' : '';
  const command = state.losses === undefined ? 'mts doctor' : 'mts cluster losses';
  return `${isPartial ? 'At least ' : ''}${plural(lost, 'version')} ${lost === 1 ? 'is' : 'are'} lost: see \`${command}\`.`;
}

/** The most serious reason for a degraded cluster, unless that is the offline drives, which `drivesSentence` counts. */
export function causeSentence(state: ClusterState): string {
  if (storedData(state).lost > 0) return lossSentence(state);
  if (state.health !== 'degraded' || state.drivesOffline > 0) return '';
  const drives = state.sets.flatMap((set) => set.drives);
  const unusual = [...drives.filter((drive) => drive.state !== 'online'), ...state.strays];
  const alike = unusual.filter((drive) => drive.state === unusual[0]?.state);
  if (alike[0] !== undefined) return `${plural(alike.length, 'drive')} ${alike[0].state}.`;
  const behind = drives.filter(({ missedChanges, isHindered }) => missedChanges > 0 || isHindered);
  if (behind.length > 0) return `${plural(behind.length, 'drive')} not up to date.`;
  const node = state.nodes.find((one) => one.reason !== '' || one.state !== 'online');
  if (node !== undefined) return `${node.endpoint}: ${node.reason.split(': ')[0] || node.state}.`;
  return lossSentence(state) || 'A node does not use all drives.';
}

/** `19 MiB in 7 objects, 3 buckets; drives 25% full`; empty if the usage is unknown. */
export function usageSentence(state: ClusterState): string {
  const { buckets = 0, objects, usedByObjectsBytes = 0 } = state;
  const counted =
    objects === undefined
      ? 'objects not scanned yet'
      : `${formatSize(usedByObjectsBytes)} in ${plural(objects, 'object')}`;
  const usage = buckets === 0 ? [] : [`${counted}, ${plural(buckets, 'bucket')}`];
  const space =
    state.rawTotalBytes === 0 ? [] : [`drives ${formatPercent(state.rawUsedBytes, state.rawTotalBytes)} full`];
  return [...usage, ...space].join('; ');
}

/** Summarizes the worst target; empty without replication. */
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
