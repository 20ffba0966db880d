/**
 * The encrypted bodies of MinIO's admin API. The key is derived from the caller's own secret key.
 *
 * | offset | size | meaning |
 * |---|---|---|
 * | 0 | 32 | salt |
 * | 32 | 1 | 0: Argon2id and AES-256-GCM, 1: Argon2id and ChaCha20-Poly1305, 2: PBKDF2 and AES-256-GCM |
 * | 33 | 8 | nonce of the stream |
 * | 41 | | chunks of 16,384 bytes (the last one shorter), each followed by its 16-byte tag |
 *
 * A chunk's nonce is the stream's nonce and a little-endian counter from 1. Its associated data says whether it is the
 * last chunk, so that truncation is detected.
 */
import { createCipheriv, createDecipheriv, pbkdf2, randomBytes } from 'node:crypto';
import { promisify } from 'node:util';
import { argon2Key } from './argon2.js';

export type SealKind = 'argon2id-aes' | 'argon2id-chacha' | 'pbkdf2-aes';

const KINDS: readonly SealKind[] = ['argon2id-aes', 'argon2id-chacha', 'pbkdf2-aes'];
const SALT_SIZE = 32;
const NONCE_SIZE = 8;
const HEADER_SIZE = SALT_SIZE + 1 + NONCE_SIZE;
const CHUNK_SIZE = 16 * 1024;
const TAG_SIZE = 16;
const KEY_SIZE = 32;
const LAST = 0x80;

/** The body was not encrypted with this secret, or is incomplete. */
export class UnsealError extends Error {
  override readonly name = 'UnsealError';
}

/**
 * The default cipher and key derivation, which MinIO's clients also choose on a CPU with AES instructions. Tests
 * replace it with a kind whose keys are quicker to derive.
 */
export const sealDefaults: { kind: SealKind } = { kind: 'argon2id-aes' };

interface SealOptions {
  readonly kind?: SealKind;
  /** Random by default. */
  readonly salt?: Uint8Array;
  /** For tests; random by default. */
  readonly nonce?: Uint8Array;
  readonly derive?: typeof deriveKey;
}

export const newSalt = (): Uint8Array => randomBytes(SALT_SIZE);

export async function sealPayload(secret: string, plain: Uint8Array, options: SealOptions = {}): Promise<Buffer> {
  const { kind = sealDefaults.kind, salt = newSalt(), nonce = randomBytes(NONCE_SIZE), derive = deriveKey } = options;
  const cipher = new ChunkCipher(kind, await derive(kind, secret, salt), nonce);
  return Buffer.concat([salt, Uint8Array.of(KINDS.indexOf(kind)), nonce, ...sealAll(cipher, plain)]);
}

/** Only the chunks, without the header: AES-256-GCM with a single-use 32-byte key and a zero nonce. */
export function sealChunks(key: Uint8Array, plain: Uint8Array): Buffer {
  return Buffer.concat(sealAll(new ChunkCipher('argon2id-aes', key, new Uint8Array(NONCE_SIZE)), plain));
}

/** Decrypts the output of `sealChunks`, or chunks with another nonce or cipher. Throws UnsealError. */
export function openChunks(
  key: Uint8Array,
  sealed: Uint8Array,
  { kind = 'argon2id-aes', nonce = new Uint8Array(NONCE_SIZE) }: Pick<SealOptions, 'kind' | 'nonce'> = {},
): Buffer {
  return openAll(new ChunkCipher(kind, key, nonce), sealed);
}

function sealAll(cipher: ChunkCipher, plain: Uint8Array): Buffer[] {
  const chunks: Buffer[] = [];
  let offset = 0;
  for (let counter = 1; ; counter++) {
    const end = Math.min(offset + CHUNK_SIZE, plain.length);
    const isLast = end === plain.length;
    chunks.push(cipher.seal(plain.subarray(offset, end), counter, isLast));
    if (isLast) return chunks;
    offset = end;
  }
}

/** Throws UnsealError. */
export async function unsealPayload(secret: string, sealed: Uint8Array, derive = deriveKey): Promise<Buffer> {
  const kind = kindOf(sealed);
  if (kind === undefined) throw new UnsealError('The body is not an encrypted admin payload.');
  const key = await derive(kind, secret, sealed.subarray(0, SALT_SIZE));
  const cipher = new ChunkCipher(kind, key, sealed.subarray(SALT_SIZE + 1, HEADER_SIZE));
  return openAll(cipher, sealed.subarray(HEADER_SIZE));
}

function openAll(cipher: ChunkCipher, sealed: Uint8Array): Buffer {
  const pieces: Buffer[] = [];
  let offset = 0;
  for (let counter = 1; ; counter++) {
    const end = Math.min(offset + CHUNK_SIZE + TAG_SIZE, sealed.length);
    const isLast = end === sealed.length;
    pieces.push(cipher.open(sealed.subarray(offset, end), counter, isLast));
    if (isLast) return Buffer.concat(pieces);
    offset = end;
  }
}

function kindOf(sealed: Uint8Array): SealKind | undefined {
  return sealed.length < HEADER_SIZE + TAG_SIZE ? undefined : KINDS[sealed[SALT_SIZE] ?? KINDS.length];
}

export function deriveKey(kind: SealKind, secret: string, salt: Uint8Array): Promise<Uint8Array> {
  return kind === 'pbkdf2-aes' ? promisify(pbkdf2)(secret, salt, 8192, KEY_SIZE, 'sha256') : argon2Key(secret, salt);
}

class ChunkCipher {
  readonly #algorithm: 'aes-256-gcm' | 'chacha20-poly1305';
  /**
   * The authentication tag of an empty plaintext under counter 0. It is part of each chunk's associated data, which
   * ties the chunk to this stream.
   */
  readonly #streamTag: Buffer;

  constructor(
    kind: SealKind,
    private readonly key: Uint8Array,
    private readonly nonce: Uint8Array,
  ) {
    this.#algorithm = kind === 'argon2id-chacha' ? 'chacha20-poly1305' : 'aes-256-gcm';
    this.#streamTag = this.#seal(new Uint8Array(0), 0, new Uint8Array(0));
  }

  seal(plain: Uint8Array, counter: number, isLast: boolean): Buffer {
    return this.#seal(plain, counter, this.#associated(isLast));
  }

  open(chunk: Uint8Array, counter: number, isLast: boolean): Buffer {
    if (chunk.length < TAG_SIZE) throw new UnsealError('The encrypted body is truncated.');
    const text = chunk.subarray(0, chunk.length - TAG_SIZE);
    const decipher = createDecipheriv(this.#algorithm as 'aes-256-gcm', this.key, this.#nonceOf(counter), {
      authTagLength: TAG_SIZE,
    });
    decipher.setAAD(this.#associated(isLast), { plaintextLength: text.length });
    decipher.setAuthTag(chunk.subarray(chunk.length - TAG_SIZE));
    try {
      return Buffer.concat([decipher.update(text), decipher.final()]);
    } catch {
      throw new UnsealError('The body was encrypted with a different secret key, or was modified in transit.');
    }
  }

  #seal(plain: Uint8Array, counter: number, associated: Uint8Array): Buffer {
    const cipher = createCipheriv(this.#algorithm as 'aes-256-gcm', this.key, this.#nonceOf(counter), {
      authTagLength: TAG_SIZE,
    });
    cipher.setAAD(associated, { plaintextLength: plain.length });
    return Buffer.concat([cipher.update(plain), cipher.final(), cipher.getAuthTag()]);
  }

  #associated(isLast: boolean): Buffer {
    return Buffer.concat([Uint8Array.of(isLast ? LAST : 0), this.#streamTag]);
  }

  #nonceOf(counter: number): Buffer {
    const nonce = Buffer.alloc(NONCE_SIZE + 4);
    nonce.set(this.nonce);
    nonce.writeUInt32LE(counter, NONCE_SIZE);
    return nonce;
  }
}
