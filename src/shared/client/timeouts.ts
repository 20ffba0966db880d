/** Ends a request whose server is silent. Time that the client itself takes does not count. */
import type { ClientRequest, IncomingMessage } from 'node:http';
import type { Socket } from 'node:net';

/** The operating system would try for two minutes. */
const CONNECT_TIMEOUT_MS = 30_000;
/** After the event loop was blocked, timers run before the data that has arrived meanwhile is read. */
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

export function limitConnecting(outgoing: ClientRequest, socket: Socket, limitMs = CONNECT_TIMEOUT_MS): void {
  if (limitMs === 0) return;
  const timer = setTimeout(() => outgoing.destroy(timedOut('connect')), limitMs);
  const cancel = (): void => clearTimeout(timer);
  socket.once('encrypted' in socket ? 'secureConnect' : 'connect', cancel).once('close', cancel);
}

export function limitSilence(outgoing: ClientRequest, limitMs: number, activity: Activity): void {
  outgoing.setTimeout(limitMs, () => {
    const { socket } = outgoing;
    if (socket === null) return;
    let timer: NodeJS.Timeout | undefined;
    const onTimeout = (): void => {
      const traffic = trafficOf(socket);
      const wasBusy = isClientBusy(activity);
      const recheck = (): void => {
        if (wasBusy || isClientBusy(activity) || trafficOf(socket) > traffic) socket.setTimeout(limitMs);
        else outgoing.destroy(timedOut('read'));
      };
      clearTimeout(timer);
      timer = setTimeout(recheck, Math.min(limitMs / 2, RECHECK_MS_MAX));
    };
    // A request reports only the first timeout of its socket.
    socket.on('timeout', onTimeout);
    outgoing.once('close', () => {
      clearTimeout(timer);
      socket.off('timeout', onTimeout);
    });
    onTimeout();
  });
}
