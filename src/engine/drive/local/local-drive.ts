/**
 * A drive in a local directory. The calls run in a thread; this side packs the calls of one turn of the event loop into
 * one message, enforces their deadlines, and tracks the drive's state.
 *
 * A write is a transaction that is staged (made durable, but invisible), committed, and settled (cleaned up).
 */
import { shortageOf, Slots, type Tracer } from '../../../shared/base/index.js';
import { arenaMemory } from '../../../shared/erasure/index.js';
import { SYSTEM_VOLUME } from '../../../shared/format/index.js';
import type { DiskHardware } from '../../../shared/platform/index.js';
import type { DriveCalls } from '../call-meter.js';
import { partsOf } from '../drive.js';
import type {
  ChangedName,
  CommitOptions,
  DataReader,
  Drive,
  DriveInfo,
  DriveState,
  FileContent,
  FrameRun,
  ListStagedOptions,
  MissedChanges,
  OneChange,
  ShardWriter,
  StagedTransaction,
  StageResult,
  UploadFolders,
  VersionChange,
  ListedVolume,
  ListVolumesOptions,
  VolumeInfo,
  WalkEntry,
  WalkOptions,
  ReadMetaOptions,
} from '../drive.js';
import type { PackedChange, ThreadData } from '../messages.js';
import type { DriveEvent, DriveRecord } from '../record.js';
import { DriveSwitch } from './drive-switch.js';
import { DriveThreads } from './drive-threads.js';
import { LocalDataReader, LocalShardWriter } from './local-data.js';
import { walkBatches } from './local-walk.js';
import { RecordKeeper, type RecordOptions } from './record-keeper.js';
import { StagedOrder } from './staged-order.js';
import { ThreadLink, type DriveThread } from './thread-link.js';
import type { Orphan, OrphanAction, OrphanState, SweepOptions, SweepStep } from '../space.js';

interface LocalDriveOptions {
  /** Every call ends within this time. Default 30 s, because a sleeping disk needs about 10 s to spin up. */
  readonly deadlineMs?: number;
  /** Receives every call while a trace is active. */
  readonly tracer?: Tracer;
  /** The drive's name; in a cluster its URL. Default: its directory. */
  readonly name?: string;
  /** True: the drive is never modified; write calls fail with `drive-read-only`. */
  readonly isReadOnly?: boolean;
  /** Starts the thread that handles the drive's calls. Default: a dedicated thread. */
  readonly startThread?: (data: ThreadData) => DriveThread;
  /** Set for the one instance that keeps the drive's record: its counts of errors, which are stored on the drive. */
  readonly record?: RecordOptions | undefined;
  /** Takes the drive offline. All instances for one directory share it. */
  readonly driveSwitch?: DriveSwitch | undefined;
}

export const DEADLINE_MS = 30_000;
/** A server that stops waits this long for a frozen drive to save its record. */
const RECORD_DEADLINE_MS = 5000;
/** Limits the size of `#settled`, which keeps a transaction's ID forever if `settle` is never called for it. */
const SETTLED_MAX = 10_000;
/**
 * Limits the deletes that are staged at once. Bulk deletes arrive by the hundred: other calls would wait behind all of
 * them in the drive's thread, and each delete marker keeps a file open while it is staged.
 */
const STAGING_DELETES_MAX = 32;

/**
 * `#retryWrite` writes its test file only if the drive has this much free space. With less, the small file may fit
 * although uploads do not.
 */
const RETRY_FREE_BYTES = 4 * 1024 ** 2;
const RETRY_PATH = 'tmp/.write-retry';

export class LocalDrive implements Drive {
  readonly isLocal = true;
  readonly endpoint: string;
  readonly #directory: string;
  #id: string | undefined;
  /** Replaced when the drive is brought back online. Readers, writers and walks keep the link that they began on. */
  #link: ThreadLink;
  readonly #switch: DriveSwitch;
  readonly #unlisten: () => void;
  readonly #order: StagedOrder;
  readonly #keeper: RecordKeeper | undefined;
  /**
   * Transactions that left nothing to clean up when they were committed, or that changed and wrote nothing. Settling
   * them needs no message to the thread.
   */
  readonly #settled = new Set<string>();
  readonly #stagingDeletes = new Slots(STAGING_DELETES_MAX);
  readonly #isReadOnly: boolean;
  #retrying: Promise<void> | undefined;
  #lastInfo: DriveInfo | undefined;
  #lastNumber = 0;

  /** Starts the drive's thread. Until the directory exists, calls fail with `drive-not-found`. */
  constructor(directory: string, options: LocalDriveOptions = {}) {
    const {
      startThread = startOwnThread,
      deadlineMs = DEADLINE_MS,
      driveSwitch = new DriveSwitch(directory),
    } = options;
    this.#isReadOnly = options.isReadOnly === true;
    this.endpoint = options.name ?? directory;
    this.#order = new StagedOrder(this.endpoint);
    this.#switch = driveSwitch;
    const connect = (): ThreadLink =>
      driveSwitch.connect(
        () => startThread({ root: directory, arena: arenaMemory(), isReadOnly: this.#isReadOnly }),
        (thread) => new ThreadLink(thread, this.endpoint, deadlineMs, options.tracer, (event) => this.note(event)),
      );
    this.#link = connect();
    this.#unlisten = driveSwitch.onTurnedOn(() => {
      this.#order.interruptWrites();
      this.#link = connect();
      if (this.#id !== undefined) this.attach(this.#id);
    });
    this.#directory = directory;
    const openWriter = (): Drive => this.openWriter();
    this.#keeper = options.record && new RecordKeeper(this, this.#isReadOnly ? undefined : openWriter, options.record);
  }

  get id(): string | undefined {
    return this.#id;
  }

  get state(): DriveState {
    return this.#link.state;
  }

  get calls(): DriveCalls {
    return this.#link.calls;
  }

  get record(): DriveRecord | undefined {
    return this.#keeper?.record;
  }

  get hardware(): DiskHardware | undefined {
    return this.#keeper?.hardware;
  }

  note(event: DriveEvent): void {
    this.#keeper?.note(event);
  }

  /** Opens the drive again in a thread of its own, for writes that must not block this drive's reads if they hang. */
  openWriter(): Drive {
    const writer = new LocalDrive(this.#directory, {
      deadlineMs: RECORD_DEADLINE_MS,
      startThread: startWithoutPool,
      driveSwitch: this.#switch,
    });
    if (this.#id !== undefined) writer.attach(this.#id);
    return writer;
  }

  attach(id: string): void {
    this.#id = id;
    this.#link.notify('attach', [id]);
  }

  async info(): Promise<DriveInfo> {
    const { refusesWrites: found, ...info } = await this.#readInfo();
    this.#keeper?.observe(info);
    this.#switch.deviceId = info.deviceId;
    if (this.#isReadOnly) return info;
    if (found === undefined && this.#link.writeRejection !== undefined && info.freeBytes >= RETRY_FREE_BYTES)
      await (this.#retrying ??= this.#retryWrite().finally(() => (this.#retrying = undefined)));
    const refusesWrites = found ?? this.#link.writeRejection;
    return refusesWrites === undefined ? info : { ...info, refusesWrites };
  }

  /**
   * Asks the thread for the drive's info. If that fails because this process is short of descriptors or memory, returns
   * the previous result, because health checks would mistake the failure for an offline drive.
   */
  async #readInfo(): Promise<DriveInfo> {
    try {
      return (this.#lastInfo = await this.#link.call('info', []));
    } catch (error) {
      if (shortageOf(error) === undefined || this.#lastInfo === undefined || this.state !== 'online') throw error;
      return this.#lastInfo;
    }
  }

  /**
   * Writes a test file to a drive that has refused writes. Requests avoid such a drive, so nothing else would show that
   * it accepts writes again.
   */
  async #retryWrite(): Promise<void> {
    if (this.#id === undefined) return;
    await this.writeFile(SYSTEM_VOLUME, RETRY_PATH, new Uint8Array(1))
      .then(() => this.remove(SYSTEM_VOLUME, RETRY_PATH))
      .catch(() => undefined);
  }

  close(): Promise<void> {
    this.#unlisten();
    const keeper = this.#keeper;
    return keeper === undefined ? this.#link.close() : keeper.close().then(() => this.#link.close());
  }

  makeVolume(volume: string): Promise<void> {
    return this.#link.call('makeVolume', [volume]);
  }

  statVolume(volume: string): Promise<VolumeInfo> {
    return this.#link.call('statVolume', [volume]);
  }

  listVolumes(options: ListVolumesOptions = {}): Promise<ListedVolume[]> {
    return this.#link.call('listVolumes', [options]);
  }

  deleteVolume(volume: string, options: { readonly force: boolean }): Promise<void> {
    return this.#link.call('deleteVolume', [volume, options.force]);
  }

  readFile(volume: string, path: string): Promise<Uint8Array> {
    return this.#link.call('readFile', [volume, path]);
  }

  writeFile(
    volume: string,
    path: string,
    bytes: Uint8Array,
    options?: { readonly isFormatting: boolean },
  ): Promise<void> {
    return this.#link.call('writeFile', [volume, path, this.#link.pack(bytes), options?.isFormatting === true]);
  }

  async readFiles(volume: string, directory: string, names: readonly string[]): Promise<FileContent[]> {
    const { bytes, sizes } = await this.#link.call('readFiles', [volume, directory, names]);
    let at = 0;
    return sizes.map((size) => (typeof size === 'string' ? size : bytes.subarray(at, (at += size))));
  }

  removeFiles(volume: string, directory: string, names: readonly string[]): Promise<void> {
    return this.#link.call('removeFiles', [volume, directory, names]);
  }

  findUploads(bucket: string, prefix: string): Promise<UploadFolders | undefined> {
    return this.#link.call('findUploads', [bucket, prefix]);
  }

  listDir(volume: string, path: string): Promise<string[]> {
    return this.#link.call('listDir', [volume, path]);
  }

  remove(volume: string, path: string): Promise<void> {
    return this.#link.call('remove', [volume, path]);
  }

  readXlMeta(volume: string, path: string, options: ReadMetaOptions): Promise<Uint8Array> {
    return this.#link.call('readXlMeta', [volume, path, options.inline, options.only]);
  }

  createPart(transaction: string, dataDir: string, partNumber: number): ShardWriter {
    this.#order.write(transaction);
    return new LocalShardWriter(this.#link, { writer: ++this.#lastNumber, transaction, dataDir, partNumber });
  }

  reserveData(transaction: string, dataDir: string): Promise<void> {
    this.#order.write(transaction);
    return this.#link.call('reserveData', [transaction, dataDir]);
  }

  stage(
    transaction: string,
    volume: string,
    path: string,
    change: VersionChange,
    inPlaceOf?: string,
  ): Promise<StageResult> {
    const stage = (): Promise<StageResult> => this.#stage(transaction, volume, path, change, inPlaceOf);
    const isDelete = partsOf(change).every((one) => one.kind === 'remove' || one.entry.header.type === 'delete-marker');
    // A delete waits for its slot before `#stage` registers it in `#order`. If it waited afterwards, the thread could
    // receive changes in another order than the registered one.
    return isDelete ? this.#stagingDeletes.run(stage) : stage();
  }

  async #stage(
    transaction: string,
    volume: string,
    path: string,
    change: VersionChange,
    inPlaceOf?: string,
  ): Promise<StageResult> {
    this.#order.requireParts(transaction);
    const occupiedBy = this.#order.stage(transaction, volume, path, inPlaceOf);
    if (occupiedBy !== undefined) return { changed: false, occupiedBy };
    this.#settled.delete(transaction);
    const packed = partsOf(change).map((one) => this.#pack(one));
    const result = await this.#link.call('stage', [transaction, volume, path, packed]);
    if (!result.changed && this.#order.isEmpty(transaction)) this.#recordSettled(transaction);
    return result;
  }

  async commit(transaction: string, { leavesTrace = false }: CommitOptions = {}): Promise<void> {
    this.#order.commit(transaction);
    try {
      const isSettled = await this.#link.call('commit', [transaction, leavesTrace]);
      if (isSettled) this.#recordSettled(transaction);
    } catch (error) {
      // After a failed commit the caller does not settle, so let `listStaged` report the transaction for recovery.
      this.#order.leave(transaction);
      throw error;
    }
  }

  async settle(transaction: string): Promise<void> {
    const isOfHere = this.#order.settle(transaction);
    if (this.#settled.delete(transaction)) return;
    try {
      await this.#link.call('settle', [transaction]);
    } catch (error) {
      if (isOfHere) this.#order.leave(transaction);
      throw error;
    }
  }

  abandon(transaction: string): void {
    this.#order.leave(transaction);
  }

  async listStaged({ abandonedMs, only, committedOf }: ListStagedOptions = {}): Promise<StagedTransaction[]> {
    const abandoned = this.#order.abandoned(abandonedMs);
    const running = committedOf && this.#order.committed(committedOf.volume, committedOf.path);
    const staged = await this.#link.call('listStaged', [abandoned, { only, running }]);
    this.#order.acknowledge(abandoned);
    return staged;
  }

  async commitPart(
    transaction: string,
    uploadPath: string,
    dataDir: string,
    partNumber: number,
    partMeta: Uint8Array,
  ): Promise<void> {
    this.#order.requireParts(transaction);
    await this.#link.call('commitPart', [transaction, uploadPath, dataDir, partNumber, this.#link.pack(partMeta)]);
    this.#order.settle(transaction);
  }

  openData(volume: string, path: string, dataDir: string): DataReader {
    const reader = ++this.#lastNumber;
    this.#link.notifyLater('openData', [reader, volume, path, dataDir]);
    return new LocalDataReader(this.#link, reader);
  }

  statParts(volume: string, path: string, dataDir: string, partNumbers: readonly number[]): Promise<number[]> {
    return this.#link.call('statParts', [volume, path, dataDir, partNumbers]);
  }

  verifyPart(volume: string, path: string, dataDir: string, partNumber: number, frames: FrameRun): Promise<void> {
    return this.#link.call('verifyPart', [volume, path, dataDir, partNumber, frames]);
  }

  moveData(volume: string, path: string, dataDir: string, to: string): Promise<void> {
    return this.#link.call('moveData', [volume, path, dataDir, to]);
  }

  noteMissed(slots: readonly number[], name: ChangedName): Promise<void> {
    return this.#link.call('noteMissed', [slots, name]);
  }

  listMissed(limit: number): Promise<MissedChanges[]> {
    return this.#link.call('listMissed', [limit]);
  }

  missedBy(name: ChangedName): Promise<number[]> {
    return this.#link.call('missedBy', [name]);
  }

  forgetMissed(slot: number, names: readonly ChangedName[] | 'all'): Promise<void> {
    return this.#link.call('forgetMissed', [slot, names]);
  }

  walk(volume: string, options: WalkOptions): AsyncIterable<WalkEntry[]> {
    return { [Symbol.asyncIterator]: () => walkBatches(this.#link, ++this.#lastNumber, volume, options) };
  }

  async *sweep(options: SweepOptions): AsyncIterable<SweepStep> {
    const [link, sweep] = [this.#link, ++this.#lastNumber];
    try {
      for (;;) {
        const step = await link.call('nextSweep', [sweep, options]);
        yield step;
        if (step.fileSystem !== undefined) return;
      }
    } finally {
      link.notify('closeSweep', [sweep]);
    }
  }

  handleOrphan(volume: string, orphan: Orphan, action: OrphanAction): Promise<OrphanState> {
    return this.#link.call('handleOrphan', [volume, orphan, action]);
  }

  #recordSettled(transaction: string): void {
    if (this.#settled.size < SETTLED_MAX) this.#settled.add(transaction);
  }

  #pack(change: OneChange): PackedChange {
    if (change.kind === 'remove') return change;
    const { entry, inline, dataFrom, isLimited, freeVersionId } = change;
    const { signature, ...header } = entry.header;
    return {
      kind: 'put',
      header,
      signature: this.#link.pack(signature),
      headerBytes: this.#link.pack(entry.headerBytes),
      record: this.#link.pack(entry.record),
      ...(inline !== undefined && { inline: this.#link.pack(inline) }),
      ...(dataFrom !== undefined && { dataFrom }),
      ...(isLimited && { isLimited }),
      ...(freeVersionId !== undefined && { freeVersionId }),
    };
  }
}

function startOwnThread(data: ThreadData): DriveThread {
  return new DriveThreads(1).start(data);
}

/** Starts a thread that syncs without libuv's pool, where a hung sync would take a thread from the other drives. */
const startWithoutPool = (data: ThreadData): DriveThread => startOwnThread({ ...data, poolShare: 0 });
