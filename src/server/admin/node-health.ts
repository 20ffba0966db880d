/**
 * Collects the state of drives and nodes from which the cluster's health is computed. Health probes use this node's own
 * view. Decisions about stopping a node or drive use the reports of all nodes. Those include the "journal": the writes
 * that a drive has missed and that are not healed yet.
 */
import { errorMessage, withLimit } from '../../shared/base/index.js';
import {
  allSets,
  isKnownHealing,
  type Deployment,
  type DriveStatus,
  type ErasureSet,
} from '../../engine/cluster/index.js';
import type { Drive, DriveInfo } from '../../engine/drive/index.js';
import {
  exhausted,
  type ClusterFacts,
  type DriveFacts,
  type NodeFacts,
  type SetFacts,
  type WriteRefusal,
} from '../../shared/health/index.js';
import type { Peer, PeerService } from '../../shared/net/index.js';
import type { Store } from '../../engine/store/index.js';
import { withMaintenance, type MaintenanceNodes } from './maintenance-nodes.js';
import { describeDrive, DRIVE_ANSWER_MS, driveReport, spaceOf, withDriveTimeout, withTrouble } from './local-report.js';
import {
  hostOf,
  REPORT_MS,
  type DriveReport,
  type DriveSpace,
  type DriveUse,
  type HealthReport,
} from './node-report.js';

export interface NodeHealthOptions {
  /** `host:port` of this node. */
  readonly self: string;
  readonly deployment: Deployment;
  /** Drives of all nodes, as this one sees them. */
  readonly statuses: () => readonly DriveStatus[];
  readonly store: Pick<Store, 'healing' | 'pools' | 'runningUploads'>;
  readonly workers?: { driveUse(): Promise<DriveUse | undefined> } | undefined;
  readonly maintenance?: MaintenanceNodes;
  /** undefined for a single-node server. */
  readonly cluster: { readonly peers: readonly Peer[]; readonly service: PeerService } | undefined;
}

export class NodeHealth {
  /** The last response of each drive. */
  readonly #infos = new WeakMap<Drive, DriveInfo>();
  #looking: Promise<void> | undefined;
  /** `#last` settles when the latest `gather` ends. `#next` is the `gather` that waits for its turn, if any. */
  #last: Promise<unknown> = Promise.resolve();
  #next: Promise<ClusterFacts> | undefined;
  #isStopping = false;

  /** Starts answering the health queries of the other nodes, which count this node as online from then on. */
  constructor(private readonly options: NodeHealthOptions) {
    options.cluster?.service.handle('admin.health', ({ payload }) =>
      this.report(typeof payload === 'string' ? payload : undefined),
    );
  }

  /** `host:port` of this node. */
  get self(): string {
    return this.options.self;
  }

  /** This node is about to stop, so no other node may rely on it any more. */
  leave(): void {
    this.#isStopping = true;
  }

  /** This node's report. Never rejects. @param leaving a drive that is about to be taken offline, and is not queried */
  async report(leaving?: string): Promise<HealthReport> {
    const { self, statuses, store, cluster } = this.options;
    const { healing } = store;
    const own = statuses().filter(({ drive }) => drive?.isLocal !== false);
    // Read the remote drives that this node does not use, then the running uploads, then the journal. In this order, a
    // write that skips a drive is always seen: as an unused drive before the write begins, as an upload while it runs,
    // or as a journal entry after it has ended.
    const unusedBefore = this.#unusedDrives();
    const pending = this.#uploads();
    const [drives, { lagging, ...uploads }, journal] = await Promise.all([
      Promise.all(own.map(async (status) => (status.path === leaving ? describeDrive(status) : driveReport(status)))),
      pending,
      pending.then(() => withDriveTimeout(healing.journal(leaving))),
    ]);
    const hasJournal = journal !== undefined && journal !== 'late';
    const ids = new Set(drives.map(({ id }) => id));
    const problems = new Map(healing.problems().map((problem) => [problem.driveId, problem]));
    const catchUpOf = ({ poolIndex, setIndex }: DriveReport): Pick<DriveReport, 'catchUpMs'> => {
      const set = hasJournal
        ? journal.find((one) => one.poolIndex === poolIndex && one.setIndex === setIndex)
        : undefined;
      return set?.remainingMs === undefined ? {} : { catchUpMs: set.remainingMs };
    };
    return {
      endpoint: self,
      state: 'online',
      reason: hasJournal ? '' : "did not report the drives' missed writes in time; retry the request",
      drives: drives.map((drive) => ({ ...withTrouble(drive, problems.get(drive.id)), ...catchUpOf(drive) })),
      heals: healing.driveHeals().filter(({ driveId }) => ids.has(driveId)),
      journal: hasJournal ? journal : [],
      ...(this.#isStopping && { isStopping: true }),
      ...(cluster !== undefined && {
        connections: Object.fromEntries(cluster.peers.map(({ node, state }) => [node, state.kind === 'connected'])),
      }),
      unusedDrives: [...new Set([...unusedBefore, ...this.#unusedDrives(), ...lagging])],
      ...uploads,
    };
  }

  /**
   * The state of all drives as this node sees it, without the other nodes' reports. Concurrent callers share one call
   * to each drive.
   */
  async ownView(): Promise<ClusterFacts> {
    await (this.#looking ??= this.#lookAtDrives().finally(() => (this.#looking = undefined)));
    const sets = this.#sets((set, slot) => {
      const drive = set.drives[slot];
      if (drive === undefined) return ABSENT;
      const info = this.#infos.get(drive);
      return {
        endpoint: drive.endpoint,
        node: hostOf(drive.endpoint) ?? this.options.self,
        isOnline: drive.state === 'online',
        isRebuilding: isKnownHealing(set, drive),
        refusesWrites: info && this.#refusal(info.refusesWrites, spaceOf(info)),
      };
    });
    return { nodes: [], sets };
  }

  /**
   * Queries every node. The query begins after this call, so its result is current. Only one runs at a time, and all
   * callers that arrive meanwhile share the next one.
   */
  gather(): Promise<ClusterFacts> {
    this.#next ??= this.#last.then(async () => {
      this.#next = undefined;
      const [reports] = await Promise.all([this.#reports(), this.options.maintenance?.exchange({ step: 'read' })]);
      return this.factsOf(reports);
    });
    this.#last = this.#next.catch(() => undefined);
    return this.#next;
  }

  /**
   * Like `gather`, but does not wait for a running query, and does not ask the other nodes which drives and nodes are
   * out of service. It is for a caller that has just asked them.
   * @param leaving a drive that is about to be taken offline. It is not queried, because if it hangs, its node could
   * not report in time. The journal entries stored on it are not needed: the other drives that took those writes have
   * them too.
   */
  async gatherNow(leaving?: string): Promise<ClusterFacts> {
    return this.factsOf(await this.#reports(leaving));
  }

  #reports(leaving?: string): Promise<HealthReport[]> {
    const peers = this.options.cluster?.peers ?? [];
    return Promise.all([this.report(leaving), ...peers.map((peer) => askPeer(peer, leaving))]);
  }

  /** Combines the reports of all nodes, this one first. */
  factsOf(given: readonly HealthReport[]): ClusterFacts {
    const view = this.options.maintenance?.view;
    const reports = view === undefined ? given : given.map((report) => withMaintenance(report, view));
    // Take the maximum, not the sum: every drive that stored a write records which drives missed it.
    const missed = new Map<string, number>();
    for (const { poolIndex, setIndex, drives } of reports.flatMap(({ journal }) => journal))
      for (const drive of drives) {
        const key = `${poolIndex}/${setIndex}/${drive.slot}`;
        missed.set(key, Math.max(missed.get(key) ?? 0, drive.missed));
      }
    const reported = new Map<string, DriveFacts>();
    for (const { endpoint: node, drives, heals } of reports)
      for (const drive of drives) {
        const key = `${drive.poolIndex}/${drive.setIndex}/${drive.slot}`;
        if (reported.get(key)?.isOnline === true) continue;
        const heal = drive.isHealing ? heals.find(({ driveId }) => driveId === drive.id) : undefined;
        reported.set(key, {
          endpoint: drive.endpoint,
          node,
          isOnline: drive.state === 'ok',
          isTakenOffline: drive.takenOffline !== undefined,
          isRebuilding: drive.isHealing,
          refusesWrites: this.#refusal(drive.refusesWrites, drive.space),
          missedWrites: missed.get(key),
          isHindered: drive.trouble !== undefined,
          remainingMs: drive.isHealing ? heal?.job?.etaMs : drive.catchUpMs,
        });
      }
    const sets = this.#sets(({ poolIndex, setIndex, drives }, slot) => {
      const endpoint = drives[slot]?.endpoint ?? '';
      return reported.get(`${poolIndex}/${setIndex}/${slot}`) ?? { ...ABSENT, endpoint, node: hostOf(endpoint) ?? '' };
    });
    return { nodes: reports.map((report) => nodeFacts(report, reports.length)), sets };
  }

  #unusedDrives(): string[] {
    return this.options
      .statuses()
      .flatMap(({ drive, isOnline, isHealing }) =>
        drive?.isLocal === false && (!isOnline || isHealing) ? drive.endpoint : [],
      );
  }

  /**
   * The drives that this node's running uploads skip. `lagging`: the drives that are online again, but that a request
   * worker (a process of this node that serves S3 requests) still considers offline.
   */
  async #uploads(): Promise<Pick<HealthReport, 'skippedDrives' | 'hasUnknownUploads'> & { lagging: string[] }> {
    const { store, workers, statuses } = this.options;
    const own = store.runningUploads.skippedDrives();
    const ofWorkers: DriveUse | undefined =
      workers === undefined ? { skipped: [], offline: [] } : await workers.driveUse();
    return {
      skippedDrives: [...new Set([...own, ...(ofWorkers?.skipped ?? [])])],
      ...(ofWorkers === undefined && { hasUnknownUploads: true }),
      lagging: statuses().flatMap(({ path, isOnline }) => (isOnline && ofWorkers?.offline.includes(path) ? path : [])),
    };
  }

  #sets(driveAt: (set: ErasureSet, slot: number) => DriveFacts): SetFacts[] {
    const { deployment, store } = this.options;
    const inUse = new Set((store.pools.inUse?.() ?? deployment).pools.map(({ index }) => index));
    return allSets(deployment).map((set) => ({
      pool: set.poolIndex,
      set: set.setIndex,
      parity: set.defaultParity,
      stored: store.healing.storedParity(set),
      drives: Array.from({ length: set.size }, (_, slot) => driveAt(set, slot)),
      isRetired: !inUse.has(set.poolIndex),
    }));
  }

  #refusal(reported: WriteRefusal | undefined, space: DriveSpace | undefined): WriteRefusal | undefined {
    const isFull = space !== undefined && exhausted(space, this.options.deployment.pools.length > 1) !== undefined;
    return reported ?? (isFull ? 'full' : undefined);
  }

  /** A drive that does not respond in time keeps its previous state. */
  #lookAtDrives(): Promise<void> {
    const drives = allSets(this.options.deployment).flatMap((set) => set.drives.flatMap((drive) => drive ?? []));
    const looks = drives.map(async (drive) => this.#infos.set(drive, await drive.info()));
    return withLimit(Promise.allSettled(looks), DRIVE_ANSWER_MS);
  }
}

const ABSENT: DriveFacts = { endpoint: '', node: '', isOnline: false };

function nodeFacts(report: HealthReport, nodeCount: number): NodeFacts {
  const { endpoint, state, isStopping, reason, connections, unusedDrives, skippedDrives, hasUnknownUploads } = report;
  const lacksConnections = connections === undefined && nodeCount > 1;
  return {
    name: endpoint,
    isOnline: state === 'online' && isStopping !== true,
    isCordoned: report.cordon !== undefined,
    unreachableNodes: Object.entries(connections ?? {}).flatMap(([node, isUp]) => (isUp ? [] : node)),
    unusedDrives,
    skippedDrives,
    hasUnknownUploads,
    unreported: reason !== '' ? 'missed writes' : lacksConnections ? 'connections' : undefined,
  };
}

async function askPeer(peer: Peer, leaving: string | undefined): Promise<HealthReport> {
  try {
    const report = await peer.call('admin.health', leaving ?? null, { deadlineMs: REPORT_MS });
    return { ...(report as HealthReport), endpoint: peer.node };
  } catch (error) {
    return { endpoint: peer.node, state: 'offline', reason: errorMessage(error), drives: [], heals: [], journal: [] };
  }
}
