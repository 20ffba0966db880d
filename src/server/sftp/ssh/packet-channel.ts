/** SFTP packets on an SSH channel, with backpressure in both directions. */
import type { Socket } from 'node:net';
import type { Connection, ServerChannel, Session } from 'ssh2';
import { collectAfter } from '../../../shared/base/index.js';
import { LIMITS } from '../limits.js';
import { SftpError } from '../status.js';
import { isExchangingKeys } from './workarounds.js';

const BYTES_PER_COLLECTION = 1536 * 1024;

/** While this many chunks of at most 32 KiB wait, the channel is paused, and SSH flow control stops the client. */
const QUEUED_CHUNKS_MAX = 32;

export class PacketChannel {
  readonly #chunks: Buffer[] = [];
  #packet = Buffer.allocUnsafeSlow(1024);
  #hasEnded = false;
  #isClosed = false;
  #wake: (() => void) | undefined;

  constructor(
    private readonly channel: ServerChannel,
    session: Session,
    private readonly ssh: Connection,
    private readonly socket: Socket,
  ) {
    channel.on('data', (chunk: Buffer) => {
      if (this.#chunks.push(chunk) >= QUEUED_CHUNKS_MAX) channel.pause();
      this.#notify();
    });
    channel.on('end', () => {
      this.#hasEnded = true;
      this.#notify();
    });
    session.on('close', this.#onClose);
    ssh.on('rekey', this.#notify);
    socket.on('close', this.#onClose).on('drain', this.#notify).on('data', this.#checkBacklog);
  }

  /** The next packet; undefined at the end. The following call overwrites the returned buffer. Throws an SftpError. */
  async receive(): Promise<Buffer | undefined> {
    const length = (await this.#take(4))?.readUInt32BE();
    if (length === undefined) return undefined;
    if (length > LIMITS.packetBytes)
      throw new SftpError('malformed', `An SFTP packet must not exceed ${LIMITS.packetBytes} bytes.`);
    collectAfter(length, BYTES_PER_COLLECTION);
    return this.#take(length);
  }

  /** Resolves when ssh2 has copied the pieces, so that their buffers can be reused, or when the channel has closed. */
  async send(pieces: readonly Buffer[]): Promise<void> {
    const { channel, socket } = this;
    while (!this.#isClosed && (socket.writableNeedDrain || isExchangingKeys(this.ssh))) await this.#changed();
    if (this.#isClosed) return;
    // ssh2 writes each packet in up to three parts. Corking combines them into one system call.
    if (socket.writableCorked === 0) {
      socket.cork();
      setImmediate(() => socket.uncork());
    }
    for (const piece of pieces) {
      collectAfter(piece.length, BYTES_PER_COLLECTION);
      channel.write(piece, this.#notify);
    }
    while (!this.#isClosed && channel.writableLength > 0) await this.#changed();
  }

  /** @param failure shown to the user */
  close(failure?: string): void {
    const { channel } = this;
    this.ssh.off('rekey', this.#notify);
    this.socket.off('close', this.#onClose).off('drain', this.#notify).off('data', this.#checkBacklog);
    channel.removeAllListeners('data').resume();
    if (this.#isClosed) return;
    if (failure !== undefined) channel.stderr.write(`${failure}\n`);
    // Always send an exit status, because scp reports a failure if it gets none.
    channel.exit(failure === undefined ? 0 : 1);
    channel.close();
  }

  async #take(length: number): Promise<Buffer | undefined> {
    if (length > this.#packet.length) this.#packet = Buffer.allocUnsafeSlow(length);
    for (let filled = 0; filled < length;) {
      const chunk = this.#chunks.shift();
      if (this.#isClosed || (chunk === undefined && this.#hasEnded)) return undefined;
      if (chunk === undefined) {
        this.channel.resume();
        await this.#changed();
        continue;
      }
      const taken = chunk.copy(this.#packet, filled, 0, Math.min(chunk.length, length - filled));
      if (taken < chunk.length) this.#chunks.unshift(chunk.subarray(taken));
      filled += taken;
    }
    return this.#packet.subarray(0, length);
  }

  #changed(): Promise<void> {
    return new Promise((resolve) => (this.#wake = resolve));
  }

  readonly #notify = (): void => {
    this.#wake?.();
    this.#wake = undefined;
  };

  readonly #onClose = (): void => {
    this.#isClosed = true;
    this.#notify();
  };

  /** Disconnects a client that ignores SSH flow control, because ssh2 does not enforce the window that it grants. */
  readonly #checkBacklog = (): void => {
    if (this.channel.readableLength > LIMITS.backlogBytes) this.socket.destroy();
  };
}
