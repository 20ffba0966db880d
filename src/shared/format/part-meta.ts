/**
 * `part.N.meta` beside each part file of an unfinished upload. Msgpack map:
 *
 * | member | type           | meaning                                                       |
 * |--------|----------------|---------------------------------------------------------------|
 * | `e`    | str            | etag of the part (encrypted if the upload is encrypted)       |
 * | `n`    | int            | part number                                                   |
 * | `s`    | int            | stored size                                                   |
 * | `as`   | int            | size before compression and encryption, -1 where unknown      |
 * | `mt`   | time           | when it was uploaded                                          |
 * | `i`    | bin            | compression index; absent where there is none                 |
 * | `crc`  | map str to str | checksums, e.g. `CRC32C` -> base64; absent where there is none |
 *
 * From RELEASE.2022-09-17 to RELEASE.2024-08-03 the file was instead a msgpack array that describes the whole upload.
 * Its eighteenth element is a list that contains only this part, as a map with the members `ETag`, `Number`, `Size`,
 * `ActualSize`, `ModTime`, `index` and `crc`.
 */
import { corrupt } from './corrupt.js';
import { eachMember, MsgpackReader } from './msgpack/reader.js';
import { MsgpackWriter } from './msgpack/writer.js';

export interface PartMeta {
  readonly etag: string;
  readonly number: number;
  readonly size: number;
  readonly actualSize: number;
  readonly modTimeNs: bigint;
  readonly index?: Uint8Array;
  /** Name (`CRC32C`) -> base64. */
  readonly checksums: ReadonlyMap<string, string>;
}

const PARTS_AT = 17;
const OLD_NAMES: Readonly<Record<string, string>> = {
  ETag: 'e',
  Number: 'n',
  Size: 's',
  ActualSize: 'as',
  ModTime: 'mt',
  index: 'i',
};

/** Throws metadata-corrupt. */
export function decodePartMeta(bytes: Uint8Array): PartMeta {
  const reader = new MsgpackReader(bytes);
  if (isArray(bytes)) enterUploadRecord(reader);
  const part = { etag: '', number: 0, size: 0, actualSize: -1, modTimeNs: 0n };
  const checksums = new Map<string, string>();
  let index: Uint8Array | undefined;
  eachMember(reader, (named) => {
    const name = OLD_NAMES[named] ?? named;
    if (name === 'e') part.etag = reader.text();
    else if (name === 'n') part.number = reader.size();
    else if (name === 's') part.size = reader.size();
    else if (name === 'as') part.actualSize = reader.int();
    else if (name === 'mt') part.modTimeNs = reader.time();
    else if (name === 'i') index = reader.takeNil() ? undefined : reader.bin();
    else if (name === 'crc') {
      if (reader.takeNil()) return true;
      for (let left = reader.mapLength(); left > 0; left--) checksums.set(reader.name(), reader.text());
    } else return false;
    return true;
  });
  if (part.number < 1) throw corrupt('a part.N.meta has no part number');
  return { ...part, checksums, ...(index !== undefined && index.length > 0 && { index }) };
}

function isArray([tag = 0]: Uint8Array): boolean {
  return (tag & 0xf0) === 0x90 || tag === 0xdc;
}

/** For the older array format: advances the reader to the map of the file's only part. */
function enterUploadRecord(reader: MsgpackReader): void {
  if (reader.arrayLength() <= PARTS_AT) throw corrupt('a part.N.meta has no part list');
  for (let i = 0; i < PARTS_AT; i++) reader.skip();
  if (reader.arrayLength() !== 1) throw corrupt('a part.N.meta does not describe exactly one part');
}

/** As RELEASE.2025-10-15 writes it. */
export function encodePartMeta(part: PartMeta): Uint8Array {
  const writer = new MsgpackWriter(128);
  writer.mapLength(5 + (part.index === undefined ? 0 : 1) + (part.checksums.size === 0 ? 0 : 1));
  writer.member('e').text(part.etag);
  writer.member('n').int(part.number);
  writer.member('s').int(part.size);
  writer.member('as').int(part.actualSize);
  writer.member('mt').time(part.modTimeNs);
  if (part.index !== undefined) {
    writer.member('i').bin(part.index);
  }
  if (part.checksums.size > 0) {
    writer.member('crc').textMap([...part.checksums]);
  }
  return writer.view();
}
