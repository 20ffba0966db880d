/** The disks of a simulation, and the files that its processes have open on them. */
import type { Disk, Inode } from './disk.js';
import type { SimulatedProcess, World } from './world.js';

export interface OpenFile {
  readonly disk: Disk;
  readonly inode: Inode;
  readonly incarnation: SimulatedProcess | undefined;
  position: number;
}

/** All disks of a simulation are mounted below this. */
export const MOUNTS = '/simulated/';
const FIRST_DESCRIPTOR = 1_000_000_000;

export class FileSystems {
  /** By the folder that they are mounted at. */
  readonly disks = new Map<string, Disk>();
  readonly #open = new Map<number, OpenFile>();
  #lastDescriptor = FIRST_DESCRIPTOR;

  constructor(readonly world: World) {}

  mount(disk: Disk): void {
    this.disks.set(disk.path, disk);
  }

  /** Swaps the mount points of two disks. Open files stay open. */
  swap(one: string, other: string): void {
    const [first, second] = [this.disks.get(one)!, this.disks.get(other)!];
    this.disks.set(one, second).set(other, first);
  }

  /** The disk that a path is on, and the path below its root. */
  locate(path: string): { readonly disk: Disk; readonly names: string[] } | undefined {
    const end = path.indexOf('/', path.indexOf('/', MOUNTS.length) + 1);
    const disk = this.disks.get(end < 0 ? path : path.slice(0, end));
    const names = end < 0 ? [] : path.slice(end + 1).split('/');
    return disk && { disk, names: names.includes('') ? names.filter((name) => name !== '') : names };
  }

  open(disk: Disk, inode: Inode): number {
    const descriptor = ++this.#lastDescriptor;
    this.#open.set(descriptor, { disk, inode, incarnation: this.world.current, position: 0 });
    return descriptor;
  }

  isOurs(descriptor: number): boolean {
    return descriptor > FIRST_DESCRIPTOR;
  }

  file(descriptor: number): OpenFile | undefined {
    return this.#open.get(descriptor);
  }

  close(descriptor: number): boolean {
    return this.#open.delete(descriptor);
  }

  /** The number of descriptors that live processes have open. */
  get openCount(): number {
    return [...this.#open.values()].filter(({ incarnation }) => incarnation?.isDead !== true).length;
  }
}
