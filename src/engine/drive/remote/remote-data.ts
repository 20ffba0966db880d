/**
 * The part file writer and the data reader of a remote drive. Their files are open on the drive's node (the owner),
 * which closes them if the connection breaks. So each is bound to one connection.
 */
import { StorageError, toError, totalLength } from '../../../shared/base/index.js';
import type { CallOptions } from '../../../shared/net/index.js';
import type { DataReader, ShardWriter } from '../drive.js';
import { FrameTargets } from '../frame.js';
import { SHARD_BYTES_MAX } from './remote-calls.js';

/**
 * How the writer and the reader call the owner. `callOn` takes the operation's name without the prefix `drive.`, and
 * its arguments without the drive's path and ID, which `callOn` adds.
 */
export interface RemoteCalls {
  /** Number of the current connection; undefined if there is none. */
  readonly connection: number | undefined;
  callOn(operation: string, args: readonly unknown[], options: CallOptions): Promise<unknown>;
  /**
   * Records the connection that carries a transaction's part files; the owner discards them if that connection closes.
   */
  wroteOn(transaction: string, connection: number): void;
}

/**
 * How long the call that opens a data directory may be deferred. It is short, because an overwrite can remove the
 * directory until it is open.
 */
const OPEN_DEFER_MS = 20;
/** No request waits for a data directory to be closed, so that call can wait this long to be sent with another. */
const CLOSE_DEFER_MS = 100;

let lastNumber = 0;

/** Returns a buffer in shared memory as it is. Copies any other buffer, so that the caller can reuse it at once. */
export function sharedOrCopy(buffer: Uint8Array): Uint8Array {
  return buffer.buffer instanceof SharedArrayBuffer ? buffer : new Uint8Array(buffer);
}

export class RemoteShardWriter implements ShardWriter {
  /** Unique in this process, across all drives. */
  readonly #number = ++lastNumber;
  #connection: number | undefined;
  #position = 0;
  #failure: Error | undefined;
  #isClosed = false;

  constructor(
    private readonly calls: RemoteCalls,
    private readonly transaction: string,
    private readonly dataDir: string,
    private readonly partNumber: number,
  ) {}

  async write(buffers: readonly Uint8Array[]): Promise<void> {
    const kept = buffers.map(sharedOrCopy);
    await Promise.all(portionsOf(kept).map((data) => this.#call('writePart', data)));
  }

  async close(): Promise<void> {
    await this.#call('closePart', []);
    this.#isClosed = true;
  }

  async abort(): Promise<void> {
    this.#failure ??= new StorageError('file-not-found', 'cannot write to an aborted part file');
    try {
      // Do not abort a closed file: the owner no longer knows its number, and would refuse the call.
      if (!this.#isClosed) await this.#send('abortPart', []);
    } catch {
      // Ignore the failure: the file's whole directory is removed anyway, by the cleanup at the end of the write or by
      // crash recovery.
    }
  }

  async #call(operation: string, data: readonly Uint8Array[]): Promise<void> {
    if (this.#failure !== undefined) throw this.#failure;
    try {
      await this.#send(operation, data);
    } catch (error) {
      this.#failure ??= toError(error);
      throw this.#failure;
    }
  }

  async #send(operation: string, data: readonly Uint8Array[]): Promise<void> {
    // The first call binds the file to the current connection. Without one, use -1, which matches no connection, so
    // that the call fails with the reason why the node is unreachable.
    if (this.#connection === undefined) {
      this.#connection = this.calls.connection ?? -1;
      this.calls.wroteOn(this.transaction, this.#connection);
    }
    const position = this.#position;
    for (const piece of data) this.#position += piece.length;
    await this.calls.callOn(operation, [this.#number, this.transaction, this.dataDir, this.partNumber, position], {
      data,
      inOrder: true,
      connection: this.#connection,
    });
  }
}

/** Splits the bytes, in order, into one list per message. */
function portionsOf(buffers: readonly Uint8Array[]): Uint8Array[][] {
  const portions: Uint8Array[][] = [[]];
  let room = SHARD_BYTES_MAX;
  for (const buffer of buffers) {
    for (let from = 0; from < buffer.length;) {
      if (room === 0) {
        portions.push([]);
        room = SHARD_BYTES_MAX;
      }
      const piece = buffer.subarray(from, from + room);
      portions.at(-1)?.push(piece);
      from += piece.length;
      room -= piece.length;
    }
  }
  return portions;
}

interface OpenUrgency {
  /** Nobody waits for `opened`, so the response may be deferred. */
  readonly isUnawaited: boolean;
  /** The call that opens the directory may be deferred too. */
  readonly isDeferrable: boolean;
}

export class RemoteDataReader implements DataReader {
  readonly #number = ++lastNumber;
  readonly #connection: number;
  /** Resolves with the error if opening failed; never rejects. */
  readonly #opening: Promise<unknown>;
  #isClosed = false;

  constructor(
    private readonly calls: RemoteCalls,
    volume: string,
    path: string,
    dataDir: string,
    onlyPart: number | undefined,
    { isUnawaited, isDeferrable }: OpenUrgency,
  ) {
    this.#connection = calls.connection ?? -1;
    // Not awaited: the first read reports a failure.
    this.#opening = this.#call('openData', [this.#number, volume, path, dataDir, onlyPart, isUnawaited], {
      deferMs: isDeferrable ? OPEN_DEFER_MS : undefined,
    }).catch((error: unknown) => error);
  }

  /** Resolves when the owner has opened the directory; rejects if opening failed. */
  async opened(): Promise<void> {
    const failure = await this.#opening;
    if (failure instanceof Error) throw failure;
  }

  async read(partNumber: number, offset: number, target: Uint8Array): Promise<void> {
    if (this.#isClosed) throw closed();
    const reads: Promise<unknown>[] = [];
    for (let from = 0; from < target.length || from === 0; from += SHARD_BYTES_MAX) {
      const into = target.subarray(from, from + SHARD_BYTES_MAX);
      reads.push(this.#call('readData', [this.#number, partNumber, offset + from, into.length], { into }));
    }
    await this.#outcomeOf(Promise.all(reads));
  }

  /**
   * Reads data without its bitrot hashes. The owner verifies the hashes in its drive's thread, which saves CPU time on
   * this event loop. No second check is needed, because the connection detects changes in transit.
   */
  async readFrames(partNumber: number, offset: number, pieces: readonly Uint8Array[]): Promise<void> {
    if (this.#isClosed) throw closed();
    const targets = new FrameTargets(pieces);
    const length = totalLength(targets.all);
    const args = [this.#number, partNumber, offset, length, pieces.map((piece) => piece.length)];
    await this.#outcomeOf(this.#call('readData', args, { into: targets.all }));
  }

  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#call('closeData', [this.#number], { deferMs: CLOSE_DEFER_MS }).catch(() => undefined);
  }

  /** Awaits a read. If it fails, an error from opening takes precedence over its own. */
  async #outcomeOf<T>(read: Promise<T>): Promise<T> {
    try {
      return await read;
    } catch (error) {
      throw (await this.#opening) ?? error;
    }
  }

  #call(operation: string, args: readonly unknown[], options?: CallOptions): Promise<unknown> {
    return this.calls.callOn(operation, args, { connection: this.#connection, ...options });
  }
}

function closed(): StorageError {
  return new StorageError('file-not-found', 'cannot read from a closed data directory');
}
