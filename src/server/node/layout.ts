/** Which drives this server is given, judged before anything of them is touched. */
import { UsageError } from '../../base/index.js';
import {
  checkSubmounts,
  mountTable,
  parseDriveArguments,
  type ClusterLayout,
  type DriveEndpoint,
} from '../../cluster/index.js';
import { systemHosts, type ListenAddress } from '../../net/index.js';

interface LayoutOptions {
  readonly listen: ListenAddress;
  readonly scheme: 'http' | 'https';
  readonly setDriveCount: string | undefined;
}

/** Throws a UsageError. */
export async function readLayout(
  drives: readonly string[],
  { listen, scheme, setDriveCount }: LayoutOptions,
): Promise<ClusterLayout> {
  const layout = await parseDriveArguments(drives, { listen, hosts: systemHosts, setDriveCount });
  checkScheme(layout, scheme);
  checkSubmounts(await mountTable(), ownFolders(layout));
  return layout;
}

/** The folders of this node's drives. */
export function ownFolders({ pools }: ClusterLayout): string[] {
  const drives: DriveEndpoint[] = pools.flatMap((pool) => pool.drives);
  return drives.filter(({ node }) => node?.isThisNode !== false).map(({ path }) => path);
}

/** True for the node that does what is to be done once: it formats new pools. */
export function isFirst({ nodes }: ClusterLayout): boolean {
  return nodes.length === 0 || nodes[0]?.isThisNode === true;
}

/** Drive URLs say how the nodes talk to each other, and so what this one must listen to. */
function checkScheme({ scheme, nodes }: ClusterLayout, served: 'http' | 'https'): void {
  if (nodes.length === 0 || scheme === served) return;
  throw new UsageError(
    scheme === 'https'
      ? 'the drive URLs are https, but this server has no certificate'
      : 'the drive URLs are http, but this server has a certificate and serves only https',
    scheme === 'https'
      ? 'put public.crt and private.key in the --certs-dir directory on every node'
      : 'use https:// in the drive URLs on every node',
  );
}
