/**
 * Pool decommission, rebalance, resize and parity upgrade. The response field `jobId` and the calls under `mts/` are
 * additions to MinIO's API.
 */
import { estimatedTimeLeftMs } from '../../../shared/base/index.js';
import { ZERO_TIME_NS, msToNs, nsToRfc3339, type PoolRebalance } from '../../../shared/format/index.js';
import type { PoolStatus } from '../../../engine/store/index.js';
import type { AdminCall, AdminContext, AdminRequest, AdminResponse } from '../context.js';
import { invalidArgument } from '../errors.js';
import { requiredParameter } from '../sealed.js';

const VIEWING = ['ServerInfo', 'Decommission'];

const row = (method: string, path: string, name: string, needs: readonly string[], call: AdminCall) => ({
  method,
  path,
  name,
  needs,
  call,
});

export const POOL_CALLS = [
  row('GET', 'pools/list', 'ListPools', VIEWING, listPools),
  row('GET', 'pools/status', 'StatusPool', VIEWING, poolStatus),
  row('POST', 'pools/decommission', 'StartDecommission', ['Decommission'], startDecommission),
  row('POST', 'pools/cancel', 'CancelDecommission', ['Decommission'], cancelDecommission),
  row('GET', 'mts/decommission-plan', 'PlanDecommission', ['Decommission'], planDecommission),
  row('POST', 'mts/resize-plan', 'PlanResize', ['Decommission'], resizeCall('plan')),
  row('POST', 'mts/resize', 'StartResize', ['Decommission'], resizeCall('start')),
  row('POST', 'rebalance/start', 'RebalanceStart', ['Rebalance'], startRebalance),
  row('GET', 'rebalance/status', 'RebalanceStatus', ['Rebalance'], rebalanceStatus),
  row('POST', 'rebalance/stop', 'RebalanceStop', ['Rebalance'], stopRebalance),
  row('GET', 'mts/rebalance-plan', 'PlanRebalance', ['Rebalance'], planRebalance),
  row('POST', 'mts/upgrade-parity', 'UpgradeParity', ['Heal'], upgradeParity),
];

async function listPools(context: AdminContext): Promise<AdminResponse> {
  return { json: (await (await context.pools.moves()).status()).map(poolJson) };
}

async function poolStatus(context: AdminContext, request: AdminRequest): Promise<AdminResponse> {
  const index = poolIndex(context, request, requiredParameter(request, 'pool'));
  const pools = await (await context.pools.moves()).status();
  return { json: pools.map(poolJson)[index] };
}

async function startDecommission(context: AdminContext, request: AdminRequest): Promise<AdminResponse> {
  await (await context.pools.moves()).startDecommission(requestedPools(context, request), request.who.accessKey);
  return { empty: 200 };
}

async function planDecommission(context: AdminContext, request: AdminRequest): Promise<AdminResponse> {
  return {
    json: await (await context.pools.moves()).planDecommission(requestedPools(context, request), request.signal),
  };
}

async function cancelDecommission(context: AdminContext, request: AdminRequest): Promise<AdminResponse> {
  await (
    await context.pools.moves()
  ).cancelDecommission(poolIndex(context, request, requiredParameter(request, 'pool')));
  return { empty: 200 };
}

function resizeCall(action: 'plan' | 'start'): AdminCall {
  return async (context, request) => ({
    json: await (await import('../resize/resize.js')).resize(context, request, action),
  });
}

async function startRebalance(context: AdminContext, request: AdminRequest): Promise<AdminResponse> {
  return { json: { id: await (await context.pools.moves()).startRebalance(request.who.accessKey) } };
}

async function planRebalance(context: AdminContext): Promise<AdminResponse> {
  return { json: await (await context.pools.moves()).planRebalance() };
}

async function upgradeParity(context: AdminContext, { query, who }: AdminRequest): Promise<AdminResponse> {
  const [bucket, prefix] = [query.get('bucket') ?? '', query.get('prefix') ?? ''];
  if (bucket !== '') await context.store.bucketSettings(bucket);
  else if (prefix !== '') throw invalidArgument('A prefix requires a bucket.');
  const { id } = await (await context.pools.moves()).upgradeParity({ bucket, prefix }, who.accessKey);
  return { json: { id } };
}

async function stopRebalance(context: AdminContext): Promise<AdminResponse> {
  await (await context.pools.moves()).stopRebalance();
  return { empty: 200 };
}

async function rebalanceStatus(context: AdminContext): Promise<AdminResponse> {
  const { rebalance, capacities, job } = await (await context.pools.moves()).rebalanceStatus();
  const { id, stoppedNs, freeGoal } = rebalance;
  const isStopped = stoppedNs !== ZERO_TIME_NS;
  const progressOf = (pool: PoolRebalance | undefined): object => {
    if (pool?.isParticipating !== true)
      return { objects: 0, versions: 0, bytes: 0, bucket: '', object: '', elapsed: 0, eta: 0 };
    const { objects, versions, bytes, bucket, key, startedNs, endedNs } = pool;
    const endNs = [endedNs, stoppedNs].find((ns) => ns !== ZERO_TIME_NS);
    const elapsed = Math.max(0, Number((endNs ?? msToNs(context.clock.now())) - startedNs));
    const leftBytes = Math.max(0, pool.initialTotalBytes * freeGoal - pool.initialFreeBytes - bytes);
    const leftMs = endNs === undefined ? estimatedTimeLeftMs(bytes / (bytes + leftBytes), elapsed / 1e6) : undefined;
    const eta = (leftMs ?? 0) * 1e6;
    return { objects, versions, bytes, bucket, object: key, elapsed: durationNs(elapsed), eta: durationNs(eta) };
  };
  const pools = capacities.map(({ totalBytes, freeBytes }, index) => {
    const pool = rebalance.pools[index];
    // MinIO can record a stop without changing the status of the pools.
    const status = isStopped && pool?.status === 'Started' ? 'Stopped' : (pool?.status ?? 'None');
    return { id: index, status, used: totalBytes === 0 ? 0 : 1 - freeBytes / totalBytes, progress: progressOf(pool) };
  });
  return { json: { ID: id, pools, stoppedAt: nsToRfc3339(stoppedNs), jobId: job?.id } };
}

/** mc parses durations as 64-bit integers. */
function durationNs(ns: number): number {
  return Math.min(ns, 9e18);
}

function requestedPools(context: AdminContext, request: AdminRequest): number[] {
  const text = requiredParameter(request, 'pool');
  const isOneName = context.deployment.pools.some(({ commandLine }) => commandLine === text);
  return [...new Set((isOneName ? [text] : text.split(',')).map((name) => poolIndex(context, request, name)))];
}

function poolIndex({ deployment: { pools } }: AdminContext, { query }: AdminRequest, name: string): number {
  const isById = query.get('by-id') === 'true';
  const pool = pools.find(({ index, commandLine }) => (isById ? String(index) : commandLine) === name);
  if (pool !== undefined) return pool.index;
  const known = pools.map(({ index, commandLine }) => (isById ? String(index) : commandLine)).join(' and ');
  throw invalidArgument(`There is no pool ${JSON.stringify(name)}; the pools are ${known}`);
}

function poolJson({ index, commandLine, lastUpdateNs, decommission, job }: PoolStatus): object {
  return {
    id: index,
    cmdline: commandLine,
    lastUpdate: nsToRfc3339(lastUpdateNs),
    decommissionInfo: {
      startTime: nsToRfc3339(decommission.startedNs),
      startSize: decommission.startFreeBytes,
      totalSize: decommission.totalBytes,
      currentSize: decommission.freeBytes,
      complete: decommission.isComplete,
      failed: decommission.isFailed,
      canceled: decommission.isCanceled,
      objectsDecommissioned: decommission.movedVersions,
      objectsDecommissionedFailed: decommission.failedVersions,
      bytesDecommissioned: decommission.movedBytes,
      bytesDecommissionedFailed: decommission.failedBytes,
    },
    jobId: job?.id,
  };
}
