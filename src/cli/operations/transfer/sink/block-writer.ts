/** Writes large blocks to an open file, bypassing the page cache where that is faster. */
import * as fs from 'node:fs';
import { promisify } from 'node:util';
import { isErrno } from '../../../../shared/base/index.js';
import { close, open, statfs } from '../quick-files.js';

/** `f_type` of ext4 and XFS. Elsewhere direct I/O may be emulated, or cost a network round trip for each write. */
const DIRECT_FILE_SYSTEMS = new Set([0xef53, 0x58465342]);
/**
 * The file sizes for which direct I/O is used. Smaller files gain nothing from it. Larger ones are written faster
 * through the page cache, from which the kernel keeps many writes in flight.
 */
const DIRECT_BYTES = { min: 2 * 1024 * 1024, max: 64 * 1024 * 1024 };
/** A multiple of every device's block size. */
const DIRECT_ALIGNMENT = 64 * 1024;

const write = promisify(fs.write);

/** Writes all of `chunk` at `position`, or at the current file offset. */
export async function writeFully(fd: number, chunk: Uint8Array, position?: number): Promise<void> {
  for (let done = 0; done < chunk.length;) {
    const at = position === undefined ? null : position + done;
    done += (await write(fd, chunk, done, chunk.length - done, at)).bytesWritten;
  }
}

export class BlockWriter {
  #directFd: number | undefined;
  #isDirect = false;
  #writingBack: Promise<void> | undefined;

  constructor(private readonly fd: number) {}

  get isDirect(): boolean {
    return this.#isDirect;
  }

  /**
   * Opens the file a second time for direct I/O, if its size and file system are suitable. A download is synced to disk
   * anyway, and copying the data into the page cache costs as much CPU time as receiving it.
   */
  async openDirect(path: string, sizeBytes: number): Promise<void> {
    if (process.platform !== 'linux' || sizeBytes < DIRECT_BYTES.min || sizeBytes > DIRECT_BYTES.max) return;
    try {
      if (!DIRECT_FILE_SYSTEMS.has((await statfs(path)).type)) return;
      this.#directFd = await open(path, fs.constants.O_WRONLY | fs.constants.O_DIRECT);
      this.#isDirect = true;
    } catch {
      // Fall back to buffered writes. If the disk is failing, they will report that.
    }
  }

  async write(block: Uint8Array, at: number): Promise<void> {
    const isAligned = block.length % DIRECT_ALIGNMENT === 0 && at % DIRECT_ALIGNMENT === 0;
    if (this.#directFd !== undefined && this.#isDirect && isAligned) {
      try {
        return await writeFully(this.#directFd, block, at);
      } catch (error) {
        // The file system accepted O_DIRECT when the file was opened, but not this write.
        if (!isErrno(error, 'EINVAL')) throw error;
        this.#isDirect = false;
      }
    }
    await writeFully(this.fd, block, at);
  }

  /** Starts an fdatasync in the background, so that the final `sync` has less to write. */
  writeBack(): void {
    if (this.#writingBack !== undefined) return;
    const writing = promisify(fs.fdatasync)(this.fd).then(() => {
      this.#writingBack = undefined;
    });
    writing.catch(() => undefined);
    this.#writingBack = writing;
  }

  async sync(): Promise<void> {
    // Await the earlier sync: the kernel reports a write error only once, possibly to that call.
    await this.#writingBack;
    await promisify(fs.fdatasync)(this.fd);
  }

  /** Closes the descriptor for direct I/O. The descriptor that was passed to the constructor stays open. */
  async close(): Promise<void> {
    const directFd = this.#directFd;
    this.#directFd = undefined;
    await Promise.allSettled([this.#writingBack, directFd === undefined ? undefined : close(directFd)]);
  }
}
