/**
 * A file that is open for writing. Its writes are put in order and streamed into one PutObject. After any failure it can
 * no longer be committed, because clients close a file even if a write has failed.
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

/** The memory of a waiting write, beyond its data. */
const ENTRY_BYTES = 512;

const partialWrite = (): SftpError =>
  new SftpError(
    'unsupported',
    'Appending to or writing into an existing file is not supported; upload the whole file.',
  );

export class Upload {
  /** Writes that wait for earlier ones, by offset. */
  readonly #waiting = new Map<number, Buffer>();
  #waitingBytes = 0;
  #written = 0;
  /** The size that the client has set. */
  #declaredSize: number | undefined;
  #failure: Error | undefined;
  readonly #idle = setTimeout(
    () => this.#fail(new SftpError('failure', 'The upload was discarded because it was idle for too long.')),
    LIMITS.uploadIdleMs,
  );

  /** @param keptSize of an existing file that was not truncated, all of which must be overwritten; Infinity if unknown */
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
    // scp overwrites a file in place, and truncates it afterwards.
    const size = (await unlessStatus(stat(s3, path), 'denied'))?.size ?? Infinity;
    if (size > 0 && (mode.appends || !mode.creates)) throw partialWrite();
    return start(size, false);
  }

  get attributes(): Attributes {
    return { isDirectory: false, size: this.#written, modifiedMs: this.openedMs };
  }

  /** `data` is not used after the call. */
  async write(offset: number, data: Buffer): Promise<void> {
    if (this.#failure !== undefined) throw this.#failure;
    this.#idle.refresh();
    if (data.length === 0) return;
    try {
      if (offset !== this.#written) return this.#hold(offset, data);
      for (let next: Buffer | undefined = data; next !== undefined; next = this.#takeWaiting()) {
        await this.put.write(next);
        this.#written += next.length;
      }
    } catch (error) {
      throw this.#fail(error as Error);
    }
  }

  /** Clients set the final size before or after they write. */
  setSize(size: number): void {
    if (this.#failure !== undefined) throw this.#failure;
    if (size < this.#written || [...this.#waiting].some(([offset, { length }]) => offset + length > size))
      throw this.#fail(new SftpError('unsupported', 'Data that was written cannot be truncated.'));
    this.#declaredSize = size;
    this.keptSize = Math.min(this.keptSize, size);
  }

  async commit(): Promise<void> {
    if (this.#failure !== undefined) throw this.#failure;
    if (this.#waiting.size > 0 || this.#written < (this.#declaredSize ?? 0))
      throw new SftpError('unsupported', 'The writes left a gap or overlapped, so the file was not stored.');
    if (this.#written >= this.keptSize) await this.put.end();
    else if (this.#written > 0) throw partialWrite();
  }

  /** Discards the upload unless it was committed. */
  release(): void {
    clearTimeout(this.#idle);
    this.put.abort();
    this.#waiting.clear();
    this.#account(-this.#waitingBytes);
  }

  #fail(error: Error): Error {
    this.release();
    return (this.#failure ??= error);
  }

  #hold(offset: number, data: Buffer): void {
    if (this.keptSize > 0 && this.#written === 0) throw partialWrite();
    if (offset < this.#written || this.#waiting.has(offset))
      throw new SftpError('unsupported', 'Each part of a file can be written only once.');
    this.#account(data.length + ENTRY_BYTES);
    if (this.#waitingBytes > LIMITS.reorderBytesPerFile || this.usage.reorderBytes > LIMITS.reorderBytesPerNode)
      throw new SftpError('failure', 'Too many writes are out of order; upload the file in one segment.');
    this.#waiting.set(offset, Buffer.alloc(data.length, data));
  }

  #takeWaiting(): Buffer | undefined {
    const data = this.#waiting.get(this.#written);
    if (data !== undefined) this.#account(-data.length - ENTRY_BYTES);
    this.#waiting.delete(this.#written);
    return data;
  }

  #account(bytes: number): void {
    this.#waitingBytes += bytes;
    this.usage.reorderBytes += bytes;
  }
}
