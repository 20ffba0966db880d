/**
 * Finds the nodes in the drive URLs and identifies this node by its listen address and port. With an explicit listen
 * address, 127.0.0.1, 127.0.0.2 and 127.0.0.3 on one port are three nodes. As in MinIO, a server that listens on all
 * addresses takes every URL with its port and any address of this machine as its own.
 */
import { errorMessage, UsageError } from '../../../shared/base/index.js';
import { hostPort, type ListenAddress } from '../../../shared/net/index.js';
import type { DriveUrl } from './drive-url.js';

export interface NodeAddress {
  /** `host:port` as written in the arguments; the same on all nodes. */
  readonly name: string;
  readonly host: string;
  readonly port: number;
  readonly isThisNode: boolean;
}

/** Name resolution and this machine's addresses. */
export interface Hosts {
  /** Addresses of a host; rejects if the name does not resolve. */
  addressesOf(host: string): Promise<readonly string[]>;
  isOwnAddress(address: string): boolean;
}

export interface NodeOptions {
  readonly listen: ListenAddress;
  readonly hosts: Hosts;
}

/** None of the host names that resolve is this node, but one of the names that failed to resolve may be. */
export class UnresolvedHostError extends UsageError {}

interface Nodes {
  readonly nodes: readonly NodeAddress[];
  readonly nodeOf: (url: DriveUrl) => NodeAddress;
}

interface ResolvedNode {
  readonly node: NodeAddress;
  readonly addresses: readonly string[];
  readonly isThisMachine: boolean;
  /** Why the host does not resolve. */
  readonly failure: string | undefined;
}

/**
 * Returns the nodes of the URLs. If this node is found, a name that does not resolve is assumed to be another node that
 * may come up later. Rejects with a UsageError if this node is not found, or if two names or ports refer to the same
 * server or directory.
 */
export async function locateNodes(urls: readonly DriveUrl[], options: NodeOptions): Promise<Nodes> {
  const { listen, hosts } = options;
  const portOf = (url: DriveUrl): number => url.port ?? listen.port;
  const nameOf = (url: DriveUrl): string => hostPort(url.host, portOf(url));
  const listened =
    listen.host === undefined || listen.host === '0.0.0.0' ? undefined : await addressesOrFailure(hosts, listen.host);
  const byName = new Map(urls.map((url) => [nameOf(url), url]));
  const resolved = await Promise.all(
    [...byName].map(async ([name, url]): Promise<ResolvedNode> => {
      const { addresses, failure } = await addressesOrFailure(hosts, url.host);
      const isThisMachine = addresses.some((address) => hosts.isOwnAddress(address));
      const isListenedOn =
        listened === undefined ? isThisMachine : addresses.some((address) => listened.addresses.includes(address));
      return {
        node: { name, host: url.host, port: portOf(url), isThisNode: isListenedOn && portOf(url) === listen.port },
        addresses,
        isThisMachine,
        failure,
      };
    }),
  );
  const resolvedOf = (url: DriveUrl): ResolvedNode => {
    const resolvedNode = resolved.find(({ node }) => node.name === nameOf(url));
    if (resolvedNode === undefined) throw new Error('assertion failed: every URL has its node');
    return resolvedNode;
  };
  checkThisNode(resolved, listen);
  checkSharedPaths(urls.map((url) => ({ path: url.path, resolved: resolvedOf(url) })));
  return { nodes: resolved.map(({ node }) => node), nodeOf: (url) => resolvedOf(url).node };
}

async function addressesOrFailure(
  hosts: Hosts,
  host: string,
): Promise<{ readonly addresses: readonly string[]; readonly failure: string | undefined }> {
  try {
    return { addresses: await hosts.addressesOf(host), failure: undefined };
  } catch (error) {
    return { addresses: [], failure: errorMessage(error) };
  }
}

function checkThisNode(resolved: readonly ResolvedNode[], listen: ListenAddress): void {
  const own = resolved.filter(({ node }) => node.isThisNode);
  const [first, second] = own;
  if (first !== undefined && second !== undefined) {
    throw new UsageError(
      `all local endpoints should not have different hostnames/ips: "${first.node.host}" and ` +
        `"${second.node.host}" both resolve to this server, which listens on ${describe(listen)}`,
      'use one host name for all drives of a server; to run several servers on one machine, give each its own ' +
        `--address, for example --address ${hostPort(first.node.host, listen.port)}`,
    );
  }
  if (first !== undefined) return;
  const lost = resolved.find(({ failure }) => failure !== undefined);
  if (lost !== undefined)
    throw new UnresolvedHostError(
      `lookup ${lost.node.host}: ${lost.failure ?? ''}; none of the other hosts is this server`,
      'check the host names in the drive URLs, /etc/hosts and DNS',
    );
  const ports = [...new Set(resolved.filter(({ isThisMachine }) => isThisMachine).map(({ node }) => node.port))];
  throw new UsageError(
    'no drive URL refers to this server: local host not found in cluster setup (the server listens on ' +
      `${describe(listen)}; the URLs refer to ${resolved.map(({ node }) => node.name).join(', ')})`,
    ports.length > 0 && !ports.includes(listen.port)
      ? `the drive URLs refer to this machine with port ${ports.join(' and ')}: start the server with --address ` +
          `:${ports[0] ?? ''}`
      : 'start every server with the same arguments, which must include its own host and port; for a single ' +
          'server, specify the drives as paths',
  );
}

/** A directory must not be served by two servers. */
function checkSharedPaths(drives: readonly { readonly path: string; readonly resolved: ResolvedNode }[]): void {
  const byPath = new Map<string, ResolvedNode[]>();
  for (const { path, resolved } of drives) {
    const others = byPath.get(path) ?? [];
    for (const other of others) {
      if (other === resolved) continue;
      if (resolved.addresses.some((address) => other.addresses.includes(address))) {
        throw new UsageError(
          `same path '${path}' can not be served by different port on same address: ${other.node.name} and ` +
            `${resolved.node.name} are the same host`,
          'use separate directories for each server on a host',
        );
      }
      if (resolved.isThisMachine && other.isThisMachine) {
        throw new UsageError(
          `path '${path}' cannot be served by different address on same server: ${other.node.name} and ${resolved.node.name} are both this machine`,
          'use separate directories for each server on a machine',
        );
      }
    }
    byPath.set(path, [...others, resolved]);
  }
}

function describe(listen: ListenAddress): string {
  return listen.host === undefined ? `port ${listen.port} of all addresses` : hostPort(listen.host, listen.port);
}
