/** Converts the rows of S3 listing documents to entries. */
import { UsageError } from '../base/index.js';
import type { ObjectEntry, PartEntry, UploadEntry, VersionEntry } from './s3-types.js';
import { childrenOf, textOf, type XmlElement } from './xml.js';

type Decoder = (text: string) => string;

/** Some servers omit the quotes around ETags, and hex digits may be in either case. */
export const unquote = (etag: string): string => etag.trim().replace(/^(?:W\/)?"|"$/g, '');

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

export function objectEntry(row: XmlElement, decode: Decoder): ObjectEntry {
  return {
    key: decode(textOf(row, 'Key')),
    // NaN or an invalid date if the response omits the field.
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
