/** Closes a connection at the protocol level, without waiting for an unresponsive service. */
import type { Socket } from 'node:net';
import { pause } from '../../../shared/base/index.js';

const GOODBYE_MS_MAX = 1000;

export async function closeGracefully(goodbye: Promise<unknown>, socket: Socket): Promise<void> {
  await Promise.race([goodbye.catch(() => undefined), pause(GOODBYE_MS_MAX, undefined)]);
  socket.destroy();
}
