/**
 * Opens the drives that the command line lists (the layout): local ones in threads, remote ones over the internode
 * connections.
 */
import { assert, Slots, StorageError, type Clock, type Log, type Tracer } from '../../../shared/base/index.js';
import type { ClusterLayout, DriveEndpoint } from '../../../engine/cluster/index.js';
import {
  DriveSwitch,
  LocalDrive,
  RemoteDrive,
  nestedDrives,
  serveDrives,
  type DiskThreads,
  type Drive,
  type NestedDrive,
} from '../../../engine/drive/index.js';
import { MAINTENANCE_PATH } from '../../../shared/format/index.js';
import { ownDrives } from './layout.js';
import type { Peers } from './peers.js';
import { NESTED_CALL } from './previous-release.js';

interface NodeDrivesOptions {
  readonly layout: ClusterLayout;
  readonly threads: DiskThreads;
  /** undefined for a single-node server. */
  readonly peers: Peers | undefined;
  readonly tracer: Tracer;
  readonly isReadOnly: boolean;
  readonly clock: Clock;
  readonly log: Log;
}

/** Limits how many drives save their error counts (their "record") at once, because each save starts a thread. */
const RECORD_SAVES_MAX = 4;

const TAKEN_OFFLINE = 'it was taken offline, and `mts drive online` brings it back';
/**
 * The reason that a single-node server gives. Such a server exits if too few drives are online, and `mts drive online`
 * then has no server to reach, so the message adds a manual remedy.
 */
const TAKEN_OFFLINE_HERE = `${TAKEN_OFFLINE}; if the server cannot start, delete .minio.sys/${MAINTENANCE_PATH} from all drives`;
const STILL_HUNG =
  'a system call from before it was taken offline still hangs; the drive is used again when that call returns, or ' +
  'when another disk is mounted there';

type WireNested = readonly [path: string, deploymentId: string | null];

export class NodeDrives {
  /** The drives that are served to other nodes, by directory. */
  readonly #own = new Map<string, LocalDrive>();
  readonly #saves = new Slots(RECORD_SAVES_MAX);
  /** For each of this node's drives, by directory: the switch that stops all its I/O when it is taken offline. */
  readonly #switches: ReadonlyMap<string, DriveSwitch>;
  /** The directories of this node's drives, by name. */
  readonly #paths: ReadonlyMap<string, string>;
  /** The names of the drives that were taken offline, on any node. */
  #offline: ReadonlySet<string> = new Set();

  constructor(private readonly options: NodeDrivesOptions) {
    const own = ownDrives(options.layout);
    this.#switches = new Map(own.map(({ path }) => [path, new DriveSwitch(path)]));
    this.#paths = new Map(own.map(({ name, path }) => [name, path]));
    if (options.peers === undefined) return;
    serveDrives(options.peers.server, {
      find: (path) => this.#own.get(path),
      openUnattached: (path) => this.#openLocal(path, path, true),
    });
    options.peers.server.handle(NESTED_CALL, ({ payload }): WireNested[] => {
      const drive = String(payload);
      if (!this.#own.has(drive) || this.#switches.get(drive)?.isOff === true)
        throw new StorageError('drive-not-found', `drive ${drive} is not in use on this node`, { drive });
      return nestedDrives(drive).map(({ path, deploymentId }) => [path, deploymentId ?? null]);
    });
  }

  isOwn(name: string): boolean {
    return this.#paths.has(name);
  }

  /** Stops using these drives at once, and uses all others again. */
  setOffline(names: readonly string[]): void {
    this.#offline = new Set(names);
    for (const name of this.#paths.keys())
      if (this.#offline.has(name)) this.#switchOf(name)?.turnOff();
      else this.#switchOf(name)?.turnOn();
  }

  /**
   * Waits a few seconds for this process to let go of a drive that was taken offline. Returns false if a hung system
   * call still holds the drive.
   */
  async isReleased(name: string): Promise<boolean> {
    return (await this.#switchOf(name)?.isReleased()) ?? true;
  }

  offlineReason({ name }: DriveEndpoint): string | undefined {
    if (this.#offline.has(name)) return this.options.peers === undefined ? TAKEN_OFFLINE_HERE : TAKEN_OFFLINE;
    return this.#switchOf(name)?.isOff === true ? STILL_HUNG : undefined;
  }

  #switchOf(name: string): DriveSwitch | undefined {
    return this.#switches.get(this.#paths.get(name) ?? '');
  }

  /**
   * Finds other drives whose directories lie inside this drive's directory. For a remote drive, it asks the node that
   * has the drive.
   */
  async nestedIn({ path, node }: DriveEndpoint): Promise<NestedDrive[]> {
    const { peers } = this.options;
    if (peers === undefined || node?.isThisNode !== false) return nestedDrives(path);
    const found = (await peers.peer(node).call(NESTED_CALL, path)) as WireNested[];
    return found.map(([inner, deploymentId]) => ({ path: inner, deploymentId: deploymentId ?? undefined }));
  }

  /**
   * @param isGuest opens a temporary instance, which only inspects what is mounted. Requests from other nodes keep
   * going to the instance that was opened before.
   */
  open({ path, name, node }: DriveEndpoint, { isGuest }: { readonly isGuest: boolean }): Drive {
    const { peers } = this.options;
    if (peers !== undefined && node?.isThisNode === false)
      return new RemoteDrive({
        peer: peers.peer(node),
        endpoint: name,
        path,
        isTakenOffline: () => this.#offline.has(name),
      });
    const drive = this.#openLocal(path, name, isGuest);
    if (!isGuest) this.#own.set(path, drive);
    return drive;
  }

  /** Opens a temporary instance of a drive (see `isGuest` of `open`), by the drive's name in the layout. */
  openUnattached(name: string): Drive {
    const drives = this.options.layout.pools.flatMap((pool) => pool.drives);
    const endpoint = drives.find((drive) => drive.name === name);
    assert(endpoint !== undefined, 'request workers ask for drives of the layout');
    return this.open(endpoint, { isGuest: true });
  }

  #openLocal(path: string, name: string, isGuest: boolean): LocalDrive {
    const { threads, tracer, isReadOnly, clock, log } = this.options;
    // A temporary instance may not use libuv's thread pool: on a hung disk, every new instance would block more of the
    // pool's threads.
    const share = isGuest && { poolShare: 0 };
    return new LocalDrive(path, {
      tracer,
      name,
      isReadOnly,
      driveSwitch: this.#switches.get(path),
      record: isGuest ? undefined : { clock, log, saves: this.#saves },
      startThread: (data) => threads.start({ ...data, ...share }),
    });
  }
}
