/** Rows of S3's listing documents as our values. */
import { UsageError } from '../base/index.js';
import type { ObjectEntry, PartEntry, UploadEntry, VersionEntry } from './s3-types.js';
import { childrenOf, textOf, type XmlElement } from './xml.js';

type Decoder = (text: string) => string;

/** Some servers send ETags without quotes, and digits in capitals or small letters. */
export const unquote = (etag: string): string => etag.trim().replace(/^(?:W\/)?"|"$/g, '');

/**
 * How a document writes keys. XML cannot carry every character, so we ask for URL encoding; a server that gives it says so, any
 * other sends keys as they are. A blank is `+` (Amazon, MinIO) or `%20`: where that occurs, `+` is a plus.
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

export function objectEntry(row: XmlElement, decode: Decoder): ObjectEntry {
  return {
    key: decode(textOf(row, 'Key')),
    // Not a number, not a date: the answer does not say.
    sizeBytes: Number.parseInt(textOf(row, 'Size')),
    etag: unquote(textOf(row, 'ETag')),
    modifiedAt: new Date(textOf(row, 'LastModified')),
    storageClass: textOf(row, 'StorageClass'),
  };
}

export function versionEntry(row: XmlElement, decode: Decoder): VersionEntry {
  return {
    ...objectEntry(row, decode),
    // Delete markers have none.
    sizeBytes: Number(textOf(row, 'Size')),
    versionId: textOf(row, 'VersionId'),
    isLatest: textOf(row, 'IsLatest') === 'true',
    isDeleteMarker: row.name === 'DeleteMarker',
  };
}

export function uploadEntry(row: XmlElement, decode: Decoder): UploadEntry {
  return {
    key: decode(textOf(row, 'Key')),
    uploadId: textOf(row, 'UploadId'),
    startedAt: new Date(textOf(row, 'Initiated')),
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
