/**
 * Request targets with unencoded bytes above ASCII, which MinIO accepts and Node's parser rejects. The request is parsed
 * again with those bytes percent-encoded, which names the same object and has the same Signature Version 4.
 */
import type { Socket } from 'node:net';

export interface ParseError extends NodeJS.ErrnoException {
  /** The bytes that the parser was given last. */
  readonly rawPacket?: Buffer;
}

const REQUEST_LINE = /^[A-Z]+ [!-~\u0080-\u00ff]+ HTTP\/1\.[01]\r\n/;
/** The listeners that Node's HTTP server adds to a connection. */
const PARSER_LISTENER = /^(?:bound )?(?:socketOn|onSocket)/;

/** The packet with an encoded target; undefined unless it starts with a request line that needs encoding. */
export function withEncodedTarget({ code, rawPacket }: ParseError): Buffer | undefined {
  if (code !== 'HPE_INVALID_URL' || rawPacket === undefined) return undefined;
  const [line = ''] = REQUEST_LINE.exec(rawPacket.toString('latin1')) ?? [];
  const encoded = line.replace(/[\u0080-\u00ff]/g, (byte) => `%${byte.charCodeAt(0).toString(16).toUpperCase()}`);
  return encoded === line ? undefined : Buffer.concat([Buffer.from(encoded), rawPacket.subarray(line.length)]);
}

interface HttpInternals {
  readonly freeParser?: (parser: unknown, request: null, socket: Socket) => void;
}

/**
 * Takes the failed parser off a connection, as Node does for an upgrade. There is no public interface for it, so this
 * returns false in a version of Node.js that lacks the internal one.
 */
export function detachParser(socket: Socket): boolean {
  const { freeParser } = (process.getBuiltinModule('node:_http_common') ?? {}) as HttpInternals;
  if (freeParser === undefined) return false;
  for (const event of socket.eventNames())
    for (const listener of socket.listeners(event))
      if (PARSER_LISTENER.test(listener.name)) socket.off(event, listener as () => void);
  // Bytes that are put back must wait for the next parser.
  Object.assign(socket, { readableFlowing: null });
  freeParser((socket as Socket & { readonly parser: unknown }).parser, null, socket);
  return true;
}
