/**
 * Edits an xl.meta one version at a time. Other versions are copied without decoding, so changing an object with
 * thousands of versions costs little more than reading and writing its file.
 *
 * A free version is a hidden record of data on a tier that awaits deletion.
 */
import { isStorageError } from '../../base/index.js';
import { MsgpackReader } from '../msgpack/reader.js';
import { MsgpackWriter } from '../msgpack/writer.js';
import { uuidBytes, versionIdBytes } from '../uuid.js';
import { indexAsWritten, writeXlMeta, writtenFormat } from './file.js';
import { entryOfRecord } from './encode-record.js';
import {
  compareHeaders,
  headerAt,
  isFreeAt,
  lengthened,
  parseHeader,
  shortened,
  versionIdAt,
  withShards,
} from './header.js';
import { inlinePieces, type Piece } from './inline-data.js';
import type { XlVersionEntry } from './types.js';

interface VersionPiece extends Piece {
  /** The offset of the version's encoded header, after the msgpack tag and length that precede it. */
  readonly headerStart: number;
  readonly headerEnd: number;
}

export interface NewVersion {
  readonly entry: XlVersionEntry;
  readonly inline?: Uint8Array | undefined;
}

export class SpliceableMeta {
  private constructor(
    private readonly bytes: Buffer,
    private readonly versions: readonly VersionPiece[],
    private readonly inline: readonly Piece[],
    private readonly isCurrentFormat: boolean,
  ) {}

  /**
   * Returns undefined if the file must be edited through `parseXlMeta` instead: if it has an older layout, is
   * corrupted, or has a free version. A change to another version may require removing the free version, which this
   * class does not do.
   */
  static open(bytes: Uint8Array): SpliceableMeta | undefined {
    try {
      const index = indexAsWritten(bytes);
      if (index === undefined) return undefined;
      const { reader, inlineStart, isCurrentFormat } = index;
      const versions: VersionPiece[] = [];
      for (let left = reader.size(); left > 0; left--) {
        const start = reader.offset;
        const headerStart = start + 2;
        reader.skip();
        const headerEnd = reader.offset;
        reader.skip();
        if (isFreeAt(reader.bytes, headerStart, headerEnd) !== false) return undefined;
        versions.push({ start, headerStart, headerEnd, end: reader.offset });
      }
      return new SpliceableMeta(reader.bytes, versions, inlinePieces(reader.bytes, inlineStart), isCurrentFormat);
    } catch (error) {
      if (isStorageError(error, 'metadata-corrupt')) return undefined;
      throw error;
    }
  }

  get count(): number {
    return this.versions.length;
  }

  get newest(): XlVersionEntry['header'] | undefined {
    const [newest] = this.versions;
    return newest && this.#entryOf(newest).header;
  }

  find(versionId: string): XlVersionEntry | undefined {
    const piece = this.#pieceOf(versionId);
    return piece && this.#entryOf(piece);
  }

  #entryOf({ headerStart, headerEnd }: VersionPiece): XlVersionEntry {
    const record = new MsgpackReader(this.bytes, headerEnd).bin();
    const own = this.bytes.subarray(headerStart, headerEnd);
    const headerBytes = this.isCurrentFormat ? withShards(own, record) : lengthened(own, record);
    if (headerBytes === undefined)
      return this.isCurrentFormat
        ? { header: headerAt(this.bytes, headerStart), headerBytes: own, record }
        : entryOfRecord(record);
    return { header: parseHeader(headerBytes, 0, headerBytes.length), headerBytes, record };
  }

  hasInline(versionId: string): boolean {
    const id = encodedText(versionId);
    return this.inline.some(({ start }) => isAt(this.bytes, start, id));
  }

  /**
   * True if another version than `versionId` may use the data directory. It searches the bytes of the other versions
   * for the directory's UUID without decoding them, so true can be wrong, but false is certain.
   */
  mayShare(dataDir: string, versionId: string): boolean {
    const own = this.#pieceOf(versionId);
    const name = Buffer.from(uuidBytes(dataDir));
    const end = this.versions.at(-1)?.end ?? 0;
    if (own === undefined) return this.bytes.subarray(0, end).includes(name);
    return this.bytes.subarray(0, own.start).includes(name) || this.bytes.subarray(own.end, end).includes(name);
  }

  /** Returns the file with a version removed and `next`, if given, inserted in sort order. */
  replace(versionId: string, next?: NewVersion): Uint8Array {
    const gone = this.#pieceOf(versionId);
    const kept = this.versions.filter((piece) => piece !== gone);
    const inlineId = encodedText(versionId);
    const inline = this.inline.filter(({ start }) => !isAt(this.bytes, start, inlineId));
    const at = next === undefined ? kept.length : this.#positionOf(next.entry, kept);
    const added = next === undefined ? 0 : next.entry.headerBytes.length + next.entry.record.length;
    return writeXlMeta({
      format: writtenFormat(this.isCurrentFormat),
      sizeMax: this.bytes.length + added + (next?.inline?.length ?? 0),
      count: kept.length + (next === undefined ? 0 : 1),
      writeVersions: (writer) => {
        this.#copy(writer, kept.slice(0, at));
        if (next === undefined) return;
        writer.bin(this.isCurrentFormat ? next.entry.headerBytes : shortened(next.entry.headerBytes));
        writer.bin(next.entry.record);
        this.#copy(writer, kept.slice(at));
      },
      inlineCount: inline.length + (next?.inline === undefined ? 0 : 1),
      writeInline: (writer) => {
        this.#copy(writer, inline);
        if (next?.inline === undefined) return;
        writer.text(versionId);
        writer.bin(next.inline);
      },
    });
  }

  #pieceOf(versionId: string): VersionPiece | undefined {
    const id = versionIdBytes(versionId);
    return this.versions.find(({ headerStart }) => isAt(this.bytes, versionIdAt(headerStart), id));
  }

  /**
   * Where a version belongs in sort order. `headerAt` reads header format 3, but works for format 2 here, because the
   * comparison uses only fields that both formats have.
   */
  #positionOf({ header }: XlVersionEntry, kept: readonly VersionPiece[]): number {
    const at = kept.findIndex(({ headerStart }) => compareHeaders(header, headerAt(this.bytes, headerStart)) <= 0);
    return at === -1 ? kept.length : at;
  }

  /** Copies pieces, adjacent ones in a single write. */
  #copy(writer: MsgpackWriter, pieces: readonly Piece[]): void {
    let start = 0;
    let end = 0;
    for (const piece of pieces) {
      if (piece.start !== end) {
        writer.raw(this.bytes.subarray(start, end));
        start = piece.start;
      }
      end = piece.end;
    }
    writer.raw(this.bytes.subarray(start, end));
  }
}

function encodedText(text: string): Uint8Array {
  const writer = new MsgpackWriter(64);
  writer.text(text);
  return writer.view();
}

function isAt(bytes: Uint8Array, start: number, wanted: Uint8Array): boolean {
  for (let i = 0; i < wanted.length; i++) if (bytes[start + i] !== wanted[i]) return false;
  return true;
}
