/**
 * DARE, MinIO's encryption format: a stream of packages, each authenticated with its position in the stream.
 * "Sealed" means encrypted, and to open is to decrypt. The layout of a package, by DARE version:
 *
 * | bytes   | 2.0                                               | 1.0 (early 2018)                       |
 * |---------|---------------------------------------------------|----------------------------------------|
 * | 0       | 0x20                                              | 0x10                                   |
 * | 1       | cipher: 0 AES-256-GCM, 1 ChaCha20-Poly1305        | the same                               |
 * | 2-3     | u16 LE, payload length - 1                        | the same                               |
 * | 4-15    | nonce of the stream, with the final-package bit   | u32 LE package number, 8 nonce bytes   |
 * | 16-     | payload, 64 KiB in all packages but the last      | the same                               |
 * | last 16 | authentication tag                                | the same                               |
 *
 * The final-package bit is the highest bit of byte 4. It is set only in the last package of a stream.
 *
 * The cipher's nonce is bytes 4-15, in 2.0 with the package's number (u32 LE) XORed into the last four; bytes 0-3 are
 * the additional authenticated data.
 */
import { createDecipheriv, createSecretKey, type Cipher, type CipherKey } from 'node:crypto';
import { copyBytes, freeMemory, isStorageError, StorageError } from '../../shared/base/index.js';

export const PAYLOAD_BYTES = 64 * 1024;
export const HEADER_BYTES = 16;
export const TAG_BYTES = 16;
const OVERHEAD_BYTES = HEADER_BYTES + TAG_BYTES;
export const PACKAGE_BYTES = PAYLOAD_BYTES + OVERHEAD_BYTES;

/** Plaintext size of an encrypted stream. Throws content-corrupt for an impossible size. */
export function openedSize(sealedSize: number): number {
  const rest = sealedSize % PACKAGE_BYTES;
  if (rest > 0 && rest <= OVERHEAD_BYTES) throw damaged('its size is not valid for an encrypted object');
  return sealedSize - Math.ceil(sealedSize / PACKAGE_BYTES) * OVERHEAD_BYTES;
}

/** Encrypted size of `size` bytes of plaintext. */
export function sealedSize(size: number): number {
  return size + Math.ceil(size / PAYLOAD_BYTES) * OVERHEAD_BYTES;
}

/** Location of the packages that hold a plaintext range. */
export interface PackageRange {
  readonly firstPackage: number;
  /** Offset in the encrypted stream. */
  readonly start: number;
  readonly end: number;
  /** Plaintext bytes that precede the range in its first package. */
  readonly skip: number;
}

export function packagesOf(sealedSize: number, from: number, to: number): PackageRange {
  const firstPackage = Math.floor(from / PAYLOAD_BYTES);
  const end = Math.min(sealedSize, Math.ceil(to / PAYLOAD_BYTES) * PACKAGE_BYTES);
  return { firstPackage, start: firstPackage * PACKAGE_BYTES, end, skip: from - firstPackage * PAYLOAD_BYTES };
}

/** Decrypts a small value, such as a key. Throws content-corrupt. */
export function openSealed(sealed: Uint8Array, key: Uint8Array): Uint8Array {
  openedSize(sealed.length);
  const bytes = new Uint8Array(sealed);
  const { length, damage } = openInPlace(bytes, { key, streamNonce: streamNonceOf(sealed), number: 0, isEnd: true });
  if (damage !== undefined) throw damage;
  return bytes.subarray(0, length);
}

/** Position of a run of consecutive packages in its stream. */
export interface PackagePosition {
  readonly key: Uint8Array;
  /** As returned by `streamNonceOf`. */
  readonly streamNonce: Uint8Array;
  /** Sequence number of the first package. */
  readonly number: number;
  /** True if the run ends the stream. */
  readonly isEnd: boolean;
}

/** The nonce shared by all packages of a stream: bytes 4-15 of any package, without the final-package bit. */
export function streamNonceOf(sealed: Uint8Array): Uint8Array {
  const nonce = new Uint8Array(sealed.subarray(4, HEADER_BYTES));
  nonce[0] = (nonce[0] ?? 0) & 0x7f;
  return nonce;
}

/** Result of decrypting a run of packages. */
export interface Opened {
  /** Number of authenticated plaintext bytes. */
  readonly length: number;
  /** Set if decryption stopped at a corrupted package after `length` bytes: the content-corrupt error for it. */
  readonly damage?: StorageError;
}

/** Decrypts in place: each package's plaintext is written, from offset 0 on, once its tag is verified. */
export function openInPlace(packages: Uint8Array, { key, streamNonce, number, isEnd }: PackagePosition): Opened {
  const cipherKey = keyFor(packages, key);
  let length = 0;
  try {
    for (let at = 0, i = number; at < packages.length; at += PACKAGE_BYTES, i++) {
      const end = Math.min(at + PACKAGE_BYTES, packages.length);
      const sealed = Buffer.from(packages.buffer, packages.byteOffset + at, end - at);
      for (const opened of openOne(sealed, cipherKey, {
        streamNonce,
        number: i,
        isEnd: isEnd && end === packages.length,
      })) {
        copyBytes(opened, packages.subarray(length, length + opened.length));
        length += opened.length;
        // Lets the next piece reuse this memory while it is still in the CPU cache.
        freeMemory(opened);
      }
    }
    return { length };
  } catch (error) {
    if (!isStorageError(error, 'content-corrupt')) throw error;
    return { length, damage: error };
  }
}

/**
 * The key in the form to use for a run of packages. Node.js converts a raw key to a `KeyObject` for every cipher that
 * it creates, so for a run of several packages the key is converted once, here.
 */
export function keyFor(run: Uint8Array, key: Uint8Array): CipherKey {
  return run.length > PACKAGE_BYTES ? createSecretKey(key) : key;
}

/** Decrypts one package and returns its plaintext in pieces. */
function openOne(sealed: Buffer, key: CipherKey, position: Omit<PackagePosition, 'key'>): readonly Uint8Array[] {
  const { number } = position;
  const version = sealed[0];
  if (version !== 0x20 && version !== 0x10) throw damaged(`package ${number} has an unknown format`);
  if (sealed.readUInt16LE(2) + 1 + OVERHEAD_BYTES !== sealed.length)
    throw damaged(`package ${number} has an unexpected length`);
  const nonce = version === 0x20 ? nonce2(sealed, position) : nonce1(sealed, number);
  const decipher = decipherOf(sealed[1], key, nonce);
  decipher.setAAD(sealed.subarray(0, 4), { plaintextLength: sealed.length - OVERHEAD_BYTES });
  decipher.setAuthTag(sealed.subarray(sealed.length - TAG_BYTES));
  const opened = updateInPieces(decipher, sealed.subarray(HEADER_BYTES, sealed.length - TAG_BYTES));
  try {
    decipher.final();
  } catch (cause) {
    throw damaged(`package ${number} failed authentication`, cause);
  }
  return opened;
}

/**
 * Runs a payload through a cipher, a full payload in two pieces, to avoid a slow copy inside Node.js.
 *
 * Node.js allocates one byte too many for the output of each `update`, and then copies the output to a buffer of the
 * exact size, which usually lies next to the first. For 64 KiB, the two addresses differ by 16 bytes modulo 4,096. At
 * that distance, the copy instruction (`rep movsb`) on AMD CPUs takes longer than AES itself.
 */
export function updateInPieces(cipher: Cipher, payload: Uint8Array): readonly Uint8Array[] {
  const cut = PAYLOAD_BYTES - 2048;
  return payload.length <= cut
    ? [cipher.update(payload)]
    : [cipher.update(payload.subarray(0, cut)), cipher.update(payload.subarray(cut))];
}

function nonce2(sealed: Buffer, { streamNonce, number, isEnd }: Omit<PackagePosition, 'key'>): Buffer {
  const nonce = Buffer.from(sealed.subarray(4, HEADER_BYTES));
  const isLast = ((nonce[0] ?? 0) & 0x80) !== 0;
  if (isLast !== isEnd)
    throw damaged(
      isEnd ? 'the stream ends before the final package' : `package ${number} is unexpectedly marked as final`,
    );
  if (streamNonce.some((byte, i) => byte !== (i === 0 ? (nonce[0] ?? 0) & 0x7f : nonce[i])))
    throw damaged(`package ${number} belongs to another stream`);
  nonce.writeUInt32LE((nonce.readUInt32LE(8) ^ number) >>> 0, 8);
  return nonce;
}

function nonce1(sealed: Buffer, number: number): Buffer {
  if (sealed.readUInt32LE(4) !== number) throw damaged(`package ${number} is out of sequence`);
  return sealed.subarray(4, HEADER_BYTES);
}

function decipherOf(cipher: number | undefined, key: CipherKey, nonce: Uint8Array) {
  if (cipher === 0) return createDecipheriv('aes-256-gcm', key, nonce, { authTagLength: TAG_BYTES });
  if (cipher === 1) return createDecipheriv('chacha20-poly1305', key, nonce, { authTagLength: TAG_BYTES });
  throw damaged(`unknown cipher ${cipher ?? '?'}`);
}

export function damaged(why: string, cause?: unknown): StorageError {
  return new StorageError('content-corrupt', `The encrypted content is corrupted: ${why}`, { cause });
}
