/** One read of a paused socket in the thread pool, so that the kernel copies the bytes while the event loop hashes others. */
import { read } from 'node:fs';
import type { Socket } from 'node:net';
import { descriptorOf, keepingOpen } from './descriptor.js';
import { ReadBuffer } from './read-buffers.js';

interface Handle {
  /** The socket wants to read. */
  readonly reading?: boolean;
  readStart: () => number;
}

/** Gets `count` bytes at the start of `target`, possibly none, and becomes the holder of their buffer. */
type Receiver = (count: number, target: Uint8Array, buffer: ReadBuffer) => void;

/** Passes on the result, once it is there. The socket's counters and its timeout do not see these bytes. */
export type ReadAhead = (receive: Receiver) => void;

/** Undefined if the socket is reading, has no descriptor, or no buffer is spare. Otherwise call the result once. */
export function readAhead(socket: Socket, targetIn: (buffer: ReadBuffer) => Uint8Array): ReadAhead | undefined {
  const fd = descriptorOf(socket);
  const handle = (socket as Socket & { readonly _handle: Handle })._handle;
  if (fd === undefined || handle.reading !== false) return undefined;
  const buffer = ReadBuffer.tryTakeSpare();
  if (buffer === undefined) return undefined;
  const target = targetIn(buffer);
  // Keeps the bytes in order, even if the socket is resumed before these are delivered.
  const { readStart } = handle;
  handle.readStart = () => 0;
  const reading = keepingOpen(socket, readOnce(socket, fd, target));
  return (receive) =>
    void reading.then((count) => {
      handle.readStart = readStart;
      if (!socket.destroyed && handle.reading === true) handle.readStart();
      receive(socket.destroyed ? 0 : count, target, buffer);
    });
}

/** The descriptor never blocks. The socket finds the end of the stream again by itself, but not an error. */
const readOnce = (socket: Socket, fd: number, target: Uint8Array): Promise<number> =>
  new Promise((resolve) =>
    read(fd, target, 0, target.length, null, (error, count) => {
      if (error !== null && error.code !== 'EAGAIN') socket.destroy(error);
      resolve(error === null ? count : 0);
    }),
  );
