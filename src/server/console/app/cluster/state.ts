/** The cluster status, computed by the same rules as `mts cluster status`. */
import { clusterState } from '../../../../shared/health/status/cluster-state.js';
import type { ClusterState, DriveState, SetHealth } from '../../../../shared/health/status/cluster-views.js';
import type { BackgroundHeal, ServerInfo, StorageInfo } from '../../../../shared/client/admin/types.js';
import { storedData } from '../../../../shared/health/status/stored-data.js';
import { adminGet, adminRequest } from '../base/admin.js';
import { CallError } from '../base/http.js';
import { may } from '../base/session.js';
import { t } from '../base/text.js';

export interface ClusterSnapshot {
  readonly state: ClusterState;
  readonly info: ServerInfo;
  /** Why the heal status is missing from `state`, if the user may see it. */
  readonly problem: Error | undefined;
}

export async function clusterNow(signal: AbortSignal): Promise<ClusterSnapshot> {
  const [info, storage, heal] = await Promise.all([
    adminGet<ServerInfo>('info', {}, signal),
    adminGet<StorageInfo>('storageinfo', {}, signal).catch(asValue),
    may('admin:Heal')
      ? adminRequest('POST', 'background-heal/status').then((text) => JSON.parse(text) as BackgroundHeal, asValue)
      : undefined,
  ]);
  const state = clusterState({
    info,
    storage: storage instanceof CallError ? undefined : storage,
    background: heal instanceof CallError ? undefined : heal,
    nowMs: Date.now(),
  });
  return { state, info, problem: heal instanceof CallError ? heal : undefined };
}

/** The state can be computed without these calls. */
function asValue(error: unknown): CallError {
  if (!(error instanceof CallError)) throw error;
  return error;
}

export type Tone = 'good' | 'warn' | 'bad';

interface DriveLabels {
  readonly letter: string;
  readonly tone: Tone;
  readonly name: string;
  /** The meaning and the remedy. Empty if no action is needed. */
  readonly advice: string;
}

export function driveLabels(state: DriveState): DriveLabels {
  const labels: Record<DriveState, [letter: string, tone: Tone, name: string, advice?: string]> = {
    online: ['O', 'good', t('online')],
    healing: [
      'H',
      'warn',
      t('healing'),
      t('The drive is being rebuilt from the rest of its erasure set. No action is needed.'),
    ],
    offline: [
      'X',
      'bad',
      t('offline'),
      t(
        'The drive is unreachable. Check that it is mounted and its server is running. If it has failed, mount an empty drive at the same path; healing starts automatically.',
      ),
    ],
    unformatted: [
      'U',
      'bad',
      t('unformatted'),
      t(
        'The directory is empty and has no format.json. If the drive should contain data, mount it; otherwise the server formats it automatically.',
      ),
    ],
    foreign: [
      'A',
      'bad',
      t('foreign'),
      t('The drive belongs to another deployment and receives no writes. Mount the correct drive.'),
    ],
    doubled: [
      'D',
      'bad',
      t('duplicate'),
      t('Another drive has the same ID, so this one receives no writes. Remove the duplicate.'),
    ],
    misplaced: [
      'M',
      'warn',
      t('wrong position'),
      t(
        'mts uses the drive in this position, but MinIO would reject it. Restore the original drive order before starting MinIO.',
      ),
    ],
    full: ['F', 'warn', t('full'), t('The drive has no free space. Delete objects or add a pool.')],
    'read-only': [
      'R',
      'warn',
      t('read-only'),
      t('The file system is mounted read-only, which often indicates a failing disk. Check the kernel log.'),
    ],
    denied: [
      'P',
      'warn',
      t('permission denied'),
      t('The server cannot write to some files on this drive. Change their owner to the user that runs the server.'),
    ],
    slow: [
      'S',
      'warn',
      t('slow'),
      t(
        'The drive is much slower than the rest of its erasure set. Check its SMART data and replace it before it fails.',
      ),
    ],
    faulty: [
      'E',
      'bad',
      t('faulty'),
      t(
        'The drive returns errors or has not responded for 30 seconds. Replace it with an empty drive at the same path.',
      ),
    ],
    corrupt: [
      'C',
      'bad',
      t('corrupt format.json'),
      t('The format.json on this drive is corrupted. The server restores it if enough other drives are online.'),
    ],
    unknown: ['?', 'bad', t('unknown')],
  };
  const [letter, tone, name, advice = ''] = labels[state];
  return { letter, tone, name, advice };
}

export function healthLabel(health: SetHealth): { readonly name: string; readonly tone: Tone } {
  const labels: Record<SetHealth, ReturnType<typeof healthLabel>> = {
    healthy: { name: t('healthy'), tone: 'good' },
    degraded: { name: t('degraded'), tone: 'warn' },
    'no-writes': { name: t('write quorum lost'), tone: 'bad' },
    'no-reads': { name: t('read quorum lost'), tone: 'bad' },
  };
  return labels[health];
}

/** The failure tolerance of the worst erasure set. */
export function toleranceSentence(state: ClusterState): string {
  const { sets, health, isOutOfSpace, readFailuresLeft: reads, writeFailuresLeft: writes } = state;
  if (sets.length === 0) return '';
  if (health === 'no-reads')
    return t('Some objects are unreadable until {count|more drive is|more drives are} online.', { count: -reads });
  if (isOutOfSpace) return t('Drives are full. Writes fail until you delete objects or add space.');
  if (health === 'no-writes')
    return t('Writes fail until {count|more drive is|more drives are} online. Reads still work.', {
      count: -writes,
    });
  return t('Writes tolerate {writes|more drive failure|more drive failures}; reads tolerate {reads}.', {
    writes,
    reads,
  });
}

/** Summarizes what is wrong; undefined if the cluster is healthy. */
export function noticeOf(
  state: ClusterState,
): { readonly tone: Tone; readonly title: string; readonly text: string } | undefined {
  const { health, sets, nodes, drivesOffline, unreadable = [] } = state;
  if (health === 'healthy') return undefined;
  const { name, tone } = healthLabel(health);
  const sentences = [
    drivesOffline > 0 && t('{count|drive is|drives are} offline.', { count: drivesOffline }),
    sets.some((set) => set.health !== 'healthy') && toleranceSentence(state),
    unreadable.length > 0 && t('{count|object|objects} cannot be read.', { count: storedData(state).lost }),
    nodes.some(({ isClockSkewed }) => isClockSkewed === true) && t('The clocks of the servers differ.'),
  ];
  return {
    tone: unreadable.length > 0 ? 'bad' : tone,
    title: t('Cluster status: {status}.', { status: name }),
    text: sentences.filter((sentence) => sentence !== false).join(' '),
  };
}
