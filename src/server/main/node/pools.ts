/**
 * Keeps this node's processes and event queues in step with decommissions and rebalances. It also continues a
 * decommission or rebalance that MinIO began on these drives.
 */
import { errorMessage, isStorageError, scheduleByTimers, type Log } from '../../../shared/base/index.js';
import { isResizing, type ClusterLayout } from '../../../engine/cluster/index.js';
import { QueueHome, moveQueueFiles } from '../../events/index.js';
import { PeriodicTask } from '../../../engine/jobs/index.js';
import type { Pools } from '../../../engine/store/index.js';
import type { Closing } from '../closing.js';
import type { RequestWorkers } from '../workers/request-workers.js';
import { queueFolder } from './event-targets.js';
import { ownFolders } from './layout.js';
import type { NodeMaintenance } from './maintenance.js';
import type { Peers } from './peers.js';

const CHECK_EVERY_MS = 15_000;

interface NodePoolsOptions {
  readonly layout: ClusterLayout;
  readonly peers: Peers | undefined;
  readonly workers: RequestWorkers | undefined;
  readonly isReadOnly: boolean;
  readonly log: Log;
}

export class NodePools {
  #pools: Pools | undefined;
  #home: QueueHome | undefined;
  #maintenance: NodeMaintenance | undefined;

  constructor(private readonly options: NodePoolsOptions) {}

  /** Makes all processes of all nodes reload the state of the pools. False if one of them did not confirm it. */
  readonly announce = async (): Promise<boolean> => {
    const confirmed = await Promise.all([this.#refresh(), this.options.peers?.confirm('pools.changed') ?? true]);
    return confirmed.every(Boolean);
  };

  /** Call it before the first request is served. */
  follow(pools: Pools): void {
    this.#pools = pools;
    this.options.peers?.server.handle('pools.changed', () => this.#refresh());
  }

  /** Chooses the directory for event queues. Queues that an earlier run left on other drives are moved into it. */
  async openQueues(
    maintenance: NodeMaintenance,
  ): Promise<{ readonly folder: string | undefined; readonly home: QueueHome }> {
    const { layout, isReadOnly } = this.options;
    const { view } = (this.#maintenance = maintenance);
    const folder = isReadOnly ? undefined : await this.#queueFolder();
    for (const pool of folder === undefined ? [] : layout.pools) {
      const used = ownFolders({ ...layout, pools: [pool] }, view.offlineDrives);
      // Queues are normally on this node's first drive in a pool, so look only there. If drives were ever taken offline
      // (`view.states` is not empty), they may have moved to any drive.
      for (const other of (view.states.length === 0 ? used.slice(0, 1) : used).map(queueFolder))
        if (folder !== undefined && other !== undefined && other !== folder)
          await moveQueueFiles(other, folder).catch((error: unknown) => this.#warnOfQueues(error));
    }
    this.#home = new QueueHome(folder);
    maintenance.moveQueuesBy(() => this.#relocateQueues());
    return { folder, home: this.#home };
  }

  /**
   * Periodically continues a decommission or rebalance that the drives record as running, but that no background job is
   * working on, for example because MinIO began it. A failed decommission is retried once per start, as MinIO does.
   */
  start(services: Closing): void {
    const { layout, log } = this.options;
    const pools = this.#pools;
    if (pools === undefined || layout.pools.length === 1) return;
    if (isResizing(layout))
      log.info('the server has two layouts; `mts cluster resize ALIAS NEW-DRIVES...` shows the next step');
    // Do not retry a failed decommission during a resize, where the operator decides whether to continue or to go back.
    let retriesFailed = !isResizing(layout);
    const check = async (): Promise<void> => {
      const leaving = await pools.leaving();
      void this.#relocateQueues();
      for (const [index, state] of retriesFailed ? leaving : [])
        if (state === 'emptied')
          log.warn(`pool ${index + 1} is decommissioned; remove it from the drive arguments of all nodes`);
      const isFirstCheck = retriesFailed;
      retriesFailed = false;
      if ([...leaving.values()].some((state) => state !== 'emptied'))
        await (await pools.moves()).adopt({ retriesFailed: isFirstCheck });
    };
    const task = new PeriodicTask(scheduleByTimers, CHECK_EVERY_MS, check, (error) => {
      if (!isStorageError(error, 'read-quorum', 'write-quorum'))
        log.warn('a decommission or rebalance cannot be continued; retrying', { reason: errorMessage(error) });
    });
    task.start();
    services.defer(() => task.close());
  }

  async #refresh(): Promise<boolean> {
    const [, areWorkersDone] = await Promise.all([
      this.#pools?.refresh(),
      this.options.workers?.refreshPools() ?? true,
    ]);
    void this.#relocateQueues();
    return areWorkersDone;
  }

  async #relocateQueues(): Promise<void> {
    const home = this.#home;
    if (home === undefined || this.options.isReadOnly) return;
    await this.#queueFolder()
      .then((folder) => (folder === undefined ? undefined : home.moveTo(folder)))
      .catch((error: unknown) => this.#warnOfQueues(error));
  }

  /**
   * The directory for event queues. It is on this node's first drive that is neither being decommissioned nor taken
   * offline. If there is no such drive, the first drive that is not offline is used, and failing that the first drive.
   */
  async #queueFolder(): Promise<string | undefined> {
    const { layout } = this.options;
    const leaving = await this.#pools?.leaving();
    const pools = layout.pools.filter((_, index) => (leaving?.get(index) ?? 'rebalancing') === 'rebalancing');
    const offline = this.#maintenance?.view.offlineDrives;
    return queueFolder(
      ownFolders({ ...layout, pools }, offline)[0] ?? ownFolders(layout, offline)[0] ?? ownFolders(layout)[0],
    );
  }

  #warnOfQueues(error: unknown): void {
    this.options.log.warn('event queues could not be moved to another drive', { reason: errorMessage(error) });
  }
}
