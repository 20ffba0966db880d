/**
 * The interface of digests, whether they are computed on the calling thread or in a worker thread (a digest thread).
 */

/** Digests over an object's bytes. */
export type DigestName = 'md5' | 'sha256' | 'sha512' | 'sha1' | 'crc32' | 'crc32c' | 'crc64nvme';

/** Values by name: raw bytes, CRCs big endian. */
export type DigestValues = ReadonlyMap<DigestName, Uint8Array>;

export interface HashedRange {
  /** From the first byte of the body. */
  readonly start: number;
  readonly length: number;
}

/**
 * The owner of ranges of a body that each need a SHA-256 of their own, such as the signed chunks of an upload. The
 * ranges become known as the body is read.
 */
export interface RangeOwner {
  /** Tells the owner that a digest thread will hash the ranges. Without this call the owner hashes them itself. */
  delegate(): void;
  /**
   * The ranges that are new since the last call: in order, disjoint and not empty. A range must be returned no later
   * than the call to `Digest.update` that passes its first byte.
   */
  takeRanges(): readonly HashedRange[];
  /** Receives the hex SHA-256 of each range, in order, and before the digest finishes. Never throws. */
  onHash(hex: string): void;
}

export interface Digest {
  /**
   * Adds the next bytes. The memory can be reused once the call returns or its promise resolves; await the promise to
   * limit the chunks in flight. Calls need not wait for each other: chunks are hashed in call order.
   */
  update(chunk: Uint8Array): Promise<void> | void;
  /** The values over all chunks. Called once, after which no chunk may follow. */
  finish(): Promise<DigestValues>;
  /** Abandons an unfinished digest. Harmless after `finish`; the promises of chunks in flight still settle. */
  close(): void;
}
