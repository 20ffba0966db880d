/**
 * Counts this process's connections to other nodes and their bytes. The byte counts are read from the sockets, which
 * keep them anyway, so counting adds no cost to reads and writes.
 */
import type { Socket } from 'node:net';

export interface InternodeTraffic {
  readonly receivedBytes: number;
  readonly sentBytes: number;
  /** Connections established, and the total time that this took. */
  readonly dials: number;
  readonly dialMs: number;
  readonly dialErrors: number;
  /** Outgoing connections that ended. */
  readonly lostConnections: number;
}

export const NO_INTERNODE_TRAFFIC: InternodeTraffic = {
  receivedBytes: 0,
  sentBytes: 0,
  dials: 0,
  dialMs: 0,
  dialErrors: 0,
  lostConnections: 0,
};

const totals = { ...NO_INTERNODE_TRAFFIC };
const open = new Set<Socket>();

export function countSocket(socket: Socket): void {
  if (socket.destroyed) return;
  open.add(socket);
  socket.once('close', () => {
    if (open.delete(socket)) addBytes(totals, socket);
  });
}

export async function countDial<T extends { readonly socket: Socket }>(dialing: Promise<T>): Promise<T> {
  const startedMs = performance.now();
  try {
    const dialed = await dialing;
    totals.dials++;
    totals.dialMs += performance.now() - startedMs;
    countSocket(dialed.socket);
    dialed.socket.once('close', () => totals.lostConnections++);
    return dialed;
  } catch (error) {
    totals.dialErrors++;
    throw error;
  }
}

export function internodeTraffic(): InternodeTraffic {
  const traffic = { ...totals };
  for (const socket of open) addBytes(traffic, socket);
  return traffic;
}

function addBytes(traffic: typeof totals, socket: Socket): void {
  traffic.receivedBytes += socket.bytesRead;
  traffic.sentBytes += socket.bytesWritten || 0;
}
