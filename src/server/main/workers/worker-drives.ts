/**
 * The drives of a request worker (a child process that serves S3 requests), its own connections to other nodes, and the
 * connections that it serves for the workers of those nodes.
 */
import { randomUUID } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import type { Duplex } from 'node:stream';

import {
  pause,
  scheduleByTimers,
  silentLog,
  type Clock,
  type Log,
  type Random,
  type Tracer,
} from '../../../shared/base/index.js';
import {
  openDeployment,
  type ClusterLayout,
  type DriveEndpoint,
  type OpenedDeployment,
} from '../../../engine/cluster/index.js';
import {
  DiskThreads,
  DriveSwitch,
  PeerDrive,
  RemoteDrive,
  serveDrives,
  SharedDrive,
  type Drive,
} from '../../../engine/drive/index.js';
import { PeriodicTask } from '../../../engine/jobs/index.js';
import { connectPeer, PeerServer, type Peer } from '../../../shared/net/index.js';
import { DRIVE_MONITOR } from '../node/deployment.js';
import { filesPerDrive } from '../endpoints/request-limits.js';
import { ownDrives, ownFolders } from '../node/layout.js';
import { internodeOptions } from '../node/peers.js';
import type { ServedDeployment, WorkerSettings } from './messages.js';
import { NODE_NAME } from './node-endpoint.js';

const START_PAUSE_MS = 50;
/**
 * The call by which a worker asks the other end of its connection to another node whether it should reconnect. That end
 * answers yes if it is a worker that is about to exit, or if it is a main process whose own workers have started and
 * should take over the connection.
 */
export const RECONNECT_CALL = 'worker.reconnect';
const RECONNECT_CHECK_MS = 2000;

interface WorkerTools {
  /** The connection to the node's main process. */
  readonly node: Peer;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
  readonly tracer: Tracer;
  readonly isDraining: () => boolean;
  /** Resolves when the requests and changes that are now in progress have ended. */
  readonly workEnded: () => Promise<void>;
}

export class WorkerDrives {
  /** The connections to other nodes, by node name. */
  readonly #peers = new Map<string, Peer>();
  /** Replaced connections that requests still use. */
  readonly #replaced = new Set<Peer>();
  readonly #checks: PeriodicTask[] = [];
  #server: PeerServer | undefined;
  #opened: OpenedDeployment | undefined;
  /** The switches that take this node's own drives offline, by drive name. */
  #switches: ReadonlyMap<string, DriveSwitch> = new Map();
  #offline: readonly string[] = [];

  setOffline(names: readonly string[]): void {
    this.#offline = names;
    for (const [name, driveSwitch] of this.#switches)
      if (names.includes(name)) driveSwitch.turnOff();
      else driveSwitch.turnOn();
  }

  async isReleased(name: string): Promise<boolean> {
    return (await this.#switches.get(name)?.isReleased()) ?? true;
  }

  /**
   * Opens the deployment. All drives are declared as another node's, so that the worker leaves formatting to the main
   * process.
   */
  async open(
    settings: WorkerSettings,
    { layout, ...classes }: ServedDeployment,
    tools: WorkerTools,
  ): Promise<OpenedDeployment> {
    const { node, clock, random, log, tracer } = tools;
    while (node.state.kind !== 'connected') await pause(START_PAUSE_MS, undefined);
    this.#switches = new Map(ownDrives(layout).map(({ name, path }) => [name, new DriveSwitch(path)]));
    this.setOffline(this.#offline);
    const usedFolders = ownFolders(layout, this.#offline);
    const threads = await DiskThreads.of(ownFolders(layout), settings.count, filesPerDrive(layout), usedFolders);
    // Log only errors, because the main process already logs the state of other nodes.
    const quiet = { ...silentLog, error: log.error.bind(log) };
    const internode =
      layout.nodes.length === 0
        ? undefined
        : internodeOptions({ ...settings, layout, clock, log: quiet }, randomUUID());
    for (const { name, host, port, isThisNode } of layout.nodes) {
      if (internode === undefined || isThisNode) continue;
      const address = { node: name, host, port, scheme: layout.scheme ?? 'http', isWorker: true };
      this.#connect(name, () => connectPeer({ ...internode, address, random, hasOneConnection: true }), tools);
    }
    const endpoints = new Map(endpointsOf(layout).map((endpoint) => [endpoint.name, endpoint]));
    const viaNode = (name: string) => ({ peer: node, endpoint: name, path: name });
    const elsewhere = { name: NODE_NAME, host: '', port: 0, isThisNode: false };
    const opened = await openDeployment({
      ...classes,
      layouts: layout.pools.map((pool) => ({
        ...pool,
        drives: pool.drives.map((drive) => ({ ...drive, node: elsewhere })),
      })),
      openDrive: ({ name, path }): Drive => {
        const current = (): Peer | undefined => this.#peers.get(endpoints.get(name)?.node?.name ?? '');
        const peer = current();
        return peer === undefined
          ? new SharedDrive({
              ...viaNode(name),
              directory: path,
              driveSwitch: this.#switches.get(name),
              tracer,
              filesMax: threads.filesMax,
              startThread: (data) => threads.start(data),
            })
          : new PeerDrive({
              ...viaNode(name),
              direct: {
                path,
                get peer() {
                  return current() ?? peer;
                },
              },
            });
      },
      makeFolder: refuse,
      removeFolder: refuse,
      waiting: { isFirst: false, missingNodes: () => '', pause: () => pause(START_PAUSE_MS, undefined) },
      clock,
      random,
      log: silentLog,
      monitor: DRIVE_MONITOR,
    });
    this.#opened = opened;
    if (internode === undefined) return opened;
    const own = endpointsOf(layout).filter((endpoint) => endpoint.node?.isThisNode === true);
    const names = new Map(own.map(({ path, name }) => [path, name]));
    this.#server = new PeerServer(internode);
    this.#server.handle(RECONNECT_CALL, tools.isDraining);
    serveDrives(this.#server, {
      find: (path) => opened.findDrive(names.get(path) ?? ''),
      openUnattached: (path) => new RemoteDrive(viaNode(names.get(path) ?? '')),
    });
    return opened;
  }

  /**
   * Takes the connection of another node's worker. If the drives are not open yet, closes it, so that the other worker
   * has to connect again.
   */
  upgrade(request: IncomingMessage, socket: Duplex, early: Buffer): void {
    if (this.#server === undefined) socket.destroy();
    else this.#server.upgrade(request, socket, early);
  }

  async close(): Promise<void> {
    this.#server?.close();
    await Promise.all(this.#checks.map((check) => check.close()));
    await this.#opened?.close();
    await Promise.all([...this.#peers.values(), ...this.#replaced].map((peer) => peer.close()));
  }

  #connect(name: string, connect: () => Peer, { workEnded }: WorkerTools): void {
    let peer = connect();
    this.#peers.set(name, peer);
    const replaceIfAsked = async (): Promise<void> => {
      if ((await peer.call(RECONNECT_CALL, undefined, { deadlineMs: RECONNECT_CHECK_MS })) !== true) return;
      const previous = peer;
      peer = connect();
      this.#peers.set(name, peer);
      this.#replaced.add(previous);
      void workEnded()
        .then(() => previous.close())
        .then(() => this.#replaced.delete(previous));
    };
    // Ignore errors: the call fails while the node is unreachable, and if it has no workers or runs an older release.
    const check = new PeriodicTask(scheduleByTimers, RECONNECT_CHECK_MS, replaceIfAsked, () => undefined);
    this.#checks.push(check);
    check.start({ isDelayed: true });
  }
}

const endpointsOf = ({ pools }: ClusterLayout): DriveEndpoint[] => pools.flatMap((pool) => pool.drives);

const refuse = (): Promise<never> =>
  Promise.reject(new Error('assertion failed: a request worker never creates or removes drive directories'));
