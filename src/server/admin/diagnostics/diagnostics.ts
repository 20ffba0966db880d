/** Lock listings, speed tests and CPU profiles of all nodes. */
import type { DriveStatus, HeldLock, ListedLocker } from '../../../engine/cluster/index.js';
import { onAllNodes, type Cluster, type NodeResults } from '../all-nodes.js';
import { folderOf } from '../local-report.js';
import {
  driveSpeeds,
  NETWORK_SINK,
  sendRates,
  type DriveSpeedQuery,
  type DriveSpeedResult,
  type SentRate,
} from './speed.js';

export const DURATION_MAX_MS = 300_000;
const LOCKS_MS = 3000;
const TIMED_MS = DURATION_MAX_MS + 60_000;
const DRIVES_MS = 3_600_000;

export interface ProcessProfile {
  /** `main` or `worker-1`. */
  readonly process: string;
  readonly profile: string;
}

/** The methods never reject. */
export interface Diagnostics {
  locks(count: number): Promise<NodeResults<HeldLock[]>>;
  driveSpeed(query: DriveSpeedQuery, signal: AbortSignal): Promise<NodeResults<DriveSpeedResult[]>>;
  networkSpeed(durationMs: number, signal: AbortSignal): Promise<NodeResults<SentRate[]>>;
  cpuProfile(durationMs: number, signal: AbortSignal): Promise<NodeResults<ProcessProfile[]>>;
}

export interface DiagnosticsOptions {
  readonly self: string;
  readonly cluster: Cluster;
  readonly locker: ListedLocker;
  readonly statuses: () => readonly DriveStatus[];
  readonly isReadOnly: boolean;
  readonly workers: { cpuProfiles(durationMs: number): Promise<ProcessProfile[]> } | undefined;
}

export const loadCpuProfile = () => import('./cpu-profile.js');

/** Also registers the handlers through which the other nodes run these diagnostics on this node. */
export function clusterDiagnostics(options: DiagnosticsOptions): Diagnostics {
  const { cluster, locker, statuses, isReadOnly, workers } = options;
  cluster?.service.handle(NETWORK_SINK, () => null);
  const drives = async (query: DriveSpeedQuery, signal?: AbortSignal): Promise<DriveSpeedResult[]> => {
    if (isReadOnly) throw new Error('the server is read-only, and the test writes a temporary file');
    const own = statuses().filter(({ drive }) => drive?.isLocal !== false);
    const locations = own.map(({ drive, path, isOnline }) => ({ path: folderOf(drive?.endpoint ?? path), isOnline }));
    return driveSpeeds(locations, query, signal);
  };
  const network = (durationMs: number, signal?: AbortSignal) => sendRates(cluster?.peers ?? [], durationMs, signal);
  const profiles = async (durationMs: number, signal?: AbortSignal): Promise<ProcessProfile[]> => {
    const { cpuProfile } = await loadCpuProfile();
    const [profile, others = []] = await Promise.all([
      cpuProfile(durationMs, signal),
      workers?.cpuProfiles(durationMs),
    ]);
    return [{ process: 'main', profile }, ...others];
  };
  return {
    locks: onAllNodes(options, 'admin.locks', LOCKS_MS, (count: number) => Promise.resolve(locker.oldest(count))),
    driveSpeed: onAllNodes(options, 'admin.speed.drives', DRIVES_MS, oneAtATime('drive speed test', drives)),
    networkSpeed: onAllNodes(options, 'admin.speed.network', TIMED_MS, oneAtATime('network speed test', network)),
    cpuProfile: onAllNodes(options, 'admin.profile', TIMED_MS, oneAtATime('CPU profile', profiles)),
  };
}

/** Allows one run at a time, because two would distort each other's results. */
function oneAtATime<Query, T>(
  name: string,
  run: (query: Query, signal?: AbortSignal) => Promise<T>,
): (query: Query, signal?: AbortSignal) => Promise<T> {
  let isRunning = false;
  return async (query, signal) => {
    if (isRunning) throw new Error(`another ${name} is running on this node; wait until it ends`);
    isRunning = true;
    try {
      return await run(query, signal);
    } finally {
      isRunning = false;
    }
  };
}
