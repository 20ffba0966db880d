/**
 * The MD5 of a body on its way. One core makes some 600 MB of it in a second, less than a network brings, so that of a large body is left to the
 * digest threads.
 */
import { createDigest, type Digest, type DigestValues } from '../../hash/index.js';
import { Blocks } from './blocks.js';

/** A thread takes longer to start than this takes to hash. */
const THREADED_BYTES_MIN = 8 * 1024 * 1024;

export const md5Digest = (sizeBytes: number): Digest =>
  createDigest(['md5'], { threaded: sizeBytes >= THREADED_BYTES_MIN });

export const md5Hex = (values: DigestValues): string => Buffer.from(values.get('md5') ?? []).toString('hex');

export class BodyMd5 {
  readonly #digest: Digest;
  readonly #blocks = new Blocks(async (block) => this.#digest.update(block));

  constructor(sizeBytes: number) {
    this.#digest = md5Digest(sizeBytes);
  }

  /** Takes a copy of the next bytes. */
  update(chunk: Uint8Array): Promise<void> {
    return this.#blocks.add(chunk);
  }

  /** In hex; call once, at the end. */
  async finish(): Promise<string> {
    await this.#blocks.finish();
    return md5Hex(await this.#digest.finish());
  }

  /** The body does not come to its end. */
  close(): void {
    void this.#blocks.drop();
    this.#digest.close();
  }
}
