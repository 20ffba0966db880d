/**
 * DARE, the format in which MinIO encrypts: a stream of packages, each sealed with its place in the stream.
 *
 * | bytes  | 2.0                                                  | 1.0 (early 2018)          |
 * |--------|------------------------------------------------------|---------------------------|
 * | 0      | 0x20                                                 | 0x10                      |
 * | 1      | cipher: 0 AES-256-GCM, 1 ChaCha20-Poly1305           | the same                  |
 * | 2-3    | u16 LE, payload length - 1                           | the same                  |
 * | 4-15   | nonce of the stream; highest bit set in the last one | u32 LE number, 8 of nonce |
 * | 16-    | payload, 64 KiB in all packages but the last         | the same                  |
 * | last 16| tag                                                  | the same                  |
 *
 * The cipher's nonce is bytes 4-15, in 2.0 with the package's number (u32 LE) XORed into the last four; bytes 0-3 are
 * authenticated along.
 */
import { createDecipheriv, type Cipher } from 'node:crypto';
import { copyBytes, freeMemory, isStorageError, StorageError } from '../base/index.js';

export const PAYLOAD_BYTES = 64 * 1024;
export const HEADER_BYTES = 16;
export const TAG_BYTES = 16;
const OVERHEAD_BYTES = HEADER_BYTES + TAG_BYTES;
export const PACKAGE_BYTES = PAYLOAD_BYTES + OVERHEAD_BYTES;

/** Bytes that a sealed stream of this size holds. Throws content-corrupt for a size that none has. */
export function openedSize(sealedSize: number): number {
  const rest = sealedSize % PACKAGE_BYTES;
  if (rest > 0 && rest <= OVERHEAD_BYTES) throw damaged('its size is not valid for an encrypted object');
  return sealedSize - Math.ceil(sealedSize / PACKAGE_BYTES) * OVERHEAD_BYTES;
}

/** Bytes of the stream that so many are sealed in. */
export function sealedSize(size: number): number {
  return size + Math.ceil(size / PAYLOAD_BYTES) * OVERHEAD_BYTES;
}

/** Where the packages lie that hold a range of the opened stream. */
export interface PackageRange {
  readonly firstPackage: number;
  /** In the sealed stream. */
  readonly start: number;
  readonly end: number;
  /** Opened bytes before the range in its first package. */
  readonly skip: number;
}

export function packagesOf(sealedSize: number, from: number, to: number): PackageRange {
  const firstPackage = Math.floor(from / PAYLOAD_BYTES);
  const end = Math.min(sealedSize, Math.ceil(to / PAYLOAD_BYTES) * PACKAGE_BYTES);
  return { firstPackage, start: firstPackage * PACKAGE_BYTES, end, skip: from - firstPackage * PAYLOAD_BYTES };
}

/** Opens a small sealed value, such as a key. Throws content-corrupt. */
export function openSealed(sealed: Uint8Array, key: Uint8Array): Uint8Array {
  openedSize(sealed.length);
  const bytes = new Uint8Array(sealed);
  const { length, damage } = openInPlace(bytes, { key, streamNonce: streamNonceOf(sealed), number: 0, isEnd: true });
  if (damage !== undefined) throw damage;
  return bytes.subarray(0, length);
}

/** Where packages that lie one behind another belong. */
export interface PackagePlace {
  readonly key: Uint8Array;
  /** As `streamNonceOf` gives it. */
  readonly streamNonce: Uint8Array;
  /** Of the first of them. */
  readonly number: number;
  /** The last of them is the stream's last. */
  readonly isEnd: boolean;
}

/** What all packages of a stream have in common, from any of them: bytes 4-15 without the mark of the last one. */
export function streamNonceOf(sealed: Uint8Array): Uint8Array {
  const nonce = new Uint8Array(sealed.subarray(4, HEADER_BYTES));
  nonce[0] = (nonce[0] ?? 0) & 0x7f;
  return nonce;
}

/** How far packages could be opened. */
export interface Opened {
  /** Bytes that were found right. */
  readonly length: number;
  /** What is wrong with the package behind them: content-corrupt. */
  readonly damage?: StorageError;
}

/** Opens packages where they lie: what they hold takes their place, from its start, once the tag of each was found right. */
export function openInPlace(packages: Uint8Array, { key, streamNonce, number, isEnd }: PackagePlace): Opened {
  let length = 0;
  try {
    for (let at = 0, i = number; at < packages.length; at += PACKAGE_BYTES, i++) {
      const end = Math.min(at + PACKAGE_BYTES, packages.length);
      const sealed = Buffer.from(packages.buffer, packages.byteOffset + at, end - at);
      for (const opened of openOne(sealed, key, { streamNonce, number: i, isEnd: isEnd && end === packages.length })) {
        copyBytes(opened, packages.subarray(length, length + opened.length));
        length += opened.length;
        // Its memory is the next one's, while it is still in the processor's cache.
        freeMemory(opened);
      }
    }
    return { length };
  } catch (error) {
    if (!isStorageError(error, 'content-corrupt')) throw error;
    return { length, damage: error };
  }
}

/** What a package holds, in pieces. */
function openOne(sealed: Buffer, key: Uint8Array, place: Omit<PackagePlace, 'key'>): readonly Uint8Array[] {
  const { number } = place;
  const version = sealed[0];
  if (version !== 0x20 && version !== 0x10) throw damaged(`package ${number} has an unknown format`);
  if (sealed.readUInt16LE(2) + 1 + OVERHEAD_BYTES !== sealed.length)
    throw damaged(`package ${number} has an unexpected length`);
  const nonce = version === 0x20 ? nonce2(sealed, place) : nonce1(sealed, number);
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
 * A payload through a cipher. Node copies what each update gives to memory right behind it. Where that is a few bytes off a multiple of a page,
 * as with 64 KiB, AMD's processors take longer for it than for the cipher.
 */
export function updateInPieces(cipher: Cipher, payload: Uint8Array): readonly Uint8Array[] {
  const cut = PAYLOAD_BYTES - 2048;
  return payload.length <= cut
    ? [cipher.update(payload)]
    : [cipher.update(payload.subarray(0, cut)), cipher.update(payload.subarray(cut))];
}

function nonce2(sealed: Buffer, { streamNonce, number, isEnd }: Omit<PackagePlace, 'key'>): Buffer {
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

function decipherOf(cipher: number | undefined, key: Uint8Array, nonce: Uint8Array) {
  if (cipher === 0) return createDecipheriv('aes-256-gcm', key, nonce, { authTagLength: TAG_BYTES });
  if (cipher === 1) return createDecipheriv('chacha20-poly1305', key, nonce, { authTagLength: TAG_BYTES });
  throw damaged(`unknown cipher ${cipher ?? '?'}`);
}

export function damaged(why: string, cause?: unknown): StorageError {
  return new StorageError('content-corrupt', `The encrypted content is corrupted: ${why}`, { cause });
}
