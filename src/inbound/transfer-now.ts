/** A system call on a socket's descriptor, which never blocks. It saves the stream's bookkeeping and a poll. */
import type { Socket } from 'node:net';
import { isErrno, toError } from '../base/index.js';

/** Undefined with TLS and on Windows. Once the socket is destroyed, the number may belong to another file. */
export function descriptorOf(socket: Socket): number | undefined {
  const fd = (socket as { _handle?: { readonly fd?: number } | null })._handle?.fd ?? -1;
  return fd < 0 || 'encrypted' in socket ? undefined : fd;
}

/**
 * Returns the number of bytes that `call`, `readvSync` or `writevSync`, could transfer. With TLS, and on Windows, that is
 * always 0. The socket's counters and its timeout do not see these bytes.
 */
export function transferNow(
  socket: Socket,
  call: (fd: number, buffers: readonly Uint8Array[]) => number,
  buffers: readonly Uint8Array[],
): number {
  const fd = descriptorOf(socket);
  if (fd === undefined) return 0;
  try {
    return call(fd, buffers);
  } catch (error) {
    // The kernel reports the error of a connection only once.
    if (!isErrno(error, 'EAGAIN')) socket.destroy(toError(error));
    return 0;
  }
}
