/**
 * All uses of undocumented Node.js interfaces that mts makes at run time. Each does something that no documented
 * interface can. If Node.js changes one of them, the worst result is a failed connection. docs/internals/runtime.md
 * names the tests that cover them.
 */
import type { Server } from 'node:http';
import type { Socket } from 'node:net';

/**
 * The value to send over IPC, so that another process can serve the connection. As in node:cluster, it is the native
 * handle. A Socket would start reading on arrival, and the receiving process could then no longer decline the
 * connection, because it would have consumed a part of the request.
 */
export const handleOf = (socket: Socket): Socket => (socket as unknown as { readonly _handle: Socket })._handle;

/** The paused connection of a handle that was received over IPC. */
export function socketOf(handle: unknown, highWaterMark: number): Socket {
  const options = { handle, highWaterMark, readable: true, writable: true, pauseOnCreate: true };
  return new (process.getBuiltinModule('node:net').Socket)(options);
}

/**
 * Starts the connection tracking that Node.js normally starts in `listen`. A server that is only handed connections
 * needs it to enforce `headersTimeout` and to close idle connections.
 */
export function trackConnections(server: Server): void {
  server.emit('listening');
}

/** Makes an HTTP server only end its side of this connection after the last response, instead of closing both. */
export function keepReadingAfterResponse(socket: Socket): void {
  socket.destroySoon = () => void socket.end();
}

/** The listeners that an HTTP server adds to a connection. */
const PARSER_LISTENER = /^(?:bound )?(?:socketOn|onSocket)/;

interface HttpInternals {
  readonly freeParser?: (parser: unknown, request: null, socket: Socket) => void;
}

/** Takes a failed parser off a connection, as Node.js does for an upgrade. Returns false if it cannot. */
export function detachParser(socket: Socket): boolean {
  const { freeParser } = (process.getBuiltinModule('node:_http_common') ?? {}) as HttpInternals;
  const { parser } = socket as Socket & { readonly parser?: unknown };
  const isOfParser = ({ name }: { readonly name: string }): boolean => PARSER_LISTENER.test(name);
  // Give up if the socket has a `data` listener that is not recognized as the parser's. It would stay attached, and
  // could pass each packet to the next parser a second time.
  if (freeParser === undefined || !parser || !socket.listeners('data').every(isOfParser)) return false;
  for (const event of socket.eventNames())
    for (const listener of socket.listeners(event).filter(isOfParser)) socket.off(event, listener as () => void);
  // Stop the flow, so that bytes which the caller puts back with `unshift` wait for the next parser.
  Object.assign(socket, { readableFlowing: null });
  freeParser(parser, null, socket);
  return true;
}

/**
 * Passes the head of the next response through `rewrite` before the client's parser sees it, by intercepting the
 * socket's `data` events. If a future Node.js reads the socket in another way, its parser gets the original head.
 */
export function rewriteResponseHead(socket: Socket, bytesMax: number, rewrite: (head: string) => string): void {
  const emit = socket.emit.bind(socket) as (event: string | symbol, ...values: unknown[]) => boolean;
  let held = '';
  const intercept: typeof emit = (event, ...values) => {
    if (event !== 'data') return emit(event, ...values);
    const searchedLength = Math.max(0, held.length - 3);
    held += (values[0] as Buffer).toString('latin1');
    const end = held.indexOf('\r\n\r\n', searchedLength) + 4;
    if (end < 4 && held.length <= bytesMax) return true;
    const [head, rest] = [held.slice(0, end), held.slice(end)];
    held = '';
    if (/^HTTP\/1\.\d 1/.test(head)) {
      emit(event, Buffer.from(head, 'latin1'));
      return intercept(event, Buffer.from(rest, 'latin1'));
    }
    Reflect.deleteProperty(socket, 'emit');
    return emit(event, Buffer.from(rewrite(head) + rest, 'latin1'));
  };
  Object.assign(socket, { emit: intercept });
}

/** Names the host whose certificate is expected, for a library that starts TLS on the socket without naming it. */
export function setTlsHost(socket: Socket, host: string): void {
  Object.assign(socket, { _host: host });
}
