/** Part files being written, in the drive's thread. Each belongs to a transaction: one write of an object or a part. */
import { getOrInsert, StorageError } from '../../../../shared/base/index.js';
import { driveFailure } from '../../failures.js';
import type { PartName } from '../../messages.js';
import { unlinkIfThere } from '../files/file-steps.js';
import type { DriveRoot } from '../files/root.js';
import type { Syncs } from '../files/syncs.js';
import type { WorkArea } from '../files/work-area.js';
import type { AlignedMemory } from './aligned-memory.js';
import { PartFile } from './part-file.js';

interface Writer {
  readonly transaction: string;
  /** A failed writer keeps its error, which every later call throws. */
  readonly file: PartFile | Error;
}

export class PartWriters {
  readonly #writers = new Map<number, Writer>();
  /** Written to the end, not yet synced; by transaction. */
  readonly #unsynced = new Map<string, Set<PartFile>>();

  /**
   * @param isReserved true in a request worker (an additional process that serves S3 requests), for which the node's
   * main process creates and removes the data directories
   */
  constructor(
    private readonly root: DriveRoot,
    private readonly syncs: Syncs,
    private readonly area: WorkArea,
    private readonly memory: AlignedMemory,
    private readonly isReserved: boolean,
  ) {}

  /** Creates a data directory for the part files of another process. */
  reserve(transaction: string, dataDir: string): void {
    try {
      this.root.check();
      this.area.makeDataDir(transaction, dataDir);
    } catch (error) {
      throw driveFailure(error, `create the data directory of transaction ${transaction}`, this.root.path);
    }
  }

  async write(part: PartName, buffers: readonly Uint8Array[]): Promise<void> {
    const file = this.#open(part);
    try {
      this.root.check();
      await file.append(buffers);
    } catch (error) {
      throw this.#fail(part, error);
    }
  }

  /** The file is complete when this resolves, and durable after `sync` of its transaction. */
  async close(part: PartName): Promise<void> {
    const file = this.#open(part);
    try {
      await file.finish();
    } catch (error) {
      throw this.#fail(part, error);
    }
    if (!this.#writers.delete(part.writer))
      throw new StorageError(
        'file-not-found',
        `part.${part.partNumber} of transaction ${part.transaction} was aborted`,
        {
          drive: this.root.path,
        },
      );
    getOrInsert(this.#unsynced, part.transaction, () => new Set()).add(file);
  }

  async abort(part: PartName): Promise<void> {
    const file = this.#writers.get(part.writer)?.file;
    if (file === undefined) return;
    this.#writers.delete(part.writer);
    if (file instanceof PartFile) await file.close();
    unlinkIfThere(this.#path(part));
  }

  /** Makes the part files of a transaction durable. */
  async sync(transaction: string): Promise<void> {
    const unsynced = this.#unsynced.get(transaction);
    if (unsynced === undefined) return;
    this.#unsynced.delete(transaction);
    const outcomes = await Promise.allSettled([...unsynced].map((file) => file.sync()));
    for (const outcome of outcomes)
      if (outcome.status === 'rejected')
        throw driveFailure(outcome.reason, `sync the part files of transaction ${transaction}`, this.root.path);
  }

  /** Closes the part files of an aborted transaction, each after its pending writes. */
  drop(transaction: string): void {
    for (const file of this.#unsynced.get(transaction) ?? []) void file.close();
    this.#unsynced.delete(transaction);
    for (const [number, { transaction: of, file }] of this.#writers) {
      if (of !== transaction) continue;
      this.#writers.delete(number);
      if (file instanceof PartFile) void file.close();
    }
  }

  async closeAll(): Promise<void> {
    for (const transaction of [...this.#unsynced.keys()]) this.drop(transaction);
    const files = [...this.#writers.values()];
    this.#writers.clear();
    for (const { file } of files) if (file instanceof PartFile) await file.close();
  }

  #open(part: PartName): PartFile {
    const known = this.#writers.get(part.writer)?.file;
    if (known instanceof PartFile) return known;
    if (known !== undefined) throw known;
    try {
      // Check the drive's ID first: on a swapped disk, the file would pass for that disk's own shard.
      this.root.check();
      if (!this.isReserved) this.area.makeDataDir(part.transaction, part.dataDir);
      const file = new PartFile(this.#path(part), this.memory, this.syncs, part.isBuffered !== true);
      this.#writers.set(part.writer, { transaction: part.transaction, file });
      return file;
    } catch (error) {
      throw this.#fail(part, error);
    }
  }

  #fail(part: PartName, error: unknown): Error {
    const failure = driveFailure(
      error,
      `write part.${part.partNumber} of transaction ${part.transaction}`,
      this.root.path,
    );
    const file = this.#writers.get(part.writer)?.file;
    if (file instanceof PartFile) void file.close();
    this.#writers.set(part.writer, { transaction: part.transaction, file: failure });
    return failure;
  }

  #path(part: PartName): string {
    return `${this.area.path(part.transaction, part.dataDir)}/part.${part.partNumber}`;
  }
}
