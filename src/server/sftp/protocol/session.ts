/**
 * One SFTP session. Requests run one at a time, in order. SSH flow control slows down a client that sends requests
 * faster than they are served.
 */
import { setImmediate } from 'node:timers/promises';
import { escapeControls, isStorageError, shortened, type Log } from '../../../shared/base/index.js';
import type { Locker } from '../../../engine/cluster/index.js';
import {
  keepDirectory,
  Listing,
  makeDirectory,
  removeDirectory,
  removeFile,
  stat,
  type Attributes,
} from '../files/directories.js';
import { Download } from '../files/download.js';
import { parentOf, parsePath, type Path } from '../files/path.js';
import { rename } from '../files/rename.js';
import type { S3Calls } from '../files/s3-calls.js';
import { Upload } from '../files/upload.js';
import { LIMITS, type NodeUsage } from '../limits.js';
import type { PacketChannel } from '../ssh/packet-channel.js';
import { SftpError, unlessStatus } from '../status.js';
import { WireReader } from '../data-types.js';
import {
  attributesReply,
  dataReply,
  encodeReply,
  entriesReply,
  EXTENSION,
  handleReply,
  LIMITS_REPLY,
  OK,
  pathReply,
  PROTOCOL_VERSION,
  readNewSize,
  readWriteMode,
  REQUEST,
  statusReply,
  VERSION_REPLY,
  type Reply,
} from './packets.js';

interface SessionTools {
  readonly s3: S3Calls;
  readonly locker: Locker;
  readonly usage: NodeUsage;
  readonly log: Log;
  readonly isRevoked: () => boolean;
  /**
   * True for a client, such as Paramiko, that ignores error responses to `write` and `close` requests. After a failed
   * upload, the server ends the session instead of responding to `close`, because such a client does notice that.
   */
  readonly ignoresStatuses: boolean;
}

type Handle = Download | Upload | Listing;

/**
 * The session yields to the event loop after this many requests. A long series of requests that need no I/O would
 * otherwise block other clients.
 */
const REQUESTS_PER_TURN = 32;

export class SftpSession {
  readonly #handles = new Map<string, Handle>();
  #lastHandle = 0;
  /**
   * The last directory that the client checked with `stat`, as `put FILE DIRECTORY` does before its upload. After an
   * upload into this directory, the empty object `DIRECTORY/` is stored. Without that object, the directory would
   * vanish with its last file, and the next such `put` would create a file named DIRECTORY.
   */
  #probedDirectory: string | undefined;
  /**
   * Why an upload was not stored. It is set only if the client may have missed the failure. The session then ends with
   * this message, so that the client notices.
   */
  #loss: string | undefined;
  #isWorking = false;
  #isStopping = false;

  constructor(
    private readonly channel: PacketChannel,
    private readonly tools: SessionTools,
  ) {}

  get isIdle(): boolean {
    return !this.#isWorking && this.#handles.size === 0;
  }

  /** Refuses new handles. `isLate` (the shutdown's time is up) also ends work in progress, such as a long rename. */
  stop(isLate: boolean): void {
    this.#isStopping = true;
    if (isLate) this.tools.s3.abort();
  }

  /** Serves requests until the channel ends. Uploads that are still open then are discarded. */
  async run(): Promise<void> {
    const { channel } = this;
    let failure: string | undefined;
    try {
      for (let count = 1; ; count++) {
        const packet = await channel.receive();
        if (packet === undefined || this.tools.isRevoked()) break;
        this.#isWorking = true;
        const response = await this.#respond(new WireReader(packet));
        if (this.#loss !== undefined && this.tools.ignoresStatuses) break;
        await channel.send(response);
        this.#isWorking = false;
        if (this.#loss !== undefined && ![...this.#handles.values()].some((one) => one instanceof Upload)) break;
        if (count % REQUESTS_PER_TURN === 0) await setImmediate();
      }
    } catch (error) {
      failure = (error as Error).message;
    }
    for (const name of this.#handles.keys()) this.#release(name);
    channel.close(failure ?? this.#loss);
  }

  async #respond(request: WireReader): Promise<Buffer[]> {
    const [type, id] = [request.uint8(), request.uint32()];
    if (type === REQUEST.init) return encodeReply(PROTOCOL_VERSION, VERSION_REPLY);
    try {
      return encodeReply(id, (await this.#execute(type, request)) ?? OK);
    } catch (error) {
      // Log the reason, because OpenSSH's client shows only "Failure".
      if (error instanceof SftpError && error.status === 'failure')
        this.tools.log.warn('an SFTP request was refused', { reason: escapeControls(error.message) });
      if (error instanceof SftpError) return encodeReply(id, statusReply(error));
      this.tools.log.error('an SFTP request failed', { type, cause: error });
      return encodeReply(id, statusReply({ status: 'failure', message: messageOf(error) }));
    }
  }

  async #execute(type: number, request: WireReader): Promise<Reply | void> {
    const { s3, usage } = this.tools;
    const path = (): Path => parsePath(request.text());
    switch (type) {
      case REQUEST.open: {
        const [file, mode] = [path(), readWriteMode(request)];
        return this.#open(() => (mode === undefined ? Download.open(s3, file) : Upload.open(s3, file, mode, usage)));
      }
      case REQUEST.opendir:
        return this.#open(() => Listing.open(s3, path()));
      case REQUEST.close:
        return this.#close(request.text());
      case REQUEST.read: {
        const file = this.#handle(request.text());
        if (!(file instanceof Download))
          throw new SftpError('unsupported', 'Only a file that was opened read-only can be read.');
        return dataReply(await file.read(request.uint64(), Math.min(request.uint32(), LIMITS.dataBytes)));
      }
      case REQUEST.write: {
        const file = this.#handle(request.text());
        if (!(file instanceof Upload)) throw new SftpError('failure', 'The file is not open for writing.');
        return file.write(request.uint64(), request.bytes());
      }
      case REQUEST.readdir: {
        const directory = this.#handle(request.text());
        if (!(directory instanceof Listing)) throw new SftpError('failure', 'The handle is not a directory.');
        return entriesReply(await directory.next(), s3.nowMs);
      }
      case REQUEST.stat:
      case REQUEST.lstat:
        return attributesReply(await this.#stat(path()));
      case REQUEST.fstat:
        return attributesReply(this.#handle(request.text()).attributes);
      case REQUEST.setstat:
        return this.#setAttributes(path(), readNewSize(request));
      case REQUEST.fsetstat:
        return resize(this.#handle(request.text()), readNewSize(request));
      case REQUEST.realpath:
        return pathReply(path().text);
      case REQUEST.mkdir:
        return makeDirectory(s3, path());
      case REQUEST.rmdir:
        return removeDirectory(s3, path());
      case REQUEST.remove:
        return removeFile(s3, this.#closedPath(request));
      case REQUEST.rename:
        return this.#rename(request, false);
      case REQUEST.readlink:
      case REQUEST.symlink:
        throw new SftpError('unsupported', 'Links are not supported.');
      case REQUEST.extended:
        return this.#extension(request.text(), request);
      default:
        throw new SftpError('unsupported', `The request type ${type} is not supported.`);
    }
  }

  async #extension(name: string, request: WireReader): Promise<Reply | void> {
    if (name === EXTENSION.limits) return LIMITS_REPLY;
    if (name === EXTENSION.rename) return this.#rename(request, true);
    throw new SftpError('unsupported', `The extension ${shortened(name)} is not supported.`);
  }

  #rename(request: WireReader, replaces: boolean): Promise<void> {
    return rename(this.tools, this.#closedPath(request), this.#closedPath(request), replaces);
  }

  /**
   * Reads a path, and refuses it if it is being uploaded: after a rename or removal, the upload would recreate the
   * file.
   */
  #closedPath(request: WireReader): Path {
    const path = parsePath(request.text());
    if (this.#uploadOf(path)) throw new SftpError('failure', `${path.text} is open for writing; close it first.`);
    return path;
  }

  async #open(open: () => Promise<Handle>): Promise<Reply> {
    const { usage } = this.tools;
    if (this.#isStopping) throw new SftpError('failure', 'The server is stopping; connect again.');
    if (this.#loss !== undefined) throw new SftpError('failure', this.#loss);
    if (this.#handles.size >= LIMITS.handlesPerSession || usage.handles >= LIMITS.handlesPerNode)
      throw new SftpError(
        'failure',
        `Too many open files: the limit is ${LIMITS.handlesPerSession} per session and ${LIMITS.handlesPerNode} per node.`,
      );
    const name = String(++this.#lastHandle);
    usage.handles++;
    try {
      this.#handles.set(name, await open());
    } catch (error) {
      usage.handles--;
      throw error;
    }
    return handleReply(name);
  }

  async #close(name: string): Promise<void> {
    const handle = this.#handle(name);
    if (!(handle instanceof Upload)) return this.#release(name);
    try {
      await handle.commit();
    } catch (error) {
      if (!handle.wasRefused || this.tools.ignoresStatuses)
        this.#loss ??= escapeControls(`${handle.path.text} was not stored. ${messageOf(error)}`);
      throw error;
    } finally {
      this.#release(name);
    }
    if (parentOf(handle.path).text !== this.#probedDirectory) return;
    this.#probedDirectory = undefined;
    await keepDirectory(this.tools.s3, parentOf(handle.path), 'prefix');
  }

  #release(name: string): void {
    const handle = this.#handle(name);
    if (!(handle instanceof Listing)) handle.release();
    this.#handles.delete(name);
    this.tools.usage.handles--;
  }

  #handle(name: string): Handle {
    const handle = this.#handles.get(name);
    if (handle === undefined) throw new SftpError('failure', 'The handle is not open.');
    return handle;
  }

  /**
   * This session's open upload to the path, if any. Clients send `stat` and `setstat` for a file's path while they
   * upload it, when the object does not exist yet.
   */
  #uploadOf({ text }: Path): Handle | undefined {
    return [...this.#handles.values()].find((handle) => handle instanceof Upload && handle.path.text === text);
  }

  async #stat(path: Path): Promise<Attributes> {
    const attributes = this.#uploadOf(path)?.attributes ?? (await stat(this.tools.s3, path));
    if (attributes.isDirectory && !path.hasTrailingSlash) this.#probedDirectory = path.text;
    return attributes;
  }

  async #setAttributes(path: Path, size: number | undefined): Promise<void> {
    // Ignore a denied stat: clients set the file's time after each upload, even for users who may only write.
    if (size === undefined) await unlessStatus(this.#stat(path), 'denied');
    else await resize(this.#uploadOf(path) ?? { attributes: await this.#stat(path) }, size);
  }
}

const messageOf = (error: unknown): string =>
  error instanceof SftpError || isStorageError(error) ? error.message : "Internal error; see the server's log.";

async function resize(file: Pick<Handle, 'attributes'>, size: number | undefined): Promise<void> {
  if (size === undefined) return;
  if (file instanceof Upload) await file.setSize(size);
  else if (size !== file.attributes.size)
    throw new SftpError('unsupported', 'The size of an existing file cannot be changed; upload the whole file.');
}
