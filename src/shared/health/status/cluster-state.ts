/** Derives the state of a cluster, and what it means for reads and writes, from the admin responses of mts or MinIO. */
import type { BackgroundHeal, ServerInfo, StorageInfo, WireDrive, WireServer } from '../../client/admin/types.js';
import {
  clusterHealth,
  setTolerance,
  decideStop,
  type ClusterHealth,
  type NodeFacts,
  type WireCordon,
} from '../../health/index.js';
import {
  STOPPING,
  type ClusterState,
  type CordonView,
  type DriveView,
  type NodeView,
  type SetView,
} from './cluster-views.js';
import { driveView, slowThresholds, unmountedTest } from './drive-view.js';
import { isOnline, setFacts, setsWithoutLocks } from './health-facts.js';
import { forecastOf } from './history/forecast.js';
import { withSafeRemarks } from './replacement.js';
import { serviceViews } from './services.js';
import { withoutSharedDisks } from '../disks.js';

export interface ClusterInfo {
  readonly info: ServerInfo;
  readonly storage?: StorageInfo | undefined;
  readonly background?: BackgroundHeal | undefined;
  readonly nowMs: number;
}

export function clusterState({ info, storage, background, nowMs }: ClusterInfo): ClusterState {
  // Sort by endpoint for a stable order, because MinIO lists the responding node last.
  const servers = [...(info.servers ?? [])].sort((a, b) =>
    a.endpoint.localeCompare(b.endpoint, 'en', { numeric: true }),
  );
  const nodes = servers.map((server) => nodeFacts(server, servers));
  const wired = drivesOf(servers, storage, background);
  const missed = missedChanges(servers);
  const totals = info.backend?.totalSets ?? storage?.Backend?.TotalSets ?? [];
  const slowAt = slowThresholds(wired.map(({ drive }) => drive));
  const isUnmounted = unmountedTest(wired);
  const drives = wired.map(({ drive, node }) =>
    driveView(drive, {
      node,
      slowAtMs: slowAt(drive),
      missedChanges: missed.get(drive.endpoint) ?? 0,
      isUnmounted: isUnmounted(drive, node),
      hasPools: totals.length > 1,
      nowMs,
    }),
  );
  const sizes = info.backend?.totalDrivesPerSet ?? storage?.Backend?.DrivesPerSet ?? [];
  const parity = info.backend?.standardSCParity ?? storage?.Backend?.StandardSCParity ?? 0;
  const sets = totals.flatMap((count, pool) =>
    Array.from({ length: count }, (_, set) =>
      setView(
        {
          pool,
          set,
          size: sizes[pool] ?? 0,
          parity: info.mts?.poolParities?.[pool] ?? parity,
          stored: info.mts?.storedParity?.[pool]?.[set],
          drives: drives.filter((drive) => drive.pool === pool && drive.set === set),
          ...(info.mts?.retiredPools?.includes(pool) === true && { isRetired: true }),
        },
        nodes,
      ),
    ),
  );
  const unreadable = new Map(
    servers.flatMap(({ mts }) => mts?.unreadable ?? []).map((object) => [`${object.bucket}/${object.key}`, object]),
  );
  const history = info.mts?.history;
  const isCounted = info.objects?.error === undefined;
  return summarize(
    {
      deploymentId: info.deploymentID ?? '',
      nodes: servers.map((server) => nodeView(server, drives, nodes, nowMs)),
      sets,
      strays: drives.filter((drive) => !sets.some(({ pool, set }) => pool === drive.pool && set === drive.set)),
      parity,
      buckets: info.buckets?.count,
      objects: isCounted ? info.objects?.count : undefined,
      usedByObjectsBytes: isCounted ? info.usage?.size : undefined,
      ...(info.mts?.waitingFor !== undefined && { waitingFor: info.mts.waitingFor }),
      ...(info.mts?.isolated === true && { isIsolated: true }),
      ...(info.mts?.warnings !== undefined && { warnings: info.mts.warnings }),
      ...(info.mts?.primarySite !== undefined && { primarySite: info.mts.primarySite }),
      ...(info.mts?.replication !== undefined && { replication: info.mts.replication }),
      ...(info.mts?.losses !== undefined && { losses: info.mts.losses }),
      ...(info.mts?.moves !== undefined && { moves: info.mts.moves }),
      ...(history !== undefined && {
        history: { problems: history.problems, nowMs: history.nowMs },
        forecast: forecastOf(history.samples, sets, history.nowMs),
      }),
      ...serviceViews(info),
      ...(unreadable.size > 0 && { unreadable: [...unreadable.values()] }),
    },
    nodes,
  );
}

type Derived =
  | 'drivesOnline'
  | 'drivesOffline'
  | 'rawTotalBytes'
  | 'rawUsedBytes'
  | 'maintenance'
  | keyof ClusterHealth;

/** Computes the cluster-wide totals and health. */
export function summarize(
  parts: Omit<ClusterState, Exclude<Derived, 'sets'>>,
  nodes: readonly NodeFacts[] = [],
): ClusterState {
  const slots = parts.sets.flatMap(({ drives }) => drives);
  const counted = withoutSharedDisks(slots, ({ pool, node, device }) => [pool, device && `${node} ${device}`]);
  const drivesOnline = slots.filter(isOnline).length;
  const facts = { nodes, sets: parts.sets.map(setFacts) };
  const ofDrives = clusterHealth(facts);
  const lacksLocks = ofDrives.canRead && ofDrives.canWrite && setsWithoutLocks(parts).length > 0;
  const { health, isOutOfSpace, readFailuresLeft, writeFailuresLeft } = lacksLocks
    ? { ...ofDrives, health: 'no-writes' as const, writeFailuresLeft: -1 }
    : ofDrives;
  // These conditions need attention, but do not change what the sets tolerate.
  const hasWarning =
    parts.nodes.some(({ reason, certificate }) => reason !== '' || (certificate?.leftMs ?? 1) <= 0) ||
    parts.kms?.every(({ isOffline }) => isOffline) === true ||
    parts.sets.some((set) => set.health !== 'healthy') ||
    parts.sets.length === 0 ||
    parts.strays.length > 0 ||
    parts.unreadable !== undefined ||
    (parts.losses !== undefined && (parts.losses.count > 0 || parts.losses.countedMs === undefined));
  const isCluster = nodes.length > 1 && parts.sets.length > 0 && parts.waitingFor === undefined;
  return {
    ...parts,
    drivesOnline,
    drivesOffline: slots.length - drivesOnline,
    health: parts.waitingFor !== undefined ? 'no-reads' : health === 'healthy' && hasWarning ? 'degraded' : health,
    readFailuresLeft,
    writeFailuresLeft,
    isOutOfSpace,
    rawTotalBytes: sum(counted.map(({ totalBytes }) => totalBytes ?? 0)),
    rawUsedBytes: sum(counted.map(({ usedBytes }) => usedBytes ?? 0)),
    ...(isCluster && { maintenance: nodes.flatMap((node) => (node.isOnline ? decideStop(facts, node.name) : [])) }),
  };
}

type SetParts = Pick<SetView, 'pool' | 'set' | 'size' | 'parity' | 'drives' | 'isRetired' | 'stored'>;

/** Computes an erasure set's quorums and health. Empty slots are filled with offline drives. */
export function setView({ drives: given, ...parts }: SetParts, nodes: readonly NodeFacts[] = []): SetView {
  const drives = Array.from(
    { length: parts.size },
    (_, slot) => given.find((drive) => drive.slot === slot) ?? absentDrive(parts.pool, parts.set, slot),
  );
  const tolerance = setTolerance(setFacts({ ...parts, drives }), nodes);
  const hasWarning = tolerance.health === 'healthy' && drives.some(({ state }) => state !== 'online');
  return {
    ...parts,
    ...tolerance,
    ...(hasWarning && { health: 'degraded' }),
    drives: withSafeRemarks({ ...parts, drives }),
  };
}

/**
 * What a node has reported, as input of the health model. `unreported` names what is missing: MinIO never reports
 * missed writes, and an mts node omits them if it could not read its heal journal in time.
 */
function nodeFacts({ endpoint, state, network, mts }: WireServer, servers: readonly WireServer[]): NodeFacts {
  const others = servers.flatMap((other) => (other.endpoint === endpoint ? [] : other.endpoint));
  const lacksJournal = mts?.journal === undefined || mts.reason !== undefined;
  const lacksConnections = others.some((other) => network?.[other] === undefined);
  return {
    name: endpoint,
    isOnline: state === 'online' && mts?.stopping !== true,
    isCordoned: mts?.cordon !== undefined,
    unreachableNodes: others.filter((other) => (network?.[other] ?? 'online') !== 'online'),
    unusedDrives: mts?.unusedDrives,
    skippedDrives: mts?.skippedDrives,
    hasUnknownUploads: mts?.unknownUploads,
    unreported: lacksJournal ? 'missed writes' : lacksConnections ? 'connections' : undefined,
  };
}

function absentDrive(pool: number, set: number, slot: number): DriveView {
  return {
    endpoint: '',
    node: '',
    path: '',
    pool,
    set,
    slot,
    state: 'offline',
    isWritable: false,
    isReadable: false,
    remark: 'no drive was specified for this slot',
    isHindered: false,
    missedChanges: 0,
    totalBytes: undefined,
    usedBytes: undefined,
    freeBytes: undefined,
    latencyMs: undefined,
    healing: undefined,
  };
}

/**
 * Lists each drive with its node, merged from three admin responses. Server info maps drives to nodes, storage info
 * adds latencies and the drives of offline nodes, and the background heal status adds the healing progress.
 */
function drivesOf(
  servers: readonly WireServer[],
  storage: StorageInfo | undefined,
  background: BackgroundHeal | undefined,
): { readonly drive: WireDrive; readonly node: string }[] {
  const listed = servers.flatMap((server) => (server.drives ?? []).map((drive) => ({ drive, node: server.endpoint })));
  const healing = new Map(
    (background?.sets ?? []).flatMap(({ disks }) => (disks ?? []).map((drive) => [drive.endpoint, drive] as const)),
  );
  const owners = new Map(listed.map(({ drive, node }) => [drive.endpoint, node]));
  const nodeOf = (endpoint: string): string =>
    owners.get(endpoint) ?? hostOf(endpoint) ?? (servers.length === 1 ? (servers[0]?.endpoint ?? '') : '');
  const merged = new Map(listed.map(({ drive }) => [drive.endpoint, drive]));
  for (const disk of storage?.Disks ?? []) merged.set(disk.endpoint, { ...merged.get(disk.endpoint), ...disk });
  return [...merged.values()].map((drive) => {
    const tracked = healing.get(drive.endpoint);
    return {
      drive: {
        ...drive,
        ...(tracked?.healing === true && { healing: true }),
        ...(tracked?.heal_info !== undefined && { heal_info: tracked.heal_info }),
      },
      node: nodeOf(drive.endpoint),
    };
  });
}

/**
 * The number of missed writes by drive. Every drive that stored a write records which drives missed it, so several
 * nodes count the same writes. The result is therefore their highest count, not the sum.
 */
function missedChanges(servers: readonly WireServer[]): Map<string, number> {
  const missed = new Map<string, number>();
  for (const drive of servers.flatMap(({ mts }) => mts?.journal ?? []).flatMap(({ drives }) => drives))
    missed.set(drive.endpoint, Math.max(missed.get(drive.endpoint) ?? 0, drive.missed));
  return missed;
}

function hostOf(endpoint: string): string | undefined {
  return endpoint.includes('://') ? new URL(endpoint).host : undefined;
}

/**
 * A normal round trip between nodes takes 1-2 ms. A node whose fastest round trip takes this long delays every request.
 */
const SLOW_NODE_MS = 100;
/**
 * The clock offset at which a node counts as having a problem. Object lock, lifecycle rules and temporary credentials
 * depend on the clocks.
 */
const SKEWED_CLOCK_MS = 60_000;

/**
 * A message that names the online nodes that the node `endpoint` cannot reach. Undefined if there are none, or if that
 * node is not online itself.
 */
function brokenLinks(endpoint: string, nodes: readonly NodeFacts[]): string | undefined {
  const own = nodes.find((node) => node.name === endpoint && node.isOnline);
  const lost = nodes.flatMap((node) =>
    node.isOnline && own?.unreachableNodes?.includes(node.name) === true ? node.name : [],
  );
  return lost.length === 0
    ? undefined
    : `cannot reach ${lost.join(', ')}: check the network and firewalls between them`;
}

function nodeView(
  server: WireServer,
  drives: readonly DriveView[],
  nodes: readonly NodeFacts[],
  nowMs: number,
): NodeView {
  const fault = server.mts?.reason ?? (server.mts?.stopping === true ? STOPPING : brokenLinks(server.endpoint, nodes));
  const roundTripMs = (server.mts?.roundTrip ?? 0) / 1e6;
  const slowness =
    roundTripMs < SLOW_NODE_MS
      ? ''
      : `${Math.round(roundTripMs)} ms round trip from the queried node: check the network between the nodes and ` +
        'the load on both';
  const clockOffsetMs = server.mts?.clockOffset === undefined ? undefined : server.mts.clockOffset / 1e6;
  const skewMs = Math.abs(clockOffsetMs ?? 0);
  const skew =
    skewMs < SKEWED_CLOCK_MS
      ? undefined
      : `its clock differs from the queried node's by ${Math.round(skewMs / 1000)} s: enable NTP on both`;
  const expires = server.mts?.certificateExpires;
  const own = drives.filter(({ node }) => node === server.endpoint);
  return {
    endpoint: server.endpoint,
    state: server.state === 'online' || server.state === 'initializing' ? server.state : 'offline',
    reason: fault ?? skew ?? slowness,
    version: server.version ?? '',
    uptimeMs: (server.uptime ?? 0) * 1000,
    ...(server.mts?.offlineFor !== undefined && { offlineMs: server.mts.offlineFor / 1e6 }),
    clockOffsetMs,
    ...(skew !== undefined && fault === undefined && { isClockSkewed: true }),
    ...(expires !== undefined && { certificate: { expires, leftMs: Date.parse(expires) - nowMs } }),
    ...(server.mts?.cordon !== undefined && { cordon: cordonView(server.mts.cordon, nowMs) }),
    ...(server.mts?.resources !== undefined && { resources: server.mts.resources }),
    drivesOnline: own.filter(isOnline).length,
    drivesTotal: own.length,
    pools: server.poolNumbers ?? (server.poolNumber === undefined ? [] : [server.poolNumber]),
  };
}

function cordonView(cordon: WireCordon, nowMs: number): CordonView {
  const leftMs = Date.parse(cordon.until) - nowMs;
  return { ...cordon, ageMs: nowMs - Date.parse(cordon.since), leftMs, isOverdue: !(leftMs > 0) };
}

const sum = (values: readonly number[]): number => values.reduce((total, value) => total + value, 0);
