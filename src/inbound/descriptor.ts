/** System calls on a socket's descriptor, which never block. They save the stream's bookkeeping and a poll. */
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

/** Postpones the closing of the socket's descriptor, whose number could otherwise go to another socket or to a file. */
export async function keepingOpen(socket: Socket, transferred: Promise<number>): Promise<number> {
  // eslint-disable-next-line @typescript-eslint/unbound-method -- put back on the socket below
  const { _destroy: destroy } = socket;
  let postponed: Parameters<typeof destroy> | undefined;
  socket._destroy = (...args) => void (postponed = args);
  try {
    return await transferred;
  } catch (error) {
    // It is unknown how many bytes were transferred.
    socket.destroy();
    throw error;
  } finally {
    socket._destroy = destroy;
    if (postponed !== undefined) socket._destroy(...postponed);
  }
}
