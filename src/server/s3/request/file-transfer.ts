/**
 * The S3 requests that the server sends to itself for an SFTP client. SFTP does not announce the size of a file and has
 * no multipart uploads. So these requests differ from an S3 client's in three ways: an upload needs no Content-Length,
 * its size is checked chunk by chunk, and a single upload or copy may reach the maximum object size.
 */
import type { IncomingMessage } from 'node:http';
import { OBJECT_SIZE_MAX } from '../../../shared/base/index.js';
import { S3Error } from '../errors.js';

export class FileTransfer {
  receivedBytes = 0;
  #check: ((size: number) => Promise<void>) | undefined;
  #checking: Promise<void> | undefined;
  #refusal: Error | undefined;

  /** Runs `upload`, during which `admits` calls `check`. Settles only after the last call of `check` has finished. */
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
   * Whether the upload can grow to this size. The SFTP server calls this before it sends each chunk, one call at a
   * time. If the result is false, it ends the request body, and the S3 response carries the reason.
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
