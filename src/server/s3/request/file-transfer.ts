/**
 * Requests that the server makes for a file transfer protocol, which announces no sizes and has no parts. They differ from
 * a client's in two ways only: an upload needs no Content-Length, and an upload or copy may be as large as any object.
 */
import type { IncomingMessage } from 'node:http';
import { OBJECT_SIZE_MAX } from '../../../shared/base/index.js';
import { S3Error } from '../errors.js';

export class FileTransfer {
  receivedBytes = 0;

  async *counted<T extends Uint8Array>(stream: AsyncIterable<T>): AsyncGenerator<T> {
    for await (const piece of stream) {
      if ((this.receivedBytes += piece.length) > OBJECT_SIZE_MAX) throw new S3Error('EntityTooLarge');
      yield piece;
    }
  }
}

const transfers = new WeakMap<IncomingMessage, FileTransfer>();

export function markFileTransfer(message: IncomingMessage): void {
  transfers.set(message, new FileTransfer());
}

export const fileTransferOf = (message: IncomingMessage): FileTransfer | undefined => transfers.get(message);
