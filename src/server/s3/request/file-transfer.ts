/**
 * Requests that the server makes for SFTP, which announces no sizes and has no parts. They differ from a client's in
 * three ways only: an upload needs no Content-Length, its size is checked piece by piece, and an upload or copy may be
 * as large as any object.
 */
import type { IncomingMessage } from 'node:http';
import { OBJECT_SIZE_MAX } from '../../../shared/base/index.js';
import { S3Error } from '../errors.js';

export class FileTransfer {
  receivedBytes = 0;
  #check: ((size: number) => Promise<void>) | undefined;
  #checking: Promise<void> | undefined;
  #refusal: Error | undefined;

  /** Runs the upload. No check is in progress once it has ended. */
  async checkedBy<T>(check: (size: number) => Promise<void>, upload: () => Promise<T>): Promise<T> {
    this.#check = check;
    try {
      return await upload();
    } finally {
      this.#check = undefined;
      await this.#checking;
    }
  }

  /**
   * Whether the upload can grow to this size. The sender asks before each piece, one at a time. After a refusal it ends
   * the body, and the response has the reason.
   */
  async admits(size: number): Promise<boolean> {
    if (size > OBJECT_SIZE_MAX) this.#refusal ??= new S3Error('EntityTooLarge');
    await (this.#checking = this.#check?.(size).catch((error: Error) => void (this.#refusal ??= error)));
    if (this.#check === undefined) this.#refusal ??= new S3Error('IncompleteBody');
    return this.#refusal === undefined;
  }

  async *counted<T extends Uint8Array>(stream: AsyncIterable<T>): AsyncGenerator<T> {
    for await (const piece of stream) {
      this.receivedBytes += piece.length;
      yield piece;
    }
    if (this.#refusal !== undefined) throw this.#refusal;
  }
}

const transfers = new WeakMap<IncomingMessage, FileTransfer>();

export function markFileTransfer(message: IncomingMessage, transfer = new FileTransfer()): void {
  transfers.set(message, transfer);
}

export const fileTransferOf = (message: IncomingMessage): FileTransfer | undefined => transfers.get(message);
