/**
 * The files of a local drive as a request worker (an additional process that serves S3 requests) uses them, through a
 * thread of that process. The worker reads any file, but writes only part files, into directories that the drive's
 * owner, the node's main process, has reserved.
 */
import type { Tracer } from '../../../shared/base/index.js';
import { arenaMemory } from '../../../shared/erasure/index.js';
import type { DataReader, DriveState, ShardWriter, WalkEntry, WalkOptions, ReadMetaOptions } from '../drive.js';
import type { ThreadData } from '../messages.js';
import type { DriveEvent } from '../record.js';
import { DriveSwitch } from './drive-switch.js';
import { LocalDataReader, LocalShardWriter } from './local-data.js';
import { DEADLINE_MS } from './local-drive.js';
import { walkBatches } from './local-walk.js';
import { ThreadLink, type DriveThread } from './thread-link.js';

export interface WorkerFilesOptions {
  readonly directory: string;
  readonly endpoint: string;
  readonly tracer: Tracer;
  readonly startThread: (data: ThreadData) => DriveThread;
  /** How many files the drive may keep open, apart from the part files that are being written. */
  readonly filesMax?: number;
  readonly driveSwitch?: DriveSwitch | undefined;
}

export class WorkerFiles {
  #link: ThreadLink;
  readonly #unlisten: () => void;
  #id: string | undefined;
  #lastNumber = 0;
  /**
   * How many more readers may keep their part file open. Such readers may take a third of `filesMax`. Those descriptors
   * are free, because `filesMax` includes a share for writing metadata, which a request worker never does.
   */
  #holdableCount: number;

  constructor(
    {
      directory,
      endpoint,
      tracer,
      startThread,
      filesMax = Infinity,
      driveSwitch = new DriveSwitch(directory),
    }: WorkerFilesOptions,
    onFault: (event: DriveEvent) => void,
  ) {
    this.#holdableCount = Math.floor(filesMax / 3);
    const connect = (): ThreadLink =>
      driveSwitch.connect(
        () => startThread({ root: directory, arena: arenaMemory(), isReadOnly: true, writesParts: true }),
        (thread) => new ThreadLink(thread, endpoint, DEADLINE_MS, tracer, onFault),
      );
    this.#link = connect();
    this.#unlisten = driveSwitch.onTurnedOn(() => {
      this.#link = connect();
      if (this.#id !== undefined) this.attach(this.#id);
    });
  }

  get state(): DriveState {
    return this.#link.state;
  }

  /** True if `openData` may be given a part to hold open. */
  get canHoldFile(): boolean {
    return this.#holdableCount > 0;
  }

  attach(id: string): void {
    this.#id = id;
    this.#link.notify('attach', [id]);
  }

  close(): Promise<void> {
    this.#unlisten();
    return this.#link.close();
  }

  readFile(volume: string, path: string): Promise<Uint8Array> {
    return this.#link.call('readFile', [volume, path]);
  }

  readXlMeta(volume: string, path: string, { inline, only }: ReadMetaOptions): Promise<Uint8Array> {
    return this.#link.call('readXlMeta', [volume, path, inline, only]);
  }

  walk(volume: string, options: WalkOptions): AsyncIterable<WalkEntry[]> {
    return { [Symbol.asyncIterator]: () => walkBatches(this.#link, ++this.#lastNumber, volume, options) };
  }

  /**
   * @param openPart the number of a part whose file is opened at once, so that it stays readable if the owner removes
   * the directory
   */
  openData(volume: string, path: string, dataDir: string, openPart?: number): DataReader {
    const reader = ++this.#lastNumber;
    this.#link.notify('openData', [reader, volume, path, dataDir, openPart]);
    if (openPart === undefined) return new LocalDataReader(this.#link, reader);
    this.#holdableCount--;
    return new LocalDataReader(this.#link, reader, () => void this.#holdableCount++);
  }

  createPart(transaction: string, dataDir: string, partNumber: number): ShardWriter {
    return new LocalShardWriter(this.#link, { writer: ++this.#lastNumber, transaction, dataDir, partNumber });
  }

  /** Makes the closed part files of a transaction durable. */
  syncParts(transaction: string): Promise<void> {
    return this.#link.call('syncParts', [transaction]);
  }

  /** Closes the part files of a transaction that are still open. */
  dropParts(transaction: string): void {
    this.#link.notify('dropParts', [transaction]);
  }
}
