/** Converts the rows of S3 listing documents to entries. */
import { compareKeys, UsageError } from '../base/index.js';
import type { ObjectEntry, PartEntry, Stated, UploadEntry, VersionEntry } from './s3-types.js';
import { childrenOf, textOf, type XmlElement } from './xml.js';

type Decoder = (text: string) => string;

/** Some servers omit the quotes around ETags, and hex digits may be in either case. */
export const unquote = (etag: string): string => etag.trim().replace(/^(?:W\/)?"|"$/g, '');

/** Undefined unless the text is a non-negative integer. */
export const parseCount = (text: string | undefined): number | undefined =>
  text !== undefined && /^\s*\d{1,15}\s*$/.test(text) ? Number(text) : undefined;

/** Undefined unless the text is a time. */
export function parseTime(text: string | undefined): Date | undefined {
  const time = new Date(text ?? '');
  return Number.isNaN(time.getTime()) ? undefined : time;
}

/**
 * Returns the decoder for a document's keys. XML cannot carry every character, so the client requests URL encoding.
 * Servers that apply it set EncodingType; others send keys as is. A space is `+` (Amazon, MinIO) or `%20`; if `%20`
 * occurs, `+` is literal.
 */
export function keyDecoder(root: XmlElement): Decoder {
  if (textOf(root, 'EncodingType').toLowerCase() !== 'url') return (text) => text;
  const isPlusPlain = root.children.some((row) =>
    ['Key', 'Prefix'].some((name) => childrenOf(row, name).some(({ text }) => text.includes('%20'))),
  );
  return (text) => {
    try {
      return decodeURIComponent(isPlusPlain ? text : text.replaceAll('+', ' '));
    } catch {
      throw new UsageError(
        `The server listed the key ${JSON.stringify(text)}, which is not URL-encoded although the response ` +
          'declares URL encoding.',
      );
    }
  };
}

export function objectEntry(row: XmlElement, decode: Decoder): Stated<ObjectEntry> {
  return {
    key: decode(textOf(row, 'Key')),
    sizeBytes: parseCount(textOf(row, 'Size')),
    etag: unquote(textOf(row, 'ETag')),
    modifiedAt: parseTime(textOf(row, 'LastModified')),
    storageClass: textOf(row, 'StorageClass'),
  };
}

export function versionEntry(row: XmlElement, decode: Decoder): Stated<VersionEntry> {
  return {
    ...objectEntry(row, decode),
    ...(row.name === 'DeleteMarker' && { sizeBytes: 0 }),
    versionId: textOf(row, 'VersionId'),
    isLatest: textOf(row, 'IsLatest') === 'true',
    isDeleteMarker: row.name === 'DeleteMarker',
  };
}

/** Orders the versions of one key: the latest first, then by descending time. */
function newestFirst(versions: VersionEntry[]): VersionEntry[] {
  const byTime = (a: VersionEntry, b: VersionEntry): number => b.modifiedAt.getTime() - a.modifiedAt.getTime() || 0;
  // If several rows have `IsLatest`, take the newest. SeaweedFS sets it both on a key's delete marker and on the null
  // version that the marker hides.
  const [latest] = versions.filter(({ isLatest }) => isLatest).sort(byTime);
  return versions.sort((a, b) => Number(b === latest) - Number(a === latest) || byTime(a, b));
}

/**
 * Groups a page's rows by key, newest first. S3 does not define how versions and delete markers are interleaved, and
 * some services list all rows of one kind before those of the other.
 */
export function inVersionOrder(rows: readonly VersionEntry[]): VersionEntry[] {
  const byKey = new Map<string, VersionEntry[]>();
  let kindChanges = 0;
  for (const [index, row] of rows.entries()) {
    if (index > 0 && row.isDeleteMarker !== rows[index - 1]?.isDeleteMarker) kindChanges += 1;
    const versions = byKey.get(row.key);
    if (versions === undefined) byKey.set(row.key, [row]);
    else versions.push(row);
  }
  const groups = [...byKey];
  // Sort by key only if the page has all versions before all delete markers, or the reverse. Any other page keeps the
  // server's order of keys, because the next page continues it.
  if (kindChanges === 1) groups.sort(([a], [b]) => compareKeys(a, b));
  return groups.flatMap(([, versions]) => (versions.length === 1 ? versions : newestFirst(versions)));
}

export function uploadEntry(row: XmlElement, decode: Decoder): UploadEntry {
  return {
    key: decode(textOf(row, 'Key')),
    uploadId: textOf(row, 'UploadId'),
    startedAt: parseTime(textOf(row, 'Initiated')),
  };
}

export function partEntry(row: XmlElement): PartEntry {
  return {
    partNumber: Number(textOf(row, 'PartNumber')),
    sizeBytes: Number(textOf(row, 'Size')),
    etag: unquote(textOf(row, 'ETag')),
    modifiedAt: new Date(textOf(row, 'LastModified')),
  };
}
