/**
 * Keeps this node's drives, worker processes and peers in step with the maintenance state: which drives an operator has
 * taken offline, and which nodes are cordoned (marked for maintenance). Nodes exchange the state when they connect,
 * during each maintenance command, and periodically in case a message was lost.
 */
import type { MaintenanceNodes, MaintenanceStep, NodeOutcome, StepOutcome } from '../../admin/index.js';
import {
  MaintenanceFiles,
  type ClusterLayout,
  type MaintenanceView,
  type OpenedDeployment,
} from '../../../engine/cluster/index.js';
import { PeriodicTask } from '../../../engine/jobs/index.js';
import { errorMessage, scheduleByTimers, withLimit, type Log } from '../../../shared/base/index.js';
import type { MaintenanceState } from '../../../shared/format/index.js';
import { PeerError, type Peer } from '../../../shared/net/index.js';
import type { Closing } from '../closing.js';
import type { RequestWorkers } from '../workers/request-workers.js';
import type { NodeDrives } from './drives.js';
import type { Peers } from './peers.js';

const CALL = 'maintenance.exchange';
/**
 * The deadline for a call to another node, by the step that the node is to run. `read` only exchanges the state, `save`
 * also writes it to the drives, and `apply` also waits until it has taken effect. Each deadline exceeds the sum of the
 * timeouts within its step.
 */
const DEADLINES_MS = { read: 2000, save: 5000, apply: 20_000 } as const;
/**
 * How long `mts drive online` waits for the check of the disk. A check that takes longer continues in the background.
 */
const CHECK_MS = 10_000;
const MOVE_MS = 5000;
const SPREAD_EVERY_MS = 10_000;

interface WithStates {
  readonly states: readonly MaintenanceState[];
}

interface NodeMaintenanceOptions {
  readonly layout: ClusterLayout;
  readonly drives: NodeDrives;
  readonly peers: Peers | undefined;
  readonly isReadOnly: boolean;
  readonly log: Log;
}

export class NodeMaintenance implements MaintenanceNodes {
  readonly drives: readonly string[];
  #running: { readonly opened: OpenedDeployment; readonly files: MaintenanceFiles } | undefined;
  #workers: RequestWorkers | undefined;
  #moveQueues: (() => Promise<void>) | undefined;
  #queuesMoved = Promise.resolve();

  /**
   * Create it before the port opens. Otherwise a peer's `CALL` would find no handler, and the peer would conclude that
   * this node runs an older release.
   */
  constructor(
    readonly view: MaintenanceView,
    private readonly options: NodeMaintenanceOptions,
  ) {
    const { layout, peers } = options;
    this.drives = layout.pools.flatMap(({ drives }) => drives.map(({ name }) => name));
    view.onChange(() => {
      this.#obey();
      if (this.#moveQueues !== undefined && view.offlineDrives.some((name) => options.drives.isOwn(name)))
        this.#queuesMoved = this.#moveQueues();
    });
    this.#obey();
    peers?.server.handle(CALL, async ({ payload }): Promise<StepOutcome & WithStates> => {
      const { states, ...step } = payload as MaintenanceStep & WithStates;
      if (view.adopt(states) && step.step === 'read') void this.#running?.files.save();
      return { ...(await this.#run(step)), states: view.states };
    });
    for (const peer of peers?.all ?? [])
      peer.onChange(({ kind }) => kind === 'connected' && void this.#ask(peer, { step: 'read' }));
  }

  /** Call it when the drives are open. */
  async start(opened: OpenedDeployment, workers: RequestWorkers | undefined, services: Closing): Promise<void> {
    const { view, options } = this;
    const files = new MaintenanceFiles(view, opened, options);
    this.#running = { opened, files };
    this.#workers = workers;
    view.restrictTo(opened.deployment.id);
    this.#obey();
    await files.save();
    const spread = async (): Promise<void> => {
      if (view.states.length === 0) return;
      this.#obey();
      await Promise.all([files.save(), this.exchange({ step: 'read' })]);
    };
    const task = new PeriodicTask(scheduleByTimers, SPREAD_EVERY_MS, spread, (error) =>
      options.log.error('storing the maintenance state failed', { reason: errorMessage(error) }),
    );
    task.start({ isDelayed: true });
    services.defer(() => task.close());
  }

  /**
   * Sets the callback that runs when one of this node's drives is taken offline. The event queues are files on one of
   * those drives, so `move` must move them to a drive that is still in use. It must never reject.
   */
  moveQueuesBy(move: () => Promise<void>): void {
    this.#moveQueues = move;
  }

  exchange(step: MaintenanceStep): Promise<NodeOutcome[]> {
    const { peers } = this.options;
    const others = (peers?.all ?? []).map((peer) => this.#ask(peer, step));
    const own = this.#run(step).then((outcome) => ({ ...outcome, node: peers?.self ?? '' }));
    return Promise.all([own, ...others]);
  }

  async #ask(peer: Peer, step: MaintenanceStep): Promise<NodeOutcome> {
    const { node } = peer;
    try {
      const options = { connectionKind: 'control', deadlineMs: DEADLINES_MS[step.step] } as const;
      const response = await peer.call(CALL, { ...step, states: this.view.states }, options);
      const { states, ...outcome } = response as StepOutcome & WithStates;
      if (this.view.adopt(states)) void this.#running?.files.save();
      return { ...outcome, node };
    } catch (error) {
      if (error instanceof PeerError && error.fault === 'unsupported')
        return { node, failure: { kind: 'old', reason: 'it runs an older release, which has no such command' } };
      const { kind, reason } = peer.state;
      const isRunning = kind === 'connected' || kind === 'refused';
      return { node, failure: { kind: isRunning ? 'silent' : 'down', reason: reason || errorMessage(error) } };
    }
  }

  async #run({ step, drive }: MaintenanceStep): Promise<StepOutcome> {
    if (step === 'read') return {};
    const [isSaved, outcome] = await Promise.all([
      this.#running?.files.save(drive) ?? false,
      step === 'apply' && drive !== undefined && this.options.drives.isOwn(drive) ? this.#awaitDrive(drive) : {},
    ]);
    return { ...outcome, isSaved };
  }

  /**
   * For a drive of this node that was taken offline, waits until no process has its files open. For one that was
   * brought back, waits until it is known what is mounted at its path.
   */
  async #awaitDrive(name: string): Promise<StepOutcome> {
    const { drives, peers } = this.options;
    let areQueuesMoved = false;
    const moved = this.#queuesMoved.then(() => (areQueuesMoved = true));
    const [isReleased, areWorkersDone = true] = await Promise.all([
      drives.isReleased(name),
      this.#workers?.isReleased(name),
      withLimit(moved, MOVE_MS),
    ]);
    if (this.view.entryOf({ kind: 'drive', name }) !== undefined)
      return { files: isReleased && areWorkersDone && areQueuesMoved ? 'released' : 'hung' };
    const opened = this.#running?.opened;
    if (opened === undefined) return { found: { disk: 'unknown', remark: 'its node has not started yet' } };
    let isChecked = false;
    await withLimit(
      opened.checkDrives().then(() => (isChecked = true)),
      CHECK_MS,
    );
    const status = opened.statuses().find(({ path }) => path === name);
    if (!isChecked || status === undefined) return { found: { disk: 'unknown', remark: 'it is still being checked' } };
    await peers?.broadcast('drives.changed', undefined);
    const isUsable = status.isOnline && status.condition === 'ok';
    return { found: { disk: !isUsable ? 'unusable' : status.isHealing ? 'empty' : 'same', remark: status.remark } };
  }

  #obey(): void {
    const offline = this.view.offlineDrives;
    this.options.drives.setOffline(offline);
    this.#workers?.setOffline(offline);
  }
}
