/** How this server was started, and the call with which a resize examines the new drives of every node. */
import type { PlanOptions } from '../../../engine/cluster/index.js';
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
}

export interface ServerLayout extends LayoutSettings {
  readonly examine: (query: NewDrivesQuery) => Promise<NodeResults<NewDrive[]>>;
}

export function serverLayout(
  nodes: { readonly self: string; readonly cluster: Cluster },
  settings: LayoutSettings,
): ServerLayout {
  const examine = async (query: NewDrivesQuery): Promise<NewDrive[]> =>
    (await import('./new-drives.js')).examineDrives(nodes.self, query);
  return { ...settings, examine: onAllNodes(nodes, 'admin.new-drives', DEADLINE_MS, examine) };
}
