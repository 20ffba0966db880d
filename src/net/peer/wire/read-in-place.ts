/**
 * Reads a socket into a buffer of the caller's, instead of a new one for every 64 KiB. Node.js accepts `onread` only when
 * a socket is constructed, and internode sockets come from an HTTP upgrade, so their handle moves to a new socket.
 */
import { Socket, type OnReadOpts, type SocketConstructorOpts } from 'node:net';
import { TLSSocket } from 'node:tls';

import { countMovedSocket } from '../internode-traffic.js';

interface Receiver {
  /** Memory for the next read. */
  space(): Buffer;
  /** So many bytes were read into it. */
  filled(count: number): void;
  /** Bytes that were read into other memory. */
  push(chunk: Buffer): void;
}

interface WithHandle {
  _handle?: { readonly useUserBuffer?: unknown } | null;
}

/** Returns the socket to use from now on; destroying either one destroys both. TLS sockets keep delivering chunks. */
export function readInPlace(socket: Socket, receiver: Receiver): Socket {
  const original = socket as Socket & WithHandle;
  const handle = original._handle;
  const isIdle = socket.readableLength === 0 && socket.writableLength === 0 && !socket.destroyed;
  if (socket instanceof TLSSocket || typeof handle?.useUserBuffer !== 'function' || !isIdle)
    return socket.on('data', (chunk: Buffer) => receiver.push(chunk));
  const onread: OnReadOpts = {
    buffer: () => receiver.space(),
    callback: (count) => {
      receiver.filled(count);
      return true;
    },
  };
  original._handle = null;
  const moved = new Socket({ handle, onread } as SocketConstructorOpts);
  countMovedSocket(socket, moved);
  socket.once('close', () => moved.destroy());
  moved.once('close', () => socket.destroy());
  return moved;
}
