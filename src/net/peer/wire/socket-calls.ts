/**
 * System calls on a socket's descriptor, which never blocks. A stream can read into only one buffer, and its bookkeeping
 * for a write costs more than a short record. With TLS, and on Windows, they transfer nothing and leave all to the stream.
 */
import { readvSync, writevSync } from 'node:fs';
import type { Socket } from 'node:net';

import { transferNow } from '../../../inbound/index.js';
import { countDirectBytes } from '../internode-traffic.js';

/** Reads the bytes that have already arrived, and returns their number. The stream must have none buffered. */
export function readNow(socket: Socket, buffers: readonly Uint8Array[]): number {
  const count = transferNow(socket, readvSync, buffers);
  countDirectBytes(socket, 'receivedBytes', count);
  return count;
}

/** Writes the bytes that the kernel has room for, and returns their number. They never overtake those of the stream. */
export function writeNow(socket: Socket, buffers: readonly Uint8Array[]): number {
  if (!socket.writable || socket.writableLength > 0) return 0;
  const count = transferNow(socket, writevSync, buffers);
  countDirectBytes(socket, 'sentBytes', count);
  return count;
}
