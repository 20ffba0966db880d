/**
 * An excerpt of an xl.meta with many versions: the few that a request needs. Drives return it; it is never stored.
 *
 * | bytes    | meaning                                                    |
 * |----------|------------------------------------------------------------|
 * | 1        | the value 2, which is never the first byte of an xl.meta   |
 * | 8        | `horizonNs`: int64 BE                                      |
 * | the rest | an xl.meta with the selected versions, in the file's order |
 *
 * The index of an xl.meta is the section that lists the versions, each with a header and a record (its full metadata).
 * Inline data follows the index.
 */
import { unlessStorageError } from '../../base/index.js';
import { corrupt } from '../corrupt.js';
import { bufferOf } from '../msgpack/reader.js';
import { versionIdText } from '../uuid.js';
import { openIndex, parseXlMeta, versionCountOf, writeXlMeta } from './file.js';
import { isFreeAt, modTimeAt, versionIdAt } from './header.js';
import { findInlineData, inlineDataSizeMax, writeInlineData, type FileBytes } from './inline-data.js';
import { entryDataDir } from './record-members.js';
import type { XlMeta } from './types.js';

const MARK = 2;
const HEAD_SIZE = 9;
/** Up to this many versions, parsing the whole file costs less than making an excerpt. */
const FEW_VERSIONS = 8;
/**
 * How many of the newest versions every excerpt has. One is not enough: while a write is being committed, some drives
 * already have it, and on those the version that all drives agree on is the second newest.
 */
const NEWEST_COUNT = 2;

/**
 * The versions that an excerpt must have. It also always has the records of the two newest versions, and for each ID in
 * `versionIds` the record of the next newer version.
 */
export interface VersionSelection {
  /** The versions to include, each with its record and its inline data. */
  readonly versionIds: readonly string[];
  /** Adds the inline data of the two newest versions. */
  readonly latest?: boolean;
  /** Adds the records of all other versions. */
  readonly allRecords?: boolean;
}

export interface XlExcerpt extends XlMeta {
  /**
   * The excerpt has every version that is newer than this mod time, except free versions (hidden records of tiered
   * data). A version of this age or older may be in the file although the excerpt lacks it. Undefined for a whole file.
   */
  readonly horizonNs?: bigint;
}

/** Where a version lies in the index. */
interface Listed {
  readonly start: number;
  readonly headerStart: number;
  readonly end: number;
}

/** True if an excerpt is worth making. `start` is the first 32 bytes of the file, or more. */
export function hasManyVersions(start: Uint8Array): boolean {
  return (versionCountOf(start) ?? 0) > FEW_VERSIONS;
}

/**
 * Builds an excerpt. Undefined if the file must be parsed whole instead: it has a layout from before late 2021 or an
 * unusual version header, or at most two of its versions are not free versions. Throws metadata-corrupt.
 *
 * @param index the file up to its inline data
 * @param file reads the inline data; undefined to leave out all inline data
 */
export function excerptOf(index: Uint8Array, selection: VersionSelection, file?: FileBytes): Uint8Array | undefined {
  const opened = openIndex(index);
  if (opened === undefined) return undefined;
  const { reader, inlineStart, format } = opened;
  const { bytes } = reader;
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const ids = new Set(selection.versionIds);
  // The last four bytes of each wanted ID, 0 for `null`. Comparing them first avoids building every version's ID
  // string.
  const idEnds = new Set(selection.versionIds.map((id) => parseInt(id.slice(-8), 16) | 0));
  const records = new Set<Listed>();
  const withData = new Set<Listed>();
  // The newest versions are found by mod time and not by position, because MinIO does not sort the file again when it
  // replaces a version.
  const newest: { readonly version: Listed; readonly modTimeNs: bigint }[] = [];
  let previous: Listed | undefined;
  for (let left = reader.size(); left > 0; left--) {
    const start = reader.offset;
    const headerStart = start + 2;
    reader.skip();
    const isFree = isFreeAt(bytes, headerStart, reader.offset);
    if (isFree === undefined) return undefined;
    reader.skip();
    const version = { start, headerStart, end: reader.offset };
    const idAt = versionIdAt(headerStart);
    if (idEnds.has(view.getInt32(idAt + 12)) && ids.has(versionIdText(bytes, idAt))) {
      withData.add(version);
      records.add(version).add(previous ?? version);
    }
    if (selection.allRecords === true || (!isFree && previous === undefined)) records.add(version);
    if (isFree) continue;
    previous = version;
    const modTimeNs = view.getBigInt64(modTimeAt(headerStart));
    const least = newest[NEWEST_COUNT];
    if (least !== undefined && modTimeNs <= least.modTimeNs) continue;
    newest.push({ version, modTimeNs });
    newest.sort((a, b) => Number(b.modTimeNs - a.modTimeNs)).splice(NEWEST_COUNT + 1);
  }
  const horizonNs = newest[NEWEST_COUNT]?.modTimeNs;
  if (horizonNs === undefined) return undefined;
  for (const { version } of newest.slice(0, NEWEST_COUNT)) {
    records.add(version);
    if (selection.latest === true) withData.add(version);
  }

  const write = (versions: ReadonlySet<Listed>, inline: ReadonlyMap<string, Uint8Array> = new Map()): Uint8Array => {
    const inOrder = [...versions].sort((a, b) => a.start - b.start);
    return writeXlMeta({
      format,
      sizeMax: inOrder.reduce((sum, { start, end }) => sum + end - start, inlineDataSizeMax(inline)),
      count: inOrder.length,
      writeVersions: (writer) => inOrder.forEach(({ start, end }) => writer.raw(bytes.subarray(start, end))),
      inlineCount: inline.size,
      writeInline: (writer) => writeInlineData(writer, inline),
    });
  };
  const head = Buffer.alloc(HEAD_SIZE, MARK);
  head.writeBigInt64BE(horizonNs, 1);
  const inline = file && findInlineData(file, inlineStart, inlineNames(parseXlMeta(write(withData))));
  return Buffer.concat([head, write(records, inline)]);
}

/** An xl.meta with only the newest versions of `index`, or `index` itself. Throws metadata-corrupt. */
export function withNewestVersions(index: Uint8Array): Uint8Array {
  return excerptOf(index, { versionIds: [] })?.subarray(HEAD_SIZE) ?? index;
}

/**
 * Maps each name under which an object version's inline data may be stored to that version's ID. The name is the
 * version ID itself, except that MinIO of early 2021 used the name of the version's data directory.
 */
function inlineNames({ versions }: XlMeta): Map<string, string> {
  const names = new Map<string, string>();
  for (const entry of versions) {
    const { type, versionId } = entry.header;
    if (type === 'delete-marker') continue;
    names.set(versionId, versionId).set(unlessStorageError(() => entryDataDir(entry)) ?? versionId, versionId);
  }
  return names;
}

/** Parses an excerpt or a whole xl.meta. Throws metadata-corrupt. */
export function parseExcerpt(bytes: Uint8Array): XlExcerpt {
  if (bytes[0] !== MARK) return parseXlMeta(bytes);
  if (bytes.length < HEAD_SIZE) throw corrupt('xl.meta is truncated');
  const { versions, inline } = parseXlMeta(bytes.subarray(HEAD_SIZE));
  return { versions, inline, horizonNs: bufferOf(bytes).readBigInt64BE(1) };
}
