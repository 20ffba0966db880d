/** Checks of single drives: state, space and inodes. */
import type { WireDrive } from '../../../shared/client/index.js';
import type { ClusterState, DriveState, DriveView } from '../../operations/index.js';
import { shell, type Finding } from '../finding.js';

const FULL_WARNING = 0.9;
/** Servers stop writing to a drive at this level. */
const FULL_CRITICAL = 0.99;

type Remedy = Pick<Finding, 'severity' | 'problem' | 'advice' | 'command'>;

/** The drives of an offline node are covered by the finding for that node. */
export function checkDrives(state: ClusterState, reported: readonly WireDrive[], alias: string): Finding[] {
  const offline = new Set(state.nodes.filter((node) => node.state !== 'online').map(({ endpoint }) => endpoint));
  const byEndpoint = new Map(reported.map((drive) => [drive.endpoint, drive]));
  const drives = [...state.sets.flatMap((set) => set.drives), ...state.strays];
  const deviceOf = ({ node, endpoint }: DriveView): string => {
    const { major = 0, minor = 0 } = byEndpoint.get(endpoint) ?? {};
    return `${node} ${major}:${minor}`;
  };
  const devicesInUse = new Set(drives.filter(({ isReadable }) => isReadable).map(deviceOf));
  // A drive with a format.json is no bare mount point, and the root file system is intended if it holds other drives.
  const isUnmounted = (drive: DriveView): boolean =>
    byEndpoint.get(drive.endpoint)?.rootDisk === true &&
    (drive.state === 'unformatted' || drive.state === 'offline') &&
    !devicesInUse.has(deviceOf(drive));
  return drives
    .filter(({ node, endpoint }) => !offline.has(node) && endpoint !== '')
    .flatMap((drive) => {
      const capacity = checkCapacity(drive, byEndpoint.get(drive.endpoint), alias);
      const remedy =
        drive.state === 'full' && capacity.length > 0 ? undefined : remedyFor(drive, isUnmounted(drive), alias);
      if (remedy === undefined) return capacity;
      const problem = drive.remark === '' ? remedy.problem : `${remedy.problem} (${drive.remark})`;
      return [{ check: 'drives', subject: drive.endpoint, ...remedy, problem } as const, ...capacity];
    });
}

function remedyFor(drive: DriveView, isUnmounted: boolean, alias: string): Remedy | undefined {
  const { path, state } = drive;
  if (isUnmounted)
    return {
      severity: 'critical',
      problem: 'the drive is not mounted: its path is on the root file system',
      advice: 'Mount it on its node.',
      command: shell`mount ${path}`,
    };
  const failed = (problem: string): Remedy => ({
    severity: 'critical',
    problem,
    advice: 'Mount the drive on its node. If it has failed, mount an empty replacement, which is healed automatically.',
    command: shell`mount ${path}`,
  });
  const wrong = (problem: string): Remedy => ({
    severity: state === 'misplaced' && drive.isWritable ? 'warning' : 'critical',
    problem,
    advice: 'Find out where the drive belongs, and mount it there.',
    command: shell`mts format inspect ${path}`,
  });
  const heal = (problem: string, advice: string): Remedy => ({
    severity: 'warning',
    problem,
    advice,
    command: shell`mts admin heal -r ${alias}`,
  });
  const formatFile = `${path}/.minio.sys/format.json`;
  const remedies: Record<DriveState, Remedy | undefined> = {
    online: drive.missedChanges > 0 || drive.isHindered ? heal('the drive lacks recent writes', 'Heal it.') : undefined,
    healing: {
      ...heal('the drive is being healed', 'Follow the progress, and replace no other drive of its set until the end.'),
      command: shell`mts admin heal ${alias}`,
    },
    offline: failed('the drive is offline'),
    unformatted: failed('the drive is empty or not mounted'),
    faulty: failed('the drive returns I/O errors or does not respond'),
    corrupt: {
      severity: 'critical',
      problem: 'the drive has a damaged format.json',
      advice: 'If the right drive is mounted there, move the file aside. The server recreates it and heals the drive.',
      command: shell`mv ${formatFile} ${`${formatFile}.damaged`}`,
    },
    unknown: failed('the drive is not usable'),
    foreign: wrong('the drive belongs to another deployment'),
    doubled: wrong('the drive has the identity of another drive'),
    misplaced: wrong('the drive is mounted in the place of another'),
    full: {
      severity: 'critical',
      problem: 'the drive rejects writes for lack of space',
      advice: 'Free space on it, or replace it with a larger drive.',
      command: shell`df -h ${path}`,
    },
    'read-only': {
      severity: 'critical',
      problem: 'the file system is read-only',
      advice: 'Check dmesg for I/O errors, then remount it.',
      command: shell`mount -o remount,rw ${path}`,
    },
    denied: {
      severity: 'critical',
      problem: 'the server lacks permission to write to the drive',
      advice: "Give its files to the server's user.",
      command: shell`chown -R "$SERVER_USER" ${path}`,
    },
    slow: {
      severity: 'warning',
      problem: `the drive is slow: its calls take ${Math.round(drive.latencyMs ?? 0)} ms, far longer than on the rest of its set`,
      advice: 'Check the disk and what else uses it, and replace it if it is failing.',
      command: shell`smartctl -a "$(findmnt -no SOURCE -T ${path})"`,
    },
  };
  return remedies[state];
}

function checkCapacity({ endpoint }: DriveView, wire: WireDrive | undefined, alias: string): Finding[] {
  const check = (name: 'space' | 'inodes', advice: string, used = 0, free = 0): Finding[] => {
    // File systems that allocate inodes on demand report none.
    const fraction = used === 0 ? 0 : used / (used + free);
    if (fraction < FULL_WARNING) return [];
    return [
      {
        check: name,
        severity: fraction < FULL_CRITICAL ? 'warning' : 'critical',
        subject: endpoint,
        problem: `${Math.floor(fraction * 100)}% of the drive's ${name} ${name === 'space' ? 'is' : 'are'} used`,
        advice,
        command: shell`mts du --versions --depth 2 ${alias}`,
      },
    ];
  };
  return [
    ...check(
      'space',
      'Delete objects and versions from the largest buckets, or add a pool.',
      wire?.usedspace,
      wire?.availspace,
    ),
    ...check(
      'inodes',
      'Delete objects from the buckets that have the most, or add a pool.',
      wire?.used_inodes,
      wire?.free_inodes,
    ),
  ];
}
