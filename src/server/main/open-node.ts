/** The first step of opening a server: its settings, listener, peers and drives. */
import { RecentLog, WaitingApi } from '../admin/index.js';
import { SystemClock, systemRandom, Tracer, type Clock, type Log, type Random } from '../../shared/base/index.js';
import {
  ListedLocker,
  LocalLocker,
  MaintenanceView,
  readMaintenance,
  type ClusterLayout,
  type OpenedDeployment,
  type WaitingState,
} from '../../engine/cluster/index.js';
import { kmsSettings, type Kms } from '../../engine/content/index.js';
import { DiskThreads, LocalDrive } from '../../engine/drive/index.js';
import {
  earliestExpiryMs,
  parseListenAddress,
  reachableHosts,
  type Certificate,
  type ListenAddress,
  type Listener,
} from '../../shared/net/index.js';
import type { History } from '../history/index.js';
import { Traffic, type RequestQueue } from '../s3/index.js';
import { findFsDrive, type FsDrive } from '../../engine/store/index.js';
import type { Closing } from './closing.js';
import { filesPerDrive, openRequestQueue } from './endpoints/request-limits.js';
import type { RequestRouter } from './endpoints/request-router.js';
import type { S3Settings } from './endpoints/s3.js';
import { openNodeDeployment, type DeploymentSettings } from './node/deployment.js';
import { NodeDrives } from './node/drives.js';
import { ServedSettings } from './node/served-settings.js';
import { followClasses } from './node/storage-classes.js';
import { fsDeployment } from './node/fs-drive.js';
import { createHistory } from './node/history.js';
import { decideIsolation, recordIsolation, type IsolationFlags } from './node/isolation.js';
import { openNodeKms } from './node/kms.js';
import { ownFolders, readLayout } from './node/layout.js';
import { NodeMaintenance } from './node/maintenance.js';
import { Peers } from './node/peers.js';
import { refuseRunningMinio } from './running/find-servers.js';
import {
  checkCompression,
  clientCaCertificates,
  configured,
  consoleAddress,
  defaultBuckets,
  domains,
  encryptsAll,
  formerRoot,
  hasConsole,
  isRootDisabled,
  policyRules,
  sharesPublicOrigin,
  trustedProxies,
  type Environment,
  type OldConfig,
} from './settings/index.js';
import { VERSION } from './version.js';
import type { RequestWorkers } from './workers/request-workers.js';
import { startListening } from './workers/start-listening.js';

export interface ServerConfig extends DeploymentSettings, IsolationFlags {
  /** Drive arguments as typed: directories, ranges. */
  readonly drives: readonly string[];
  /** `:9000`, `127.0.0.1:0`. */
  readonly address: string;
  readonly accessKey: string;
  readonly secretKey: string;
  /** The credentials are the default ones, and were not configured: only clients on this machine can use them. */
  readonly isRootLocalOnly?: boolean;
  readonly certificate?: Certificate | undefined;
  /** Additional CA certificates for verifying other servers, PEM. */
  readonly authorities?: readonly string[];
  /** MINIO_ERASURE_SET_DRIVE_COUNT. */
  readonly setDriveCount?: string | undefined;
  readonly log: Log;
  /** `admin info` shows the MINIO_ variables; the server also reads its remaining settings from here. */
  readonly environment?: Environment | undefined;
  /** The initial stored settings if the drives have none. */
  readonly oldConfig?: OldConfig | undefined;
  /**
   * The number of processes that serve requests. With the default of 1, this process serves them itself. `auto` derives
   * the number from the available cores and memory.
   */
  readonly requestWorkers?: number | 'auto';
  /** The `KEY=VALUE` options of the SFTP server, which is off without any. */
  readonly sftp?: readonly string[];
  /** The file of MTS_APPLY_FILE, which is applied at startup, and the environment variables that it can refer to. */
  readonly apply?: { readonly path: string; readonly variables: Environment } | undefined;
}

/** The parts of a server that are opened before its object store. */
export interface OpenNode {
  readonly address: ListenAddress;
  readonly scheme: 'http' | 'https';
  /** `host:port`, as other nodes and clients reach it. */
  readonly self: string;
  readonly s3: S3Settings;
  readonly served: ServedSettings;
  readonly isReadOnly: boolean;
  readonly layout: ClusterLayout;
  readonly fsDrive: FsDrive | undefined;
  readonly drives: NodeDrives;
  readonly maintenance: NodeMaintenance;
  readonly opened: OpenedDeployment;
  readonly locker: ListedLocker;
  readonly peers: Peers | undefined;
  readonly workers: RequestWorkers | undefined;
  readonly listener: Listener;
  /** The earliest expiry of the certificates that are served now; undefined without TLS. */
  readonly certificates: { expiresMs: number | undefined };
  readonly kms: Kms | undefined;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: RecentLog;
  readonly tracer: Tracer;
  readonly traffic: Traffic;
  /** The node's record of admin changes, deletions and problems. The caller must still open it. */
  readonly history: History;
  readonly admission: RequestQueue;
}

function s3Settings(config: ServerConfig): Omit<S3Settings, 'isIsolated'> {
  const { accessKey, secretKey, authorities = [], environment = {} } = config;
  checkCompression(environment);
  // Rejects an invalid list before any drive is touched.
  defaultBuckets(environment);
  return {
    accessKey,
    secretKey,
    isRootLocalOnly: config.isRootLocalOnly ?? false,
    former: formerRoot(environment),
    kms: kmsSettings(environment, authorities),
    encryptsAll: encryptsAll(environment),
    domains: domains(environment),
    trustedProxies: trustedProxies(environment),
    policyRules: policyRules(environment),
    environment: configured(environment),
    instanceId: systemRandom.uuid(),
    hasConsole: hasConsole(environment),
    isBesideConsole: hasConsole(environment) && (sharesPublicOrigin(environment) || consoleAddress(environment) === ''),
    authorities,
  };
}

/**
 * Starts listening, and opens the drives together with the other nodes. Requests are held until the caller has opened
 * the API endpoints.
 */
export async function openNode(config: ServerConfig, front: RequestRouter, services: Closing): Promise<OpenNode> {
  const { certificate, environment = {}, setDriveCount, stopped } = config;
  const address = parseListenAddress(config.address);
  const scheme = certificate === undefined ? 'http' : 'https';
  const clock = new SystemClock();
  const random = systemRandom;
  const tracer = new Tracer();
  const log = new RecentLog(config.log, clock);
  const given = s3Settings(config);
  const { accessKey, secretKey, isRootLocalOnly, former } = given;
  const layout = await readLayout(config.drives, {
    listen: address,
    scheme,
    setDriveCount,
    isRootLocalOnly,
    stopped,
    log,
  });
  const view = new MaintenanceView();
  await readMaintenance(view, ownFolders(layout));
  const usedFolders = ownFolders(layout, view.offlineDrives);
  const s3 = { ...given, isIsolated: await decideIsolation(config, usedFolders) };
  const { isIsolated } = s3;
  const kms = await openNodeKms(s3.kms, { log, mayCreate: config.isReadOnly !== true && !isIsolated, services });
  const clientAuthorities = clientCaCertificates(environment, s3.authorities);

  const threads = await DiskThreads.of(ownFolders(layout), 1, filesPerDrive(layout), usedFolders);
  const fsDrive = await findFsDrive(layout);
  const isReadOnly = config.isReadOnly === true || fsDrive !== undefined;
  if (!isReadOnly) await refuseRunningMinio(usedFolders, log, stopped);

  const peers =
    layout.nodes.length === 0
      ? undefined
      : new Peers({ layout, accessKey, secretKey, isRootLocalOnly, former, isIsolated, clock, random, log });
  const leave = async (): Promise<void> => peers?.close();
  services.defer(leave);
  const drives = new NodeDrives({ layout, threads, peers, tracer, isReadOnly, clock, log });
  const maintenance = new NodeMaintenance(view, { layout, drives, peers, isReadOnly, log });
  front.isCordoned = () => view.entryOf({ kind: 'node', name: peers?.self ?? '' }) !== undefined;

  // A read-only server runs as one process, so it needs no coordination of changes between processes.
  const count = isReadOnly ? 1 : (config.requestWorkers ?? 1);
  const workerSettings = { ...s3, address, certificate, clientAuthorities };
  const { workers, listener } = await startListening(count, workerSettings, {
    layout,
    front,
    environment,
    peers,
    clock,
    log,
    tracer,
  });

  const fs = fsDrive && fsDeployment(fsDrive, new LocalDrive(fsDrive.path, { tracer, isReadOnly }));
  const served = new ServedSettings(s3.environment, log);
  // While this node waits for other nodes, the root user can make a few admin calls to find out why.
  const root = { accessKey, secretKey, isRootLocalOnly, isDisabled: () => isRootDisabled(served.latest) };
  const certificates = { expiresMs: certificate && earliestExpiryMs(certificate) };
  const waitingApi =
    peers &&
    new WaitingApi({
      root,
      layout,
      peers: peers.all,
      maintenance,
      version: VERSION,
      certificateExpiresMs: certificates.expiresMs,
      clock,
      random,
    });
  const onWaiting = waitingApi && ((state: WaitingState | undefined) => front.showWaiting(waitingApi, state));
  const askPeers = (): Promise<unknown> => maintenance.exchange({ step: 'read' });
  const opened =
    fs ?? (await openNodeDeployment(config, { layout, drives, peers, askPeers, onWaiting, clock, random, log }));
  services.defer(opened.close);
  // Services close in reverse order. Registering `leave` again here disconnects the peers before the drives close.
  services.defer(leave);
  if (fs === undefined) await maintenance.start(opened, workers, services);
  if (fs === undefined) await recordIsolation(config, { isIsolated, opened, services, log });

  followClasses(served, opened, log);
  const locker = new ListedLocker(peers?.lockGroup(opened.deployment) ?? new LocalLocker(), clock);
  const self = peers?.self ?? `${reachableHosts(address.host).at(-1) ?? '127.0.0.1'}:${listener.port}`;
  const history = createHistory({ self, peers, opened, fsDrive, isReadOnly, clock, random, log });
  // Services close in reverse order, so the history closes after those that write to it, and before the drives.
  services.defer(() => history.close());
  return {
    address,
    scheme,
    self,
    s3,
    served,
    isReadOnly,
    layout,
    fsDrive,
    drives,
    maintenance,
    opened,
    locker,
    peers,
    workers,
    listener,
    certificates,
    kms,
    clock,
    random,
    log,
    tracer,
    history,
    traffic: new Traffic(),
    admission: openRequestQueue(served, layout),
  };
}
