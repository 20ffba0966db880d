/** Ends a connection in its own language, and does not wait for a service that hangs. */
import type { Socket } from 'node:net';
import { setTimeout as pause } from 'node:timers/promises';

const GOODBYE_MS_MAX = 1000;

export async function closeGracefully(goodbye: Promise<unknown>, socket: Socket): Promise<void> {
  await Promise.race([goodbye.catch(() => undefined), pause(GOODBYE_MS_MAX, undefined, { ref: false })]);
  socket.destroy();
}
