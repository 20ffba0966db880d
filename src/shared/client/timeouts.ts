/** Ends a request whose server is silent. Time that the client itself takes does not count. */
import type { ClientRequest, IncomingMessage } from 'node:http';
import type { Socket } from 'node:net';
import type { Writable } from 'node:stream';
import type { Download } from './downloads.js';

/** Without this limit, the operating system would try to connect for two minutes. */
const CONNECT_TIMEOUT_MS = 30_000;
/**
 * The longest delay before a timeout is checked a second time. After the event loop was blocked, timers run before the
 * data that arrived meanwhile is read, so the first check alone could blame a server that has responded.
 */
const RECHECK_MS_MAX = 1_000;

/** What the request is waiting for, as far as the socket does not show it. */
export interface Activity {
  /** The source of the request's body has not delivered its next chunk yet. */
  isAwaitingSource: boolean;
  response: IncomingMessage | undefined;
}

const timedOut = (syscall: string): Error => Object.assign(new Error('timed out'), { code: 'ETIMEDOUT', syscall });
const trafficOf = (socket: Socket): number => socket.bytesRead + socket.bytesWritten - socket.writableLength;

const isClientBusy = ({ isAwaitingSource, response }: Activity): boolean =>
  isAwaitingSource ||
  (response !== undefined && (response.complete || response.readableLength > 0 || response.socket.isPaused()));

export function limitConnecting(exchange: Writable, socket: Socket, limitMs = CONNECT_TIMEOUT_MS): void {
  if (limitMs === 0) return;
  const timer = setTimeout(() => exchange.destroy(timedOut('connect')), limitMs);
  const cancel = (): void => clearTimeout(timer);
  socket.once('encrypted' in socket ? 'secureConnect' : 'connect', cancel).once('close', cancel);
}

export function limitSilence(outgoing: ClientRequest, limitMs: number, activity: Activity): void {
  // `outgoing.setTimeout` reports only the first timeout. That one may be dismissed because the client was busy, so
  // from then on listen to the socket itself.
  outgoing.setTimeout(limitMs, () => {
    if (outgoing.socket !== null) handleTimeouts(outgoing, outgoing.socket, limitMs, () => isClientBusy(activity))();
  });
}

export function limitDownloadSilence(download: Download, limitMs: number): void {
  const { connection } = download;
  const isBusy = (): boolean => connection.socket.connecting || !connection.isWaiting;
  handleTimeouts(download, connection.socket.setTimeout(limitMs), limitMs, isBusy);
}

/** Listens to the socket's timeouts until the exchange closes. Returns the listener. */
function handleTimeouts(exchange: Writable, socket: Socket, limitMs: number, isBusy: () => boolean): () => void {
  let timer: NodeJS.Timeout | undefined;
  const onTimeout = (): void => {
    const traffic = trafficOf(socket);
    const wasBusy = isBusy();
    const recheck = (): void => {
      if (wasBusy || isBusy() || trafficOf(socket) > traffic) socket.setTimeout(limitMs);
      else exchange.destroy(timedOut('read'));
    };
    clearTimeout(timer);
    timer = setTimeout(recheck, Math.min(limitMs / 2, RECHECK_MS_MAX));
  };
  socket.on('timeout', onTimeout);
  exchange.once('close', () => {
    clearTimeout(timer);
    socket.off('timeout', onTimeout);
  });
  return onTimeout;
}
