/** Selects new objects for compression by extension and content type, following MinIO's settings. */
import { matchesWildcard } from '../../shared/base/index.js';

/** An object is compressed if its extension or content type matches. If both lists are empty, all objects match. */
export interface CompressionRules {
  /** Key suffixes such as `.txt`; `*` matches all. */
  readonly extensions: readonly string[];
  /** Content type patterns such as `text/*`. */
  readonly types: readonly string[];
  /** True to compress encrypted objects too, although the compressed size leaks information about their content. */
  readonly includesEncrypted: boolean;
}

export interface Compressible {
  readonly key: string;
  readonly contentType: string;
  /** Undefined if the size is not known yet. */
  readonly size: number | undefined;
  readonly isEncrypted: boolean;
}

/**
 * Objects up to this size are not compressed. It would save nothing, because a file occupies at least one 4 KiB block.
 */
const SIZE_MAX_AS_IT_IS = 4096;
const COMPRESSED_EXTENSIONS = '.gz .bz2 .rar .zip .7z .xz .mp4 .mkv .mov .jpg .png .gif'.split(' ');
const COMPRESSED_TYPES = [
  'video/*',
  'audio/*',
  'application/zip',
  'application/x-gzip',
  'application/x-zip-compressed',
  'application/x-compress',
  'application/x-spoon',
];

export function isCompressible(
  { extensions, types, includesEncrypted }: CompressionRules,
  { key, contentType, size = Infinity, isEncrypted }: Compressible,
): boolean {
  if (size <= SIZE_MAX_AS_IT_IS || (isEncrypted && !includesEncrypted)) return false;
  if (hasExtension(key, COMPRESSED_EXTENSIONS) || hasType(contentType, COMPRESSED_TYPES)) return false;
  return (
    (extensions.length === 0 && types.length === 0) ||
    extensions.includes('*') ||
    hasExtension(key, extensions) ||
    hasType(contentType, types)
  );
}

function hasExtension(key: string, extensions: readonly string[]): boolean {
  const name = key.toLowerCase();
  return extensions.some((extension) => name.endsWith(extension.toLowerCase()));
}

const hasType = (contentType: string, patterns: readonly string[]): boolean =>
  patterns.some((pattern) => matchesWildcard(pattern, contentType));
