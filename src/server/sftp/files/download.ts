/** A file that is open for reading. Reads that are nearly in order share one GetObject; a seek starts another. */
import type { IncomingMessage } from 'node:http';
import { freeMemory } from '../../../shared/base/index.js';
import { hasS3Code, hasStatus, SftpError } from '../status.js';
import { fileAttributes, type Attributes } from './directories.js';
import { requireFileName, type Path } from './path.js';
import { responseTo, type S3Calls } from './s3-calls.js';

/**
 * How far a read may be behind or ahead of the GetObject stream without starting a new stream. Clients that read
 * concurrently have 64 reads of 32 KiB in flight, which is this much.
 */
const WINDOW_BYTES = 2 * 1024 * 1024;
/** A stream that is not read for this long is closed to free its memory. The next read starts another. */
const IDLE_MS = 60_000;
/** If the client pauses for longer than this, its permission is checked again before it gets any buffered bytes. */
const PAUSE_MS = 1000;

export class Download {
  readonly attributes: Attributes;
  readonly #etag: string;
  readonly #idle = setTimeout(() => this.#closeStream(), IDLE_MS);
  #stream: { readonly response: IncomingMessage; readonly source: AsyncIterator<Buffer> } | undefined;
  /** The bytes from #start to #end. */
  #chunks: Buffer[] = [];
  #start = 0;
  #end = 0;
  #lastReadMs: number;

  private constructor(
    private readonly s3: S3Calls,
    private readonly path: Path,
    private revision: number,
    response: IncomingMessage,
  ) {
    this.attributes = fileAttributes(response.headers);
    this.#etag = response.headers.etag ?? '';
    this.#lastReadMs = s3.nowMs;
    this.#follow(response, 0);
  }

  static async open(s3: S3Calls, path: Path): Promise<Download> {
    requireFileName(path);
    return new Download(s3, path, s3.identityRevision, await responseTo(s3.start('GET', path).end()));
  }

  /** The buffers are valid until the next read. Undefined at the end of the file. */
  async read(offset: number, length: number): Promise<Buffer[] | undefined> {
    if (offset >= this.attributes.size) return undefined;
    const end = Math.min(offset + length, this.attributes.size);
    const { identityRevision, nowMs } = this.s3;
    this.#idle.refresh();
    if (identityRevision !== this.revision || nowMs - this.#lastReadMs > PAUSE_MS) await this.#authorize();
    [this.revision, this.#lastReadMs] = [identityRevision, nowMs];
    const isNear = offset >= this.#start && offset <= this.#end + WINDOW_BYTES;
    // A stream that broke reports no reason, so request the object again, which either works or gives the error.
    if (!isNear || !(await this.#fill(end))) {
      await this.#seek(offset);
      if (!(await this.#fill(end)))
        throw new SftpError('failure', `Reading ${this.path.text} failed; see the server's log.`);
    }
    this.#forgetBefore(offset - WINDOW_BYTES);
    return this.#slice(offset, end);
  }

  release(): void {
    clearTimeout(this.#idle);
    this.#closeStream();
  }

  /** Checks that the user may still read the object. As in S3, a download continues if its object was deleted. */
  async #authorize(): Promise<void> {
    await this.s3.call('HEAD', this.path).catch((error: unknown) => {
      if (!hasStatus(error, 'missing')) throw error;
    });
  }

  async #seek(offset: number): Promise<void> {
    this.#closeStream();
    const headers = { range: `bytes=${offset}-`, 'if-match': this.#etag };
    try {
      this.#follow(await responseTo(this.s3.start('GET', this.path, headers).end()), offset);
    } catch (error) {
      if (!hasS3Code(error, 'PreconditionFailed')) throw error;
      throw new SftpError('failure', `${this.path.text} was replaced after it was opened; download it again.`);
    }
  }

  #follow(response: IncomingMessage, offset: number): void {
    this.#stream = { response, source: response[Symbol.asyncIterator]() };
    this.#start = this.#end = offset;
  }

  async #fill(end: number): Promise<boolean> {
    while (this.#end < end) {
      const step = await this.#stream?.source.next().catch(() => undefined);
      if (step === undefined || step.done === true) return false;
      this.#chunks.push(step.value);
      this.#end += step.value.length;
    }
    return true;
  }

  #forgetBefore(offset: number): void {
    for (let [first] = this.#chunks; first && this.#start + first.length <= offset; [first] = this.#chunks) {
      this.#start += first.length;
      this.#chunks.shift();
      freeMemory(first);
    }
  }

  #slice(offset: number, end: number): Buffer[] {
    const pieces: Buffer[] = [];
    let at = this.#start;
    for (const chunk of this.#chunks) {
      if (at < end && at + chunk.length > offset) pieces.push(chunk.subarray(Math.max(0, offset - at), end - at));
      at += chunk.length;
    }
    return pieces;
  }

  #closeStream(): void {
    const { response, source } = this.#stream ?? {};
    // If the whole response has arrived and been consumed, read its end instead of destroying it. Destroying it could
    // make the server record the GetObject as canceled.
    if (response?.complete === true && this.#end === this.attributes.size) void source?.next().catch(() => undefined);
    else response?.destroy();
    this.#stream = undefined;
    this.#chunks = [];
    this.#start = this.#end;
  }
}
