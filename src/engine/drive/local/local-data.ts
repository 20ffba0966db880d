/**
 * The two streams of a local drive: a part file being written, and a data dir (the directory with the part files of one
 * object version) being read.
 */
import { assert, BULK_BYTES_MIN, StorageError, toError } from '../../../shared/base/index.js';
import { arenaMemory } from '../../../shared/erasure/index.js';
import type { DataReader, ShardWriter } from '../drive.js';
import { ARENA, type BytesRef, type PartName } from '../messages.js';
import type { ThreadLink } from './thread-link.js';

let usesDirectIo = true;

/** Whether the part files that this process creates from now on bypass the page cache where that is possible. */
export function useDirectIo(isUsed: boolean): void {
  usesDirectIo = isUsed;
}

export class LocalShardWriter implements ShardWriter {
  private readonly part: PartName;
  #failure: Error | undefined;

  constructor(
    private readonly link: ThreadLink,
    part: PartName,
  ) {
    this.part = usesDirectIo ? part : { ...part, isBuffered: true };
  }

  write(buffers: readonly Uint8Array[]): Promise<void> {
    // The drive's thread writes buffers in shared memory to the file without a copy. Other buffers are copied now, so
    // the caller can reuse those at once.
    const parts = buffers.map((buffer) => sharedRef(buffer) ?? this.link.pack(buffer));
    return this.#watched(() => this.link.call('writePart', [this.part, parts]));
  }

  close(): Promise<void> {
    return this.#watched(() => this.link.call('closePart', [this.part]));
  }

  async abort(): Promise<void> {
    try {
      await this.link.call('abortPart', [this.part]);
    } catch {
      // Ignore the failure: the file's whole directory is removed anyway, by the cleanup at the end of the write or by
      // crash recovery.
    }
  }

  async #watched(call: () => Promise<void>): Promise<void> {
    if (this.#failure !== undefined) throw this.#failure;
    try {
      await call();
    } catch (error) {
      this.#failure ??= toError(error);
      throw this.#failure;
    }
  }
}

export class LocalDataReader implements DataReader {
  #isClosed = false;

  constructor(
    private readonly link: ThreadLink,
    private readonly reader: number,
    private readonly onClose?: () => void,
  ) {}

  async read(partNumber: number, offset: number, target: Uint8Array): Promise<void> {
    this.#begin(target.length);
    const bytes = await this.link.call('readData', [
      this.reader,
      partNumber,
      offset,
      sharedRef(target) ?? target.length,
    ]);
    if (bytes !== undefined) target.set(bytes);
  }

  async readFrames(partNumber: number, offset: number, pieces: readonly Uint8Array[]): Promise<void> {
    this.#begin(pieces[0]?.length ?? 0);
    const refs = pieces.map(sharedRef);
    assert(
      refs.every((ref) => ref !== undefined),
      'frames are read into shared memory',
    );
    await this.link.call('readFrames', [this.reader, partNumber, offset, refs]);
  }

  #begin(sizeBytes: number): void {
    if (this.#isClosed) throw new StorageError('file-not-found', 'cannot read from a closed data directory');
    if (sizeBytes >= BULK_BYTES_MIN) this.link.flushSoon();
  }

  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.onClose?.();
    this.link.notifyLater('closeData', [this.reader]);
  }
}

/** A reference by which the drive's thread can use shared memory in place; undefined for memory that is not shared. */
function sharedRef(bytes: Uint8Array): BytesRef | Uint8Array | undefined {
  if (bytes.buffer === arenaMemory()) return [ARENA, bytes.byteOffset, bytes.length];
  return bytes.buffer instanceof SharedArrayBuffer ? bytes : undefined;
}
