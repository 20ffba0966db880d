/** Parses and validates the drive arguments before any drive is touched. */
import { UsageError, type Log } from '../../../shared/base/index.js';
import {
  checkSubmounts,
  mountTable,
  parseDriveArguments,
  UnresolvedHostError,
  type ClusterLayout,
  type DriveEndpoint,
} from '../../../engine/cluster/index.js';
import { systemHosts, type ListenAddress } from '../../../shared/net/index.js';
import { requirePosix } from '../../../engine/drive/index.js';
import { SET_ROOT_CREDENTIALS } from '../settings/index.js';
import { pauseUnless } from './stopping.js';

const LOOKUP_AGAIN_MS = 1000;
const LOOKUPS_PER_WARNING = 30;

interface LayoutOptions {
  readonly listen: ListenAddress;
  readonly scheme: 'http' | 'https';
  readonly setDriveCount?: string | undefined;
  /** No root credentials are configured, so all nodes must be on this machine. */
  readonly isRootLocalOnly: boolean;
  /**
   * Resolves when the server is stopped, which ends the wait for this node's host name to resolve. If the option is
   * absent, there is no wait: a host name that does not resolve is an error at once.
   */
  readonly stopped?: Promise<unknown> | undefined;
  readonly log: Log;
}

/** Throws a UsageError or a StoppedError. */
export async function readLayout(drives: readonly string[], options: LayoutOptions): Promise<ClusterLayout> {
  if (drives.some((drive) => drive.includes('://'))) requirePosix('run a cluster');
  const layout = await parseWhenResolved(drives, options);
  if (options.isRootLocalOnly) await requireOneMachine(layout);
  checkScheme(layout, options.scheme);
  checkSubmounts(await mountTable(), ownFolders(layout));
  return layout;
}

/**
 * Retries until this node's host name resolves. In a StatefulSet, that happens only some time after the pod has
 * started.
 */
async function parseWhenResolved(
  drives: readonly string[],
  { listen, setDriveCount, isRootLocalOnly, stopped, log }: LayoutOptions,
): Promise<ClusterLayout> {
  for (let attempt = 0; ; attempt++) {
    try {
      return await parseDriveArguments(drives, { listen, hosts: systemHosts, setDriveCount });
    } catch (error) {
      if (!(error instanceof UnresolvedHostError) || stopped === undefined) throw error;
      if (isRootLocalOnly) throw needsCredentials(error.message);
      if (attempt % LOOKUPS_PER_WARNING === 0)
        log.warn(
          `waiting for this node's host name to resolve: ${error.message}. If this continues, check the host names ` +
            'in the drive URLs, /etc/hosts and DNS',
        );
    }
    await pauseUnless(stopped, LOOKUP_AGAIN_MS);
  }
}

/**
 * Throws unless all nodes are on this machine. Nodes authenticate each other with the root credentials, so with the
 * publicly known default credentials any host could act as a node.
 */
async function requireOneMachine({ nodes }: ClusterLayout): Promise<void> {
  for (const { host } of nodes) {
    const addresses = await systemHosts.addressesOf(host).catch(() => []);
    if (!addresses.some((address) => systemHosts.isOwnAddress(address)))
      throw needsCredentials(`${host} is not this machine`);
  }
}

const needsCredentials = (reason: string): UsageError =>
  new UsageError(
    `a cluster across machines cannot use the default credentials (${reason})`,
    `${SET_ROOT_CREDENTIALS} to the same values on every node`,
  );

export function ownDrives({ pools }: ClusterLayout): DriveEndpoint[] {
  return pools.flatMap((pool) => pool.drives).filter(({ node }) => node?.isThisNode !== false);
}

/** The directories of this node's drives, except the drives that are named in `without`. */
export function ownFolders(layout: ClusterLayout, without: readonly string[] = []): string[] {
  return ownDrives(layout).flatMap(({ name, path }) => (without.includes(name) ? [] : path));
}

/**
 * True for the one node that performs one-time tasks, such as formatting new pools. It is the first node in the
 * arguments. While `mts cluster resize` moves the data to new drives, it is the node that has the first of the new
 * drives, because the old first node may be about to leave.
 */
export function isFirst({ nodes, pools }: ClusterLayout): boolean {
  return (pools.find(({ isAdded }) => isAdded)?.drives[0]?.node ?? nodes[0])?.isThisNode !== false;
}

/** The scheme of the drive URLs is used for internode traffic, so this node must serve it. */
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
