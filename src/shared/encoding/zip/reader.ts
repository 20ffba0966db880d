/** Reads a zip archive by ranges: first the central directory at its end, then single files. */
import { pipeline } from 'node:stream';
import { setImmediate } from 'node:timers/promises';
import { crc32, createInflateRaw } from 'node:zlib';
import { CENTRAL_HEADER, DEFLATED, END, END_64, EXTRA_64, LOCAL_HEADER, LOCATOR_64, MAX32, STORED } from './records.js';

export interface ZipFile {
  readonly name: string;
  readonly size: number;
  readonly storedSize: number;
  readonly crc: number;
  readonly isDeflated: boolean;
  /** False if the file is encrypted, or compressed with a method other than deflate. */
  readonly isReadable: boolean;
  /** The offset of the file's local header. */
  readonly offset: number;
}

export type ReadAt = (start: number, length: number) => Promise<Buffer>;

/** The input is not a zip archive, is damaged, or exceeds a limit. */
export class ZipError extends Error {
  override readonly name = 'ZipError';
}

const LOCAL_LENGTH = 30;
const CENTRAL_LENGTH = 46;
const END_LENGTH = 22;
const END_64_LENGTH = 56;
const LOCATOR_64_LENGTH = 20;
const NAME_AND_EXTRA_MAX = 2 * 0xffff;
/** A comment can follow the end record. */
const TAIL_LENGTH = END_LENGTH + LOCATOR_64_LENGTH + 0xffff;
/** The size limit of the central directory, enough for about half a million files. */
const DIRECTORY_BYTES_MAX = 64 * 1024 * 1024;
const HEADERS_PER_TURN = 4096;

/** The files of an archive of `size` bytes, without directories. @throws ZipError */
export async function listZipFiles(readAt: ReadAt, size: number): Promise<ZipFile[]> {
  const read: ReadAt = (start, length) => {
    if (start + length > size) throw damaged();
    return readAt(start, length);
  };
  const tailStart = Math.max(0, size - TAIL_LENGTH);
  const tail = await read(tailStart, size - tailStart);
  let end = tail.length - END_LENGTH;
  while (end >= 0 && tail.readUInt32LE(end) !== END) end--;
  if (end < 0) throw new ZipError('not a zip archive: the end of the central directory is missing');
  let [length, offset] = [tail.readUInt32LE(end + 12), tail.readUInt32LE(end + 16)];
  const locator = end - LOCATOR_64_LENGTH;
  if (locator >= 0 && tail.readUInt32LE(locator) === LOCATOR_64) {
    const end64 = await read(Number(tail.readBigUInt64LE(locator + 8)), END_64_LENGTH);
    if (end64.readUInt32LE(0) !== END_64) throw damaged();
    [length, offset] = [Number(end64.readBigUInt64LE(40)), Number(end64.readBigUInt64LE(48))];
  }
  if (length > DIRECTORY_BYTES_MAX) throw new ZipError('the central directory of the zip archive exceeds 64 MiB');
  return length === 0 ? [] : parseDirectory(await read(offset, length));
}

async function parseDirectory(directory: Buffer): Promise<ZipFile[]> {
  const files: ZipFile[] = [];
  for (let at = 0, count = 1; at < directory.length; count++) {
    if (count % HEADERS_PER_TURN === 0) await setImmediate();
    if (at + CENTRAL_LENGTH > directory.length || directory.readUInt32LE(at) !== CENTRAL_HEADER) throw damaged();
    const extraAt = at + CENTRAL_LENGTH + directory.readUInt16LE(at + 28);
    if (extraAt > directory.length) throw damaged();
    const commentAt = extraAt + directory.readUInt16LE(at + 30);
    const name = directory.toString('utf8', at + CENTRAL_LENGTH, extraAt);
    if (!name.endsWith('/'))
      files.push(parseHeader(name, directory.subarray(at), directory.subarray(extraAt, commentAt)));
    at = commentAt + directory.readUInt16LE(at + 32);
  }
  return files;
}

function parseHeader(name: string, header: Buffer, extra: Buffer): ZipFile {
  const values64 = zip64Values(extra);
  const valueAt = (position: number): number => {
    const value = header.readUInt32LE(position);
    return value === MAX32 ? (values64.shift() ?? value) : value;
  };
  // Keep this order: `valueAt` consumes the values of the ZIP64 extra field, which lists them in this order.
  const [size, storedSize, offset] = [valueAt(24), valueAt(20), valueAt(42)];
  const isEncrypted = (header.readUInt16LE(8) & 1) === 1;
  const method = header.readUInt16LE(10);
  const isReadable = !isEncrypted && (method === STORED || method === DEFLATED);
  return { name, size, storedSize, offset, crc: header.readUInt32LE(16), isDeflated: method === DEFLATED, isReadable };
}

function zip64Values(extra: Buffer): number[] {
  for (let at = 0; at + 4 <= extra.length; at += 4 + extra.readUInt16LE(at + 2)) {
    if (extra.readUInt16LE(at) !== EXTRA_64) continue;
    const field = extra.subarray(at + 4, at + 4 + extra.readUInt16LE(at + 2));
    return Array.from({ length: Math.floor(field.length / 8) }, (_, i) => Number(field.readBigUInt64LE(8 * i)));
  }
  return [];
}

/**
 * A range of the archive that contains the file's local header and data. It may extend past the data, because the
 * header's length is unknown until it is read. @throws ZipError
 */
export function rangeOf(file: ZipFile, archiveSize: number): { start: number; length: number } {
  const { offset, storedSize } = file;
  if (offset + LOCAL_LENGTH > archiveSize) throw damaged(file);
  return { start: offset, length: Math.min(LOCAL_LENGTH + NAME_AND_EXTRA_MAX + storedSize, archiveSize - offset) };
}

/**
 * The file's content, from the bytes of its `rangeOf`. The size and checksum are verified before the last piece is
 * yielded, so a damaged file never looks complete. @throws ZipError
 */
export async function* extractFile(range: AsyncIterable<Uint8Array>, file: ZipFile): AsyncGenerator<Uint8Array> {
  if (!file.isReadable) throw new ZipError(`the zip entry ${file.name} is encrypted or not compressed with deflate`);
  const stored = storedBytes(range, file);
  let [crc, size] = [0, 0];
  for await (const piece of file.isDeflated ? inflated(stored, file) : stored) {
    crc = crc32(piece, crc);
    size += piece.length;
    if (size > file.size || (size === file.size && crc !== file.crc)) throw damaged(file);
    yield piece;
  }
  if (size < file.size) throw damaged(file);
}

async function* inflated(stored: AsyncIterable<Uint8Array>, file: ZipFile): AsyncGenerator<Uint8Array> {
  const inflate = createInflateRaw();
  // A failure of the source reaches the loop below through `inflate`.
  pipeline(copies(stored), inflate, () => undefined);
  try {
    for await (const piece of inflate) yield piece as Buffer;
  } catch (error) {
    throw error instanceof Error && 'code' in error && String(error.code).startsWith('Z_') ? damaged(file) : error;
  }
}

/** Copies each buffer, because the source may reuse it once the next is requested, and the pipeline reads ahead. */
async function* copies(stream: AsyncIterable<Uint8Array>): AsyncGenerator<Buffer> {
  for await (const bytes of stream) yield Buffer.from(bytes);
}

/** Skips the local header and stops after the file's stored bytes. */
async function* storedBytes(range: AsyncIterable<Uint8Array>, file: ZipFile): AsyncGenerator<Uint8Array> {
  let header = Buffer.alloc(0);
  let dataAt = Infinity;
  let position = 0;
  for await (const bytes of range) {
    if (header.length < LOCAL_LENGTH) {
      header = Buffer.concat([header, bytes.subarray(0, LOCAL_LENGTH - header.length)]);
      if (header.length === LOCAL_LENGTH) {
        if (header.readUInt32LE(0) !== LOCAL_HEADER) break;
        dataAt = LOCAL_LENGTH + header.readUInt16LE(26) + header.readUInt16LE(28);
      }
    }
    const piece = bytes.subarray(Math.max(0, dataAt - position), dataAt + file.storedSize - position);
    if (piece.length > 0) yield piece;
    position += bytes.length;
    if (position >= dataAt + file.storedSize) return;
  }
  throw damaged(file);
}

function damaged(file?: ZipFile): ZipError {
  return new ZipError(
    file ? `the zip entry ${file.name} is damaged` : 'the central directory of the zip archive is damaged',
  );
}
