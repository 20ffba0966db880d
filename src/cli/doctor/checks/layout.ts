/** Checks of redundancy: drives that share a disk, and erasure sets that cannot tolerate the failure of one node. */
import { groupBy } from '../../../shared/base/index.js';
import type { WireDrive } from '../../../shared/client/index.js';
import type { ClusterState, SetView } from '../../operations/index.js';
import { shell, type Finding } from '../finding.js';

const nameOf = ({ pool, set }: SetView): string => `pool ${pool + 1}, set ${set + 1}`;

/**
 * Finds drives of one node that share a disk. It compares device numbers, so it misses drives on different partitions
 * or logical volumes of the same disk.
 */
export function checkSharedDisks({ sets }: ClusterState, reported: readonly WireDrive[]): Finding[] {
  const devices = new Map(
    reported.flatMap(({ endpoint, state, major = 0, minor = 0 }) =>
      state !== 'ok' || major + minor === 0 ? [] : [[endpoint, `${major}:${minor}`] as const],
    ),
  );
  const drives = sets.flatMap((set) => set.drives).filter(({ endpoint }) => devices.has(endpoint));
  const groups = groupBy(drives, ({ node, endpoint }) => `${node} ${devices.get(endpoint)}`);
  return [...groups.values()].flatMap(([first, ...others]): Finding[] =>
    first === undefined || others.length === 0
      ? []
      : [
          {
            check: 'shared-disk',
            severity: 'warning',
            subject: first.endpoint,
            problem: `the drive is on the same file system as ${others.map(({ path }) => path).join(', ')}, so they fail together`,
            advice: 'Mount a separate disk at each path, one at a time, and wait for each to heal.',
            command: shell`findmnt -T ${first.path}`,
          },
        ],
  );
}

/** Finds the sets that lose their write quorum if one node fails. A single-node deployment is not checked. */
export function checkNodeLoss({ nodes, sets }: ClusterState, alias: string): Finding[] {
  if (nodes.length < 2) return [];
  return sets.flatMap((set): Finding[] => {
    const [largest] = [...groupBy(set.drives, ({ node }) => node)].sort(([, a], [, b]) => b.length - a.length);
    if (largest === undefined || largest[0] === '') return [];
    const [node, { length: lost }] = largest;
    if (set.size - lost >= set.writeQuorum) return [];
    const affected = set.size - lost < set.readQuorum ? 'reads and writes' : 'writes';
    const isFixedByParity = lost * 2 < set.size;
    return [
      {
        check: 'node-loss',
        severity: 'warning',
        subject: nameOf(set),
        problem: `${affected} would fail without ${node}, which has ${lost} of the set's ${set.size} drives (EC:${set.parity})`,
        advice: isFixedByParity
          ? 'Raise the parity, in MINIO_STORAGE_CLASS_STANDARD if that is set. Existing objects keep theirs until they are rewritten.'
          : 'No parity is enough for this layout. Add a pool that spans more nodes, then decommission this one.',
        command: isFixedByParity
          ? shell`mts admin config set ${alias} storage_class ${`standard=EC:${lost}`}`
          : shell`mts admin decommission start ${alias} "$POOL"`,
      },
    ];
  });
}
