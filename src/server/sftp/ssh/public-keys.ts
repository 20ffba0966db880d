/** SSH public keys and signatures (RFC 4253, 5656, 8332 and 8709). ssh2 leaves their verification to its caller. */
import { verify, type KeyObject } from 'node:crypto';
import { curveBits, readSshKey } from '../../iam/index.js';
import { WireReader } from '../data-types.js';

/** For each signature algorithm, the type of key that makes the signature, and its hash function. */
export const SIGNATURE_ALGORITHMS: ReadonlyMap<string, { readonly type: string; readonly hash: string | null }> =
  new Map([
    ['ssh-ed25519', { type: 'ssh-ed25519', hash: null }],
    ['ecdsa-sha2-nistp256', { type: 'ecdsa-sha2-nistp256', hash: 'sha256' }],
    ['ecdsa-sha2-nistp384', { type: 'ecdsa-sha2-nistp384', hash: 'sha384' }],
    ['ecdsa-sha2-nistp521', { type: 'ecdsa-sha2-nistp521', hash: 'sha512' }],
    ['rsa-sha2-256', { type: 'ssh-rsa', hash: 'sha256' }],
    ['rsa-sha2-512', { type: 'ssh-rsa', hash: 'sha512' }],
    ['ssh-rsa', { type: 'ssh-rsa', hash: 'sha1' }],
  ]);

export interface PublicKey {
  readonly type: string;
  readonly key: KeyObject;
}

export interface Signature {
  readonly algorithm: string;
  readonly bytes: Buffer;
  /** How the two numbers of an ECDSA signature are encoded. */
  readonly dsaEncoding: 'der' | 'ieee-p1363';
}

/**
 * Reads a public key, starting with its type unless the caller has read that already and passes it. Throws if the key
 * is invalid or its type is not supported.
 */
export function readKey(reader: WireReader, type = reader.text()): PublicKey {
  return { type, key: readSshKey(type, () => reader.bytes()) };
}

/**
 * Avoids `KeyObject.equals`: for keys of different types, that method leaves an error in OpenSSL's error queue, which
 * makes a later, unrelated crypto operation fail.
 */
export const isSameKey = (one: KeyObject, other: KeyObject): boolean =>
  one.export({ format: 'der', type: 'spki' }).equals(other.export({ format: 'der', type: 'spki' }));

export function parseSignature(encoded: Buffer): Signature {
  const reader = new WireReader(encoded);
  const [algorithm, bytes] = [reader.text(), reader.bytes()];
  const width = Math.ceil(curveBits(algorithm) / 8);
  const numbers = new WireReader(bytes);
  const padded = (): Buffer => Buffer.concat([Buffer.alloc(width), numbers.bytes()]).subarray(-width);
  return { algorithm, bytes: width === 0 ? bytes : Buffer.concat([padded(), padded()]), dsaEncoding: 'ieee-p1363' };
}

export function isSignedBy({ type, key }: PublicKey, data: Buffer, signature: Signature): boolean {
  const algorithm = SIGNATURE_ALGORITHMS.get(signature.algorithm);
  return (
    algorithm?.type === type &&
    verify(algorithm.hash, data, { key, dsaEncoding: signature.dsaEncoding }, signature.bytes)
  );
}
