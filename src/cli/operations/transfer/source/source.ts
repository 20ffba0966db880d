/**
 * The source of a transfer is a snapshot of a file or object: all reads return the same revision of the content, or the
 * transfer fails.
 */
import type { Segment } from '../body-digest.js';
import type { ByteRange, PartRange } from '../parts.js';
import type { StoredDigest } from './stored-digests.js';

export interface Source {
  /** Absolute path, or URL with version ID. */
  readonly name: string;
  /** Identifies the revision: an object's ETag, or a file's size, times and inode. Empty if unknown. */
  readonly state: string;
  /** Undefined for a stream, and for an object whose server does not state its size. */
  readonly sizeBytes: number | undefined;
  readonly isRemote: boolean;
  /** True if ranges can be read separately and in any order. */
  readonly hasRanges: boolean;
  /** The digests that are stored with the content, cheapest first. */
  readonly digests: readonly StoredDigest[];
  /** The parts in which an object was uploaded; undefined if it has none or they are unknown. */
  parts(): Promise<readonly PartRange[] | undefined>;
  /** Yields exactly the bytes of the range, or throws. Each chunk is valid until the next is requested. */
  open(range: ByteRange): AsyncIterable<Uint8Array>;
  /** All of a small source whose size is known. */
  read(): Promise<Buffer>;
  /**
   * Throws SourceChanged unless all bytes that were read belong to one revision. Each segment is a range that was read,
   * with the digest of its bytes.
   */
  confirm(segments: readonly Segment[]): Promise<void>;
  close(): Promise<void>;
}

/** Copies the chunks into one buffer. */
export async function collect(chunks: AsyncIterable<Uint8Array>): Promise<Buffer> {
  const copies: Buffer[] = [];
  for await (const chunk of chunks) copies.push(Buffer.from(chunk));
  return Buffer.concat(copies);
}
