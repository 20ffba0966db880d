/**
 * The composition root: opens each service after its dependencies, and closes them in reverse order. Several servers
 * can run in one process; nothing here is global.
 */
import { ISOLATED_NOTICE, withLimit } from '../../shared/base/index.js';
import type { DriveStatus } from '../../engine/cluster/index.js';
import { EventTargets, type EventDispatcher } from '../events/index.js';
import { earliestExpiryMs, type Certificate, type ListenAddress } from '../../shared/net/index.js';
import type { Replication } from '../replication/index.js';
import { Documents, type Expired, type RecordedChange, type Store, type TierEvent } from '../../engine/store/index.js';
import { Closing } from './closing.js';
import { openAdmin, type OpenAdmin } from './endpoints/admin.js';
import { openEventDispatcher, publishExpiration, publishTierEvent } from './endpoints/events.js';
import { openConsole } from './endpoints/console.js';
import {
  frontEndSettings,
  openFrontEnds,
  type FrontEndAddresses,
  type FrontEndSettings,
} from './endpoints/front-ends.js';
import { RequestRouter } from './endpoints/request-router.js';
import { openS3 } from './endpoints/s3.js';
import { Hook } from './hook.js';
import { openNode, type OpenNode, type ServerConfig } from './open-node.js';
import type { CacheSync } from './node/cache-sync.js';
import { recordExpiration, recordJob } from './node/history.js';
import { keysOf } from './node/identities.js';
import { openCaches } from './node/node-caches.js';
import { openNodeSettings } from './node/node-settings.js';
import { openNodeIdentities, type NodeIdentities } from './node/node-identities.js';
import { fsNotice } from './node/fs-drive.js';
import { startJobs } from './node/jobs.js';
import { pacing } from './node/pacing.js';
import { isFirst } from './node/layout.js';
import type { NodePools } from './node/pools.js';
import {
  openReplication,
  publishReplicationOutcome,
  startReplication,
  type ReplicationOutcome,
} from './node/replication.js';
import { openSharedStore } from './node/shared-store.js';
import type { Provisioning } from './provisioning/index.js';
import {
  consoleAddress,
  defaultBuckets,
  hasDefaultClasses,
  lifecycleDayMs,
  publicUrls,
  regionIn,
} from './settings/index.js';
import { WINDOWS_NOTICE } from '../../engine/drive/index.js';
import { IS_WINDOWS } from '../../shared/platform/index.js';
import { createDefaultBuckets } from './upkeep/default-buckets.js';
import { jobSpeed } from './settings/speeds.js';
import { startHousekeeping } from './upkeep/housekeeping.js';
import { sendLogs } from './upkeep/records.js';
import { logUnsupportedRules } from './upkeep/unsupported.js';
import { VERSION } from './version.js';

export interface OpenServer {
  /** Resolves when an operator requests a restart or stop through the admin API. */
  readonly asked: Promise<'restart' | 'stop'>;
  readonly address: ListenAddress;
  readonly scheme: 'http' | 'https';
  readonly port: number;
  /** undefined if the console is disabled. */
  readonly consolePort: number | undefined;
  readonly frontEnds: FrontEndAddresses;
  drives(): DriveStatus[];
  /** A notice for the operator about an unusual mode of operation, such as running on Windows; undefined if none. */
  readonly notice: string | undefined;
  readonly setCertificate: (certificate: Certificate) => void;
  /**
   * Logs the unsupported features that are configured on the drives. With `isWhole`, it names all affected buckets,
   * otherwise only a few. Never rejects.
   */
  logUnsupportedRules(options: { readonly isWhole: boolean }): Promise<void>;
  /** Waits up to `limitMs` for requests in flight, then closes the drives. Call it again to shorten the wait. */
  close(limitMs: number): Promise<void>;
}

/** What the endpoints and the background work use. */
interface Services extends Pick<OpenServer, 'asked'> {
  readonly store: Store;
  readonly pools: NodePools;
  /** The length of a day in lifecycle rules, from MTS_LIFECYCLE_DAY, for tests; undefined for a real day. */
  readonly dayMs: number | undefined;
  readonly documents: Documents;
  readonly caches: CacheSync;
  readonly replication: Replication;
  readonly identities: NodeIdentities;
  readonly targets: EventTargets;
  readonly events: EventDispatcher;
  readonly admin: OpenAdmin;
}

interface ProvisionedConfig extends ServerConfig {
  readonly provisioning: Provisioning | undefined;
}

/**
 * Opens a server. If it cannot start, closes whatever it has opened and throws: a UsageError if the configuration is at
 * fault.
 */
export async function openServer(config: ServerConfig): Promise<OpenServer> {
  const front = new RequestRouter({ provisions: config.apply !== undefined });
  const services = new Closing();
  let closed: Promise<void> | undefined;
  const close = (limitMs: number): Promise<void> => {
    // Requests finish before the services that handle them close.
    const ended = front.close(limitMs);
    return (closed ??= ended.then(() => services.close()));
  };
  try {
    const fronts = await frontEndSettings(config);
    if (fronts.sftp !== undefined || fronts.website !== undefined) front.delayReadiness();
    const provisioning =
      config.apply &&
      (await (await import('./provisioning/index.js')).prepareProvisioning(config.apply, config.stopped));
    const node = await openNode(config, front, services);
    const running = await openServices({ ...config, provisioning }, node, front, services);
    const { consolePort, frontEnds, setCertificate } = await openEndpoints(
      { ...config, fronts, provisioning },
      node,
      running,
      front,
      services,
    );
    if (!node.isReadOnly) startBackgroundWork(node, running, services);
    const { address, scheme, listener, opened, fsDrive, log } = node;
    const { store, documents, targets, identities, asked } = running;
    const { onPolicy, sites } = identities;
    return {
      asked,
      address,
      scheme,
      port: listener.port,
      consolePort,
      frontEnds,
      drives: opened.statuses,
      notice: noticeOf(node),
      setCertificate,
      logUnsupportedRules: async ({ isWhole }) => {
        if (!fsDrive) await logUnsupportedRules(store, documents, log, { isWhole, targets, onPolicy, sites });
      },
      close,
    };
  } catch (error) {
    await close(0);
    throw error;
  }
}

function noticeOf({ s3, fsDrive }: OpenNode): string | undefined {
  const ofDrives = fsDrive ? fsNotice(fsDrive) : IS_WINDOWS ? WINDOWS_NOTICE : undefined;
  return [s3.isIsolated && ISOLATED_NOTICE, ofDrives].filter(Boolean).join('; ') || undefined;
}

const OLD_DRIVES_MS = 10_000;

/** Opens the store and everything that keeps its state there. */
async function openServices(
  config: ProvisionedConfig,
  node: OpenNode,
  front: RequestRouter,
  services: Closing,
): Promise<Services> {
  const { environment = {}, oldConfig, standardClass, reducedClass, allowRootDrive } = config;
  const { self, s3, served, isReadOnly, layout, fsDrive, drives, opened, locker, peers, workers } = node;
  const { kms, history, admission, clock, random, log, tracer, traffic } = node;
  const outgoing = { authorities: s3.authorities, isIsolated: s3.isIsolated, instanceId: s3.instanceId };
  const deploymentId = opened.deployment.id;
  const expired = new Hook<Expired>();
  const tierEvent = new Hook<TierEvent>();
  const recorded = new Hook<RecordedChange>();
  const replicated = new Hook<ReplicationOutcome>();

  const dayMs = lifecycleDayMs(environment, log);
  const jobs = jobSpeed(environment);
  const { isBusy, speeds, scannerCycleMs } = pacing({ served, jobs, workers, peers, traffic, clock });
  const { store, tiers, pools, announceBucket } = await openSharedStore({
    layout,
    fsDrive,
    opened,
    isReadOnly,
    locker,
    peers,
    workers,
    kms,
    ...outgoing,
    onExpired: expired.call,
    onJob: (run, status) => recordJob(history, identities.authority, run, status),
    onTierEvent: tierEvent.call,
    onRecorded: recorded.call,
    lifecycleDayMs: dayMs,
    isBusy,
    speeds,
    scannerCycleMs,
    services,
    clock,
    random,
    log,
  });
  const { view } = node.maintenance;
  view.onChange(() => store.runningUploads.noteOffline(view.offlineDrives));
  await store.recover();
  await history.open();
  const ownOldDrives =
    isReadOnly || (opened.emptiedPools ?? []).length === 0
      ? undefined
      : (await import('./node/old-drives.js')).retireOldDrives({ args: config.drives, layout, opened, log });
  // Limit the wait, because a failing drive of a decommissioned pool must not prevent the start.
  if (ownOldDrives !== undefined) await withLimit(ownOldDrives, OLD_DRIVES_MS);
  if (isFirst(layout)) await store.rememberPools();
  const documents = new Documents(store, keysOf(s3, kms));
  const caches = await openCaches({ documents, peers, workers, clock, random, log }, services);
  const settings = await openNodeSettings({
    served,
    caches,
    documents,
    oldConfig,
    isReadOnly,
    peers,
    workers,
    log,
  });
  const replication = openReplication({
    store,
    deploymentId,
    node: self,
    peers,
    locker,
    kms,
    ...outgoing,
    onOutcome: replicated.call,
    withoutPlace: node.admission.withoutPlace,
    clock,
    random,
    log,
  });
  recorded.connect(async (change) => replication.recorded(change));

  const identities = openNodeIdentities(s3, {
    store,
    documents,
    served,
    caches,
    replication,
    deploymentId,
    isReadOnly,
    peers,
    workers,
    kms,
    clock,
    log,
  });
  services.defer(identities.close);
  caches.start();
  await served.loadedSoon();
  const delivery = { ...(await pools.openQueues(node.maintenance)), ...outgoing, clock, log };
  const targets = await EventTargets.open(served.atStart, delivery);
  services.defer(() => targets.close());
  const records = sendLogs({ ...delivery, served, deploymentId, node: self, tracer });
  services.defer(() => records.close());
  const endpoint = `${node.scheme}://${self}`;
  // After `serve`, worker processes can handle S3 requests, so the event and audit targets must already be open.
  await workers?.serve(
    { layout, standardClass, reducedClass, allowRootDrive, endpoint, storedSettings: served.atStart.stored },
    { opened, drives, locker, store, announceBucket, targets, replication, identities, history, admission },
  );

  const forAdmin = { documents, identities, replication, tiers, settings, targets, records, ownOldDrives };
  const { asked, admin } = openAdminApi(config, node, front, forAdmin);
  services.defer(() => admin.close());
  const region = regionIn(served.atStart);
  const events = openEventDispatcher({ targets, store, admin, endpoint, region, deploymentId, tracer, clock });
  expired.connect((expiration) => {
    recordExpiration(history, expiration);
    return publishExpiration(events, expiration);
  });
  tierEvent.connect((event) => publishTierEvent(events, event, kms));
  replicated.connect((outcome) => publishReplicationOutcome(events, outcome, log));
  return { store, pools, dayMs, documents, caches, replication, identities, targets, events, admin, asked };
}

type AdminServices = Pick<Services, 'documents' | 'identities' | 'replication'> &
  Pick<Parameters<typeof openAdmin>[0], 'tiers' | 'settings' | 'targets' | 'records'> &
  Pick<Parameters<typeof openAdmin>[0]['layout'], 'ownOldDrives'>;

function openAdminApi(
  {
    environment = {},
    drives: args,
    setDriveCount,
    allowRootDrive,
    rootThresholdBytes,
    provisioning,
  }: ProvisionedConfig,
  node: OpenNode,
  { gate }: RequestRouter,
  { documents, identities, replication, tiers, settings, targets, records, ownOldDrives }: AdminServices,
): Pick<Services, 'admin' | 'asked'> {
  const { self, s3, served, isReadOnly, opened, locker, peers, workers, kms, clock, random, log, tracer, traffic } =
    node;
  const listen = { ...node.address, port: node.listener.port };
  const { clientStore, authority, changes, identitySync, adoptRoot, sites } = identities;
  let ask: (what: 'restart' | 'stop') => void = () => undefined;
  const asked = new Promise<'restart' | 'stop'>((resolve) => (ask = resolve));
  const admin = openAdmin({
    endpoint: self,
    version: VERSION,
    certificateExpiresMs: () => node.certificates.expiresMs,
    region: regionIn(served.atStart),
    environment,
    isReadOnly,
    opened,
    maintenance: node.maintenance,
    layout: { args, listen, scheme: node.scheme, setDriveCount, allowRootDrive, rootThresholdBytes, ownOldDrives },
    store: clientStore,
    tiers,
    kms,
    authorities: s3.authorities,
    isIsolated: s3.isIsolated,
    targets,
    records,
    replication,
    authority,
    changes,
    documents,
    history: node.history,
    identitySync,
    adoptRoot,
    provisioning,
    sites,
    settings,
    locker,
    workers,
    cluster: peers && { peers: peers.all, service: peers.server, locks: peers.grantedLocks },
    gate,
    onRestart: () => ask('restart'),
    onStop: () => ask('stop'),
    clock,
    random,
    log,
    tracer,
    traffic,
  });
  return { admin, asked };
}

interface EndpointConfig extends ProvisionedConfig {
  readonly fronts: FrontEndSettings;
}

/** Starts routing requests to their endpoints. */
async function openEndpoints(
  { certificate, environment = {}, fronts, provisioning }: EndpointConfig,
  node: OpenNode,
  { documents, caches, replication, identities, events, admin }: Services,
  front: RequestRouter,
  services: Closing,
): Promise<Pick<OpenServer, 'consolePort' | 'frontEnds' | 'setCertificate'>> {
  const { s3: settings, served, isReadOnly, opened, listener, kms, clock, random, log, tracer, traffic } = node;
  const { clientStore: store, authority, changes, onPolicy, sites } = identities;
  const { deployment } = opened;
  const s3 = openS3(settings, {
    store,
    served,
    caches,
    kms,
    authority,
    onPolicy,
    events,
    recorder: node.history.recorder,
    replication,
    proxy: replication.proxy,
    admission: node.admission,
    sites,
    deploymentId: deployment.id,
    defer: (close) => services.defer(close),
    clock,
    random,
    log,
    tracer,
    traffic,
  });
  const { consoleUrl, serverUrl } = settings.hasConsole ? publicUrls(environment) : {};
  if (provisioning !== undefined) {
    services.defer(() => provisioning.close());
    front.servePeerSites(admin.handler);
    await provisioning.apply({ node, store, documents, authority, sites, s3, admin: admin.handler });
  }
  if (!isReadOnly)
    services.defer(await createDefaultBuckets(defaultBuckets(environment), store, log, node.history.recorder));
  const frontEnds = await openFrontEnds(fronts, node, { s3, store, authority, changes, certificate, front });
  const web = settings.hasConsole
    ? await openConsole(
        {
          address: consoleAddress(environment),
          consoleUrl,
          serverUrl,
          certificate,
          trustedProxies: settings.trustedProxies,
          region: regionIn(served.atStart),
          s3,
          website: frontEnds.addresses.website,
          s3Port: listener.port,
          admin,
          authority,
          changes,
          clock,
          random,
          log,
        },
        services,
      )
    : undefined;
  front.open({
    hasDefaultClasses: () => hasDefaultClasses(served.latest),
    s3,
    admin,
    web: web?.answer,
  });
  return {
    consolePort: web?.port,
    frontEnds: frontEnds.addresses,
    setCertificate: (renewed) => {
      listener.setCertificate(renewed);
      web?.setCertificate(renewed);
      frontEnds.setCertificate(renewed);
      node.certificates.expiresMs = earliestExpiryMs(renewed);
    },
  };
}

function startBackgroundWork(
  { s3, served, opened, kms, history, clock, random, log, tracer, traffic }: OpenNode,
  { store, pools, dayMs, caches, replication, identities, events, admin }: Services,
  services: Closing,
): void {
  const { authority, onPolicy, sites } = identities;
  store.healing.start();
  served.follow(() => void store.healing.recordParity());
  const staleUploadMs = (): number => served.latest.milliseconds('api.stale_uploads_expiry');
  services.defer(startHousekeeping(store, { staleUploadMs, lifecycleDayMs: dayMs, random, log }));
  if (!s3.isIsolated) startReplication(replication, services);
  startJobs(store, services, {
    store,
    deployment: opened.deployment,
    s3,
    served,
    caches,
    kms,
    authorities: s3.authorities,
    isIsolated: s3.isIsolated,
    authority,
    onPolicy,
    sites,
    events,
    recorder: history.recorder,
    clock,
    random,
    log,
    tracer,
    traffic,
  });
  pools.start(services);
  services.defer(admin.watchProblems());
}
