/** A snapshot of a local file: its descriptor and its `fstat`. Renaming or replacing the name does not affect it. */
import { constants, type BigIntStats } from 'node:fs';
import { UsageError } from '../../../../shared/base/index.js';
import type { Segment } from '../body-digest.js';
import { digestOf } from '../digests.js';
import { SourceChanged } from '../errors.js';
import type { ByteRange } from '../parts.js';
import { close, fstat, open, readAt } from '../quick-files.js';
import { fileChunks } from './file-chunks.js';
import type { Source } from './source.js';

/**
 * File timestamps advance in ticks, so a file that was modified less than a tick ago can change again and keep its
 * timestamps. `COARSE_TICK_MS` applies to file systems that store only whole seconds.
 */
const TICK_MS = 20;
const COARSE_TICK_MS = 2_000;
/**
 * This many bytes at the end of the snapshot are compared, to tell a file that was appended to from a rewritten one.
 */
const TAIL_BYTES = 4096;

/** The state of a file: a string that changes when the file is modified. It includes ctime, which cannot be set. */
export const stateOf = ({ size, mtimeNs, ctimeNs, ino }: BigIntStats): string => `${size}-${mtimeNs}-${ctimeNs}-${ino}`;

/** The inode number in a file's state. */
export const inodeOf = (state: string): string => state.slice(state.lastIndexOf('-') + 1);

/**
 * True if any further change would alter `state`. False for a file that was modified within the last tick, and for an
 * empty (unknown) state. The state of an object is its ETag, for which this is always true.
 */
export function isSettled(state: string): boolean {
  const changedNs = /^\d+--?\d+-(\d+)-\d+$/.exec(state)?.[1];
  if (changedNs === undefined) return state !== '';
  const ageMs = Date.now() - Number(changedNs) / 1e6;
  return ageMs > (changedNs.endsWith('000000000') ? COARSE_TICK_MS : TICK_MS);
}

export class FileSource implements Source {
  readonly state: string;
  readonly sizeBytes: number;
  readonly modifiedMs: number;
  readonly isRemote = false;
  readonly hasRanges = true;
  readonly digests = [];
  readonly #isSettled: boolean;
  /** Set if the file may grow. */
  #tail: Buffer | undefined;
  #isClosed = false;

  private constructor(
    readonly name: string,
    private readonly fd: number,
    readonly stats: BigIntStats,
  ) {
    this.state = stateOf(stats);
    this.sizeBytes = Number(stats.size);
    this.modifiedMs = Number(stats.mtimeNs) / 1e6;
    this.#isSettled = isSettled(this.state);
  }

  /**
   * Opens a snapshot. A file that grows counts as changed, because it may have been rewritten. With `mayGrow`, as for a
   * log, growth is accepted if the bytes of the snapshot are still there.
   */
  static async open(path: string, mayGrow = false): Promise<FileSource> {
    // O_NONBLOCK keeps `open` from hanging if the file has been replaced with a named pipe.
    const fd = await open(path, constants.O_RDONLY | constants.O_NONBLOCK);
    try {
      const stats = await fstat(fd);
      if (!stats.isFile())
        throw Object.assign(new UsageError(`\`${path}\` is not a regular file.`), { code: 'EISDIR', path });
      const source = new FileSource(path, fd, stats);
      if (mayGrow) source.#tail = await source.#readTail();
      return source;
    } catch (error) {
      await close(fd);
      throw error;
    }
  }

  parts(): Promise<undefined> {
    return Promise.resolve(undefined);
  }

  async *open(range: ByteRange): AsyncGenerator<Uint8Array> {
    let position = range.first;
    for await (const chunk of fileChunks(this.fd, range)) {
      // After `close`, the descriptor's number may belong to another file, so this chunk must not be used.
      if (this.#isClosed) break;
      // Check the size during the read, only to end a long transfer early. The final check is in `confirm`.
      if (position <= range.last - chunk.length) this.#checkSize(await fstat(this.fd));
      position += chunk.length;
      yield chunk;
    }
    if (position <= range.last) throw new SourceChanged(this.name);
  }

  async read(): Promise<Buffer> {
    const bytes = await readAt(this.fd, 0, this.sizeBytes);
    if (this.sizeBytes === 0 && (await readAt(this.fd, 0, 1)).length > 0 && (await fstat(this.fd)).size === 0n)
      throw new UsageError(
        `\`${this.name}\` has content but states a size of 0, as the files in /proc do.`,
        'Pass it to the standard input of `mts pipe`.',
      );
    if (bytes.length < this.sizeBytes) throw new SourceChanged(this.name);
    return bytes;
  }

  /**
   * Throws SourceChanged if the bytes that were read (`segments`, each with its digest) are no longer in the file. They
   * are read a second time only if the timestamps cannot rule out a change, as after a rename, which updates ctime.
   */
  async confirm(segments: readonly Segment[]): Promise<void> {
    const now = await fstat(this.fd);
    if (this.#isSettled && stateOf(now) === this.state) return;
    this.#checkSize(now);
    if (this.#tail?.equals(await this.#readTail()) === false) throw new SourceChanged(this.name);
    for (const segment of segments)
      if ((await digestOf(segment.name, this.open(segment))) !== segment.hex) throw new SourceChanged(this.name);
  }

  async close(): Promise<void> {
    if (this.#isClosed) return;
    this.#isClosed = true;
    await close(this.fd);
  }

  #checkSize({ size }: BigIntStats): void {
    if (size < this.stats.size || (size > this.stats.size && this.#tail === undefined))
      throw new SourceChanged(this.name);
  }

  #readTail(): Promise<Buffer> {
    const length = Math.min(this.sizeBytes, TAIL_BYTES);
    return readAt(this.fd, this.sizeBytes - length, length);
  }
}
