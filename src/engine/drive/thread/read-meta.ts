/**
 * Reads an object's xl.meta for `Drive.readXlMeta`: the whole file, the file without inline data, or an excerpt that
 * has only the requested versions.
 */
import { closeSync, fstatSync, openSync, readSync } from 'node:fs';

import { excerptOf, hasManyVersions, type VersionSelection } from '../../../shared/format/index.js';
import type { ReadMetaOptions } from '../drive.js';
import { WHOLE_FILE_BYTES, type DriveRoot } from './files/root.js';
import { readObjectMeta } from './old/old-objects.js';
import { INDEX_PIECE_BYTES, indexLength } from './walk/walk.js';

/** The result is valid until the next read. Throws what the file system throws, and metadata-corrupt. */
export function readMeta(root: DriveRoot, directory: string, { inline, only }: ReadMetaOptions): Uint8Array {
  const isExcerpt = (start: Uint8Array): boolean => only !== undefined && hasManyVersions(start);
  const bytes = readObjectMeta(root, directory, inline ? WHOLE_FILE_BYTES : INDEX_PIECE_BYTES, (start) =>
    isExcerpt(start) ? 0 : inline ? Infinity : indexLength(start),
  );
  if (only !== undefined && isExcerpt(bytes))
    return readExcerpt(root, `${directory}/xl.meta`, only, inline) ?? readMeta(root, directory, { inline });
  return inline ? bytes : bytes.subarray(0, indexLength(bytes));
}

/** Everything is read through one descriptor, because another process may replace the file at any time. */
function readExcerpt(root: DriveRoot, path: string, only: VersionSelection, inline: boolean): Uint8Array | undefined {
  const fd = openSync(path, 'r');
  try {
    const { size } = fstatSync(fd);
    const read = (position: number, target: Uint8Array): Uint8Array =>
      target.subarray(0, readSync(fd, target, 0, target.length, position));
    const length = Math.min(indexLength(read(0, root.scratch(INDEX_PIECE_BYTES))), size);
    return excerptOf(read(0, root.scratch(length)), only, inline ? { size, read } : undefined);
  } finally {
    closeSync(fd);
  }
}
