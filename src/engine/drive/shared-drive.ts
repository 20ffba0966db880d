/**
 * A local drive in a request worker, an additional process of a node that serves S3 requests. The node's main process
 * owns the drive and makes all changes to metadata, because it keeps their order in its memory. The worker reads files
 * and writes part files itself, so shards never cross processes.
 */
import { StorageError } from '../../shared/base/index.js';
import type {
  DataReader,
  DriveState,
  ShardWriter,
  StageResult,
  VersionChange,
  WalkEntry,
  WalkOptions,
  ReadMetaOptions,
} from './drive.js';
import { WorkerFiles, type WorkerFilesOptions } from './local/worker-files.js';
import { sharedOrCopy, type RemoteDataReader } from './remote/remote-data.js';
import { RemoteDrive, type RemoteDriveOptions } from './remote/remote-drive.js';

type SharedDriveOptions = RemoteDriveOptions & WorkerFilesOptions;

export class SharedDrive extends RemoteDrive {
  override readonly isLocal = true;
  readonly #options: SharedDriveOptions;
  /** Undefined until `attach` gives the drive its ID. */
  #files: WorkerFiles | undefined;
  /**
   * For each transaction (write) with part files, the syncs that make them durable. `settle` or `abandon` removes the
   * entry.
   */
  readonly #syncs = new Map<string, Promise<void>[]>();

  constructor(options: SharedDriveOptions) {
    super(options);
    this.#options = options;
  }

  override get state(): DriveState {
    const reported = super.state;
    return reported === 'online' ? (this.#files?.state ?? reported) : reported;
  }

  override attach(id: string): void {
    super.attach(id);
    this.#files ??= new WorkerFiles(this.#options, (event) => this.note(event));
    this.#files.attach(id);
  }

  override async close(): Promise<void> {
    await Promise.all([super.close(), this.#files?.close()]);
  }

  override readFile(volume: string, path: string): Promise<Uint8Array> {
    return this.#files?.readFile(volume, path) ?? super.readFile(volume, path);
  }

  override readXlMeta(volume: string, path: string, options: ReadMetaOptions): Promise<Uint8Array> {
    return this.#files?.readXlMeta(volume, path, options) ?? super.readXlMeta(volume, path, options);
  }

  override walk(volume: string, options: WalkOptions): AsyncIterable<WalkEntry[]> {
    return this.#files?.walk(volume, options) ?? super.walk(volume, options);
  }

  /**
   * Keeps the data readable during an overwrite. For a single part, this worker holds the file open. For several parts,
   * or if descriptors are short, the directory is also opened in the main process, which then postpones its removal.
   */
  override openData(volume: string, path: string, dataDir: string, onlyPart?: number): DataReader {
    const files = this.#files;
    if (files === undefined) return super.openData(volume, path, dataDir);
    if (onlyPart !== undefined && files.canHoldFile) return files.openData(volume, path, dataDir, onlyPart);
    return new HeldReader(this.openAtOwner(volume, path, dataDir), files.openData(volume, path, dataDir));
  }

  override createPart(transaction: string, dataDir: string, partNumber: number): ShardWriter {
    const files = this.#files;
    if (files === undefined) return super.createPart(transaction, dataDir, partNumber);
    const syncs = this.#syncs.get(transaction) ?? [];
    this.#syncs.set(transaction, syncs);
    const writer = files.createPart(transaction, dataDir, partNumber);
    const reserved = handled(this.reserveAtOwner(transaction, dataDir));
    // Every call waits for the same promise, which keeps them in order.
    const whenReserved = async (call: () => Promise<void>): Promise<void> => {
      await reserved;
      if (!this.#syncs.has(transaction))
        throw new StorageError('file-not-found', `cannot write a part file of the ended transaction ${transaction}`);
      await call();
    };
    return {
      write: (buffers) => {
        const kept = buffers.map(sharedOrCopy);
        return whenReserved(() => writer.write(kept));
      },
      close: async () => {
        await whenReserved(() => writer.close());
        syncs.push(handled(files.syncParts(transaction)));
      },
      abort: () => whenReserved(() => writer.abort()).catch(() => undefined),
    };
  }

  /** The main process writes and syncs the new, not yet visible `xl.meta` while this worker syncs the part files. */
  override async stage(
    transaction: string,
    volume: string,
    path: string,
    change: VersionChange,
    inPlaceOf?: string,
  ): Promise<StageResult> {
    const result = await super.stage(transaction, volume, path, change, inPlaceOf);
    await this.#synced(transaction);
    return result;
  }

  override async commitPart(...args: Parameters<RemoteDrive['commitPart']>): Promise<void> {
    await this.#synced(args[0]);
    await super.commitPart(...args);
  }

  override settle(transaction: string): Promise<void> {
    this.#forget(transaction);
    return super.settle(transaction);
  }

  override abandon(transaction: string): void {
    this.#forget(transaction);
    super.abandon(transaction);
  }

  async #synced(transaction: string): Promise<void> {
    for (const sync of this.#syncs.get(transaction) ?? []) await sync;
  }

  #forget(transaction: string): void {
    if (this.#syncs.delete(transaction)) this.#files?.dropParts(transaction);
  }
}

/** Prevents an unhandled rejection of a promise that may never be awaited. */
function handled(promise: Promise<void>): Promise<void> {
  promise.catch(() => undefined);
  return promise;
}

class HeldReader implements DataReader {
  readonly #isHeld: Promise<void>;

  constructor(
    private readonly held: RemoteDataReader,
    private readonly reader: DataReader,
  ) {
    this.#isHeld = handled(held.opened());
  }

  async read(partNumber: number, offset: number, target: Uint8Array): Promise<void> {
    await this.#isHeld;
    await this.reader.read(partNumber, offset, target);
  }

  async readFrames(partNumber: number, offset: number, pieces: readonly Uint8Array[]): Promise<void> {
    await this.#isHeld;
    await this.reader.readFrames(partNumber, offset, pieces);
  }

  close(): void {
    this.held.close();
    this.reader.close();
  }
}
