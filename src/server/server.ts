/**
 * The composition root: opens each service after its dependencies, and closes them in reverse order. Several servers
 * can run in one process; nothing here is global.
 */
import { RecentLog, WaitingApi, type WaitingApiOptions } from '../admin/index.js';
import { SystemClock, Tracer, systemRandom, type Log } from '../base/index.js';
import {
  ListedLocker,
  LocalLocker,
  type ClusterLayout,
  type Deployment,
  type DriveStatus,
  type OpenedDeployment,
  type WaitingState,
} from '../cluster/index.js';
import { kmsSettings, type Kms } from '../content/index.js';
import { EventTargets, type EventDispatcher } from '../events/index.js';
import { DiskThreads, LocalDrive } from '../drive/index.js';
import {
  parseListenAddress,
  reachableHosts,
  type Certificate,
  type ListenAddress,
  type Listener,
} from '../net/index.js';
import type { Replication } from '../replication/index.js';
import { Traffic } from '../s3/index.js';
import type { Sites } from '../sites/index.js';
import { findFsDrive, type Store } from '../store/index.js';
import type { RemoteTiers } from '../tiers/index.js';
import { Closing } from './closing.js';
import { openAdmin } from './endpoints/admin.js';
import { lifecycleListeners, openEventDispatcher } from './endpoints/events.js';
import { openConsole, type ConsoleSettings } from './endpoints/console.js';
import { RequestRouter } from './endpoints/request-router.js';
import { openS3, type S3Settings } from './endpoints/s3.js';
import type { CacheSync } from './node/cache-sync.js';
import { openNodeDeployment, type DeploymentSettings } from './node/deployment.js';
import { NodeDrives } from './node/drives.js';
import { keysOf } from './node/identities.js';
import { openCaches } from './node/node-caches.js';
import { openNodeSettings } from './node/node-settings.js';
import { ServedSettings } from './node/served-settings.js';
import { followClasses } from './node/storage-classes.js';
import { openNodeIdentities } from './node/node-identities.js';
import { SystemDocuments } from './node/system-documents.js';
import { fsDeployment, fsNotice } from './node/fs-drive.js';
import { startJobs } from './node/jobs.js';
import { openNodeKms } from './node/kms.js';
import { pacing } from './node/pacing.js';
import { isFirst, ownFolders, readLayout } from './node/layout.js';
import { Peers } from './node/peers.js';
import { NodePools } from './node/pools.js';
import { openReplication, startReplication } from './node/replication.js';
import { openStore, type StoreOptions } from './node/store.js';
import { openTiers } from './node/tiers.js';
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
  hasDefaultClasses,
  isRootDisabled,
  lifecycleDayMs,
  policyRules,
  publicUrls,
  regionIn,
  sharesPublicOrigin,
  trustedProxies,
  type Environment,
  type OldConfig,
} from './settings/index.js';
import { createDefaultBuckets } from './upkeep/default-buckets.js';
import { jobSpeed } from './settings/speeds.js';
import { startHousekeeping } from './upkeep/housekeeping.js';
import { sendLogs } from './upkeep/records.js';
import { logUnsupportedRules } from './upkeep/unsupported.js';
import { VERSION } from './version.js';
import type { RequestWorkers } from './workers/request-workers.js';
import { startListening } from './workers/start-listening.js';

interface ServerConfig extends DeploymentSettings {
  /** Drive arguments as typed: directories, ranges. */
  readonly drives: readonly string[];
  /** `:9000`, `127.0.0.1:0`. */
  readonly address: string;
  readonly accessKey: string;
  readonly secretKey: string;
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
  /** Processes that serve requests. Default 1: this process. `auto` follows the available cores and memory. */
  readonly requestWorkers?: number | 'auto';
}

export interface OpenServer {
  /** Resolves when an operator requests a restart or stop through the admin API. */
  readonly asked: Promise<'restart' | 'stop'>;
  readonly address: ListenAddress;
  readonly scheme: 'http' | 'https';
  readonly port: number;
  /** undefined if the console is disabled. */
  readonly consolePort: number | undefined;
  drives(): DriveStatus[];
  /** A notice for the operator about what is served; undefined if nothing is unusual. */
  readonly notice: string | undefined;
  setCertificate(certificate: Certificate): void;
  /** Logs unsupported features that are configured on the drives, naming a few buckets or all. Never rejects. */
  logUnsupportedRules(options: { readonly isWhole: boolean }): Promise<void>;
  /** Waits up to `limitMs` for requests in flight, then closes the drives. Call it again to shorten the wait. */
  close(limitMs: number): Promise<void>;
}

/** Opens a server. If it cannot start, throws a UsageError with nothing written and nothing left open. */
export async function openServer(config: ServerConfig): Promise<OpenServer> {
  const front = new RequestRouter();
  const services = new Closing();
  let closed: Promise<void> | undefined;
  const close = (limitMs: number): Promise<void> => {
    // Requests finish before the services that handle them close.
    const ended = front.close(limitMs);
    return (closed ??= ended.then(() => services.close()));
  };
  try {
    return { ...(await openServices(config, front, services)), close };
  } catch (error) {
    await close(0);
    throw error;
  }
}

function s3Settings({ accessKey, secretKey, authorities = [], environment = {} }: ServerConfig): S3Settings {
  checkCompression(environment);
  // Rejects an invalid list before any drive is touched.
  defaultBuckets(environment);
  return {
    accessKey,
    secretKey,
    former: formerRoot(environment),
    kms: kmsSettings(environment, authorities),
    encryptsAll: encryptsAll(environment),
    domains: domains(environment),
    trustedProxies: trustedProxies(environment),
    policyRules: policyRules(environment),
    environment: configured(environment),
    hasConsole: hasConsole(environment),
    isBesideConsole: hasConsole(environment) && (sharesPublicOrigin(environment) || consoleAddress(environment) === ''),
    authorities,
  };
}

async function openServices(
  config: ServerConfig,
  front: RequestRouter,
  services: Closing,
): Promise<Omit<OpenServer, 'close'>> {
  const { certificate, environment = {}, standardClass, reducedClass, allowRootDrive } = config;
  const address = parseListenAddress(config.address);
  const scheme = certificate === undefined ? 'http' : 'https';
  const clock = new SystemClock();
  const tracer = new Tracer();
  const log = new RecentLog(config.log, clock);
  const s3 = s3Settings(config);
  const kms = await openNodeKms(s3.kms, { log, mayCreate: config.isReadOnly !== true, services });
  const tools = { clock, random: systemRandom, log, tracer, traffic: new Traffic(), kms, authorities: s3.authorities };
  const clientAuthorities = clientCaCertificates(environment, s3.authorities);
  const listening = { ...s3, address, certificate, clientAuthorities };

  const layout = await readLayout(config.drives, { ...config, listen: address, scheme, log });
  const threads = await DiskThreads.of(ownFolders(layout));
  const fsDrive = await findFsDrive(layout);
  const isReadOnly = config.isReadOnly === true || fsDrive !== undefined;

  const peers = layout.nodes.length === 0 ? undefined : new Peers({ ...s3, ...tools, layout });
  const leave = async (): Promise<void> => peers?.close();
  services.defer(leave);
  const drives = new NodeDrives({ layout, threads, peers, tracer, isReadOnly });

  // A read-only server runs as one process, so it needs no coordination of changes between processes.
  const count = isReadOnly ? 1 : (config.requestWorkers ?? 1);
  const { workers, listener } = await startListening(count, listening, { ...tools, layout, front, peers });

  const fs = fsDrive && fsDeployment(fsDrive, new LocalDrive(fsDrive.path, { tracer, isReadOnly }));
  const served = new ServedSettings(s3.environment, log);
  const onWaiting = peers && serveWhileWaiting(front, s3, served, { ...tools, layout, peers: peers.all });
  const opened = fs ?? (await openNodeDeployment(config, { ...tools, layout, drives, peers, onWaiting }));
  services.defer(opened.close);
  // Other nodes see this one leave before its drives close.
  services.defer(leave);

  const { deployment } = opened;
  followClasses(served, opened, log);
  const locker = new ListedLocker(peers?.lockGroup(deployment) ?? new LocalLocker(), tools.clock);
  /** Filled in before anything expires. */
  const later: { events?: EventDispatcher; replication?: Replication } = {};
  const dayMs = lifecycleDayMs(environment, log);
  const node = { layout, peers, workers, locker, isReadOnly };
  const { store, tiers, pools, announceBucket } = await openSharedStore({
    ...tools,
    ...node,
    fsDrive,
    opened,
    services,
    ...lifecycleListeners(later, kms),
    onRecorded: async (change) => later.replication?.recorded(change),
    lifecycleDayMs: dayMs,
    ...pacing({ ...tools, served, jobs: jobSpeed(environment), workers, peers }),
  });
  await store.recover();
  if (isFirst(layout)) await store.rememberPools();
  const documents = new SystemDocuments(store, keysOf(s3, kms));
  const caches = await openCaches({ ...tools, ...node, documents }, services);
  const own = { ...tools, ...node, documents, served, caches, deploymentId: deployment.id };
  const settings = await openNodeSettings({ ...own, oldConfig: config.oldConfig });
  const self = peers?.self ?? `${reachableHosts(address.host).at(-1) ?? '127.0.0.1'}:${listener.port}`;
  const endpoint = `${scheme}://${self}`;
  const replication = (later.replication = openReplication({ ...own, store, deployment, later, node: self }));

  const { close, onPolicy, clientStore, ...identities } = openNodeIdentities(s3, { ...own, store, replication });
  const { sites } = identities;
  services.defer(close);
  caches.start();
  await served.loadedSoon();
  const queues = await pools.openQueues();
  const targets = await EventTargets.open(served.atStart, { ...tools, ...queues });
  services.defer(() => targets.close());
  const records = sendLogs({ ...s3, ...tools, served, ...queues, deploymentId: deployment.id, node: self });
  services.defer(() => records.close());
  // Workers release the requests that they hold, so the event and audit targets must be open by now.
  await workers?.serve(
    { layout, standardClass, reducedClass, allowRootDrive, endpoint, storedSettings: served.atStart.stored },
    { opened, drives, locker, store, announceBucket, targets, replication, sites },
  );

  const { asked, ...control } = serviceRequests();
  const region = regionIn(served.atStart);
  const admin = openAdmin({
    ...own,
    replication,
    endpoint: self,
    targets,
    records,
    cluster: peers && { peers: peers.all, service: peers.server, locks: peers.grantedLocks },
    opened,
    store: clientStore,
    tiers,
    ...identities,
    settings,
    region,
    version: VERSION,
    environment,
    gate: front.gate,
    ...control,
  });
  services.defer(() => admin.close());
  const place = { endpoint, region, deploymentId: deployment.id };
  const events = (later.events = openEventDispatcher({ ...tools, ...place, targets, store, admin }));
  const endpoints = { ...tools, ...identities, events, served, caches, config, s3, store, deployment, admin, listener };
  const web = await openEndpoints(front, { ...endpoints, store: clientStore, replication, isReadOnly }, services);
  if (!isReadOnly) {
    store.healing.start();
    const staleUploadMs = (): number => served.latest.milliseconds('api.stale_uploads_expiry');
    services.defer(startHousekeeping(store, { ...tools, staleUploadMs, lifecycleDayMs: dayMs }));
    startReplication(replication, services);
    startJobs(store, services, endpoints);
    pools.start(services);
  }
  return {
    asked,
    address,
    scheme,
    port: listener.port,
    drives: opened.statuses,
    notice: fsDrive && fsNotice(fsDrive),
    ...web,
    logUnsupportedRules: async (options) => {
      if (!fsDrive) await logUnsupportedRules(store, documents, log, { ...options, targets, onPolicy, sites });
    },
  };
}

/** Lets the root user query a node that waits for others. */
function serveWhileWaiting(
  front: RequestRouter,
  { accessKey, secretKey }: S3Settings,
  served: ServedSettings,
  tools: Omit<WaitingApiOptions, 'root' | 'version'>,
): (state: WaitingState | undefined) => void {
  const root = { accessKey, secretKey, isDisabled: () => isRootDisabled(served.latest) };
  const api = new WaitingApi({ ...tools, root, version: VERSION });
  return (state) => front.showWaiting(api, state);
}

/** How the admin API asks for a restart or a stop. */
function serviceRequests(): Pick<OpenServer, 'asked'> & Record<'onRestart' | 'onStop', () => void> {
  let ask: (what: 'restart' | 'stop') => void = () => undefined;
  const asked = new Promise<'restart' | 'stop'>((resolve) => (ask = resolve));
  return { asked, onRestart: () => ask('restart'), onStop: () => ask('stop') };
}

interface SharedStoreOptions extends Omit<
  StoreOptions,
  'deployment' | 'announceBucket' | 'announceDrives' | 'announcePools' | 'cluster' | 'tiers'
> {
  readonly layout: ClusterLayout;
  readonly kms: Kms | undefined;
  readonly authorities: readonly string[];
  readonly opened: OpenedDeployment;
  readonly peers: Peers | undefined;
  readonly workers: RequestWorkers | undefined;
  readonly services: Closing;
}

/** The store of this process, in step with those of the others that serve the same drives. */
async function openSharedStore({ opened, peers, workers, services, ...options }: SharedStoreOptions): Promise<{
  readonly store: Store;
  readonly tiers: RemoteTiers;
  readonly pools: NodePools;
  /** Resolves when all other reachable processes know that a bucket changed. */
  readonly announceBucket: (bucket: string) => Promise<void>;
}> {
  const announceBucket = async (bucket: string): Promise<void> => {
    await Promise.all([peers?.tell('bucket.changed', bucket), workers?.forgetBucket(bucket)]);
  };
  const tiers = openTiers(() => store, { ...options, services });
  const pools = new NodePools({ ...options, peers, workers });
  const store: Store = openStore({
    ...options,
    tiers,
    deployment: opened.deployment,
    announceBucket: peers === undefined && workers === undefined ? undefined : announceBucket,
    announceDrives: peers && (() => peers.tell('drives.changed', undefined)),
    announcePools: pools.announce,
    cluster: peers && { node: peers.self, announce: (what) => peers.tell(`${what}.changed`, undefined) },
  });
  pools.follow(store.pools);
  peers?.server.handle('jobs.changed', () => store.jobs.wake());
  peers?.server.handle('scanner.changed', () => store.healing.wakeScanner());
  services.defer(async () => {
    await store.healing.close();
    // Cleanup after acknowledged changes may still be running on the drives.
    await store.idle();
  });
  await peers?.join(opened, async (bucket) => {
    store.forgetBucket(bucket);
    await workers?.forgetBucket(bucket);
  });
  return { store, tiers, pools, announceBucket };
}

interface Endpoints extends Omit<
  ConsoleSettings,
  'address' | 'certificate' | 'trustedProxies' | 'region' | 's3' | 's3Port'
> {
  readonly config: ServerConfig;
  readonly isReadOnly: boolean;
  readonly served: ServedSettings;
  readonly caches: CacheSync;
  readonly s3: S3Settings;
  readonly store: Store;
  readonly events: EventDispatcher;
  readonly replication: Replication;
  readonly sites: Sites;
  readonly kms: Kms | undefined;
  readonly deployment: Deployment;
  readonly traffic: Traffic;
  readonly tracer: Tracer;
  readonly listener: Listener;
}

/** Starts routing requests to their endpoints. */
async function openEndpoints(
  front: RequestRouter,
  endpoints: Endpoints,
  services: Closing,
): Promise<Pick<OpenServer, 'consolePort' | 'setCertificate'>> {
  const { config, deployment, admin, listener } = endpoints;
  const { certificate, environment = {} } = config;
  const region = regionIn(endpoints.served.atStart);
  const s3 = openS3(endpoints.s3, {
    ...endpoints,
    deploymentId: deployment.id,
    proxy: endpoints.replication.proxy,
    defer: (close) => services.defer(close),
  });
  const web = endpoints.s3.hasConsole
    ? await openConsole(
        {
          ...endpoints,
          ...publicUrls(environment),
          address: consoleAddress(environment),
          certificate,
          trustedProxies: endpoints.s3.trustedProxies,
          region,
          s3,
          s3Port: listener.port,
        },
        services,
      )
    : undefined;
  if (!endpoints.isReadOnly)
    services.defer(await createDefaultBuckets(defaultBuckets(environment), endpoints.store, endpoints.log));
  front.open({
    deployment: endpoints.store.pools.inUse ?? (() => deployment),
    hasDefaultClasses: () => hasDefaultClasses(endpoints.served.latest),
    s3,
    admin,
    web: web?.answer,
  });
  return {
    consolePort: web?.port,
    setCertificate: (renewed) => {
      listener.setCertificate(renewed);
      web?.setCertificate(renewed);
    },
  };
}
