/**
 * Downloads into a temporary file, which is synced and renamed at the commit. A session (a small file in the config
 * directory) records the finished ranges, so that a later run can resume. Its stamp identifies the source and the
 * ranges, and is empty if the download cannot be resumed.
 */
import { constants } from 'node:fs';
import { copyFile, rm } from 'node:fs/promises';
import { dirname } from 'node:path';
import { assert, isErrno } from '../../../../shared/base/index.js';
import type { Segment } from '../body-digest.js';
import { digestOf } from '../digests.js';
import type { TransferContext } from '../context.js';
import { partSize, type PartRange } from '../parts.js';
import { close, datasync, fstat, lstatIfPresent, mkdirAll, open, rename, write } from '../quick-files.js';
import type { RangeReader } from '../range-reader.js';
import { fileChunks } from '../source/file-chunks.js';
import { stateOf } from '../source/file-source.js';
import type { Source } from '../source/source.js';
import { BlockWriter, writeFully } from './block-writer.js';
import { finishFile, PRIVATE_MODE, publish, type PublishOptions } from './local-file.js';
import type { FileTarget } from './local-target.js';
import { sessionStamp, type Session, type SessionPart } from './sessions.js';
import type { Sink } from './sink.js';
import { removeLeftovers, temporaryOwner, temporaryPath } from './temporary-files.js';

/**
 * A multipart object is downloaded with one range per part only if its parts are within these sizes (the last may be
 * smaller). Smaller parts would take too many requests, and larger ones would leave too few to run in parallel.
 */
const RANGE_BYTES = { min: 1024 * 1024, max: 128 * 1024 * 1024 };
const EVERYTHING = { first: 0, last: Infinity };

export class FileSink implements Sink {
  readonly isRemote = false;
  readonly takesRanges = true;
  readonly needsMd5 = false;
  /** The path of the temporary file, until the file is renamed to the target. */
  #path: string | undefined;
  #fd: number | undefined;
  #writer: BlockWriter | undefined;
  #session: Session | undefined;
  #hasRanges = false;

  constructor(
    private readonly target: FileTarget,
    private readonly options: PublishOptions,
    private readonly context: TransferContext,
  ) {}

  readonly readBack = (): AsyncIterable<Uint8Array> => fileChunks(this.#file.fd, EVERYTHING);

  takesParts(parts: readonly PartRange[]): boolean {
    const sizes = parts.map(partSize);
    return sizes.every(
      (size, index) => size <= RANGE_BYTES.max && (size >= RANGE_BYTES.min || index === sizes.length - 1),
    );
  }

  async store(bytes: Uint8Array): Promise<string> {
    await this.#open('', bytes.length);
    await write(this.#file.fd, bytes);
    await datasync(this.#file.fd);
    return this.#publish();
  }

  async begin(source: Source, ranges: readonly PartRange[]): Promise<ReadonlyMap<number, Segment>> {
    const resumed = await this.#open(sessionStamp(source, ranges), source.sizeBytes ?? Infinity);
    const { fd, path } = this.#file;
    this.#writer = new BlockWriter(fd);
    if (ranges.length === 1) await this.#writer.openDirect(path, source.sizeBytes ?? Infinity);
    return new Map(resumed.map(({ number, segment }) => [number, segment]));
  }

  async write({ number }: PartRange, reader: RangeReader): Promise<void> {
    const writer = this.#writer;
    assert(writer, 'ranges are written after the transfer has begun');
    await reader.blocks((block, at) => writer.write(block, at));
    if (this.#session === undefined) return;
    for (const segment of await reader.segments()) this.#session.add({ number, segment });
    this.#hasRanges = true;
    writer.writeBack();
  }

  async commit(): Promise<string> {
    await this.#writer?.sync();
    return this.#publish();
  }

  async abort(mayResume: boolean): Promise<void> {
    await this.#close().catch(() => undefined);
    if (mayResume && this.#hasRanges && this.#session !== undefined) return this.#session.release();
    if (this.#path !== undefined) await rm(this.#path, { force: true }).catch(() => undefined);
    this.#session?.remove();
  }

  get #file(): { readonly fd: number; readonly path: string } {
    assert(this.#fd !== undefined && this.#path !== undefined, 'the temporary file is open');
    return { fd: this.#fd, path: this.#path };
  }

  /** Resumes or removes what earlier runs left, and resolves to the ranges that are in the file. */
  async #open(stamp: string, sizeBytes: number): Promise<SessionPart[]> {
    const { target, context } = this;
    const { resumable, obsolete } = context.sessions.takeOver(target.path, stamp);
    const path = temporaryPath(target.path, stamp !== '');
    const parts = resumable === undefined ? [] : await this.#adopt(resumable, path);
    for (const session of resumable === undefined ? obsolete : [resumable, ...obsolete]) {
      if (temporaryOwner(session.handle, target.path) !== undefined) await rm(session.handle, { force: true });
      session.remove();
    }
    const isNewDirectory = this.#fd === undefined && (await this.#create(path));
    if (stamp !== '') this.#session = context.sessions.create(target.path, { stamp, handle: path }, parts);
    this.#hasRanges = parts.length > 0;
    await removeLeftovers(target.path, isNewDirectory, sizeBytes);
    return parts;
  }

  /** Resolves to true if the directory had to be created too. */
  async #create(path: string): Promise<boolean> {
    let isNewDirectory = false;
    try {
      this.#fd = await open(path, 'wx+', PRIVATE_MODE);
    } catch (error) {
      if (!isErrno(error, 'ENOENT', 'ENOTDIR')) throw error;
      await mkdirAll(dirname(path));
      isNewDirectory = true;
      this.#fd = await open(path, 'wx+', PRIVATE_MODE);
    }
    this.#path = path;
    return isNewDirectory;
  }

  /**
   * Moves the temporary file of an earlier run (`handle`) to `path`, and resolves to the ranges in it that still match
   * their recorded digest.
   */
  async #adopt({ handle, parts }: Session, path: string): Promise<SessionPart[]> {
    const owner = temporaryOwner(handle, this.target.path);
    if (owner === undefined) return [];
    try {
      // Copy the file if the process that wrote it may still be running, as on another machine. Otherwise take it over.
      await (owner === 'unknown' ? copyFile(handle, path, constants.COPYFILE_FICLONE) : rename(handle, path));
      this.#fd = await open(path, constants.O_RDWR | constants.O_NOFOLLOW);
      this.#path = path;
    } catch {
      await rm(path, { force: true });
      return [];
    }
    const intact: SessionPart[] = [];
    for (const part of parts.values()) {
      const { segment } = part;
      if ((await digestOf(segment.name, fileChunks(this.#file.fd, segment))) === segment.hex) intact.push(part);
    }
    return intact;
  }

  async #publish(): Promise<string> {
    let written = await fstat(this.#file.fd);
    // Restore the temporary file if another process has removed it. On NFS, the link count of an open file may not drop
    // to 0, so the name is checked too, except for a small download that was written at once by `store`.
    if (written.nlink === 0n || (this.#writer !== undefined && (await lstatIfPresent(this.#file.path)) === undefined)) {
      await this.#restore();
      written = await fstat(this.#file.fd);
    }
    const { fd, path } = this.#file;
    await finishFile(fd, written, this.target, { ...this.options, onLoss: this.context.onLoss });
    await this.#close();
    await publish(path, this.target.path, this.options.keepsExisting);
    this.#path = undefined;
    this.#session?.remove();
    // Return the state of the new file (size, times and inode), or '' if another process has already replaced it.
    const now = await lstatIfPresent(this.target.path);
    return now?.ino === written.ino && now.size === written.size ? stateOf(now) : '';
  }

  /**
   * Copies the content from the open descriptor into a new temporary file, after another process has removed the first
   * one as a leftover.
   */
  async #restore(): Promise<void> {
    const { fd } = this.#file;
    await this.#writer?.close();
    await this.#create(temporaryPath(this.target.path));
    try {
      for await (const chunk of fileChunks(fd, EVERYTHING)) await writeFully(this.#file.fd, chunk);
      await datasync(this.#file.fd);
    } finally {
      await close(fd);
    }
  }

  async #close(): Promise<void> {
    const fd = this.#fd;
    this.#fd = undefined;
    if (this.#writer !== undefined) await this.#writer.close();
    if (fd !== undefined) await close(fd);
  }
}
