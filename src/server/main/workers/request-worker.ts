/**
 * One of the processes that serve S3 for a node. It reads and writes shards itself, on local drives and over its own
 * connections to other nodes, and asks the node's main process for locks and commits.
 */
import { randomUUID } from 'node:crypto';
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Duplex } from 'node:stream';

import { isAdminPath, loadCpuProfile, processReport, type DriveUse, type WorkerReport } from '../../admin/index.js';
import {
  assert,
  charges,
  pause,
  setMemoryBudget,
  silentLog,
  SystemClock,
  systemRandom,
  Tracer,
  withLimit,
  type Log,
  type TraceKind,
} from '../../../shared/base/index.js';
import { NodeLocker, type OpenedDeployment } from '../../../engine/cluster/index.js';
import { NO_COUNTS, openKms, type Kms } from '../../../engine/content/index.js';
import { targetNames } from '../../events/index.js';
import { BatchingRecorder } from '../../history/index.js';
import {
  connectPeer,
  isPeerUpgrade,
  isWorkerUpgrade,
  PEER_TIMEOUTS,
  redirectPeer,
  serveConnections,
  SOCKET_OPTIONS,
  type Certificate,
  type ConnectionServer,
  type Peer,
  type RequestHandler,
} from '../../../shared/net/index.js';
import { socketOf } from '../../../shared/platform/index.js';
import { isReplicationCall, listensForEvents, Traffic } from '../../s3/index.js';
import { shareQueryMemory } from '../../select/index.js';
import { Documents, createStore, type Store } from '../../../engine/store/index.js';
import type { RemoteTiers } from '../../tiers/index.js';
import { isForConsole } from '../../console/index.js';
import { Closing } from '../closing.js';
import { FreezeGate } from '../endpoints/gate.js';
import { isHealthPath } from '../endpoints/health.js';
import { openEventDispatcher } from '../endpoints/events.js';
import { openRequestQueue } from '../endpoints/request-limits.js';
import { openS3 } from '../endpoints/s3.js';
import { regionIn } from '../settings/index.js';
import { CacheSync } from '../node/cache-sync.js';
import { IDENTITIES, keysOf, openIdentities, type OpenIdentities } from '../node/identities.js';
import { ServedSettings } from '../node/served-settings.js';
import { SETTINGS_PATH } from '../node/settings-document.js';
import { followClasses } from '../node/storage-classes.js';
import { openTiers } from '../node/tiers.js';
import { availableResources } from '../process/resources.js';
import { LoadMeter } from './load-meter.js';
import type {
  NodeAddress,
  ServedDeployment,
  WorkerCalls,
  WorkerMessage,
  WorkerSettings,
  WorkerStatus,
} from './messages.js';
import { nodeAdmission } from './node-admission.js';
import { NODE_NAME, removeSocket } from './node-endpoint.js';
import { nodeNotices } from './node-notices.js';
import { nodeQueryTurn } from './node-queries.js';
import { nodeQuotas } from './node-quotas.js';
import { relayRequest } from './relay.js';
import { reportingTo, workerProxy, workerSiteCalls, workerSites } from './worker-replication.js';
import { queryMemoryLimits } from './worker-count.js';
import { WorkerDrives } from './worker-drives.js';

/**
 * How long the main process waits for another process to confirm a bucket change, which is acknowledged to the client
 * only afterwards. The worker derives the deadlines of its quick calls to the main process from it.
 */
const ANNOUNCE_MS = 1000;
/** How long a new worker waits for the IAM data to load before it takes connections. */
const IDENTITIES_WAIT_MS = 5000;
/** The time allowed for work that continues after a request has ended, such as the cleanup after a commit. */
const BACKGROUND_MS = 2000;

export class RequestWorker implements WorkerCalls {
  readonly #clock = new SystemClock();
  readonly #tracer = new Tracer();
  readonly #traffic = new Traffic();
  readonly #gate = new FreezeGate();
  readonly #log: Log;
  readonly #drives = new WorkerDrives();
  #settings: WorkerSettings | undefined;
  #listener: ConnectionServer | undefined;
  #s3: RequestHandler | undefined;
  #node: Peer | undefined;
  #opened: OpenedDeployment | undefined;
  #store: Store | undefined;
  #caches: CacheSync | undefined;
  #kms: Kms | undefined;
  #tiers: RemoteTiers | undefined;
  #identities: OpenIdentities | undefined;
  #stopTracing: (() => void) | undefined;
  /** Closed when requests have ended. */
  readonly #services = new Closing();
  readonly #load = new LoadMeter();
  #isDraining = false;
  #isClosing = false;

  /** @param sendToMain returns false to signal backpressure */
  constructor(private readonly sendToMain: (message: WorkerMessage) => boolean) {
    const line = (level: keyof Log) => (message: string, fields?: Record<string, unknown>) =>
      void sendToMain({ kind: 'log', level, message, fields });
    this.#log = { info: line('info'), warn: line('warn'), error: line('error') };
  }

  configure(settings: WorkerSettings): void {
    const { node, certificate, clientAuthorities, isClustered, number } = settings;
    this.#settings = settings;
    setMemoryBudget(settings.memoryBudgetBytes);
    Object.assign(charges, queryMemoryLimits(availableResources(), settings.count));
    // Remove the main process's socket when that process is gone, because it cannot do so itself if it was killed. This
    // listener is prepended, because another listener of the event exits this process.
    process.prependListener('disconnect', () => removeSocket(node));
    this.#node = connectPeer({
      address: { node: NODE_NAME, host: '', port: 0, scheme: 'http', socketPath: node.socketPath },
      node: `worker-${number}`,
      processId: randomUUID(),
      key: node.key,
      clock: this.#clock,
      random: systemRandom,
      log: silentLog,
      // Locks and commits share one connection. A worker loses its locks when their connection breaks, and a commit on
      // a second connection could still arrive after that.
      hasOneConnection: true,
    });
    shareQueryMemory(nodeQueryTurn(this.#node));
    this.#listener = serveConnections({
      certificate,
      clientAuthorities,
      trustedProxies: settings.trustedProxies,
      upgrades: isClustered
        ? { isForPeers: isPeerUpgrade, upgrade: (...upgrade) => void this.#upgrade(...upgrade) }
        : undefined,
      handler: (request, response) => this.#answer(node, request, response),
    });
  }

  async serve(deployment: ServedDeployment): Promise<void> {
    const node = this.#node;
    const settings = this.#settings;
    assert(node !== undefined && settings !== undefined, 'a worker is configured before it serves');
    const common = { clock: this.#clock, random: systemRandom };
    this.#opened = await this.#drives.open(settings, deployment, {
      ...common,
      node,
      log: this.#log,
      tracer: this.#tracer,
      isDraining: () => this.#isDraining,
      workEnded: () => this.#workEnded(),
    });
    const kms = await openKms(settings.kms);
    this.#kms = kms;
    this.#tiers = openTiers(() => store, { ...common, ...settings, kms, services: this.#services });
    const served = new ServedSettings(settings.environment, this.#log, deployment.storedSettings);
    const queue = openRequestQueue(served, deployment.layout);
    const store: Store = createStore({
      ...common,
      tiers: this.#tiers,
      log: this.#log,
      deployment: this.#opened.deployment,
      locker: new NodeLocker(node),
      quotas: nodeQuotas(node),
      onRecorded: reportingTo(node, queue),
      announceBucket: async (bucket) =>
        void (await node
          .call('bucket.changed', bucket, { connectionKind: 'control', deadlineMs: 2 * ANNOUNCE_MS })
          .catch(() => undefined)),
      forwardTierWork: (...key) => void node.call('tier.work', key).catch(() => undefined),
      notices: nodeNotices(node),
    });
    this.#store = store;
    const documents = new Documents(store, keysOf(settings, kms));
    const caches = await CacheSync.open({ ...common, documents, log: this.#log, role: 'worker' });
    this.#caches = caches;
    followClasses(served, this.#opened, silentLog);
    this.#identities = openIdentities(settings, {
      ...common,
      documents,
      store,
      served,
      log: this.#log,
      deploymentId: this.#opened.deployment.id,
      sites: () => workerSiteCalls(node),
      onIssued: async (path) => void (await node.call('identities.issued', path)),
    });
    const { identities } = this.#identities;
    caches.follow(IDENTITIES, {
      reload: (paths) => identities.reload(paths),
      isBehind: () => identities.unreadable('').length > 0,
      reloadAll: () => identities.refresh(),
    });
    caches.follow(SETTINGS_PATH, { reload: (paths) => served.reload(paths), reloadAll: () => served.refresh() });
    caches.start();
    await served.loadedSoon();
    const events = openEventDispatcher({
      ...common,
      targets: {
        names: targetNames(served.atStart),
        // The S3 operation behind the event is already complete, so its request must succeed even if the event is lost.
        publish: async (names, record) => {
          await node
            .call('event.tell', [names, record])
            .catch((error: unknown) =>
              this.#log.error('an event could not be forwarded to its node', { cause: error }),
            );
        },
      },
      store,
      endpoint: deployment.endpoint,
      region: regionIn(served.atStart),
      deploymentId: this.#opened.deployment.id,
      admin: undefined,
      tracer: this.#tracer,
    });
    const recorder = new BatchingRecorder((batch) => node.call('history.batch', batch).catch(() => undefined));
    this.#services.defer(() => recorder.flush());
    this.#s3 = openS3(settings, {
      ...common,
      recorder,
      served,
      caches,
      store: this.#identities.recorder.store(store),
      kms,
      authority: this.#identities.authority,
      proxy: workerProxy(node, settings.authorities, {
        ...common,
        kms,
        deploymentId: this.#opened.deployment.id,
        instanceId: settings.instanceId,
      }),
      admission: nodeAdmission(node, queue),
      sites: workerSites(node),
      deploymentId: this.#opened.deployment.id,
      events,
      log: this.#log,
      traffic: this.#traffic,
      tracer: this.#tracer,
      defer: (close) => this.#services.defer(close),
    });
    await Promise.all([withLimit(identities.load(), IDENTITIES_WAIT_MS), this.#opened.checkDrives()]);
  }

  accept(handle: unknown): boolean {
    if (handle === undefined || this.#listener === undefined || this.#isClosing) return false;
    this.#listener.adopt(socketOf(handle, SOCKET_OPTIONS.highWaterMark));
    return true;
  }

  status(): WorkerStatus {
    return {
      isConnected: this.#node?.state.kind === 'connected',
      connections: this.#listener?.connectionCount ?? 0,
      utilization: this.#load.sample(),
    };
  }

  setDraining(isDraining: boolean): void {
    this.#isDraining = isDraining;
    this.#listener?.setDraining(isDraining);
  }

  setCertificate(certificate: Certificate): void {
    this.#listener?.setCertificate(certificate);
  }

  forgetBucket(bucket: string): void {
    this.#store?.forgetBucket(bucket);
  }

  async reloadDocuments(paths: readonly string[]): Promise<void> {
    await this.#caches?.reload(paths);
  }

  reloadCaches(): void {
    this.#caches?.reloadAll();
  }

  async refreshPools(): Promise<void> {
    await this.#store?.pools.refresh();
  }

  freeze(isFrozen: boolean): void {
    if (isFrozen) this.#gate.shut();
    else this.#gate.open();
  }

  trace(kinds: readonly TraceKind[]): void {
    this.#stopTracing?.();
    let isFull = false;
    this.#stopTracing = this.#tracer.listen(kinds, (event) => {
      // Under backpressure, drop trace events so as not to delay requests. Events with a `record` (an audit entry or a
      // bucket notification) are always sent, because the audit log and event listeners depend on them.
      if (isFull && event.record === undefined) return;
      isFull = !this.sendToMain({ kind: 'trace', event });
      if (isFull) setImmediate(() => (isFull = false));
    });
  }

  async cpuProfile(durationMs: number): Promise<string> {
    return (await loadCpuProfile()).cpuProfile(durationMs);
  }

  driveUse(): DriveUse {
    const offline = (this.#opened?.statuses() ?? []).flatMap(({ path, isOnline }) => (isOnline ? [] : path));
    return { skipped: this.#store?.runningUploads.skippedDrives() ?? [], offline };
  }

  setOffline(names: readonly string[]): void {
    this.#drives.setOffline(names);
    this.#store?.runningUploads.noteOffline(names);
  }

  isReleased(name: string): Promise<boolean> {
    return this.#drives.isReleased(name);
  }

  async report(): Promise<WorkerReport> {
    return {
      traffic: this.#traffic.report(this.#gate.waiting),
      process: await processReport(),
      kms: this.#kms?.counts ?? NO_COUNTS,
      tierReads: this.#tiers?.reads.counts ?? [],
    };
  }

  async close(limitMs: number): Promise<void> {
    this.#gate.open();
    const closed = this.#listener?.close(limitMs);
    if (this.#isClosing) return;
    this.#isClosing = true;
    await closed;
    await this.#services.close();
    await this.#identities?.close();
    await this.#caches?.close();
    // Cleanup after acknowledged changes may still be running on the drives.
    await this.#store?.idle();
    await this.#store?.healing.close();
    await this.#drives.close();
    await this.#node?.close();
    process.exit(0);
  }

  #answer(node: NodeAddress, request: IncomingMessage, response: ServerResponse): void {
    const s3 = this.#s3;
    assert(s3 !== undefined, 'a worker gets connections once it serves');
    if (this.#isForNode(request)) relayRequest(node, request, response);
    else this.#gate.pass(() => s3(request, response));
  }

  #isForNode(request: IncomingMessage): boolean {
    const url = request.url ?? '';
    return (
      isHealthPath(url) ||
      isAdminPath(url) ||
      listensForEvents(url) ||
      isReplicationCall(url) ||
      (this.#settings?.hasConsole === true && isForConsole(request))
    );
  }

  /**
   * Accepts an internode connection from another node's worker. Another node's main process is told to connect again,
   * and is then served by this node's main process, so that its locks do not end with a worker.
   */
  async #upgrade(request: IncomingMessage, socket: Duplex, early: Buffer): Promise<void> {
    if (isWorkerUpgrade(request)) return this.#drives.upgrade(request, socket, early);
    socket.on('error', () => socket.destroy());
    const address = request.socket.remoteAddress;
    await this.#node?.call('node.expected', address, { deadlineMs: ANNOUNCE_MS }).catch(() => undefined);
    redirectPeer(socket);
  }

  async #workEnded(): Promise<void> {
    await this.#listener?.requestsEnded((request) => !this.#isForNode(request));
    await pause(BACKGROUND_MS, undefined);
    // Limit the wait, because under load the store is never idle.
    await withLimit(this.#store?.idle() ?? Promise.resolve(), PEER_TIMEOUTS.callMs);
  }
}
