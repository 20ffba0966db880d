/** How this server was started, and the call with which a resize examines the new drives of every node. */
import { withLimit } from '../../../shared/base/index.js';
import type { PlanOptions } from '../../../engine/cluster/index.js';
import type { OldDrive } from '../../../shared/health/index.js';
import type { ListenAddress } from '../../../shared/net/index.js';
import { onAllNodes, type Cluster, type NodeResults } from '../all-nodes.js';
import type { NewDrive, NewDrivesQuery } from './new-drives.js';

const DEADLINE_MS = 10_000;

export interface LayoutSettings extends PlanOptions {
  /** The drive arguments as typed. */
  readonly args: readonly string[];
  readonly listen: ListenAddress;
  readonly scheme: 'http' | 'https';
  readonly setDriveCount: string | undefined;
  /**
   * What is left on this node's old drives, which a resize has emptied. Set only if this start of the node completed
   * the resize.
   */
  readonly ownOldDrives?: Promise<readonly OldDrive[]> | undefined;
}

export interface ServerLayout extends LayoutSettings {
  readonly examine: (query: NewDrivesQuery) => Promise<NodeResults<NewDrive[]>>;
  /** Asks all nodes what is left on the old drives, and returns one entry for each drive. */
  readonly oldDrives: () => Promise<OldDrive[]>;
}

export function serverLayout(
  nodes: { readonly self: string; readonly cluster: Cluster },
  settings: LayoutSettings,
): ServerLayout {
  const examine = async (query: NewDrivesQuery): Promise<NewDrive[]> =>
    (await import('./new-drives.js')).examineDrives(nodes.self, query);
  const reports = onAllNodes(nodes, 'admin.old-drives', DEADLINE_MS, async () => {
    let drives: readonly OldDrive[] = [];
    await withLimit(settings.ownOldDrives?.then((found) => (drives = found)) ?? Promise.resolve(), DEADLINE_MS / 2);
    return drives;
  });
  const oldDrives = async (): Promise<OldDrive[]> => {
    const byName = new Map<string, OldDrive>();
    for (const drive of (await reports(null)).results.flatMap(({ value }) => value))
      byName.set(drive.endpoint, { ...byName.get(drive.endpoint), ...drive });
    return [...byName.values()];
  };
  return { ...settings, oldDrives, examine: onAllNodes(nodes, 'admin.new-drives', DEADLINE_MS, examine) };
}
