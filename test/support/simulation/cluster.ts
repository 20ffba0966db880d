/** The nodes, drives and network of one simulation, and the faults that can be injected. */
import { Disk } from './disk.js';
import { FileSystems, MOUNTS } from './file-systems.js';
import { Network } from './network.js';
import { NodeProcess, PORT } from './node.js';
import { EPOCH_MS, SimulatedProcess, type World } from './world.js';

export interface ClusterShape {
  readonly nodes: number;
  /** In each pool. */
  readonly drivesPerNode: number;
  readonly pools?: number;
}

export class Cluster {
  readonly files: FileSystems;
  readonly network: Network;
  /** Names of nodes, `n1:9000`. */
  readonly names: readonly string[];
  /** The drive arguments of each pool. */
  readonly args: readonly (readonly string[])[];
  /** `paths`, by pool. */
  readonly poolPaths: readonly (readonly string[])[];
  /** Folders that disks are mounted at. */
  readonly paths: readonly string[];
  readonly processes = new Map<string, NodeProcess>();
  /** By node: how far its clock has jumped. */
  readonly clockJumpsMs = new Map<string, number>();
  /** The messages that nodes have logged although they never should. */
  readonly forbiddenLogs: string[] = [];
  /** Called when a process ends, for callers that wait for its responses. */
  onEnd: (process: NodeProcess) => void = () => {};
  /** The setting of the STANDARD storage class for nodes that start, such as `EC:2`. */
  standardClass: string | undefined;
  /** Makes nodes run background jobs even with one pool. With several pools, they always do. */
  runsJobs = false;
  /** Replaces `args` for nodes that start, which then check and record their pools as a server does. */
  typed: { readonly args: readonly string[]; readonly setDriveCount: string | undefined } | undefined;
  /** The nodes that may run. Default: all. */
  members: readonly string[] | undefined;
  /** Why a node last failed to start. */
  startFailure = '';
  #incarnationCount = 0;

  constructor(
    readonly world: World,
    readonly shape: ClusterShape,
  ) {
    this.files = new FileSystems(world);
    this.network = new Network(world);
    this.names = Array.from({ length: shape.nodes }, (_, index) => `n${index + 1}:${PORT}`);
    const nowMs = (): number => EPOCH_MS + world.nowMs;
    const { drivesPerNode, pools = 1 } = shape;
    this.poolPaths = Array.from({ length: pools }, (_, pool) =>
      this.names.flatMap((name) =>
        Array.from(
          { length: drivesPerNode },
          (_, i) => `${MOUNTS}${name.split(':')[0]}/d${pool * drivesPerNode + i + 1}`,
        ),
      ),
    );
    this.paths = this.poolPaths.flat();
    for (const path of this.paths) this.files.mount(new Disk(path, nowMs));
    this.args = this.poolPaths.map((paths) =>
      paths.map((path) => (shape.nodes === 1 ? path : `http://${path.split('/')[2]}:${PORT}${path}`)),
    );
  }

  get disks(): readonly Disk[] {
    return [...this.files.disks.values()];
  }

  disksOf(name: string): readonly Disk[] {
    return [...this.files.disks].flatMap(([path, disk]) => (path.split('/')[2] === name.split(':')[0] ? [disk] : []));
  }

  process(name: string): NodeProcess | undefined {
    const process = this.processes.get(name);
    return process?.incarnation.isDead === true ? undefined : process;
  }

  get serving(): readonly NodeProcess[] {
    return [...this.processes.values()].filter(({ isServing }) => isServing);
  }

  start(name: string): void {
    if (this.process(name) !== undefined || this.members?.includes(name) === false) return;
    const incarnation = new SimulatedProcess(`${name.split(':')[0]}#${++this.#incarnationCount}`);
    const process = new NodeProcess(this, name, incarnation);
    this.processes.set(name, process);
    this.world.schedule(
      0,
      `${incarnation.name} starts`,
      () => {
        process.start().catch((error: unknown) => {
          this.startFailure = String(error);
          this.world.note(`could not start: ${String(error)}`);
          this.kill(name);
          this.world.schedule(1000, 'start again', () => this.start(name), 'nobody');
        });
      },
      incarnation,
    );
  }

  /** Like `kill -9`. With a power failure, peers are not notified, and drives lose the data that was not synced. */
  kill(name: string, options: { readonly losesPower: boolean } = { losesPower: false }): void {
    const process = this.process(name);
    if (process !== undefined) {
      this.world.note(`${process.incarnation.name} ${options.losesPower ? 'loses its power' : 'is killed'}`);
      this.world.kill(process.incarnation);
      this.network.ended(process.incarnation, options.losesPower);
      this.onEnd(process);
    }
    for (const disk of this.disksOf(name)) {
      disk.fuse = undefined;
      if (options.losesPower) disk.cutPower(this.world.chance);
    }
  }

  /** Makes the node die during one of the next file calls of its drives. */
  light(name: string, options: { readonly losesPower: boolean }): void {
    const { chance } = this.world;
    const disk = chance.pick(this.disksOf(name));
    disk.fuse = {
      left: chance.integer(0, 12),
      burn: () => {
        this.kill(name, options);
        throw new Error('the process is dead');
      },
    };
    this.world.schedule(3000, 'the fuse goes out', () => (disk.fuse = undefined), 'nobody');
  }
}
