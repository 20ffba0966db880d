/**
 * The digest of a body in transit. One core computes some 600 MB of MD5 a second, less than a network delivers, so large
 * bodies are hashed in the digest threads.
 */
import { hash } from 'node:crypto';
import { createDigest, type Digest, type DigestName } from '../../hash/index.js';
import { Blocks } from './blocks.js';

/** A thread takes longer to start than this takes to hash. */
const THREADED_BYTES_MIN = 8 * 1024 * 1024;

/** CRC-32 is faster than any network, and never needs a thread. */
export const openDigest = (name: DigestName, sizeBytes: number): Digest =>
  createDigest([name], { threaded: name !== 'crc32' && sizeBytes >= THREADED_BYTES_MIN, mayWait: true });

export async function finishHex(digest: Digest): Promise<string> {
  const [value = []] = (await digest.finish()).values();
  return Buffer.from(value).toString('hex');
}

export class BodyDigest {
  readonly #digest: Digest;
  readonly #blocks = new Blocks(async (block) => this.#digest.update(block));
  #result: Promise<string> | undefined;

  constructor(
    readonly name: DigestName,
    sizeBytes: number,
  ) {
    this.#digest = openDigest(name, sizeBytes);
  }

  /** Takes a copy of the next bytes. */
  update(chunk: Uint8Array): Promise<void> {
    return this.#blocks.add(chunk);
  }

  /** Ends the body and resolves to its digest in hex. May be called repeatedly. */
  finish(): Promise<string> {
    return (this.#result ??= this.#blocks.finish().then(() => finishHex(this.#digest)));
  }

  /** Abandons the digest, unless the body has ended. */
  close(): void {
    if (this.#result !== undefined) return;
    void this.#blocks.drop();
    this.#digest.close();
  }
}

/** The digest of all chunks, in hex. A chunk's memory may be reused once the next one is requested. */
export async function digestOf(
  name: DigestName,
  chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
): Promise<string> {
  const digest = createDigest([name], { threaded: false });
  for await (const chunk of chunks) await digest.update(chunk);
  return finishHex(digest);
}

/** The digest of a small body, in hex. */
export const digestOfBytes = (name: DigestName, bytes: Uint8Array): string | Promise<string> =>
  name.startsWith('crc') ? digestOf(name, [bytes]) : hash(name, bytes);
