/** Whole zip archives in memory, as admin API requests and responses carry them. */
import { setImmediate } from 'node:timers/promises';
import { crc32 } from 'node:zlib';
import { extractFile, listZipFiles, rangeOf, ZipError } from './reader.js';
import { centralHeader, endOfArchive, localHeader, type FileRecord } from './records.js';

export interface ZipEntry {
  readonly name: string;
  readonly bytes: Uint8Array;
}

const MIB = 1024 * 1024;

interface ZipLimits {
  readonly fileBytes: number;
  /** Checked separately from the archive's size, because files can be compressed or overlap. */
  readonly totalBytes: number;
  readonly files: number;
}

const LIMITS: ZipLimits = { fileBytes: 256 * MIB, totalBytes: 1024 * MIB, files: Infinity };

/** Stores the entries uncompressed and without modification times. */
export function writeZip(entries: readonly ZipEntry[]): Buffer {
  const files: Uint8Array[] = [];
  const headers: Uint8Array[] = [];
  let offset = 0;
  for (const { name, bytes } of entries) {
    const file: FileRecord = {
      name: Buffer.from(name),
      modifiedMs: 0,
      isStreamed: false,
      offset,
      crc: crc32(bytes),
      storedSize: bytes.length,
      size: bytes.length,
    };
    const header = localHeader(file);
    files.push(header, bytes);
    headers.push(centralHeader(file));
    offset += header.length + bytes.length;
  }
  const directory = Buffer.concat(headers);
  return Buffer.concat([...files, directory, endOfArchive(entries.length, offset, directory.length)]);
}

/** The files of an archive, without directories. @throws ZipError */
export async function readZip(archive: Uint8Array, limits: ZipLimits = LIMITS): Promise<ZipEntry[]> {
  const bytes = Buffer.from(archive.buffer, archive.byteOffset, archive.byteLength);
  const files = await listZipFiles(
    (start, length) => Promise.resolve(bytes.subarray(start, start + length)),
    bytes.length,
  );
  if (files.length > limits.files) throw new ZipError(`the zip archive has more than ${limits.files} files`);
  const total = files.reduce((sum, { size, storedSize }) => sum + Math.max(size, storedSize), 0);
  if (total > limits.totalBytes || files.some(({ size }) => size > limits.fileBytes))
    throw new ZipError(
      `the files in the zip archive are too large (limit: ${Math.floor(limits.fileBytes / MIB)} MiB each, ${Math.floor(limits.totalBytes / MIB)} MiB in total)`,
    );
  const entries: ZipEntry[] = [];
  for (const file of files) {
    const { start, length } = rangeOf(file, bytes.length);
    const pieces: Uint8Array[] = [];
    for await (const piece of extractFile(inPieces(bytes.subarray(start, start + length)), file)) pieces.push(piece);
    entries.push({ name: file.name, bytes: Buffer.concat(pieces) });
  }
  return entries;
}

/** Lets other requests run between pieces. */
async function* inPieces(bytes: Buffer): AsyncGenerator<Uint8Array> {
  for (let at = 0; at < bytes.length; at += MIB) {
    await setImmediate();
    yield bytes.subarray(at, at + MIB);
  }
}
