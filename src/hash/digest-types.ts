/** The interface that inline and threaded digests share. */

/** Digests over an object's bytes. */
export type DigestName = 'md5' | 'sha256' | 'sha1' | 'crc32' | 'crc32c' | 'crc64nvme';

/** Values by name: raw bytes, CRCs big endian. */
export type DigestValues = ReadonlyMap<DigestName, Uint8Array>;

export interface Digest {
  /**
   * Takes the next bytes. What it returns tells when the memory is free for reuse; where that is a promise, wait for it before too many
   * chunks are under way. Chunks may be handed over without waiting for each other; they count in the order of the calls.
   */
  update(chunk: Uint8Array): Promise<void> | void;
  /** The values over all chunks. Called once, after which no chunk may follow. */
  finish(): Promise<DigestValues>;
  /** Gives up a digest that will not be finished. Harmless after `finish`; chunks under way are still awaited by their promises. */
  close(): void;
}
