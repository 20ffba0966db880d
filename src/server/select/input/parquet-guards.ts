/**
 * hyparquet trusts the counts and lengths in a file, so a few corrupted bytes can make it loop for minutes or allocate
 * gigabytes. These functions check them first. They throw plain errors, like hyparquet itself.
 */
import { brotliDecompressSync, gunzipSync } from 'node:zlib';
import type { Compressors, Encoding } from 'hyparquet';
import { compressors, decompressZstd } from 'hyparquet-compressors';
import type { parquetHeader, readPage } from 'hyparquet/src/column.js';
import { decompressPage } from 'hyparquet/src/datapage.js';
import { deltaBinaryUnpack } from 'hyparquet/src/delta.js';
import { getMaxDefinitionLevel, getMaxRepetitionLevel } from 'hyparquet/src/schema.js';
import { readVarInt } from 'hyparquet/src/thrift.js';
import { reserve } from '../memory.js';

export type ByteReader = Parameters<typeof readPage>[0];
export type PageHeader = ReturnType<typeof parquetHeader>;
export type ColumnDecoder = Parameters<typeof readPage>[2];

const THRIFT = {
  STOP: 0,
  TRUE: 1,
  FALSE: 2,
  BYTE: 3,
  I16: 4,
  I32: 5,
  I64: 6,
  DOUBLE: 7,
  BINARY: 8,
  LIST: 9,
  STRUCT: 12,
};
const THRIFT_DEPTH_MAX = 32;
/** The estimated bytes of heap for each decoded Thrift value. */
const THRIFT_VALUE_BYTES = 100;
/** How many values a page may hold beyond its declared count, because writers pad its last run. */
const RUN_PADDING_MAX = 65_536;

/** Decompressors that never write more than the size that the page header declares. */
const BOUNDED: Compressors = {
  ...compressors,
  GZIP: (input, length) => gunzipSync(input, { maxOutputLength: length }),
  BROTLI: (input, length) => brotliDecompressSync(input, { maxOutputLength: length }),
  ZSTD: (input, length) => decompressZstd(input, new Uint8Array(length)),
};

export const readerOf = (bytes: Uint8Array): ByteReader => ({
  view: new DataView(bytes.buffer, bytes.byteOffset, bytes.length),
  offset: 0,
});

function ensure(condition: boolean, problem: string): void {
  if (!condition) throw new Error(problem);
}

/** Walks a Thrift struct without building it, which shows that its lists are as long as they claim to be. */
export function checkThrift({ view, offset }: ByteReader): void {
  const reader = { view, offset };
  let valueCount = 0;
  const length = (): number => readVarInt(reader) >>> 0;
  const skip = (type: number, depth: number): void => {
    ensure(
      depth < THRIFT_DEPTH_MAX && reader.offset < view.byteLength,
      'the metadata is truncated or nested too deeply',
    );
    valueCount++;
    if (type === THRIFT.STRUCT) {
      for (let byte; ((byte = view.getUint8(reader.offset++)) & 0x0f) !== THRIFT.STOP;) {
        if (byte >> 4 === 0) readVarInt(reader);
        if ((byte & 0x0f) > THRIFT.FALSE) skip(byte & 0x0f, depth + 1);
      }
    } else if (type === THRIFT.LIST) {
      const byte = view.getUint8(reader.offset++);
      for (let left = byte >> 4 === 15 ? length() : byte >> 4; left > 0; left--) skip(byte & 0x0f, depth + 1);
    } else if (type >= THRIFT.I16 && type <= THRIFT.I64) readVarInt(reader);
    else {
      const size = type === THRIFT.BINARY ? length() : type === THRIFT.DOUBLE ? 8 : 1;
      reader.offset += size;
    }
  };
  skip(THRIFT.STRUCT, 0);
  reserve(valueCount * THRIFT_VALUE_BYTES + 2 * (Math.min(reader.offset, view.byteLength) - offset));
}

/** Decompresses a page. The repetition and definition levels at the start of a version 2 page are never compressed. */
export function decompressed(stored: Uint8Array, header: PageHeader, { codec }: ColumnDecoder): Uint8Array {
  const v2 = header.data_page_header_v2;
  if (codec === 'UNCOMPRESSED' || v2?.is_compressed === false) return stored;
  const levelBytes = v2 === undefined ? 0 : v2.repetition_levels_byte_length + v2.definition_levels_byte_length;
  const size = header.uncompressed_page_size - levelBytes;
  ensure(levelBytes >= 0 && size >= 0, 'a page header is invalid');
  const values = size === 0 ? new Uint8Array(0) : decompressPage(stored.subarray(levelBytes), size, codec, BOUNDED);
  return levelBytes === 0 ? values : Buffer.concat([stored.subarray(0, levelBytes), values]);
}

/**
 * Checks the run lengths of a decompressed data page. Returns how many bytes its values need in addition to the page's
 * own size once they are decoded. That is zero except for the DELTA_BYTE_ARRAY encoding.
 */
export function checkDataPage(page: Uint8Array, header: PageHeader, { schemaPath, type }: ColumnDecoder): number {
  const v2 = header.data_page_header_v2;
  const { num_values: count = 0, encoding } = (header.type === 'DATA_PAGE' ? header.data_page_header : v2) ?? {};
  ensure(v2 === undefined || (v2.num_nulls >= 0 && v2.num_nulls <= count), 'a page header is invalid');
  const reader = readerOf(page);
  const levels = [
    [getMaxRepetitionLevel(schemaPath), v2?.repetition_levels_byte_length],
    [getMaxDefinitionLevel(schemaPath), v2?.definition_levels_byte_length],
  ] as const;
  for (const [maxLevel, declaredBytes] of levels) {
    const bytes = declaredBytes ?? (maxLevel === 0 ? 0 : reader.view.getUint32((reader.offset += 4) - 4, true));
    if (maxLevel > 0) checkRuns(reader, 32 - Math.clz32(maxLevel), count);
    reader.offset += bytes;
  }
  return reader.offset < page.length ? checkValues(reader, encoding, type === 'BOOLEAN', count) : 0;
}

function checkValues(reader: ByteReader, encoding: Encoding | undefined, isBoolean: boolean, count: number): number {
  if (encoding === 'RLE' || encoding?.endsWith('_DICTIONARY')) {
    const bitWidth = isBoolean ? 1 : reader.view.getUint8(reader.offset);
    ensure(encoding === 'RLE' ? isBoolean : !isBoolean && bitWidth <= 32, 'a page has an invalid encoding');
    checkRuns({ ...reader, offset: reader.offset + (isBoolean ? 4 : 1) }, bitWidth, count);
  }
  if (encoding !== 'DELTA_BYTE_ARRAY') return 0;
  // In this encoding each value repeats a prefix of the previous one, so a small page can expand greatly. The number of
  // values is the third integer in its header, after the block size and the miniblock count.
  const header = { ...reader };
  const [, , valueCount = 0] = [0, 1, 2].map(() => readVarInt(header));
  ensure(valueCount >= 0 && valueCount <= count, 'a page has more values than its header declares');
  const prefixLengths = new Int32Array(valueCount);
  deltaBinaryUnpack(reader, valueCount, prefixLengths);
  return prefixLengths.reduce((sum, length) => sum + Math.abs(length), 0);
}

function checkRuns({ view, offset }: ByteReader, bitWidth: number, count: number): void {
  const reader = { view, offset };
  for (let seen = 0; seen < count && reader.offset < view.byteLength;) {
    const header = readVarInt(reader) >>> 0;
    const isPacked = header % 2 === 1;
    seen += (header >>> 1) * (isPacked ? 8 : 1);
    ensure(seen <= count + RUN_PADDING_MAX, 'a page has more values than its header declares');
    reader.offset += isPacked ? (header >>> 1) * bitWidth : (bitWidth + 7) >> 3;
  }
}
