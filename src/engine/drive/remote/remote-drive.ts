/**
 * A drive of another node, which is called the drive's owner. The calls run on the owner's LocalDrive; this side adds
 * the expected drive ID and tracks the state: offline while the node is unreachable, otherwise what the owner last
 * reported.
 *
 * A write is a transaction that is staged (made durable, but invisible), committed, and settled (cleaned up).
 */
import { isStorageError, StorageError, type DriveErrorCode } from '../../../shared/base/index.js';
import { PeerError, type CallOptions, type Peer } from '../../../shared/net/index.js';
import { CallMeter, type DriveCalls } from '../call-meter.js';
import { MINIO_CALLS } from '../call-names.js';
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
  ShardWriter,
  StageResult,
  StagedTransaction,
  UploadFolders,
  VersionChange,
  ListedVolume,
  ListVolumesOptions,
  VolumeInfo,
  WalkEntry,
  WalkOptions,
  ReadMetaOptions,
} from '../drive.js';
import type { CallName } from '../messages.js';
import type { DriveEvent } from '../record.js';
import { findUploadsByListing, readFilesOneByOne, removeFilesOneByOne } from './previous-release.js';
import type { PlainCall, StatefulResponse, WalkItem } from './remote-calls.js';
import { RemoteDataReader, RemoteShardWriter, type RemoteCalls } from './remote-data.js';
import type { Measured, Orphan, OrphanAction, OrphanState, SweepOptions, SweepStep } from '../space.js';

export interface RemoteDriveOptions {
  readonly peer: Peer;
  /** URL, as the operator entered it. */
  readonly endpoint: string;
  /** The drive's directory on its node. */
  readonly path: string;
  /** Deadline of every call. Default: the owner's deadline plus a second, so that its response can arrive. */
  readonly deadlineMs?: number;
  /**
   * Returns true while the drive is taken offline. The drive is then not used, even if its owner has not learned of
   * that yet.
   */
  readonly isTakenOffline?: () => boolean;
}

const DEADLINE_MS = 31_000;

export class RemoteDrive implements Drive {
  readonly isLocal: boolean = false;
  readonly endpoint: string;
  readonly #options: RemoteDriveOptions;
  readonly #meter = new CallMeter();
  readonly #calls: RemoteCalls;
  readonly #unlisten: () => void;
  /** Transaction -> the connection on which its part files were written, until it is settled. */
  readonly #writtenOn = new Map<string, number>();
  #id: string | undefined;
  /** The state that the owner last reported on this connection, if any. */
  #reportedState: DriveState | undefined;
  #stopWatch = new AbortController();
  #waiting = 0;
  #isClosed = false;

  constructor(options: RemoteDriveOptions) {
    this.#options = options;
    this.endpoint = options.endpoint;
    const { peer } = options;
    this.#calls = {
      get connection() {
        return peer.connection;
      },
      wroteOn: (transaction, connection) => void this.#writtenOn.set(transaction, connection),
      callOn: (operation, args, callOptions) => this.#call(operation as CallName, args, callOptions),
    };
    this.#unlisten = peer.onChange(() => this.#watch());
  }

  get id(): string | undefined {
    return this.#id;
  }

  get state(): DriveState {
    if (this.#isClosed || this.#options.peer.state.kind !== 'connected') return 'offline';
    if (this.#options.isTakenOffline?.() === true) return 'offline';
    return this.#reportedState ?? (this.#id === undefined ? 'online' : 'offline');
  }

  get calls(): DriveCalls {
    return this.#meter.report(this.#waiting, performance.now());
  }

  attach(id: string): void {
    this.#id = id;
    // Assume that the drive is online, as a local drive does after `attach`. The next response corrects that.
    this.#reportedState = 'online';
    this.#call('attach', []).catch(() => undefined);
    this.#watch();
  }

  /** Releases the drive; its owner keeps it open. Operations started there can still be aborted. */
  close(): Promise<void> {
    this.#isClosed = true;
    this.#unlisten();
    this.#stopWatch.abort();
    return Promise.resolve();
  }

  info(): Promise<DriveInfo> {
    return this.#plain('info');
  }

  makeVolume(volume: string): Promise<void> {
    return this.#plain('makeVolume', volume);
  }

  statVolume(volume: string): Promise<VolumeInfo> {
    return this.#plain('statVolume', volume);
  }

  listVolumes(options: ListVolumesOptions = {}): Promise<ListedVolume[]> {
    return this.#plain('listVolumes', options);
  }

  deleteVolume(volume: string, options: { readonly force: boolean }): Promise<void> {
    return this.#plain('deleteVolume', volume, options);
  }

  readFile(volume: string, path: string): Promise<Uint8Array> {
    return this.#plain('readFile', volume, path);
  }

  writeFile(
    volume: string,
    path: string,
    bytes: Uint8Array,
    options?: { readonly isFormatting: boolean },
  ): Promise<void> {
    return this.#plain('writeFile', volume, path, bytes, ...(options === undefined ? [] : [options]));
  }

  readFiles(...args: Parameters<Drive['readFiles']>): Promise<FileContent[]> {
    return ifUnsupported(this.#plain('readFiles', ...args), () => readFilesOneByOne(this, ...args));
  }

  removeFiles(...args: Parameters<Drive['removeFiles']>): Promise<void> {
    return ifUnsupported(this.#plain('removeFiles', ...args), () => removeFilesOneByOne(this, ...args));
  }

  findUploads(bucket: string, prefix: string): Promise<UploadFolders | undefined> {
    return ifUnsupported(this.#plain('findUploads', bucket, prefix), () => findUploadsByListing(this));
  }

  listDir(volume: string, path: string): Promise<string[]> {
    return this.#plain('listDir', volume, path);
  }

  remove(volume: string, path: string): Promise<void> {
    return this.#plain('remove', volume, path);
  }

  readXlMeta(volume: string, path: string, options: ReadMetaOptions): Promise<Uint8Array> {
    return this.#plain('readXlMeta', volume, path, options);
  }

  createPart(transaction: string, dataDir: string, partNumber: number): ShardWriter {
    return new RemoteShardWriter(this.#calls, transaction, dataDir, partNumber);
  }

  /** Has the owner create a data directory, which it removes if the connection breaks before the transaction is staged. */
  protected async reserveAtOwner(transaction: string, dataDir: string): Promise<void> {
    const connection = this.#writtenOn.get(transaction) ?? this.#calls.connection ?? -1;
    this.#writtenOn.set(transaction, connection);
    await this.#call('reserveData', [transaction, dataDir], { connection });
  }

  stage(
    transaction: string,
    volume: string,
    path: string,
    change: VersionChange,
    inPlaceOf?: string,
  ): Promise<StageResult> {
    return this.#afterWriting('stage', transaction, volume, path, change, inPlaceOf);
  }

  commit(transaction: string, options?: CommitOptions): Promise<void> {
    return this.#plain('commit', transaction, ...(options === undefined ? [] : [options]));
  }

  settle(transaction: string): Promise<void> {
    this.#writtenOn.delete(transaction);
    return this.#plain('settle', transaction);
  }

  abandon(transaction: string): void {
    const { peer, path } = this.#options;
    this.#writtenOn.delete(transaction);
    // A failure is harmless: the owner also hands a transaction to recovery once it has been idle for long enough.
    peer.call('drive.abandon', [path, this.#id ?? null, transaction]).catch(() => undefined);
  }

  note(event: DriveEvent): void {
    const { peer, path } = this.#options;
    // Ignore a failure. The owner may be unreachable, or a node of release 0.6, which counts no drive errors.
    peer.call('drive.note', [path, this.#id ?? null, event]).catch(() => undefined);
  }

  listStaged(options: ListStagedOptions = {}): Promise<StagedTransaction[]> {
    return this.#plain('listStaged', options);
  }

  commitPart(
    transaction: string,
    uploadPath: string,
    dataDir: string,
    partNumber: number,
    partMeta: Uint8Array,
  ): Promise<void> {
    return this.#afterWriting('commitPart', transaction, uploadPath, dataDir, partNumber, partMeta);
  }

  openData(volume: string, path: string, dataDir: string, onlyPart?: number, isDeferrable = false): DataReader {
    return new RemoteDataReader(this.#calls, volume, path, dataDir, onlyPart, { isUnawaited: true, isDeferrable });
  }

  protected openAtOwner(volume: string, path: string, dataDir: string, onlyPart?: number): RemoteDataReader {
    return new RemoteDataReader(this.#calls, volume, path, dataDir, onlyPart, {
      isUnawaited: false,
      isDeferrable: false,
    });
  }

  statParts(volume: string, path: string, dataDir: string, partNumbers: readonly number[]): Promise<number[]> {
    return this.#plain('statParts', volume, path, dataDir, partNumbers);
  }

  verifyPart(volume: string, path: string, dataDir: string, partNumber: number, frames: FrameRun): Promise<void> {
    return this.#plain('verifyPart', volume, path, dataDir, partNumber, frames);
  }

  moveData(volume: string, path: string, dataDir: string, to: string): Promise<void> {
    return this.#plain('moveData', volume, path, dataDir, to);
  }

  noteMissed(slots: readonly number[], name: ChangedName): Promise<void> {
    return this.#plain('noteMissed', slots, name);
  }

  listMissed(limit: number): Promise<MissedChanges[]> {
    return this.#plain('listMissed', limit);
  }

  missedBy(name: ChangedName): Promise<number[]> {
    return this.#plain('missedBy', name);
  }

  forgetMissed(slot: number, names: readonly ChangedName[] | 'all'): Promise<void> {
    return this.#plain('forgetMissed', slot, names);
  }

  async *walk(volume: string, options: WalkOptions): AsyncIterable<WalkEntry[]> {
    const { signal, onMeasured, ...wanted } = options;
    signal?.throwIfAborted();
    const { peer, path } = this.#options;
    const stream = peer.open('drive.walk', [path, this.#id ?? null, volume, wanted], { signal });
    try {
      for await (const item of stream) {
        signal?.throwIfAborted();
        if (!Array.isArray(item)) onMeasured?.(item as Measured);
        else
          yield (item as WalkItem).map(([key, meta]) =>
            meta === null ? { key, isPrefix: true } : { key, isPrefix: false, meta },
          );
      }
    } catch (error) {
      throw this.#toDriveError(error);
    }
    signal?.throwIfAborted();
  }

  async *sweep(options: SweepOptions): AsyncIterable<SweepStep> {
    const { peer, path } = this.#options;
    try {
      for await (const step of peer.open('drive.sweep', [path, this.#id ?? null, options])) yield step as SweepStep;
    } catch (error) {
      throw this.#toDriveError(error);
    }
  }

  handleOrphan(volume: string, orphan: Orphan, action: OrphanAction): Promise<OrphanState> {
    return this.#plain('handleOrphan', volume, orphan, action);
  }

  #plain<Name extends PlainCall>(name: Name, ...args: Parameters<Drive[Name]>): ReturnType<Drive[Name]> {
    return this.#call(name, args) as ReturnType<Drive[Name]>;
  }

  /** Makes a call that uses a transaction's part files, which are lost if their connection broke. */
  #afterWriting<Name extends 'stage' | 'commitPart'>(
    name: Name,
    ...args: Parameters<Drive[Name]>
  ): ReturnType<Drive[Name]> {
    return this.#call(name, args, { connection: this.#writtenOn.get(args[0]) }) as ReturnType<Drive[Name]>;
  }

  async #call(name: CallName, args: readonly unknown[], options: CallOptions = {}): Promise<unknown> {
    const { peer, path, deadlineMs = DEADLINE_MS } = this.#options;
    const startedMs = performance.now();
    this.#waiting++;
    try {
      if (this.#isClosed && !CLEANUP_CALLS.has(name))
        throw new StorageError('drive-not-found', `drive ${this.endpoint} was closed`);
      if (this.#options.isTakenOffline?.() === true && !CLEANUP_CALLS.has(name))
        throw new StorageError('drive-not-found', `drive ${this.endpoint} was taken offline`);
      for (const text of args) if (typeof text === 'string') checkUnicode(text);
      const response = await peer.call(`drive.${name}`, [path, this.#id ?? null, ...args], { deadlineMs, ...options });
      const [state, value] = response as StatefulResponse;
      this.#reportedState = state;
      const nowMs = performance.now();
      if (!UNTIMED_CALLS.has(name)) this.#meter.recordCall(MINIO_CALLS[name], nowMs - startedMs, nowMs);
      return value ?? undefined;
    } catch (error) {
      throw this.#toDriveError(error);
    } finally {
      this.#waiting--;
    }
  }

  /** Converts an error to a StorageError of this drive, named by its endpoint. */
  #toDriveError(error: unknown): unknown {
    if (!isStorageError(error) && !(error instanceof PeerError)) return error;
    const { message } = error;
    const code = error instanceof PeerError ? codeOf(error) : error.code;
    if (!isUnsupported(error)) this.#meter.recordFailure(code as Parameters<CallMeter['recordFailure']>[0]);
    const state = STATE_OF[code];
    if (state !== undefined) this.#reportedState = state;
    return new StorageError(code, message, { drive: this.endpoint, cause: error });
  }

  /** Subscribes to the owner's state reports for the life of the connection. */
  #watch(): void {
    const { peer, path } = this.#options;
    this.#stopWatch.abort();
    this.#stopWatch = new AbortController();
    const { signal } = this.#stopWatch;
    if (peer.state.kind !== 'connected') {
      this.#reportedState = undefined;
      return;
    }
    if (this.#isClosed || this.#id === undefined) return;
    const listen = async (): Promise<void> => {
      for await (const state of peer.open('drive.states', [path, this.#id], { signal }))
        this.#reportedState = state as DriveState;
    };
    listen().catch((error: unknown) => {
      if (!signal.aborted) this.#reportedState = isStorageError(error, 'drive-foreign') ? 'foreign' : 'offline';
    });
  }
}

/** Cleanup calls. A closed drive still makes them, or part files would remain on the owner's drive. */
const CLEANUP_CALLS: ReadonlySet<CallName> = new Set<CallName>(['abortPart', 'settle', 'closeData']);

/** Calls whose responses can be deferred, so that their duration says nothing about the drive. */
const UNTIMED_CALLS: ReadonlySet<CallName> = new Set<CallName>(['openData', 'closeData']);

/** States that an error implies before the owner's next report. */
const STATE_OF: Readonly<Partial<Record<string, DriveState>>> = {
  'drive-foreign': 'foreign',
  'drive-unformatted': 'unformatted',
};

/** A drive on an unreachable node is offline; after a timeout, the node may have executed the call. */
function codeOf({ fault }: PeerError): DriveErrorCode {
  return fault === 'late' ? 'drive-timeout' : 'drive-not-found';
}

function isUnsupported(error: unknown): boolean {
  return error instanceof PeerError && error.fault === 'unsupported';
}

/** Uses `instead` if the drive's node runs a release that lacks the call. */
function ifUnsupported<T>(call: Promise<T>, instead: () => Promise<T>): Promise<T> {
  return call.catch((error: unknown) => {
    if (!isStorageError(error) || !isUnsupported(error.cause)) throw error;
    return instead();
  });
}

/** Rejects text with a lone surrogate, which UTF-8 encoding would turn into a different name. */
function checkUnicode(text: string): void {
  if (/\p{Surrogate}/u.test(text))
    throw new StorageError(
      'file-name-invalid',
      `cannot use ${JSON.stringify(text)} as a name: it contains an unpaired surrogate`,
    );
}
