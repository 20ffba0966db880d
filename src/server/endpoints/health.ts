/**
 * `/minio/health/...`: the probes for load balancers, orchestrators and `mc ready`. They are unsigned and have no body.
 * OPTIONS, which some load balancers send, is treated like GET.
 */
import type { IncomingMessage, ServerResponse } from 'node:http';

import { withLimit } from '../../base/index.js';
import { allSets, readQuorum, writeQuorum, type Deployment, type ErasureSet } from '../../cluster/index.js';
import type { Drive } from '../../drive/index.js';
import { corsHeaders, isPreflight } from '../../s3/index.js';

export interface HealthOptions {
  /** The pools that requests depend on; undefined while the server starts. */
  readonly deployment: (() => Deployment) | undefined;
  /** True if no storage class is configured. */
  readonly hasDefaultClasses: () => boolean;
}

/** A drive that does not respond within this time keeps its previous state. */
const DRIVE_ANSWER_MS = 1000;
const PREFIX = '/minio/health/';

export function isHealthPath(url: string): boolean {
  return url.startsWith(PREFIX);
}

/** Handles a health probe. Returns false for any other request, including a CORS preflight. */
export function handleHealth(request: IncomingMessage, response: ServerResponse, options: HealthOptions): boolean {
  const [path = '', query = ''] = (request.url ?? '').split('?', 2);
  if (!isHealthPath(path) || isPreflight(request)) return false;
  request.resume();
  const cors: Record<string, string> = {};
  corsHeaders(request, cors);
  for (const [name, value] of Object.entries(cors)) response.setHeader(name, value);
  if (!['GET', 'HEAD', 'OPTIONS'].includes(request.method ?? '')) end(response, 405, { Allow: 'GET, HEAD, OPTIONS' });
  else void answer(path.slice(PREFIX.length), new URLSearchParams(query), response, options);
  return true;
}

async function answer(
  probe: string,
  query: URLSearchParams,
  response: ServerResponse,
  options: HealthOptions,
): Promise<void> {
  const deployment = options.deployment?.();
  switch (probe) {
    case 'live':
    case 'ready':
      return end(response, 200, deployment === undefined ? { 'x-minio-server-status': 'offline' } : {});
    case 'cluster':
    case 'cluster/read': {
      if (deployment === undefined) return end(response, 503, { 'x-minio-server-status': 'offline' });
      await lookAtDrives(deployment);
      // A maintenance probe checks whether the cluster keeps quorum without this server.
      const isMaintenance = query.get('maintenance') === 'true';
      const healthOf = probe === 'cluster' ? writeHealth : readHealth;
      const health = healthOf(deployment, isOnline);
      const isReady =
        !isMaintenance || healthOf(deployment, (drive) => isOnline(drive) && drive?.isLocal === false).isHealthy;
      const headers = { ...health.headers, 'X-Minio-Storage-Class-Defaults': String(options.hasDefaultClasses()) };
      return end(response, !health.isHealthy ? 503 : isReady ? 200 : 412, headers);
    }
    default:
      return end(response, 404, {});
  }
}

interface Health {
  readonly isHealthy: boolean;
  readonly headers: Readonly<Record<string, string>>;
}

type Counts = (drive: Drive | undefined) => boolean;

function isOnline(drive: Drive | undefined): boolean {
  return drive?.state === 'online';
}

/** Healthy if every set has write quorum among the drives that `counts` accepts. */
function writeHealth(deployment: Deployment, counts: Counts): Health {
  const sets = allSets(deployment);
  const quorumOf = (set: ErasureSet): number => writeQuorum(set.size - set.defaultParity, set.defaultParity);
  const healing = sets.reduce(
    (sum, set) => sum + set.drives.filter((drive) => drive !== undefined && set.isHealing(drive)).length,
    0,
  );
  return {
    isHealthy: sets.every((set) => set.drives.filter(counts).length >= quorumOf(set)),
    headers: {
      'X-Minio-Write-Quorum': String(Math.max(...sets.map(quorumOf))),
      ...(healing > 0 && { 'X-Minio-Healing-Drives': String(healing) }),
    },
  };
}

/** Healthy if every set has read quorum among the drives that `counts` accepts. */
function readHealth(deployment: Deployment, counts: Counts): Health {
  const sets = allSets(deployment);
  const quorumOf = (set: ErasureSet): number => readQuorum(set.size - set.defaultParity);
  return {
    isHealthy: sets.every((set) => set.drives.filter(counts).length >= quorumOf(set)),
    headers: { 'X-Minio-Read-Quorum': String(Math.max(...sets.map(quorumOf))) },
  };
}

/** Refreshes drive states: a call makes each drive run its self-check, at most once a second. */
async function lookAtDrives(deployment: Deployment): Promise<void> {
  const drives = allSets(deployment).flatMap((set) => set.drives.flatMap((drive) => drive ?? []));
  await withLimit(Promise.allSettled(drives.map((drive) => drive.info())), DRIVE_ANSWER_MS);
}

function end(response: ServerResponse, status: number, headers: Readonly<Record<string, string>>): void {
  response.writeHead(status, { ...headers, 'Content-Length': '0' });
  response.end();
}
