/** Reads an internode connection into the memory of its record reader. */
import type { Socket } from 'node:net';

import { readInto } from '../../../inbound/index.js';

interface Receiver {
  /** Memory for the next read. */
  space(): Buffer;
  /** So many bytes were read into it. If it is full, more have probably arrived. */
  filled(count: number, isFull: boolean): void;
  /** Bytes that were read into other memory. */
  push(chunk: Buffer): void;
}

/** TLS sockets, and those with unread bytes, deliver chunks instead. */
export function readInPlace(socket: Socket, receiver: Receiver): void {
  socket.on('data', (chunk: Buffer) => receiver.push(chunk));
  if (socket.readableLength > 0 || socket.destroyed) return;
  readInto(
    socket,
    (previous) =>
      previous ?? {
        buffer: () => receiver.space(),
        callback: (count, buffer) => {
          receiver.filled(count, count === buffer.length);
          return true;
        },
      },
  );
}
