/**
 * A simulated disk with a file system like XFS. Directory changes are journaled in order. File contents reach the disk
 * when they are synced, or at any earlier time. A power failure may lose the end of the journal, and any contents that
 * were not synced.
 */
import type { Chance } from './world.js';

interface Write {
  readonly position: number;
  readonly bytes: Uint8Array;
}

export const BLOCK_BYTES = 4096;

let lastInode = 1000;

export class Inode {
  readonly number = ++lastInode;
  readonly entries: Map<string, Inode> | undefined;
  data = new Uint8Array(0);
  size = 0;
  modifiedMs = 0;
  /** Sequence number of its last change in the journal. */
  changed = 0;
  /** The durable content, while there are unsynced writes. */
  synced: { readonly data: Uint8Array; readonly size: number } | undefined;
  /** The writes since the last sync. */
  unsynced: Write[] = [];

  constructor(
    readonly kind: 'file' | 'folder' | 'link',
    readonly target = '',
  ) {
    this.entries = kind === 'folder' ? new Map() : undefined;
  }

  get bytes(): Uint8Array {
    return this.data.subarray(0, this.size);
  }
}

/** What a disk does wrong at the moment. */
export type DiskFault = 'full' | 'read-only' | 'failing' | 'gone';

export class Disk {
  root = new Inode('folder');
  fault: DiskFault | undefined;
  /** Set by `fill`. Unlike the fault `full`, it lets a deletion make space. */
  capacityBlocks: number | undefined;
  readonly unlinkedWhileFull = new Set<string>();
  /** Calls do not come back. */
  isHung = false;
  /** More time for each call. */
  slowMs = 0;
  /** The process that uses the disk dies after so many more changing calls. */
  fuse: { left: number; readonly burn: () => never } | undefined;
  readonly #journal: { readonly sequence: number; readonly undo: () => void }[] = [];
  readonly #dirty = new Set<Inode>();
  #sequence = 0;

  constructor(
    readonly path: string,
    private readonly nowMs: () => number,
  ) {}

  /** Shrinks the disk to what it holds now. */
  fill(): void {
    this.capacityBlocks = blocksBelow(this.root);
  }

  get freeBlocks(): number {
    if (this.fault === 'full') return 0;
    return this.capacityBlocks === undefined ? Infinity : Math.max(0, this.capacityBlocks - blocksBelow(this.root));
  }

  /** Records a change of folders that was just made. */
  changed(inodes: readonly Inode[], undo: () => void): void {
    this.#sequence++;
    for (const inode of inodes) {
      inode.changed = this.#sequence;
      inode.modifiedMs = this.nowMs();
    }
    this.#journal.push({ sequence: this.#sequence, undo });
  }

  write(file: Inode, bytes: Uint8Array, position: number): void {
    this.#dirty.add(file);
    file.synced ??= { data: file.data.slice(0, file.size), size: file.size };
    file.unsynced.push({ position, bytes: bytes.slice() });
    put(file, bytes, position);
    file.modifiedMs = this.nowMs();
  }

  truncate(file: Inode, size: number): void {
    this.#dirty.add(file);
    file.synced ??= { data: file.data.slice(0, file.size), size: file.size };
    file.data = resized(file.data.subarray(0, Math.min(size, file.size)), size);
    file.size = size;
    file.modifiedMs = this.nowMs();
  }

  /** Begins a sync of a file or folder. The returned function makes the state at the beginning durable. */
  beginSync(inode: Inode): () => void {
    const sequence = inode.changed;
    const count = inode.unsynced.length;
    const data = count > 0 ? inode.data.slice(0, inode.size) : undefined;
    return () => {
      const last = this.#journal.findIndex((entry) => entry.sequence > sequence);
      this.#journal.splice(0, last < 0 ? this.#journal.length : last);
      if (data === undefined) return;
      inode.unsynced = inode.unsynced.slice(count);
      if (inode.unsynced.length > 0) inode.synced = { data, size: data.length };
      else {
        inode.synced = undefined;
        this.#dirty.delete(inode);
      }
    };
  }

  /** The power goes and comes back. */
  cutPower(chance: Chance): void {
    const kept = chance.is(0.3) ? 0 : chance.integer(0, this.#journal.length);
    for (const { undo } of this.#journal.splice(0).slice(kept).reverse()) undo();
    for (const file of this.#dirty) {
      const { synced, unsynced } = file;
      if (synced === undefined) continue;
      file.data = synced.data.slice();
      file.size = synced.size;
      const whole = chance.is(0.3) ? 0 : chance.integer(0, unsynced.length);
      unsynced.forEach(({ position, bytes }, index) => {
        if (index < whole) put(file, bytes, position);
        // Only some sectors of the write in progress reach the disk. Later writes may have reached it first.
        else if (index === whole && chance.is(0.5))
          put(file, bytes.subarray(0, 512 * chance.integer(0, Math.ceil(bytes.length / 512))), position);
        else if (chance.is(0.1)) put(file, bytes, position);
      });
      file.synced = undefined;
      file.unsynced = [];
    }
    this.#dirty.clear();
    this.fuse = undefined;
  }

  /** Empties the disk, like `rm -rf` of its contents or a replacement with a new disk. */
  wipe(): void {
    this.root = new Inode('folder');
    this.#journal.length = 0;
    this.#dirty.clear();
  }

  /** All files and links, with their paths below the root. */
  *files(folder = this.root, path = ''): Generator<readonly [path: string, file: Inode]> {
    for (const [name, inode] of folder.entries ?? []) {
      if (inode.entries !== undefined) yield* this.files(inode, `${path}/${name}`);
      else yield [`${path}/${name}`, inode];
    }
  }
}

/** Only the contents of files take blocks: directories and links fit into their inodes. */
function blocksBelow({ entries, size }: Inode): number {
  let blocks = Math.ceil(size / BLOCK_BYTES);
  for (const inode of entries?.values() ?? []) blocks += blocksBelow(inode);
  return blocks;
}

function put(file: Inode, bytes: Uint8Array, position: number): void {
  const end = position + bytes.length;
  if (end > file.data.length)
    file.data = resized(file.data.subarray(0, file.size), Math.max(end, file.data.length * 2));
  file.data.set(bytes, position);
  file.size = Math.max(file.size, end);
}

function resized(data: Uint8Array, size: number): Uint8Array<ArrayBuffer> {
  const larger = new Uint8Array(size);
  larger.set(data);
  return larger;
}
