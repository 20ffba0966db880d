/** TCP ports for servers that need their address before they listen, or that stop and listen again. */
import { randomInt } from 'node:crypto';
import { createSocket } from 'node:dgram';
import { createServer } from 'node:net';

const HOST = '127.0.0.1';
/** Below the default ephemeral ranges of Linux, macOS and Windows, from which the kernel assigns ports to any socket. */
const [FIRST, END] = [20_000, 32_768];
const ATTEMPTS = 100;

/**
 * A port on which nothing listens, and which no other test receives until this process exits. A UDP socket with the same
 * port number is the lock: it does not affect TCP, and the kernel releases it even if the process is killed.
 */
export async function reservePort(): Promise<number> {
  for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
    const port = randomInt(FIRST, END);
    if ((await lock(port)) && (await canListen(port))) return port;
  }
  throw new Error(`no free port from ${FIRST} to ${END - 1} on ${HOST} after ${ATTEMPTS} attempts`);
}

function lock(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = createSocket('udp4').unref();
    socket.once('error', () => socket.close(() => resolve(false)));
    socket.bind(port, HOST, () => resolve(true));
  });
}

function canListen(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer().once('error', () => resolve(false));
    server.listen(port, HOST, () => server.close(() => resolve(true)));
  });
}
