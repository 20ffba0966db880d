/** The data types that SSH keys and SFTP packets share (RFC 4251, section 5). */
import { isUtf8 } from 'node:buffer';
import { SftpError } from './status.js';

/** Reads these data types from a buffer, in sequence. Its methods throw an SftpError for truncated or invalid data. */
export class WireReader {
  offset = 0;

  constructor(private readonly source: Buffer) {}

  get isAtEnd(): boolean {
    return this.offset === this.source.length;
  }

  uint8(): number {
    return this.source.readUInt8(this.#advance(1));
  }

  uint32(): number {
    return this.source.readUInt32BE(this.#advance(4));
  }

  /** A value above 2^53 loses precision, but no valid size or time is that large. */
  uint64(): number {
    return this.uint32() * 2 ** 32 + this.uint32();
  }

  /** Reads a length-prefixed string of bytes. The result shares its memory with the source buffer. */
  bytes(): Buffer {
    return this.source.subarray(this.#advance(this.uint32()), this.offset);
  }

  text(): string {
    const bytes = this.bytes();
    if (!isUtf8(bytes)) throw new SftpError('failure', 'Names must be encoded in UTF-8.');
    return bytes.toString();
  }

  #advance(length: number): number {
    if (length > this.source.length - this.offset) throw new SftpError('malformed', 'The packet is truncated.');
    return (this.offset += length) - length;
  }
}

export function uint32(value: number): Buffer {
  const bytes = Buffer.allocUnsafe(4);
  bytes.writeUInt32BE(value);
  return bytes;
}

export const uint64 = (value: number): Buffer =>
  Buffer.concat([uint32(Math.floor(value / 2 ** 32)), uint32(value % 2 ** 32)]);

export function sshString(value: string | Buffer): Buffer {
  const bytes = typeof value === 'string' ? Buffer.from(value) : value;
  return Buffer.concat([uint32(bytes.length), bytes]);
}
