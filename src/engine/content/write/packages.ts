/**
 * Writes DARE 2.0, MinIO's encryption format: a stream of packages with up to 64 KiB of payload each (layout in
 * `../dare.ts`). The cipher is AES-256-GCM, which all current CPUs support in hardware.
 */
import { createCipheriv, createHmac, randomBytes, type CipherKey } from 'node:crypto';
import { copyBytes, freeMemory } from '../../../shared/base/index.js';
import {
  HEADER_BYTES,
  keyFor,
  PACKAGE_BYTES,
  PAYLOAD_BYTES,
  sealedSize,
  streamNonceOf,
  TAG_BYTES,
  updateInPieces,
  type PackagePosition,
} from '../dare.js';

export function newStreamNonce(): Uint8Array {
  return streamNonceOf(randomBytes(HEADER_BYTES));
}

/**
 * Encrypts a payload into `target`, which needs `sealedSize(payload.length)` bytes. Only the stream's last package may
 * be shorter than 64 KiB. `payload` may overlap `target` only by being its last bytes, because then no package
 * overwrites plaintext that has not been read yet.
 */
export function sealInto(
  target: Uint8Array,
  payload: Uint8Array,
  { key, streamNonce, number, isEnd }: PackagePosition,
): void {
  const cipherKey = keyFor(payload, key);
  for (let i = 0; i * PAYLOAD_BYTES < payload.length; i++) {
    const one = payload.subarray(i * PAYLOAD_BYTES, (i + 1) * PAYLOAD_BYTES);
    const isLast = isEnd && (i + 1) * PAYLOAD_BYTES >= payload.length;
    const at = i * PACKAGE_BYTES;
    const sealed = Buffer.from(target.buffer, target.byteOffset + at, HEADER_BYTES + one.length + TAG_BYTES);
    sealOne(sealed, one, cipherKey, { streamNonce, number: number + i, isEnd: isLast });
  }
}

function sealOne(
  sealed: Buffer,
  payload: Uint8Array,
  key: CipherKey,
  { streamNonce, number, isEnd }: Omit<PackagePosition, 'key'>,
): void {
  sealed[0] = 0x20;
  sealed[1] = 0;
  sealed.writeUInt16LE(payload.length - 1, 2);
  sealed.set(streamNonce, 4);
  if (isEnd) sealed[4] = (sealed[4] ?? 0) | 0x80;
  const nonce = Buffer.from(sealed.subarray(4, HEADER_BYTES));
  nonce.writeUInt32LE((nonce.readUInt32LE(8) ^ number) >>> 0, 8);
  const cipher = createCipheriv('aes-256-gcm', key, nonce, { authTagLength: TAG_BYTES });
  cipher.setAAD(sealed.subarray(0, 4));
  let at = HEADER_BYTES;
  for (const piece of updateInPieces(cipher, payload)) {
    copyBytes(piece, sealed.subarray(at, at + piece.length));
    at += piece.length;
    freeMemory(piece);
  }
  cipher.final();
  sealed.set(cipher.getAuthTag(), at);
}

/** Encrypts a small value, such as a key. Empty input yields empty output. */
export function sealBytes(bytes: Uint8Array, key: Uint8Array): Buffer {
  const sealed = Buffer.alloc(sealedSize(bytes.length));
  sealInto(sealed, bytes, { key, streamNonce: newStreamNonce(), number: 0, isEnd: true });
  return sealed;
}

/** Encrypts a small metadata value of an object, such as its ETag, with a key that is derived from `name`. */
export function sealValue(objectKey: Uint8Array, name: string, bytes: Uint8Array): Buffer {
  return sealBytes(bytes, createHmac('sha256', objectKey).update(name).digest());
}
