/**
 * The messages between a LocalDrive and its thread: batches of calls and of responses. The small byte strings of a
 * batch are packed together into a few buffers, because transferring many small ones costs more than the file calls.
 *
 * A write is a transaction that is staged (made durable, but invisible), committed, and settled (cleaned up). A walk
 * lists the keys of a volume. A frame is a bitrot hash and the shard data that it covers.
 */
import { allocateBytes, LARGE_BUFFER_BYTES, type DriveErrorCode } from '../../shared/base/index.js';
import type { XlVersionHeader } from '../../shared/format/index.js';
import type {
  ChangedName,
  DriveInfo,
  DriveState,
  FrameRun,
  MissedChanges,
  OneChange,
  StagedTransaction,
  StageResult,
  UploadFolders,
  ListedVolume,
  ListVolumesOptions,
  VolumeInfo,
  WalkRequest,
  ReadMetaOptions,
} from './drive.js';
import type { Measured, Orphan, OrphanAction, OrphanState, SweepOptions, SweepStep } from './space.js';

/** Which transactions `listStaged` reports. */
export interface StagedSelection {
  /** The ID of the one transaction that the caller needs. */
  readonly only?: string | undefined;
  /** IDs that are reported although the transactions belong to this process. */
  readonly running?: readonly string[] | undefined;
}

/** Place of a byte string in the buffers of its batch, or in the arena. */
export type BytesRef = readonly [buffer: number, offset: number, length: number];
/**
 * The `buffer` index that refers to the arena, the shared memory that the thread receives once at startup. Passing
 * shared memory with each message would cost more than the rest of the message.
 */
export const ARENA = -1;

/** A part file of a transaction; `writer` is a number that identifies the open file in the thread. */
export interface PartName {
  readonly writer: number;
  readonly transaction: string;
  readonly dataDir: string;
  readonly partNumber: number;
  /** Written without direct I/O. */
  readonly isBuffered?: boolean;
}

/** OneChange with its byte strings packed. */
export type PackedChange = (
  | {
      readonly kind: 'put';
      readonly header: Omit<XlVersionHeader, 'signature'>;
      readonly signature: BytesRef;
      readonly headerBytes: BytesRef;
      readonly record: BytesRef;
      readonly inline?: BytesRef;
      readonly dataFrom?: string;
      readonly isLimited?: true;
    }
  | { readonly kind: 'remove'; readonly versionId: string }
) &
  Pick<OneChange, 'freeVersionId'>;

/**
 * A batch of a walk's entries. `keys` joins their keys with NUL, which no key contains. `metas` joins their metadata,
 * and `sizes` has the length of each entry's metadata, or -1 for a prefix.
 */
export interface WalkBatch {
  readonly keys: string;
  readonly sizes: Int32Array<ArrayBuffer>;
  readonly metas: Uint8Array<ArrayBuffer>;
  readonly isLast: boolean;
  readonly measured?: Measured;
}

/** The contents of files, one after the other, with the length of each or the reason why it has none. */
export interface PackedFiles {
  readonly bytes: Uint8Array;
  readonly sizes: readonly (number | 'absent' | 'unreadable')[];
}

/** Every call a thread handles: its arguments and its result. */
export interface Calls {
  attach: { args: readonly [id: string]; result: void };
  probe: { args: readonly []; result: void };
  close: { args: readonly []; result: void };
  info: { args: readonly []; result: DriveInfo };
  makeVolume: { args: readonly [volume: string]; result: void };
  statVolume: { args: readonly [volume: string]; result: VolumeInfo };
  listVolumes: { args: readonly [options: ListVolumesOptions]; result: ListedVolume[] };
  deleteVolume: { args: readonly [volume: string, force: boolean]; result: void };
  readFile: { args: readonly [volume: string, path: string]; result: Uint8Array };
  writeFile: { args: readonly [volume: string, path: string, bytes: BytesRef, isFormatting: boolean]; result: void };
  listDir: { args: readonly [volume: string, path: string]; result: string[] };
  remove: { args: readonly [volume: string, path: string]; result: void };
  readFiles: { args: readonly [volume: string, directory: string, names: readonly string[]]; result: PackedFiles };
  removeFiles: { args: readonly [volume: string, directory: string, names: readonly string[]]; result: void };
  findUploads: { args: readonly [bucket: string, prefix: string]; result: UploadFolders | undefined };
  readXlMeta: {
    args: readonly [volume: string, path: string, inline: boolean, only?: ReadMetaOptions['only']];
    result: Uint8Array;
  };
  stage: {
    args: readonly [transaction: string, volume: string, path: string, changes: readonly PackedChange[]];
    result: StageResult;
  };
  /** The result is true if nothing is left to settle. */
  commit: { args: readonly [transaction: string, leavesTrace: boolean]; result: boolean };
  settle: { args: readonly [transaction: string]; result: void };
  listStaged: {
    args: readonly [abandoned: readonly string[], selection: StagedSelection];
    result: StagedTransaction[];
  };
  commitPart: {
    args: readonly [transaction: string, uploadPath: string, dataDir: string, partNumber: number, partMeta: BytesRef];
    result: void;
  };
  /** Buffers in shared memory are passed without a copy; other buffers are packed into the batch. */
  writePart: { args: readonly [part: PartName, buffers: readonly (Uint8Array | BytesRef)[]]; result: void };
  closePart: { args: readonly [part: PartName]; result: void };
  abortPart: { args: readonly [part: PartName]; result: void };
  reserveData: { args: readonly [transaction: string, dataDir: string]; result: void };
  syncParts: { args: readonly [transaction: string]; result: void };
  dropParts: { args: readonly [transaction: string]; result: void };
  /** `openPart` is the number of a part whose file is opened at once instead of at its first read. */
  openData: {
    args: readonly [reader: number, volume: string, path: string, dataDir: string, openPart?: number | undefined];
    result: void;
  };
  /** Fills a range of the arena or other shared memory, or returns the bytes if `target` is only a length. */
  readData: {
    args: readonly [reader: number, partNumber: number, offset: number, target: Uint8Array | BytesRef | number];
    result: Uint8Array | undefined;
  };
  /** Fills shared memory with the data of consecutive frames, which are verified. */
  readFrames: {
    args: readonly [reader: number, partNumber: number, offset: number, pieces: readonly (Uint8Array | BytesRef)[]];
    result: void;
  };
  closeData: { args: readonly [reader: number]; result: void };
  statParts: {
    args: readonly [volume: string, path: string, dataDir: string, partNumbers: readonly number[]];
    result: number[];
  };
  verifyPart: {
    args: readonly [volume: string, path: string, dataDir: string, partNumber: number, frames: FrameRun];
    result: void;
  };
  moveData: { args: readonly [volume: string, path: string, dataDir: string, to: string]; result: void };
  noteMissed: { args: readonly [slots: readonly number[], name: ChangedName]; result: void };
  listMissed: { args: readonly [limit: number]; result: MissedChanges[] };
  missedBy: { args: readonly [name: ChangedName]; result: number[] };
  forgetMissed: { args: readonly [slot: number, names: readonly ChangedName[] | 'all']; result: void };
  /** Returns the first batch. */
  openWalk: { args: readonly [walk: number, volume: string, options: WalkRequest]; result: WalkBatch };
  nextWalk: { args: readonly [walk: number]; result: WalkBatch };
  closeWalk: { args: readonly [walk: number]; result: void };
  nextSweep: { args: readonly [sweep: number, options: SweepOptions]; result: SweepStep };
  closeSweep: { args: readonly [sweep: number]; result: void };
  handleOrphan: { args: readonly [volume: string, orphan: Orphan, action: OrphanAction]; result: OrphanState };
}
export type CallName = keyof Calls;

/** id 0: no response is expected. */
export type Request = { [Name in CallName]: readonly [id: number, name: Name, args: Calls[Name]['args']] }[CallName];
export interface RequestBatch {
  readonly requests: readonly Request[];
  readonly buffers: readonly ArrayBuffer[];
}

export interface Failure {
  /** undefined: a bug in the thread, not a drive error. */
  readonly code: DriveErrorCode | undefined;
  readonly message: string;
}
export type DriveResponse =
  | readonly [id: number, kind: 'value', value: unknown]
  | readonly [id: number, kind: 'bytes', value: BytesRef]
  | readonly [id: number, kind: 'failure', value: Failure];
export interface ResponseBatch {
  readonly answers: readonly DriveResponse[];
  readonly buffers: readonly ArrayBuffer[];
  readonly state: DriveState;
}

/** Handed to the thread when it starts. */
export interface ThreadData {
  readonly root: string;
  readonly arena: SharedArrayBuffer;
  /** True: calls that write are refused, and the drive is never probed with a file. */
  readonly isReadOnly: boolean;
  /**
   * Exception to `isReadOnly`: part files can be written into directories that the node's main process has reserved.
   */
  readonly writesParts?: boolean;
  /** The threads of libuv's pool that the drive may occupy. With 0, it waits for the device in its own thread. */
  readonly poolShare?: number;
  /** The files that the drive may keep open, apart from the part files that are being written. Default: no limit. */
  readonly filesMax?: number;
}

/** Byte strings shorter than `LARGE_BUFFER_BYTES` are packed together into buffers of up to this size. */
const PACKED_BYTES = 64 * 1024;

function copyOf(bytes: Uint8Array): ArrayBuffer {
  const copy = allocateBytes(bytes.length);
  copy.set(bytes);
  return copy.buffer;
}

/** Collects the byte strings of one batch. */
export class BatchBuffer {
  readonly #packed = new Uint8Array(PACKED_BYTES);
  #used = 0;
  /** The index in `#buffers` that is reserved for the bytes in `#packed`. */
  #packedAt: number | undefined;
  readonly #buffers: ArrayBuffer[] = [];

  /** Copies `bytes` into the batch; the caller may reuse them at once. */
  add(bytes: Uint8Array): BytesRef {
    if (bytes.length >= LARGE_BUFFER_BYTES) return [this.#buffers.push(copyOf(bytes)) - 1, 0, bytes.length];
    if (this.#used + bytes.length > PACKED_BYTES) this.#endPacked();
    this.#packedAt ??= this.#buffers.length++;
    const offset = this.#used;
    this.#packed.set(bytes, offset);
    this.#used += bytes.length;
    return [this.#packedAt, offset, bytes.length];
  }

  /** Returns the buffers of the batch for transfer and starts an empty batch. */
  seal(): ArrayBuffer[] {
    this.#endPacked();
    return this.#buffers.splice(0);
  }

  #endPacked(): void {
    if (this.#packedAt === undefined) return;
    this.#buffers[this.#packedAt] = copyOf(this.#packed.subarray(0, this.#used));
    this.#packedAt = undefined;
    this.#used = 0;
  }
}

/** The bytes a reference stands for: a view of the batch's buffer. */
export function bytesAt(buffers: readonly ArrayBuffer[], [buffer, offset, length]: BytesRef): Uint8Array<ArrayBuffer> {
  const from = buffers[buffer];
  return from === undefined ? new Uint8Array(0) : new Uint8Array(from, offset, length);
}
