/**
 * The `onread` option for a socket that is already open. Without it, Node.js allocates a buffer for each read of at most
 * 64 KiB. It accepts the option only in the constructor, which a server calls itself, so this sets the same fields.
 */
import type { Socket } from 'node:net';

export interface SocketReads {
  /** Memory for the next read. It is requested right after each `callback`. */
  buffer(): Uint8Array;
  /** `count` bytes were read into `buffer`. False pauses the socket. */
  callback(count: number, buffer: Uint8Array): boolean;
}

type Fields = Record<symbol, unknown> & {
  readonly _handle?: { useUserBuffer?(buffer: Uint8Array): void } | null;
};

const FIELD_NAMES = ['kBuffer', 'kBufferCb', 'kBufferGen'];

/**
 * Makes the socket read through what `create` returns, which gets the socket's `onread` option if it has one. The next
 * read then still uses a buffer of that option. Returns false for TLS, which decrypts 16 KiB at a time, for other streams,
 * and in a version of Node.js that lacks the fields.
 */
export function readInto(socket: Socket, create: (previous: SocketReads | undefined) => SocketReads): boolean {
  const fields = socket as unknown as Fields;
  const handle = fields._handle;
  const symbols = Object.getOwnPropertySymbols(socket);
  const [current, callback, next] = FIELD_NAMES.map((name) => symbols.find(({ description }) => description === name));
  if (!current || !callback || !next || handle?.useUserBuffer === undefined || 'encrypted' in socket) return false;
  const buffer = fields[current] as Uint8Array | null;
  const reads = create(
    buffer === null
      ? undefined
      : {
          buffer: (fields[next] as SocketReads['buffer'] | null) ?? (() => buffer),
          callback: (fields[callback] as SocketReads['callback']).bind(socket),
        },
  );
  fields[callback] = reads.callback.bind(reads);
  fields[next] = reads.buffer.bind(reads);
  if (buffer === null) handle.useUserBuffer((fields[current] = reads.buffer()));
  return true;
}
