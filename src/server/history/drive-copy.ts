/**
 * One drive's copy of the history, which is this node's record of admin changes, deletions, problems and jobs. In
 * memory, each kind of entry has a log that is divided into segments (entry-log.ts). Each file holds one segment.
 */
import { crc32 } from 'node:zlib';
import { HungCallError, LocalDrive, type Drive } from '../../engine/drive/index.js';
import { orUndefined, scheduleByTimers } from '../../shared/base/index.js';
import { SYSTEM_VOLUME } from '../../shared/format/index.js';
import { decodeSegment, HISTORY_DIRECTORY, parseSegmentName, type EntryKind } from '../../shared/history/index.js';
import type { EntryLog } from './entry-log.js';

/** The thread that `save` starts for its writes ends after this long without a save. */
const WRITER_IDLE_MS = 30_000;

export type Logs = Readonly<Record<EntryKind, EntryLog>>;

export class DriveCopy {
  /** The drive's entries have been read at least once. */
  isLoaded = false;
  /** True while a call to the drive hangs. Do not save meanwhile: each attempt would leave another blocked thread. */
  isHung = false;
  /** The checksum of each file, as it was last read or written. */
  readonly #files = new Map<string, number>();
  #writer: Drive | undefined;
  #cancelIdle: (() => void) | undefined;

  constructor(
    readonly drive: Drive,
    private readonly logs: Logs,
  ) {}

  /** Adds the files that have not been read yet to the logs. */
  async load(drive = this.drive): Promise<void> {
    const listed = (await orUndefined(drive.listDir(SYSTEM_VOLUME, HISTORY_DIRECTORY), 'file-not-found')) ?? [];
    const names = new Set(listed);
    // A replaced disk has none of the files.
    for (const name of this.#files.keys()) if (!names.has(name)) this.#files.delete(name);
    for (const name of listed.toReversed()) {
      const segment = parseSegmentName(name);
      if (segment === undefined || this.#files.has(name)) continue;
      const [bytes] = await drive.readFiles(SYSTEM_VOLUME, HISTORY_DIRECTORY, [name]);
      // An unreadable file counts as empty, and is replaced.
      const content = bytes instanceof Uint8Array ? bytes : new Uint8Array();
      const log = this.logs[segment.kind];
      const checksum = crc32(content);
      if (log.segments.find((one) => one.name === name)?.checksum !== checksum)
        log.absorb(segment.number, decodeSegment(content, segment.kind));
      this.#files.set(name, checksum);
    }
    this.isLoaded = true;
  }

  /**
   * Writes and deletes files until they match the in-memory logs. While the server handles requests (`isServing`), this
   * uses a thread of its own, because on a frozen file system a write would block the thread that serves the drive's
   * reads.
   */
  async save({ isServing }: { readonly isServing: boolean }): Promise<void> {
    this.#cancelIdle?.();
    const drive =
      isServing && this.drive instanceof LocalDrive ? (this.#writer ??= this.drive.openWriter()) : this.drive;
    try {
      await this.load(drive);
      await this.#write(drive);
      this.#cancelIdle = scheduleByTimers(() => void this.close(), WRITER_IDLE_MS);
    } catch (error) {
      if (error instanceof HungCallError) {
        this.isHung = true;
        void error.ended.then(() => (this.isHung = false));
      }
      void this.close();
      throw error;
    }
  }

  /** Never rejects. */
  async close(): Promise<void> {
    const writer = this.#writer;
    this.#writer = undefined;
    this.#cancelIdle?.();
    await writer?.close().catch(() => undefined);
  }

  async #write(drive: Drive): Promise<void> {
    const segments = Object.values(this.logs).flatMap((log) => log.segments);
    const kept = new Set(segments.map(({ name }) => name));
    for (const name of this.#files.keys()) {
      if (kept.has(name)) continue;
      await drive.removeFiles(SYSTEM_VOLUME, HISTORY_DIRECTORY, [name]);
      this.#files.delete(name);
    }
    for (const segment of segments.toReversed()) {
      const { name, checksum } = segment;
      if (this.#files.get(name) === checksum) continue;
      await drive.writeFile(SYSTEM_VOLUME, `${HISTORY_DIRECTORY}/${name}`, segment.encode());
      this.#files.set(name, checksum);
    }
  }
}
