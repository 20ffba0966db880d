/** Opens the drives of a layout: local ones in threads, remote ones over the internode connections. */
import { assert, Slots, StorageError, type Clock, type Log, type Tracer } from '../../../shared/base/index.js';
import type { ClusterLayout, DriveEndpoint } from '../../../engine/cluster/index.js';
import {
  LocalDrive,
  RemoteDrive,
  nestedDrives,
  serveDrives,
  type DiskThreads,
  type Drive,
  type NestedDrive,
} from '../../../engine/drive/index.js';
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

/** Limits concurrent saves of the drives' records, because each starts a thread. */
const RECORD_SAVES_MAX = 4;

type WireNested = readonly [path: string, deploymentId: string | null];

export class NodeDrives {
  /** The drives that are served to other nodes, by directory. */
  readonly #own = new Map<string, LocalDrive>();
  readonly #saves = new Slots(RECORD_SAVES_MAX);

  constructor(private readonly options: NodeDrivesOptions) {
    if (options.peers === undefined) return;
    serveDrives(options.peers.server, {
      find: (path) => this.#own.get(path),
      openUnattached: (path) => this.#openLocal(path, path, true),
    });
    options.peers.server.handle(NESTED_CALL, ({ payload }): WireNested[] => {
      const drive = String(payload);
      if (!this.#own.has(drive))
        throw new StorageError('drive-not-found', `drive ${drive} is not in use on this node`, { drive });
      return nestedDrives(drive).map(({ path, deploymentId }) => [path, deploymentId ?? null]);
    });
  }

  /** The drives inside a drive's directory. Only its own node can see them. */
  async nestedIn({ path, node }: DriveEndpoint): Promise<NestedDrive[]> {
    const { peers } = this.options;
    if (peers === undefined || node?.isThisNode !== false) return nestedDrives(path);
    const found = (await peers.peer(node).call(NESTED_CALL, path)) as WireNested[];
    return found.map(([inner, deploymentId]) => ({ path: inner, deploymentId: deploymentId ?? undefined }));
  }

  /**
   * @param isGuest opens a temporary instance that only inspects what is mounted; other nodes keep using the earlier
   * one
   */
  open({ path, name, node }: DriveEndpoint, { isGuest }: { readonly isGuest: boolean }): Drive {
    const { peers } = this.options;
    if (peers !== undefined && node?.isThisNode === false)
      return new RemoteDrive({ peer: peers.peer(node), endpoint: name, path });
    const drive = this.#openLocal(path, name, isGuest);
    if (!isGuest) this.#own.set(path, drive);
    return drive;
  }

  /** Opens another instance of a drive, by its name in the layout. */
  openUnattached(name: string): Drive {
    const drives = this.options.layout.pools.flatMap((pool) => pool.drives);
    const endpoint = drives.find((drive) => drive.name === name);
    assert(endpoint !== undefined, 'request workers ask for drives of the layout');
    return this.open(endpoint, { isGuest: true });
  }

  #openLocal(path: string, name: string, isGuest: boolean): LocalDrive {
    const { threads, tracer, isReadOnly, clock, log } = this.options;
    // A temporary instance gets no share of libuv's pool: on a hung disk, each would leave more threads occupied.
    const share = isGuest && { poolShare: 0 };
    return new LocalDrive(path, {
      tracer,
      name,
      isReadOnly,
      record: isGuest ? undefined : { clock, log, saves: this.#saves },
      startThread: (data) => threads.start({ ...data, ...share }),
    });
  }
}
