/**
 * The digest of a body in transit. One core computes some 600 MB of MD5 a second, less than a network delivers, so large
 * bodies are hashed in the digest threads.
 */
import { createDigest, type Digest, type DigestName } from '../../hash/index.js';
import { Blocks } from './blocks.js';

/** A thread takes longer to start than this takes to hash. */
const THREADED_BYTES_MIN = 8 * 1024 * 1024;

/** CRC-32 is faster than any network, and never needs a thread. */
export const openDigest = (name: DigestName, sizeBytes: number): Digest =>
  createDigest([name], { threaded: name !== 'crc32' && sizeBytes >= THREADED_BYTES_MIN });

export async function finishHex(digest: Digest): Promise<string> {
  const [value = []] = (await digest.finish()).values();
  return Buffer.from(value).toString('hex');
}

export class BodyDigest {
  readonly #digest: Digest;
  readonly #blocks = new Blocks(async (block) => this.#digest.update(block));

  constructor(name: DigestName, sizeBytes: number) {
    this.#digest = openDigest(name, sizeBytes);
  }

  /** Takes a copy of the next bytes. */
  update(chunk: Uint8Array): Promise<void> {
    return this.#blocks.add(chunk);
  }

  /** In hex; call once, at the end. */
  async finish(): Promise<string> {
    await this.#blocks.finish();
    return finishHex(this.#digest);
  }

  /** Abandons the digest. */
  close(): void {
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
