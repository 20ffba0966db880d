/** Dispatches the calls of a drive's thread to the classes that implement them. */
import { StorageError } from '../../../shared/base/index.js';
import {
  together,
  type DriveState,
  type OneChange,
  type ReadMetaOptions,
  type StagedTransaction,
  type StageResult,
  type VersionChange,
} from '../drive.js';
import { isErrno } from '../failures.js';
import {
  ARENA,
  bytesAt,
  type BytesRef,
  type CallName,
  type PackedChange,
  type Request,
  type WalkBatch,
  type StagedSelection,
} from '../messages.js';
import { divideDescriptors } from './files/descriptors.js';
import { createFile, syncAndClose, unlinkIfThere } from './files/file-steps.js';
import { Removals } from './files/removals.js';
import { DriveRoot } from './files/root.js';
import { SpareFiles } from './files/spare-files.js';
import { Syncs } from './files/syncs.js';
import { WorkArea } from './files/work-area.js';
import { MissedChangeLog } from './missed-changes.js';
import { adoptOldDirectory } from './old/old-directories.js';
import { AlignedMemory } from './parts/aligned-memory.js';
import { DataReaders } from './parts/data-readers.js';
import { PartMoves } from './parts/part-moves.js';
import { PartWriters } from './parts/part-writers.js';
import { verifyPart } from './parts/verify-part.js';
import { readMeta } from './read-meta.js';
import { listStaged } from './transactions/staged-state.js';
import { Transactions } from './transactions/transactions.js';
import { UploadIndex } from './upload-index.js';
import { Volumes } from './volumes.js';
import { Walks } from './walk/walks.js';
import { Orphans } from './space/orphans.js';
import { Sweeps } from './space/sweeps.js';

const WRITING_PARTS = new Set<CallName>(['writePart', 'closePart', 'abortPart']);

/** Calls that change what is on the drive. */
const WRITING = new Set<CallName>([
  'stage',
  'commit',
  'settle',
  ...WRITING_PARTS,
  'reserveData',
  'commitPart',
  'writeFile',
  'remove',
  'removeFiles',
  'moveData',
  'makeVolume',
  'deleteVolume',
  'noteMissed',
  'forgetMissed',
  'listStaged',
]);

function isWriting([, name, args]: Request): boolean {
  if (name === 'nextSweep') return args[1].kind === 'remove';
  return name === 'handleOrphan' ? args[2].kind !== 'check' : WRITING.has(name);
}

/** Wraps a batch of listed keys so that its buffers are transferred to the calling thread instead of copied. */
export class WalkResponse {
  constructor(readonly batch: WalkBatch) {}
}

export class ThreadCalls {
  readonly #root: DriveRoot;
  readonly #syncs: Syncs;
  readonly #removals = new Removals();
  readonly #readers: DataReaders;
  readonly #spares: SpareFiles;
  readonly #area: WorkArea;
  readonly #writers: PartWriters;
  readonly #transactions: Transactions;
  readonly #partMoves: PartMoves;
  readonly #volumes: Volumes;
  readonly #uploads: UploadIndex;
  readonly #walks: Walks;
  readonly #sweeps: Sweeps;
  readonly #orphans: Orphans;
  readonly #missed: MissedChangeLog;

  /**
   * @param arena shared memory that calls from another thread can refer to by offset
   * @param isReadOnly rejects calls that write
   * @param writesParts allows part files to be written although the drive is read-only
   * @param poolShare how many threads of libuv's pool the drive may occupy
   * @param filesMax how many files the drive may keep open, apart from the part files that are being written
   */
  constructor(
    root: string,
    private readonly arena: SharedArrayBuffer = new SharedArrayBuffer(0),
    private readonly isReadOnly = false,
    private readonly writesParts = false,
    memory = new AlignedMemory(),
    poolShare?: number,
    filesMax = Infinity,
  ) {
    this.#root = new DriveRoot(root);
    this.#syncs = new Syncs(this.#root, poolShare, filesMax);
    this.#readers = new DataReaders(this.#root, divideDescriptors(filesMax).reads);
    this.#spares = new SpareFiles(this.#root);
    this.#area = new WorkArea(this.#root, this.#spares);
    this.#writers = new PartWriters(this.#root, this.#syncs, this.#area, memory, writesParts);
    this.#uploads = new UploadIndex(this.#root);
    const tools = {
      root: this.#root,
      syncs: this.#syncs,
      removals: this.#removals,
      readers: this.#readers,
      area: this.#area,
      writers: this.#writers,
      spares: this.#spares,
      uploads: this.#uploads,
    };
    this.#transactions = new Transactions(tools);
    this.#partMoves = new PartMoves(tools);
    this.#volumes = new Volumes(this.#root, this.#syncs, this.#removals, this.#area, this.#readers);
    this.#walks = new Walks(this.#root);
    this.#sweeps = new Sweeps(this.#root);
    this.#orphans = new Orphans(tools);
    this.#missed = new MissedChangeLog(this.#root, this.#removals);
  }

  get state(): DriveState {
    return this.#root.state;
  }

  /**
   * Carries out one call. `buffers` may be freed once the call has ended, which for a promise means once it has
   * settled. Bytes in the result are valid until the next call.
   */
  execute(request: Request, buffers: readonly ArrayBuffer[]): unknown {
    const [, name, args] = request;
    if (this.isReadOnly && isWriting(request) && !(this.writesParts && WRITING_PARTS.has(name)))
      throw new StorageError('drive-read-only', `drive ${this.#root.path} was opened read-only`, {
        drive: this.#root.path,
      });
    switch (name) {
      case 'readXlMeta':
        return this.#readXlMeta(...args);
      case 'readData':
        return this.#readers.read(args[0], args[1], args[2], this.#target(args[3]));
      case 'readFrames':
        return this.#readers.readFrames(args[0], args[1], args[2], this.#bytesOf(args[3], buffers));
      case 'openData':
        return this.#readers.open(...args);
      case 'closeData':
        return this.#readers.close(...args);
      case 'stage':
        return this.#stage(args[0], args[1], args[2], together(args[3].map((change) => unpack(change, buffers))));
      case 'commit':
        return this.#transactions.commit(...args);
      case 'settle':
        return this.#transactions.settle(...args);
      case 'writePart':
        return this.#writers.write(args[0], this.#bytesOf(args[1], buffers));
      case 'closePart':
        return this.#writers.close(...args);
      case 'abortPart':
        return this.#writers.abort(...args);
      case 'reserveData':
        return this.#writers.reserve(...args);
      case 'syncParts':
        return this.#writers.sync(...args);
      case 'dropParts':
        return this.#writers.drop(...args);
      case 'openWalk':
        return this.#walks.open(...args).then((batch) => new WalkResponse(batch));
      case 'nextWalk':
        return this.#walks.next(...args).then((batch) => new WalkResponse(batch));
      case 'closeWalk':
        return this.#walks.close(...args);
      default:
        return this.#executeInfrequent(request, buffers);
    }
  }

  #executeInfrequent(request: Request, buffers: readonly ArrayBuffer[]): unknown {
    const [, name, args] = request;
    switch (name) {
      case 'readFile':
        return this.#volumes.readFile(...args);
      case 'writeFile':
        return this.#volumes.writeFile(args[0], args[1], bytesAt(buffers, args[2]), args[3]);
      case 'listDir':
        return this.#volumes.listDir(...args);
      case 'remove':
        this.#uploads.noteChange(...args);
        return this.#volumes.remove(...args);
      case 'readFiles':
        return this.#volumes.readFiles(...args);
      case 'removeFiles':
        return this.#volumes.removeFiles(...args);
      case 'findUploads':
        return this.#uploads.find(...args);
      case 'statParts':
        return this.#readers.statParts(...args);
      case 'commitPart':
        return this.#partMoves.commitPart(args[0], args[1], args[2], args[3], bytesAt(buffers, args[4]));
      case 'verifyPart':
        return verifyPart(this.#root, ...args);
      case 'moveData':
        return this.#partMoves.moveData(...args);
      case 'nextSweep':
        return this.#sweeps.next(...args);
      case 'closeSweep':
        return this.#sweeps.close(...args);
      case 'handleOrphan':
        return this.#orphans.handle(...args);
      case 'noteMissed':
        return this.#missed.add(...args);
      case 'listMissed':
        return this.#missed.list(...args);
      case 'missedBy':
        return this.#missed.slotsOf(...args);
      case 'forgetMissed':
        return this.#missed.remove(...args);
      case 'listStaged':
        return this.#listStaged(...args);
      case 'info':
        return this.#volumes.info();
      case 'makeVolume':
        return this.#volumes.make(...args, this.#spares);
      case 'statVolume':
        return this.#volumes.stat(...args);
      case 'listVolumes':
        return this.#volumes.list(...args);
      case 'deleteVolume':
        return this.#volumes.delete(...args);
      case 'attach':
        this.#missed.recount();
        this.#spares.reset();
        this.#uploads.clear();
        return this.#root.attach(...args);
      case 'probe':
        return this.#probe();
      case 'close':
        this.#walks.closeAll();
        this.#uploads.clear();
        this.#sweeps.closeAll();
        this.#readers.closeAll();
        return this.#writers.closeAll();
      default:
        throw new Error(`unknown call ${name}`);
    }
  }

  #inArena([buffer, offset, length]: BytesRef): Uint8Array | undefined {
    return buffer === ARENA ? new Uint8Array(this.arena, offset, length) : undefined;
  }

  #bytesOf(parts: readonly (Uint8Array | BytesRef)[], buffers: Parameters<typeof bytesAt>[0]): Uint8Array[] {
    return parts.map((part) => (part instanceof Uint8Array ? part : (this.#inArena(part) ?? bytesAt(buffers, part))));
  }

  #target(target: Uint8Array | BytesRef | number): Uint8Array | number {
    return typeof target === 'number' || target instanceof Uint8Array ? target : (this.#inArena(target) ?? 0);
  }

  #stage(transaction: string, volume: string, path: string, change: VersionChange): Promise<StageResult> {
    const adopted = adoptOldDirectory(this.#root, this.#volumes, volume, path);
    const stage = (): Promise<StageResult> => this.#transactions.stage(transaction, volume, path, change);
    return adopted === undefined ? stage() : adopted.then(stage);
  }

  #readXlMeta(volume: string, path: string, inline: boolean, only?: ReadMetaOptions['only']): Uint8Array {
    const root = this.#root;
    root.check();
    const directory = root.resolve(volume, path);
    return root.inVolume(volume, `read ${volume}/${path}/xl.meta`, () => readMeta(root, directory, { inline, only }));
  }

  #listStaged(abandoned: readonly string[], selection: StagedSelection): StagedTransaction[] {
    for (const transaction of abandoned) {
      this.#writers.drop(transaction);
      this.#area.forget(transaction);
    }
    this.#root.check();
    return listStaged(this.#root, this.#area, this.#removals, selection);
  }

  /**
   * Checks that the drive does not hang: makes file calls, including a sync if the drive is writable. Only EIO fails
   * the probe. Any other error, such as a full drive, still shows that the drive responds.
   */
  async #probe(): Promise<void> {
    const file = `${this.#root.tmp}/probe`;
    try {
      this.#root.check();
      if (this.isReadOnly) return;
      unlinkIfThere(file);
      await syncAndClose(createFile(file, new Uint8Array(1)), this.#syncs);
      unlinkIfThere(file);
    } catch (error) {
      if (isErrno(error, 'EIO')) throw error;
    }
  }
}

function unpack(change: PackedChange, buffers: readonly ArrayBuffer[]): OneChange {
  if (change.kind === 'remove') return change;
  const { header, signature, headerBytes, record, inline, dataFrom, isLimited, freeVersionId } = change;
  return {
    kind: 'put',
    entry: {
      header: { ...header, signature: bytesAt(buffers, signature) },
      headerBytes: bytesAt(buffers, headerBytes),
      record: bytesAt(buffers, record),
    },
    ...(inline !== undefined && { inline: bytesAt(buffers, inline) }),
    ...(dataFrom !== undefined && { dataFrom }),
    ...(isLimited && { isLimited }),
    ...(freeVersionId !== undefined && { freeVersionId }),
  };
}
