/** Assembles the admin API of a server, including the calls that restart, stop and freeze it. */
import {
  clusterDeadLetters,
  clusterDiagnostics,
  createAdminHandler,
  HealSequences,
  historyReader,
  localReport,
  NodeHealth,
  peerNodes,
  ResourceMeter,
  serveAdmin,
  serverLayout,
  soleNode,
  watchProblems,
  withMaintenance,
  type AdminHandler,
  type AdminContext,
  type IdentitySync,
  type LayoutSettings,
  type NodeReport,
  type Nodes,
} from '../../admin/index.js';
import { allSets, type ListedLocker, type OpenedDeployment } from '../../../engine/cluster/index.js';
import type { EventTargets, LogTargets } from '../../events/index.js';
import type { History } from '../../history/index.js';
import { RetiredSecrets } from '../../iam/index.js';
import type { Peer, PeerService } from '../../../shared/net/index.js';
import type { Traffic } from '../../s3/index.js';
import type { Store, Documents } from '../../../engine/store/index.js';
import { clusterTiers, type RemoteTiers } from '../../tiers/index.js';
import type { SettingsDocument } from '../node/settings-document.js';
import type { RequestWorkers } from '../workers/request-workers.js';
import type { FreezeGate } from './gate.js';

interface AdminOptions extends Pick<
  AdminContext,
  | 'kms'
  | 'maintenance'
  | 'authority'
  | 'changes'
  | 'provisioning'
  | 'authorities'
  | 'isIsolated'
  | 'region'
  | 'version'
  | 'environment'
  | 'clock'
  | 'random'
  | 'log'
  | 'tracer'
> {
  /** `host:port` of this server. */
  readonly endpoint: string;
  readonly opened: OpenedDeployment;
  readonly layout: LayoutSettings;
  readonly store: Store;
  readonly documents: Documents;
  readonly history: History;
  readonly tiers: RemoteTiers;
  readonly targets: EventTargets;
  readonly records: Pick<LogTargets, 'states' | 'deadLetterSources'>;
  readonly locker: ListedLocker;
  readonly isReadOnly: boolean;
  readonly replication: AdminContext['replication'];
  readonly certificateExpiresMs: () => number | undefined;
  readonly identitySync: () => IdentitySync;
  readonly adoptRoot: AdminContext['adoptRoot'];
  readonly sites: AdminContext['sites'];
  readonly settings: SettingsDocument;
  readonly traffic: Traffic;
  readonly workers: Pick<RequestWorkers, 'reports' | 'cpuProfiles' | 'driveUse'> | undefined;
  readonly gate: FreezeGate;
  /** undefined for a single-node server. */
  readonly cluster?:
    | {
        readonly peers: readonly Peer[];
        readonly service: PeerService;
        readonly locks: () => NonNullable<NodeReport['locks']>;
      }
    | undefined;
  readonly onRestart: () => void;
  readonly onStop: () => void;
}

export interface OpenAdmin {
  readonly handler: AdminHandler;
  readonly nodes: Nodes;
  readonly health: NodeHealth;
  /** Aborted by `endStreams`. */
  readonly closing: AbortSignal;
  /** Ends streaming responses, such as traces, whose connections would otherwise keep the listener from closing. */
  endStreams(): void;
  /** Starts recording failed health checks in the node's history, and returns the function that stops the recording. */
  watchProblems(): () => Promise<void>;
  /** Stops heals that clients started. */
  close(): Promise<void>;
}

export function openAdmin(options: AdminOptions): OpenAdmin {
  const { opened, store, clock, random, log, tracer, gate, version, region, endpoint, environment } = options;
  const startedMs = clock.now();
  const { cluster, maintenance } = options;
  const { deployment, statuses } = opened;
  const health = new NodeHealth({
    self: endpoint,
    deployment,
    statuses,
    store,
    cluster,
    maintenance,
    workers: options.workers,
  });
  const nodeInfo = {
    health: () => health.report(),
    version,
    startedMs,
    clock,
    environment,
    traffic: options.traffic,
    kms: options.kms,
    eventTargets: options.targets,
    recordTargets: options.records,
    workers: async () => (await options.workers?.reports()) ?? [],
    healing: store.healing,
    resources: new ResourceMeter(),
    waiting: () => gate.waiting,
    more: () => ({
      certificateExpiresMs: options.certificateExpiresMs(),
      identitySync: options.identitySync(),
      problems: options.history.recentProblems(),
      tiering: store.tiering.activity(),
      tierReads: options.tiers.reads.counts,
      ...(cluster !== undefined && { locks: cluster.locks() }),
    }),
  };
  const report = (): Promise<NodeReport> => localReport(nodeInfo);
  const { healing } = store;
  // A single drive has no other drives to heal from.
  const sequences = allSets(opened.deployment).some((set) => set.size > 1)
    ? new HealSequences({ healing, clock, random, log })
    : undefined;
  const closing = new AbortController();
  const service = {
    restart: options.onRestart,
    stop: options.onStop,
    freeze: () => gate.shut(),
    unfreeze: () => gate.open(),
  };
  if (cluster !== undefined)
    serveAdmin({
      service: cluster.service,
      report,
      control: service,
      onLeaving: () => health.leave(),
      sequences,
      tracer,
      log,
    });
  const nodes = openNodes(options, report);
  const context: AdminContext = {
    nodes,
    history: historyReader({ self: endpoint, cluster }, options.history),
    recorder: options.history.recorder,
    health,
    maintenance,
    deployment,
    locker: options.locker,
    store,
    replication: options.replication,
    kms: options.kms,
    events: { targets: options.targets.names },
    deadLetters: clusterDeadLetters(endpoint, cluster, () => [
      ...options.targets.deadLetterSources,
      ...options.records.deadLetterSources,
    ]),
    diagnostics: clusterDiagnostics({ ...options, self: endpoint, cluster, statuses }),
    healing,
    tiers: clusterTiers(options),
    batch: { ...options, deployment: opened.deployment },
    jobs: store.jobs,
    pools: store.pools,
    layout: serverLayout({ self: endpoint, cluster }, options.layout),
    authority: options.authority,
    changes: options.changes,
    retiredSecrets: new RetiredSecrets(options.documents),
    provisioning: options.provisioning,
    adoptRoot: options.adoptRoot,
    sites: options.sites,
    settings: options.settings,
    environment,
    authorities: options.authorities,
    isIsolated: options.isIsolated,
    sequences,
    statuses,
    service,
    log,
    tracer,
    clock,
    random,
    version,
    region,
  };
  const handler = createAdminHandler({
    context,
    arePublicMetrics: environment['MINIO_PROMETHEUS_AUTH_TYPE']?.toLowerCase() === 'public',
    serverName: `mts/${version}`,
    closing: closing.signal,
  });
  return {
    handler,
    nodes,
    health,
    closing: closing.signal,
    watchProblems: () => watchProblems(context, options.history, cluster),
    endStreams: () => closing.abort(new Error('the server is shutting down')),
    close: async () => sequences?.close(),
  };
}

/**
 * Gives access to the status reports of all nodes. Each report is extended with this node's knowledge of which nodes an
 * operator has cordoned (marked for maintenance) and which drives an operator has taken offline.
 */
function openNodes(
  { endpoint: self, cluster, opened, maintenance, clock }: AdminOptions,
  report: () => Promise<NodeReport>,
): Nodes {
  const nodes =
    cluster === undefined
      ? soleNode(self, report)
      : peerNodes({ self, report, peers: cluster.peers, statuses: opened.statuses, now: () => clock.now() });
  return {
    ...nodes,
    ownReport: async () => withMaintenance(await nodes.ownReport(), maintenance.view),
    reports: async () => (await nodes.reports()).map((one) => withMaintenance(one, maintenance.view)),
  };
}
