/**
 * `/minio/health/...`: the probes for load balancers, orchestrators and `mc ready`. They are unsigned and have no body.
 * OPTIONS, which some load balancers send, is treated like GET.
 */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { isIP } from 'node:net';

import type { NodeHealth } from '../../admin/index.js';
import { clusterHealth, decideStop } from '../../../shared/health/index.js';
import { systemHosts } from '../../../shared/net/index.js';
import { corsHeaders, isPreflight } from '../../s3/index.js';

export interface HealthOptions {
  /** undefined while the server starts. */
  readonly node: NodeHealth | undefined;
  /**
   * True while the server has yet to apply its provisioning file (MTS_APPLY_FILE) or to open another port, such as
   * SFTP. The readiness probe then fails. A server without a provisioning file or a second port reports ready even
   * while it starts, as MinIO does.
   */
  readonly isUnready?: boolean;
  /** True if no storage class is configured. */
  readonly hasDefaultClasses: () => boolean;
}

const PREFIX = '/minio/health/';

export function isHealthPath(url: string): boolean {
  return url.startsWith(PREFIX);
}

/**
 * Handles a health probe. Returns false for any other request, including a CORS preflight.
 * @param isCordoned true if an operator has marked this node for maintenance. The readiness probe then fails, so that
 * load balancers drain the node. The liveness probe still succeeds, so that no orchestrator restarts it.
 */
export function handleHealth(
  request: IncomingMessage,
  response: ServerResponse,
  options: HealthOptions,
  isCordoned?: () => boolean,
): boolean {
  const [path = '', query = ''] = (request.url ?? '').split('?', 2);
  if (!isHealthPath(path) || isPreflight(request)) return false;
  request.resume();
  const cors: Record<string, string> = {};
  corsHeaders(request, cors);
  for (const [name, value] of Object.entries(cors)) response.setHeader(name, value);
  if (!['GET', 'HEAD', 'OPTIONS'].includes(request.method ?? '')) end(response, 405, { Allow: 'GET, HEAD, OPTIONS' });
  else if (path === `${PREFIX}ready` && isCordoned?.() === true) end(response, 503, { 'X-Mts-Cordoned': 'true' });
  else void answer(path.slice(PREFIX.length), new URLSearchParams(query), response, options);
  return true;
}

async function answer(
  probe: string,
  query: URLSearchParams,
  response: ServerResponse,
  options: HealthOptions,
): Promise<void> {
  const { node } = options;
  const starting = { 'x-minio-server-status': 'offline' };
  if (probe === 'ready' && options.isUnready) return end(response, 503, starting);
  if (probe === 'live' || probe === 'ready') return end(response, 200, node === undefined ? starting : {});
  if (probe !== 'cluster' && probe !== 'cluster/read') return end(response, 404, {});
  if (node === undefined) return end(response, 503, starting);
  const need = probe === 'cluster' ? 'write' : 'read';
  // Use only this node's view of the drives: a load balancer needs to know whether this node can serve requests, even
  // if other nodes reach more or fewer drives.
  const facts = await node.ownView();
  const { canRead, canWrite, isOutOfSpace, sets: all } = clusterHealth(facts);
  const sets = all.filter((_, index) => facts.sets[index]?.isRetired !== true);
  const healing = sets.reduce((sum, set) => sum + set.healing, 0);
  const headers = {
    ...(need === 'read'
      ? { 'X-Minio-Read-Quorum': String(Math.max(...sets.map(({ readQuorum }) => readQuorum))) }
      : { 'X-Minio-Write-Quorum': String(Math.max(...sets.map(({ writeQuorum }) => writeQuorum))) }),
    ...(healing > 0 && { 'X-Minio-Healing-Drives': String(healing) }),
    'X-Minio-Storage-Class-Defaults': String(options.hasDefaultClasses()),
  };
  const isServing = need === 'read' ? canRead : canWrite;
  if (query.get('maintenance') !== 'true') return end(response, isServing ? 200 : 503, headers);
  // A full cluster accepts no writes, but its nodes may still be stopped, because adding a pool needs a restart.
  if (!isServing && !isOutOfSpace) return end(response, 503, headers);
  const cluster = await node.gather();
  const names = cluster.nodes.map(({ name }) => name);
  const meant = nodeAt(query.get('node') ?? node.self, node.self, names);
  // If it is unclear which node is meant, as behind a load balancer, every node must be safe to stop.
  const obstacles = (meant === undefined ? names : [meant]).flatMap(
    (name) => decideStop(cluster, name, need).obstacles,
  );
  const scoped = { ...headers, ...(meant === undefined && { 'X-Mts-Maintenance-Scope': 'any-node' }) };
  if (obstacles.length === 0) return end(response, 200, scoped);
  // Anyone can send this probe, so the response gives only the kinds of obstacles and names no drive or node.
  const kinds = [...new Set(obstacles.map(({ kind }) => kind))].join(',');
  return end(response, 412, { ...scoped, 'X-Mts-Maintenance-Obstacles': kinds });
}

/**
 * The name of the node at `address` (`host:port`), or undefined if that is uncertain. Host names are compared and not
 * resolved, because an unauthenticated request must not trigger a DNS lookup.
 */
function nodeAt(address: string, self: string, names: readonly string[]): string | undefined {
  if (names.length === 1) return self;
  const [, host = '', port] = /^\[?(.*?)\]?:(\d+)$/.exec(address) ?? [];
  const isOwn =
    self.endsWith(`:${port}`) && (host === 'localhost' || (isIP(host) !== 0 && systemHosts.isOwnAddress(host)));
  return names.find((name) => name.toLowerCase() === address.toLowerCase()) ?? (isOwn ? self : undefined);
}

function end(response: ServerResponse, status: number, headers: Readonly<Record<string, string>>): void {
  response.writeHead(status, { ...headers, 'Content-Length': '0' });
  response.end();
}
