/**
 * The records of a zip archive (PKWARE's APPNOTE, 4.3 and 4.5.3). Fewer programs read ZIP64, so it is written only
 * where the original format cannot hold a size, an offset or the number of files.
 */
export const LOCAL_HEADER = 0x04034b50;
export const CENTRAL_HEADER = 0x02014b50;
export const END = 0x06054b50;
export const END_64 = 0x06064b50;
export const LOCATOR_64 = 0x07064b50;
/** The extra field that holds 64-bit sizes and offsets. */
export const EXTRA_64 = 0x0001;
/** In a 32-bit field: the value is in the ZIP64 extra field. */
export const MAX32 = 0xffffffff;
export const STORED = 0;
export const DEFLATED = 8;

const DESCRIPTOR = 0x08074b50;
const MAX16 = 0xffff;
const UTF8_NAME = 0x0800;
const HAS_DESCRIPTOR = 0x0008;
const VERSION = 20;
const VERSION_64 = 45;
/**
 * The largest file whose sizes are written in 32 bits. The margin is for deflate, which adds five bytes for each 64 KiB
 * even without compression.
 */
const SIZE_32_MAX = MAX32 - 2 ** 20;

export interface FileRecord {
  readonly name: Buffer;
  readonly modifiedMs: number;
  /**
   * A streamed file is deflated, and its checksum and sizes follow its data in a data descriptor. Any other file is
   * written uncompressed.
   */
  readonly isStreamed: boolean;
  readonly offset: number;
  readonly crc: number;
  readonly storedSize: number;
  readonly size: number;
}

/** A little-endian number and its width in bytes. */
type Field = readonly [value: number, width: 2 | 4 | 8];

export function localHeader(file: FileRecord): Buffer {
  const is64 = file.size > SIZE_32_MAX;
  const [crc, storedSize, size] = file.isStreamed ? [0, 0, 0] : [file.crc, file.storedSize, file.size];
  // prettier-ignore
  const extra = pack(is64 ? [[EXTRA_64, 2], [16, 2], [size, 8], [storedSize, 8]] : []);
  // prettier-ignore
  const head = pack([
    [LOCAL_HEADER, 4], ...commonFields(file, is64), [crc, 4], [is64 ? MAX32 : storedSize, 4], [is64 ? MAX32 : size, 4],
    [file.name.length, 2], [extra.length, 2],
  ]);
  return Buffer.concat([head, file.name, extra]);
}

export function dataDescriptor({ crc, storedSize, size }: FileRecord): Buffer {
  const width = size > SIZE_32_MAX ? 8 : 4;
  // prettier-ignore
  return pack([[DESCRIPTOR, 4], [crc, 4], [storedSize, width], [size, width]]);
}

export function centralHeader(file: FileRecord): Buffer {
  const { name, crc, storedSize, size, offset } = file;
  const is64 = size > SIZE_32_MAX || offset >= MAX32;
  const short = (value: number): Field => [is64 ? MAX32 : value, 4];
  // prettier-ignore
  const extra = pack(is64 ? [[EXTRA_64, 2], [24, 2], [size, 8], [storedSize, 8], [offset, 8]] : []);
  // prettier-ignore
  const head = pack([
    [CENTRAL_HEADER, 4], [is64 ? VERSION_64 : VERSION, 2], ...commonFields(file, is64), [crc, 4], short(storedSize),
    short(size), [name.length, 2], [extra.length, 2], [0, 2], [0, 2], [0, 2], [0, 4], short(offset),
  ]);
  return Buffer.concat([head, name, extra]);
}

/** The records that follow a central directory of `count` files and `length` bytes at offset `start`. */
export function endOfArchive(count: number, start: number, length: number): Buffer {
  const end = start + length;
  // prettier-ignore
  const zip64: Field[] = count < MAX16 && end < MAX32 ? [] : [
    [END_64, 4], [44, 8], [VERSION_64, 2], [VERSION_64, 2], [0, 4], [0, 4], [count, 8], [count, 8], [length, 8],
    [start, 8], [LOCATOR_64, 4], [0, 4], [end, 8], [1, 4],
  ];
  const count16: Field = [Math.min(count, MAX16), 2];
  // prettier-ignore
  return pack([
    ...zip64, [END, 4], [0, 4], count16, count16, [Math.min(length, MAX32), 4], [Math.min(start, MAX32), 4], [0, 2],
  ]);
}

function commonFields({ isStreamed, modifiedMs }: FileRecord, is64: boolean): Field[] {
  return [
    [is64 ? VERSION_64 : VERSION, 2],
    [UTF8_NAME | (isStreamed ? HAS_DESCRIPTOR : 0), 2],
    [isStreamed ? DEFLATED : STORED, 2],
    [dosTime(modifiedMs), 4],
  ];
}

function pack(fields: readonly Field[]): Buffer {
  const bytes = Buffer.alloc(fields.reduce((sum, [, width]) => sum + width, 0));
  let at = 0;
  for (const [value, width] of fields) {
    if (width === 8) bytes.writeBigUInt64LE(BigInt(value), at);
    else bytes.writeUIntLE(value, at, width);
    at += width;
  }
  return bytes;
}

/** The time in the low 16 bits, the date in the high ones. The format covers the years 1980 to 2107. */
function dosTime(ms: number): number {
  const at = new Date(Math.min(Math.max(ms, Date.UTC(1980, 0, 1)), Date.UTC(2107, 11, 31)));
  const date = ((at.getUTCFullYear() - 1980) << 9) | ((at.getUTCMonth() + 1) << 5) | at.getUTCDate();
  const time = (at.getUTCHours() << 11) | (at.getUTCMinutes() << 5) | (at.getUTCSeconds() >> 1);
  return date * 0x10000 + time;
}
