/** Waits briefly for the protocol's closing handshake (`goodbye`), then destroys the socket in any case. */
import type { Socket } from 'node:net';
import { pause } from '../../../shared/base/index.js';

const GOODBYE_MS_MAX = 1000;

export async function closeGracefully(goodbye: Promise<unknown>, socket: Socket): Promise<void> {
  await Promise.race([goodbye.catch(() => undefined), pause(GOODBYE_MS_MAX, undefined)]);
  socket.destroy();
}
