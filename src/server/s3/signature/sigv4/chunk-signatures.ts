/**
 * The signatures of an `aws-chunked` body. Each covers the signature that was sent before it, so chunks cannot be
 * omitted, repeated or reordered, and yet each can be checked by itself as soon as its hash is known. After `delegate`
 * is called, a worker thread (the "digest thread") hashes the large chunks: `takeRanges` returns their positions in the
 * payload, and `onHash` receives their hashes in the same order.
 */
import { createHash, hash, type Hash } from 'node:crypto';
import { assert } from '../../../../shared/base/index.js';
import type { HashedRange, RangeOwner } from '../../../../shared/hash/index.js';
import { S3Error } from '../../errors.js';
import { EMPTY_SHA256 } from './canonical.js';
import { sign, signaturesEqual } from './signing-key.js';
import type { SeedSignature } from './verify.js';

/**
 * Chunks below this size are hashed on this thread. Otherwise a body of many tiny chunks would fill memory with
 * signatures that wait for the digest thread.
 */
const DELEGATED_BYTES_MIN = 8 * 1024;

interface Link {
  readonly previous: string;
  readonly signature: string;
}

export class ChunkSignatures implements RangeOwner {
  #latest: Link;
  #isDelegating = false;
  /** True if the current chunk is hashed by a digest thread. */
  #isDelegated = false;
  /** Used only for a chunk that arrives in several pieces, because creating a Hash is slow. */
  #hash: Hash | undefined;
  readonly #newRanges: HashedRange[] = [];
  /** The signatures of the chunks that a digest thread is still hashing, oldest first. */
  readonly #waiting: Link[] = [];
  #hasMismatch = false;
  #hasEnded = false;

  constructor(private readonly seed: SeedSignature) {
    this.#latest = { previous: '', signature: seed.signature };
  }

  /** @throws S3Error SignatureDoesNotMatch if an earlier chunk has proved wrong, or this one is empty and wrong */
  startChunk(range: HashedRange, signature: string): void {
    this.#latest = { previous: this.#latest.signature, signature };
    this.#isDelegated = this.#isDelegating && range.length >= DELEGATED_BYTES_MIN;
    if (this.#isDelegated) {
      this.#newRanges.push(range);
      this.#waiting.push(this.#latest);
    } else if (range.length === 0) this.#checkChunk(this.#latest, EMPTY_SHA256);
    this.#refuseMismatch();
  }

  /** Takes the next bytes of the current chunk. @throws S3Error SignatureDoesNotMatch */
  update(piece: Uint8Array, isLast: boolean): void {
    if (!this.#isDelegated) {
      if (!isLast) return void (this.#hash ??= createHash('sha256')).update(piece);
      this.#checkChunk(this.#latest, this.#hash?.update(piece).digest('hex') ?? hash('sha256', piece));
      this.#hash = undefined;
    }
    this.#refuseMismatch();
  }

  /**
   * Checks the signature of the trailers. `hashes` has a SHA-256 for each form in which the client may have signed
   * them, and one match is enough.
   * @throws S3Error SignatureDoesNotMatch
   */
  checkTrailers(hashes: readonly string[], signature: string): void {
    const link = { previous: this.#latest.signature, signature };
    this.#hasMismatch ||= !hashes.some((hex) => this.#matches('AWS4-HMAC-SHA256-TRAILER', link, hex));
    this.#refuseMismatch();
  }

  /** Called when the whole body has been parsed. */
  end(): void {
    this.#hasEnded = true;
  }

  /**
   * Returns only if the body has ended, and every signature was checked and matches.
   * @throws S3Error SignatureDoesNotMatch
   */
  confirm(): void {
    this.#refuseMismatch();
    assert(this.#hasEnded && this.#waiting.length === 0, 'every signed chunk is hashed before its body is used');
  }

  delegate(): void {
    this.#isDelegating = true;
  }

  takeRanges(): readonly HashedRange[] {
    return this.#newRanges.splice(0);
  }

  onHash(hex: string): void {
    const link = this.#waiting.shift();
    if (link === undefined) this.#hasMismatch = true;
    else this.#checkChunk(link, hex);
  }

  #checkChunk(link: Link, hex: string): void {
    this.#hasMismatch ||= !this.#matches('AWS4-HMAC-SHA256-PAYLOAD', link, `${EMPTY_SHA256}\n${hex}`);
  }

  #matches(algorithm: string, { previous, signature }: Link, covered: string): boolean {
    const { key, amzDate, scope } = this.seed;
    return signaturesEqual(sign(key, `${algorithm}\n${amzDate}\n${scope}\n${previous}\n${covered}`), signature);
  }

  #refuseMismatch(): void {
    if (this.#hasMismatch)
      throw new S3Error('SignatureDoesNotMatch', 'The signature of a chunk does not match its data.');
  }
}
