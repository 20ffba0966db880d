/** Derives the state of a cluster, and what it means for reads and writes, from the admin responses of mts or MinIO. */
import type { BackgroundHeal, ServerInfo, StorageInfo, WireDrive, WireServer } from '../../client/admin/types.js';
import type { ClusterState, DriveView, NodeView, SetHealth, SetView } from './cluster-views.js';
import { driveView, slowThresholds } from './drive-view.js';

export interface ClusterInfo {
  readonly info: ServerInfo;
  readonly storage?: StorageInfo | undefined;
  readonly background?: BackgroundHeal | undefined;
  readonly nowMs: number;
}

export function clusterState({ info, storage, background, nowMs }: ClusterInfo): ClusterState {
  const servers = info.servers ?? [];
  const wired = drivesOf(servers, storage, background);
  const missed = missedChanges(servers);
  const slowAt = slowThresholds(wired.map(({ drive }) => drive));
  const drives = wired.map(({ drive, node }) =>
    driveView(drive, node, slowAt(drive), missed.get(drive.endpoint) ?? 0, nowMs),
  );
  const totals = info.backend?.totalSets ?? storage?.Backend?.TotalSets ?? [];
  const sizes = info.backend?.totalDrivesPerSet ?? storage?.Backend?.DrivesPerSet ?? [];
  const parity = info.backend?.standardSCParity ?? storage?.Backend?.StandardSCParity ?? 0;
  const sets = totals.flatMap((count, pool) =>
    Array.from({ length: count }, (_, set) =>
      setView({
        pool,
        set,
        size: sizes[pool] ?? 0,
        parity,
        drives: drives.filter((drive) => drive.pool === pool && drive.set === set),
      }),
    ),
  );
  const unreadable = new Map(
    servers.flatMap(({ mts }) => mts?.unreadable ?? []).map((object) => [`${object.bucket}/${object.key}`, object]),
  );
  const isCounted = info.objects?.error === undefined;
  return summarize({
    deploymentId: info.deploymentID ?? '',
    // MinIO lists the responding node last.
    nodes: servers
      .map((server) => nodeView(server, drives))
      .sort((a, b) => a.endpoint.localeCompare(b.endpoint, 'en', { numeric: true })),
    sets,
    strays: drives.filter((drive) => !sets.some(({ pool, set }) => pool === drive.pool && set === drive.set)),
    parity,
    buckets: info.buckets?.count,
    objects: isCounted ? info.objects?.count : undefined,
    usedByObjectsBytes: isCounted ? info.usage?.size : undefined,
    ...(info.mts?.waitingFor !== undefined && { waitingFor: info.mts.waitingFor }),
    ...(info.mts?.warnings !== undefined && { warnings: info.mts.warnings }),
    ...(info.mts?.replication !== undefined && { replication: info.mts.replication }),
    ...(unreadable.size > 0 && { unreadable: [...unreadable.values()] }),
  });
}

/** Computes the cluster-wide totals and health. */
export function summarize(
  parts: Omit<
    ClusterState,
    'drivesOnline' | 'drivesOffline' | 'health' | 'isOutOfSpace' | 'rawTotalBytes' | 'rawUsedBytes'
  >,
): ClusterState {
  const slots = parts.sets.flatMap(({ drives }) => drives);
  const drivesOnline = slots.filter(isOnline).length;
  const hasNodeInTrouble = parts.nodes.some(({ state, reason }) => state !== 'online' || reason !== '');
  const order: readonly SetHealth[] = ['healthy', 'degraded', 'no-writes', 'no-reads'];
  const worst = Math.max(
    hasNodeInTrouble || parts.strays.length > 0 || parts.unreadable !== undefined ? 1 : 0,
    ...parts.sets.map(({ health }) => order.indexOf(health)),
  );
  return {
    ...parts,
    drivesOnline,
    drivesOffline: slots.length - drivesOnline,
    health: parts.waitingFor === undefined ? (order[worst] ?? 'healthy') : 'no-reads',
    isOutOfSpace: parts.sets.some(
      ({ health, drives, writeFailuresLeft }) =>
        health === 'no-writes' && drives.filter(({ state }) => state === 'full').length >= -writeFailuresLeft,
    ),
    rawTotalBytes: sum(slots.map(({ totalBytes }) => totalBytes ?? 0)),
    rawUsedBytes: sum(slots.map(({ usedBytes }) => usedBytes ?? 0)),
  };
}

type SetFacts = Pick<SetView, 'pool' | 'set' | 'size' | 'parity' | 'drives'>;

/** Computes an erasure set's quorums and health. Empty slots are filled with offline drives. */
export function setView({ pool, set, size, parity, drives }: SetFacts): SetView {
  const bySlot = Array.from(
    { length: size },
    (_, slot) => drives.find((drive) => drive.slot === slot) ?? absentDrive(pool, set, slot),
  );
  const data = size - parity;
  const writeQuorum = data === parity ? data + 1 : data;
  const online = bySlot.filter(isOnline).length;
  const readable = bySlot.filter(({ isReadable }) => isReadable);
  // Missed writes exist only on the other drives. The affected objects are unknown, so assume the worst case; they are
  // still readable.
  const whole = readable.filter(({ missedChanges, isHindered }) => missedChanges === 0 && !isHindered);
  const readFailuresLeft = readable.length < data ? readable.length - data : Math.max(0, whole.length - data);
  const writeFailuresLeft = bySlot.filter(({ isWritable }) => isWritable).length - writeQuorum;
  const isWhole = bySlot.every(
    ({ state, missedChanges, isHindered }) => state === 'online' && missedChanges === 0 && !isHindered,
  );
  return {
    pool,
    set,
    size,
    parity,
    readQuorum: data,
    writeQuorum,
    online,
    healing: bySlot.filter(({ state }) => state === 'healing').length,
    readFailuresLeft,
    writeFailuresLeft,
    health: readFailuresLeft < 0 ? 'no-reads' : writeFailuresLeft < 0 ? 'no-writes' : isWhole ? 'healthy' : 'degraded',
    drives: bySlot,
  };
}

/** True if the drive responds, even if it has other problems. */
function isOnline({ isReadable, isWritable, state }: DriveView): boolean {
  return isReadable || isWritable || state === 'healing' || state === 'full';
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

/** Storage info adds latencies and the drives of offline nodes; server info maps drives to nodes. */
function drivesOf(
  servers: readonly WireServer[],
  storage: StorageInfo | undefined,
  background: BackgroundHeal | undefined,
): { readonly drive: WireDrive; readonly node: string }[] {
  const listed = servers.flatMap((server) => (server.drives ?? []).map((drive) => ({ drive, node: server.endpoint })));
  const healing = new Map(
    (background?.sets ?? []).flatMap(({ disks }) => (disks ?? []).map((drive) => [drive.endpoint, drive] as const)),
  );
  const nodeOf = (endpoint: string): string =>
    listed.find(({ drive }) => drive.endpoint === endpoint)?.node ??
    hostOf(endpoint) ??
    (servers.length === 1 ? (servers[0]?.endpoint ?? '') : '');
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

/** Every drive that stored a write records which drives missed it, so the nodes report similar counts. */
function missedChanges(servers: readonly WireServer[]): Map<string, number> {
  const missed = new Map<string, number>();
  for (const drive of servers.flatMap(({ mts }) => mts?.journal ?? []).flatMap(({ drives }) => drives))
    missed.set(drive.endpoint, Math.max(missed.get(drive.endpoint) ?? 0, drive.missed));
  return missed;
}

function hostOf(endpoint: string): string | undefined {
  return endpoint.includes('://') ? new URL(endpoint).host : undefined;
}

/** A normal round trip takes 1-2 ms. A node whose fastest one takes this long delays every request. */
const SLOW_NODE_MS = 100;
/** Object lock, lifecycle rules and temporary credentials depend on the clocks. */
const SKEWED_CLOCK_MS = 60_000;

function nodeView(server: WireServer, drives: readonly DriveView[]): NodeView {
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
  const own = drives.filter(({ node }) => node === server.endpoint);
  return {
    endpoint: server.endpoint,
    state: server.state === 'online' || server.state === 'initializing' ? server.state : 'offline',
    reason: server.mts?.reason ?? skew ?? slowness,
    version: server.version ?? '',
    uptimeMs: (server.uptime ?? 0) * 1000,
    clockOffsetMs,
    ...(skew !== undefined && server.mts?.reason === undefined && { isClockSkewed: true }),
    drivesOnline: own.filter(isOnline).length,
    drivesTotal: own.length,
    pools: server.poolNumbers ?? (server.poolNumber === undefined ? [] : [server.poolNumber]),
  };
}

const sum = (values: readonly number[]): number => values.reduce((total, value) => total + value, 0);
