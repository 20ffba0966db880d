/** The head of several system objects: u16 LE format 1, u16 LE version 1. MessagePack follows. */
import { corrupt } from '../corrupt.js';
import { MsgpackReader } from './reader.js';

export const HEAD = Uint8Array.of(1, 0, 1, 0);

/** Throws metadata-corrupt if the file has another head, or nothing after it. */
export function readerAfterHead(bytes: Uint8Array, file: string): MsgpackReader {
  if (bytes.length <= HEAD.length || HEAD.some((byte, i) => bytes[i] !== byte))
    throw corrupt(`${file} does not begin with format 1, version 1`);
  return new MsgpackReader(bytes, HEAD.length);
}
