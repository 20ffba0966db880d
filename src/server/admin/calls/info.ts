/** `info`, `storageinfo`, `datausageinfo`: the cluster's status, drives and usage. */
import { percentOf } from '../../../engine/jobs/index.js';
import { sum, withLimit } from '../../../shared/base/index.js';
import { arnOf } from '../../../shared/bucket/index.js';
import { allSets, isResizing, type ErasureSet } from '../../../engine/cluster/index.js';
import type { DataUsage } from '../../../engine/store/index.js';
import type { BucketUsage } from '../../../shared/format/index.js';
import { LOSS_PAGE_SIZE, type LostVersion } from '../../../shared/health/index.js';
import type { AdminResponse, AdminRequest, AdminContext } from '../context.js';
import { withDriveTimeout } from '../local-report.js';
import { countedDrives, type DriveReport, type NodeReport } from '../node-report.js';
import { replicationLags } from '../replication-lag.js';
import { wireCordon, wireDrive, wireTime } from '../drive-json.js';
import { kmsServers } from './kms.js';

const READ_MS = 3000;

interface InfoView {
  readonly withMetrics: boolean;
  /** The host name that the client used. */
  readonly host: string | undefined;
}

export async function serverInfo(context: AdminContext, { query, message }: AdminRequest): Promise<AdminResponse> {
  const view = { withMetrics: query.get('metrics') === 'true', host: message.headers.host };
  return { json: await describeCluster(context, context.nodes.reports(), view) };
}

/** Builds the response of the `info` call. The cluster's health checks take the same document as their input. */
export async function describeCluster(
  context: AdminContext,
  nodes: Promise<readonly NodeReport[]>,
  view: InfoView,
): Promise<object> {
  const [reports, buckets, kmsStatus, warnings = [], replication, { first, ...losses }, moves, primarySite] =
    await Promise.all([
      nodes,
      ifReadable(context.store.bucketNames()),
      kmsServers(context),
      ifReadable(context.sites.warnings()),
      context.replication.status().then(({ targets }) => replicationLags(targets)),
      context.healing.losses.summary(),
      runningMoves(context),
      ifReadable(context.sites.primaryStatus()),
    ]);
  const counted = context.healing.usage();
  const usage = totalUsage(counted);
  // Usage is unknown, not zero, if the last scan cycle ended before any of the current buckets existed.
  const isCounted =
    counted.lastUpdateMs !== undefined &&
    (buckets === undefined || buckets.length === 0 || buckets.some((name) => counted.buckets.has(name)));
  const uncounted = !isCounted && { error: 'object usage has not been calculated yet' };
  const drives = reports.flatMap((report) => report.drives);
  const inUse = context.pools.inUse?.() ?? context.deployment;
  const retiredPools = context.deployment.pools.flatMap(({ index }) =>
    inUse.pools.some((pool) => pool.index === index) ? [] : index,
  );
  const lists = Object.entries({ warnings, replication, retiredPools, moves }).filter(([, list]) => list.length > 0);
  const storedParity = context.deployment.pools.map(({ sets }) => sets.map((set) => context.healing.storedParity(set)));
  const extensions = {
    storedParity,
    history: context.history.recent(reports),
    losses,
    primarySite,
    ...(isResizing(context.deployment) && {
      poolParities: context.deployment.pools.map(({ sets }) => sets[0]?.defaultParity),
    }),
    ...Object.fromEntries(lists),
    ...(context.isIsolated && { isolated: true }),
  };
  return {
    mode: 'online',
    ...(context.events.targets.length > 0 && {
      sqsARN: context.events.targets.map((name) => arnOf(name, context.region)),
    }),
    deploymentID: context.deployment.id,
    ...(context.region !== '' && { region: context.region }),
    // If the buckets could not be listed, `error` says that the count of 0 is not real, as in MinIO's response.
    buckets: buckets === undefined ? { count: 0, error: 'the buckets could not be listed' } : { count: buckets.length },
    objects: { count: usage.objects, ...uncounted },
    versions: { count: usage.versions, ...uncounted },
    deletemarkers: { count: usage.deleteMarkers, ...uncounted },
    usage: { size: usage.size, ...uncounted },
    services: {
      kms: {},
      ...(kmsStatus !== undefined && { kmsStatus }),
      ldap: {},
      ...records(reports),
      ...notifications(reports),
    },
    backend: {
      backendType: 'Erasure',
      onlineDisks: drives.filter(({ state }) => state === 'ok').length,
      offlineDisks: drives.filter(({ state }) => state !== 'ok').length,
      ...parities(context),
      totalSets: context.deployment.pools.map((pool) => pool.sets.length),
      totalDrivesPerSet: context.deployment.pools.map((pool) => pool.sets[0]?.size ?? 0),
    },
    servers: reports.map((report, index) => server(context, view, report, index === 0 ? first : [])),
    pools: pools(context, drives, usage),
    mts: extensions,
  };
}

/**
 * Resolves to undefined if `read` fails or takes longer than `READ_MS`. `info` must report the state of the drives even
 * without a read quorum, and a read that needs an unresponsive drive would wait for half a minute.
 */
async function ifReadable<T>(read: Promise<T>): Promise<T | undefined> {
  let value: T | undefined;
  await withLimit(Promise.allSettled([read.then((found) => (value = found))]), READ_MS);
  return value;
}

const MOVING_JOBS = ['decommission', 'rebalance', 'upgrade-parity'];

async function runningMoves({ jobs }: AdminContext): Promise<object[]> {
  const all = await withDriveTimeout(jobs.list({ activeAfterMs: Infinity }));
  const running = Array.isArray(all)
    ? all.filter(({ state, kind }) => state === 'running' && MOVING_JOBS.includes(kind))
    : [];
  return running.map((job) => ({ id: job.id, kind: job.kind, percent: percentOf(job) }));
}

interface TargetStatus {
  readonly id: string;
  readonly kind: string;
  readonly status: object;
}

/** A target is offline if at least one node cannot deliver to it. */
function targetStatuses(reports: readonly NodeReport[], of: 'eventTargets' | 'recordTargets'): TargetStatus[] {
  const all = reports.flatMap((report) =>
    Object.entries(report[of] ?? {}).map(([name, state]) => ({ endpoint: report.endpoint, name, ...state })),
  );
  return [...new Set(all.map(({ name }) => name))].map((name) => {
    const [id = '', kind = ''] = name.split(':');
    const own = all.filter((target) => target.name === name);
    const ill = own.find(({ fault }) => fault !== undefined);
    const total = (field: 'waiting' | 'deadLetters' | 'refused'): number =>
      own.reduce((sum, target) => sum + target[field], 0);
    const counts = { waiting: total('waiting'), deadLetters: total('deadLetters'), dropped: total('refused') };
    const status = {
      status: ill === undefined ? 'online' : 'offline',
      mts: { ...counts, ...(ill !== undefined && { node: ill.endpoint, reason: ill.fault }) },
    };
    return { id, kind, status };
  });
}

/** The bucket notification targets, grouped by kind (such as `webhook`) as in MinIO's response. */
function notifications(reports: readonly NodeReport[]): object {
  const all = targetStatuses(reports, 'eventTargets');
  if (all.length === 0) return {};
  return {
    notifications: [...new Set(all.map(({ kind }) => kind))].map((kind) => ({
      [kind]: all.filter((target) => target.kind === kind).map(({ id, status }) => ({ [id]: status })),
    })),
  };
}

/** The audit and log targets, with MinIO's names. */
function records(reports: readonly NodeReport[]): object {
  const all = targetStatuses(reports, 'recordTargets');
  const listOf = (wanted: string, nameOf: (id: string) => string): object[] =>
    all.filter(({ kind }) => kind === wanted).map(({ id, status }) => ({ [nameOf(id)]: status }));
  const logger = listOf('logger_webhook', (id) => `logger-${id}`);
  const audit = [...listOf('audit_webhook', (id) => `audit-${id}`), ...listOf('audit_kafka', () => 'kafka')];
  return { ...(logger.length > 0 && { logger }), ...(audit.length > 0 && { audit }) };
}

function server(context: AdminContext, view: InfoView, report: NodeReport, listed: readonly LostVersion[]): object {
  const unreadable = [...listed, ...(report.unreadable ?? [])]
    .slice(0, LOSS_PAGE_SIZE)
    .map(({ bucket, key, reason }) => ({ bucket, key, reason }));
  const { withMetrics } = view;
  const poolNumbers = [...new Set(report.drives.map(({ poolIndex }) => poolIndex + 1))].sort((a, b) => a - b);
  const { process, drives, heals } = report;
  return {
    state: report.state,
    endpoint: nameOf(context, view, report.endpoint),
    uptime: report.state === 'online' ? Math.floor((report.nowMs - report.startedMs) / 1000) : 0,
    version: report.version,
    commitID: report.version && `mts-${report.version}`,
    network: networkOf(context, view, report),
    drives: drives.map((drive) =>
      wireDrive(drive, { withMetrics, heal: heals.find(({ driveId }) => driveId === drive.id) }),
    ),
    // As in MinIO, `poolNumber` is left out for a node that serves several pools.
    ...(poolNumbers.length === 1 && { poolNumber: poolNumbers[0] }),
    poolNumbers,
    ...(process !== undefined && {
      mem_stats: { Alloc: process.heapUsedBytes, HeapAlloc: process.heapUsedBytes },
      go_max_procs: process.cpuCount,
      num_cpu: process.cpuCount,
    }),
    runtime_version: 'node',
    minio_env_vars: report.environment,
    edition: 'mts',
    is_leader: report.scanner?.isLeader ?? false,
    ilm_expiry_in_progress: (report.scanner?.totals?.expiring ?? 0) > 0,
    mts: {
      time: wireTime(report.nowMs),
      ...(report.state === 'online' && { started: wireTime(report.startedMs) }),
      ...(report.isStopping === true && { stopping: true }),
      ...(report.cordon !== undefined && { cordon: wireCordon(report.cordon) }),
      ...((report.unusedDrives ?? []).length > 0 && { unusedDrives: report.unusedDrives }),
      ...((report.skippedDrives ?? []).length > 0 && { skippedDrives: report.skippedDrives }),
      ...(report.hasUnknownUploads === true && { unknownUploads: true }),
      ...(report.clockOffsetMs !== undefined && { clockOffset: Math.round(report.clockOffsetMs * 1e6) }),
      ...(report.certificateExpiresMs !== undefined && { certificateExpires: wireTime(report.certificateExpiresMs) }),
      ...(report.roundTripMs !== undefined && { roundTrip: Math.round(report.roundTripMs * 1e6) }),
      ...(report.offlineMs !== undefined && { offlineFor: Math.round(report.offlineMs * 1e6) }),
      ...(report.reason !== '' && { reason: report.reason }),
      resources: wireResources(report),
      scanner: report.scanner,
      background: report.background,
      journal: report.journal,
      ...(unreadable.length > 0 && { unreadable }),
    },
  };
}

function wireResources({ resources, process }: NodeReport): object | undefined {
  if (resources === undefined) return undefined;
  const { cpu, memory } = resources;
  const interfaces = resources.interfaces.filter(({ name }) => name !== 'lo');
  const perSecond = (perMinute: 'rx_bytes' | 'tx_bytes'): number | undefined =>
    resources.interfaces.length === 0
      ? undefined
      : sum(interfaces.map(({ values }) => values[perMinute]?.latest ?? 0)) / 60;
  return {
    cpuPercent: cpu.idle && Math.max(0, 100 - cpu.idle.latest - (cpu.iowait?.latest ?? 0)),
    memoryUsedBytes: memory.used?.latest,
    memoryTotalBytes: memory.total?.latest,
    serverMemoryBytes: process?.residentBytes,
    receivedBytesPerSecond: perSecond('rx_bytes'),
    sentBytesPerSecond: perSecond('tx_bytes'),
  };
}

/** The state of each node as seen by the node of `report`. The result for an offline node has only that node. */
function networkOf(context: AdminContext, view: InfoView, report: NodeReport): object {
  const others = Object.entries(report.connections ?? {}).map(([node, isUp]) => [node, isUp ? 'online' : 'offline']);
  return Object.fromEntries([[nameOf(context, view, report.endpoint), report.state], ...others]) as object;
}

/** A single-node server uses the host name that the client used, because clients build URLs from it. */
function nameOf(context: AdminContext, view: InfoView, endpoint: string): string {
  return context.nodes.isDistributed ? endpoint : (view.host ?? endpoint);
}

export function parities(context: AdminContext): { standardSCParity: number; rrSCParity: number } {
  const [first] = allSets(context.pools.inUse?.() ?? context.deployment);
  return { standardSCParity: first?.defaultParity ?? 0, rrSCParity: first?.reducedParity ?? 0 };
}

function pools({ deployment }: AdminContext, drives: readonly DriveReport[], usage: Totals): object {
  // Usage is counted only for the whole deployment, so it is reported for an erasure set only if there is just one set.
  const isOneSet = allSets(deployment).length === 1;
  const ofSet = (set: ErasureSet): object => {
    const own = drives.filter(({ poolIndex, setIndex }) => poolIndex === set.poolIndex && setIndex === set.setIndex);
    return {
      id: set.setIndex,
      rawUsage: sum(own.map(({ space }) => space?.usedBytes ?? 0)),
      rawCapacity: sum(own.map(({ space }) => space?.totalBytes ?? 0)),
      ...(isOneSet && {
        usage: usage.size,
        objectsCount: usage.objects,
        versionsCount: usage.versions,
        deleteMarkersCount: usage.deleteMarkers,
      }),
      healDisks: own.filter(({ isHealing }) => isHealing).length,
    };
  };
  return Object.fromEntries(
    deployment.pools.map((pool) => [
      pool.index,
      Object.fromEntries(pool.sets.map((set) => [set.setIndex, ofSet(set)])),
    ]),
  );
}

export async function storageInfo(context: AdminContext): Promise<AdminResponse> {
  const reports = await context.nodes.reports();
  const heals = reports.flatMap((report) => report.heals);
  return {
    json: {
      Disks: reports.flatMap(({ drives }) =>
        drives.map((drive) =>
          wireDrive(drive, { withMetrics: true, heal: heals.find(({ driveId }) => driveId === drive.id) }),
        ),
      ),
      Backend: backendOf(context, reports),
    },
  };
}

export function backendOf(context: AdminContext, reports: readonly NodeReport[]): object {
  const perPool = <T>(of: (set: ErasureSet) => T): T[] =>
    context.deployment.pools.flatMap((pool) => pool.sets.slice(0, 1).map(of));
  const byHost = (isOnline: boolean): Record<string, number> =>
    Object.fromEntries(
      reports.map(({ endpoint, drives }) => [
        endpoint,
        drives.filter(({ state }) => (state === 'ok') === isOnline).length,
      ]),
    );
  const { standardSCParity, rrSCParity } = parities(context);
  return {
    Type: 2,
    GatewayOnline: false,
    OnlineDisks: byHost(true),
    OfflineDisks: byHost(false),
    StandardSCData: perPool((set) => set.size - set.defaultParity),
    StandardSCParities: perPool((set) => set.defaultParity),
    RRSCData: perPool((set) => set.size - set.reducedParity),
    RRSCParities: perPool((set) => set.reducedParity),
    TotalSets: context.deployment.pools.map((pool) => pool.sets.length),
    DrivesPerSet: perPool((set) => set.size),
    StandardSCParity: standardSCParity,
    RRSCParity: rrSCParity,
  };
}

export async function dataUsageInfo(context: AdminContext, request: AdminRequest): Promise<AdminResponse> {
  const usage = context.healing.usage();
  const totals = totalUsage(usage);
  const buckets = [...usage.buckets];
  const capacity = request.query.get('capacity') === 'true' ? await capacityOf(context) : {};
  return {
    json: {
      lastUpdate: wireTime(usage.lastUpdateMs),
      objectsCount: totals.objects,
      versionsCount: totals.versions,
      deleteMarkersCount: totals.deleteMarkers,
      objectsTotalSize: totals.size,
      objectsReplicationInfo: null,
      bucketsCount: buckets.length,
      bucketsUsageInfo: Object.fromEntries(buckets.map(([name, bucket]) => [name, wireUsage(bucket)])),
      bucketsSizes: Object.fromEntries(buckets.map(([name, { size }]) => [name, size])),
      ...capacity,
    },
  };
}

async function capacityOf(context: AdminContext): Promise<object> {
  const spaces = countedDrives(await context.nodes.reports()).flatMap(({ space }) => space ?? []);
  return {
    capacity: sum(spaces.map(({ totalBytes }) => totalBytes)),
    freeCapacity: sum(spaces.map(({ freeBytes }) => freeBytes)),
    usedCapacity: sum(spaces.map(({ usedBytes }) => usedBytes)),
  };
}

function wireUsage(usage: BucketUsage): object {
  return {
    size: usage.size,
    objectsCount: usage.objects,
    objectsSizesHistogram: Object.fromEntries(usage.sizeHistogram),
    objectsVersionsHistogram: Object.fromEntries(usage.versionHistogram),
    versionsCount: usage.versions,
    deleteMarkersCount: usage.deleteMarkers,
    objectsReplicationInfo: null,
  };
}

type Totals = Pick<BucketUsage, 'size' | 'objects' | 'versions' | 'deleteMarkers'>;

function totalUsage(usage: DataUsage): Totals {
  const buckets = [...usage.buckets.values()];
  return {
    size: sum(buckets.map(({ size }) => size)),
    objects: sum(buckets.map(({ objects }) => objects)),
    versions: sum(buckets.map(({ versions }) => versions)),
    deleteMarkers: sum(buckets.map(({ deleteMarkers }) => deleteMarkers)),
  };
}
