/**
 * A file that is open for writing over SFTP. Its writes are put in order and streamed into one PutObject. After any
 * failure the upload cannot be committed: clients close a file even if a write has failed, and that close must not
 * store an incomplete object. Many clients ignore the status of the close, so each problem is reported by the earliest
 * request that can detect it.
 */
import { LIMITS, type NodeUsage } from '../limits.js';
import { hasS3Code, SftpError, unlessStatus } from '../status.js';
import { refuseDirectory, stat, type Attributes } from './directories.js';
import { requireFileName, type Path } from './path.js';
import type { S3Calls } from './s3-calls.js';
import { StreamedPut } from './streamed-put.js';

export interface WriteMode {
  readonly creates: boolean;
  readonly truncates: boolean;
  readonly appends: boolean;
  readonly isExclusive: boolean;
}

/** The estimated memory that an entry of `#waiting` takes in addition to its data. */
const ENTRY_BYTES = 512;

const partialWrite = (): SftpError =>
  new SftpError(
    'unsupported',
    'Appending to or writing into an existing file is not supported; upload the whole file.',
  );

export class Upload {
  /** Writes that wait for earlier ones, in the order of their offsets. */
  readonly #waiting: { readonly offset: number; readonly data: Buffer }[] = [];
  #waitingBytes = 0;
  /** The number of bytes sent to the PutObject. */
  #written = 0;
  /** `#received` is the total size of all writes, and `#end` the highest offset at which a write has ended. */
  #received = 0;
  #end = 0;
  /** The size that the client has set. */
  #declaredSize = 0;
  #failure: Error | undefined;
  /** True once a write or a change of the size has been answered with a failure. */
  wasRefused = false;
  readonly #idle = setTimeout(
    () => this.#fail(new SftpError('failure', 'The upload was discarded because it was idle for too long.')),
    LIMITS.uploadIdleMs,
  );

  /**
   * @param keptSize if an existing file was opened without truncation, its size, or Infinity if that is unknown;
   * otherwise 0. The upload is committed only if it overwrites at least this many bytes.
   */
  private constructor(
    readonly path: Path,
    private readonly put: StreamedPut,
    private keptSize: number,
    private readonly usage: NodeUsage,
    private readonly openedMs: number,
  ) {}

  static async open(s3: S3Calls, path: Path, mode: WriteMode, usage: NodeUsage): Promise<Upload> {
    requireFileName(path);
    await refuseDirectory(s3, path);
    if (!mode.creates) await unlessStatus(stat(s3, path), 'denied');
    const start = async (keptSize: number, mustBeNew: boolean): Promise<Upload> =>
      new Upload(path, await StreamedPut.start(s3, path, mustBeNew), keptSize, usage, s3.nowMs);
    try {
      return await start(0, mode.isExclusive || !mode.truncates);
    } catch (error) {
      if (!hasS3Code(error, 'PreconditionFailed')) throw error;
    }
    if (mode.isExclusive) throw new SftpError('failure', `${path.text} already exists.`);
    // The file exists, and the client did not ask to truncate it. scp does that: it overwrites the file from its start
    // and sets the size afterwards. Allow it; `commit` refuses the upload if any of the old content would remain.
    const size = (await unlessStatus(stat(s3, path), 'denied'))?.size ?? Infinity;
    if (size > 0 && (mode.appends || !mode.creates)) throw partialWrite();
    return start(size, false);
  }

  get attributes(): Attributes {
    if (this.#failure !== undefined) throw this.#failure;
    return { isDirectory: false, size: this.#size, modifiedMs: this.openedMs };
  }

  get #size(): number {
    return Math.max(this.#end, this.#declaredSize);
  }

  /** The caller may reuse `data` once the returned promise has settled. */
  write(offset: number, data: Buffer): Promise<void> {
    return this.#change(async () => {
      if (data.length === 0) return;
      const index = this.#placeOf(offset, data.length);
      this.#received += data.length;
      this.#end = Math.max(this.#end, offset + data.length);
      this.#limitHoles(this.#end);
      await this.put.admit(this.#size);
      if (offset !== this.#written) return this.#hold(index, offset, data);
      await this.#send(data);
    });
  }

  /** Clients set the final size before or after they write. */
  setSize(size: number): Promise<void> {
    return this.#change(async () => {
      if (size < this.#end) throw new SftpError('unsupported', 'Data that was written cannot be truncated.');
      if (this.#received > 0 && size > this.#size) this.#limitHoles(size);
      this.#declaredSize = size;
      this.keptSize = Math.min(this.keptSize, size);
      await this.put.admit(size);
    });
  }

  /** Stores the object. As in POSIX, the parts that were never written are filled with zeros. */
  async commit(): Promise<void> {
    if (this.#failure !== undefined) throw this.#failure;
    if (this.#written < this.keptSize) {
      if (this.#size > 0) throw partialWrite();
      return;
    }
    this.#limitHoles(this.#size);
    const zeros = Buffer.alloc(Math.min(this.#size - this.#received, LIMITS.dataBytes));
    while (this.#written < this.#size)
      await this.#send(zeros.subarray(0, (this.#waiting[0]?.offset ?? this.#size) - this.#written));
    await this.put.end();
  }

  /** Discards the upload unless it was committed. */
  release(): void {
    clearTimeout(this.#idle);
    this.put.abort();
    this.#waiting.length = 0;
    this.#account(-this.#waitingBytes);
  }

  #fail(error: Error): Error {
    this.release();
    return (this.#failure ??= error);
  }

  async #change(work: () => Promise<void>): Promise<void> {
    try {
      if (this.#failure !== undefined) throw this.#failure;
      this.#idle.refresh();
      await work();
    } catch (error) {
      this.wasRefused = true;
      throw this.#fail(error as Error);
    }
  }

  #limitHoles(size: number): void {
    if (size - this.#received > LIMITS.holeBytes)
      throw new SftpError('unsupported', `The holes of a sparse file must not exceed ${LIMITS.holeBytes} bytes.`);
  }

  /** The index in `#waiting` at which a write belongs. Throws if the write overlaps an earlier one. */
  #placeOf(offset: number, length: number): number {
    const index = this.#waiting.findLastIndex((other) => other.offset <= offset) + 1;
    const [before, after] = [this.#waiting[index - 1], this.#waiting[index]];
    const start = before === undefined ? this.#written : before.offset + before.data.length;
    if (offset < start || offset + length > (after?.offset ?? Infinity))
      throw new SftpError('unsupported', 'Each part of a file can be written only once.');
    return index;
  }

  /** Also sends the writes that waited for this one. */
  async #send(data: Buffer): Promise<void> {
    for (let next: Buffer | undefined = data; next !== undefined; next = this.#takeWaiting()) {
      await this.put.write(next);
      this.#written += next.length;
    }
  }

  #hold(index: number, offset: number, data: Buffer): void {
    if (this.keptSize > 0 && this.#written === 0) throw partialWrite();
    this.#account(data.length + ENTRY_BYTES);
    if (this.#waitingBytes > LIMITS.reorderBytesPerFile || this.usage.reorderBytes > LIMITS.reorderBytesPerNode)
      throw new SftpError('failure', 'Too many writes are out of order; upload the file in one segment.');
    this.#waiting.splice(index, 0, { offset, data: Buffer.alloc(data.length, data) });
  }

  #takeWaiting(): Buffer | undefined {
    const data = this.#waiting[0]?.offset === this.#written ? this.#waiting.shift()?.data : undefined;
    if (data !== undefined) this.#account(-data.length - ENTRY_BYTES);
    return data;
  }

  #account(bytes: number): void {
    this.#waitingBytes += bytes;
    this.usage.reorderBytes += bytes;
  }
}
