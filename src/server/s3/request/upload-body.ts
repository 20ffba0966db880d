/** Receiving object data: selects the digests that the store computes while writing, and verifies them at the end. */
import type { DigestName } from '../../../shared/hash/index.js';
import type { Body } from '../../../engine/store/index.js';
import { S3Error } from '../errors.js';
import {
  claimedMd5,
  digestBase64,
  digestHex,
  expectedChecksum,
  VERIFIABLE,
  verifyChecksum,
  type BodyClaims,
  type VerifiableName,
} from '../parameters/checksums.js';
import type { UploadBody } from './body.js';

export interface Received {
  /** Hex MD5. */
  readonly etag: string;
  /** The client's checksum, verified, in base64. */
  readonly checksum: { readonly name: VerifiableName; readonly base64: string } | undefined;
}

export interface Upload {
  readonly body: Body;
  /** The client's checksum algorithm, known before the body is read. */
  readonly checksumName: VerifiableName | undefined;
  /**
   * Verifies every chunk signature and digest that the client sent. The ETag is available only from its result, so that
   * no write can skip the verification.
   *
   * @throws S3Error SignatureDoesNotMatch, BadDigest, XAmzContentSHA256Mismatch
   */
  readonly verify: (digests: ReadonlyMap<DigestName, Uint8Array>) => Received;
}

/**
 * @throws S3Error MissingContentLength, EntityTooLarge, InvalidDigest, InvalidRequest before a byte of the body is read
 */
export function receiveUpload(body: UploadBody, claims: BodyClaims): Upload {
  const size = body.uploadSize();
  const md5 = claimedMd5(claims);
  const expected = expectedChecksum(claims, body);
  const digests = new Set<DigestName>(['md5']);
  if (body.sha256Hex !== undefined) digests.add('sha256');
  if (expected) digests.add(VERIFIABLE[expected.name].digest);
  const stream = body.stream();
  const { signatures } = body;
  const verify = (computed: ReadonlyMap<DigestName, Uint8Array>): Received => {
    signatures?.confirm();
    if (md5 !== undefined && digestBase64(computed, 'md5') !== md5) {
      throw new S3Error('BadDigest', 'The Content-MD5 you specified did not match what we received.', {
        fields: { ExpectedDigest: md5, CalculatedDigest: digestBase64(computed, 'md5') },
      });
    }
    if (body.sha256Hex !== undefined && digestHex(computed, 'sha256') !== body.sha256Hex)
      throw new S3Error('XAmzContentSHA256Mismatch');
    const checksum = expected && { name: expected.name, base64: verifyChecksum(expected, body, computed) };
    return { etag: digestHex(computed, 'md5'), checksum };
  };
  return { body: { size, stream, digests: [...digests], ranges: signatures }, checksumName: expected?.name, verify };
}

/** The response header that confirms a verified checksum. */
export function verifiedHeader(checksum: Received['checksum']): Record<string, string> {
  return checksum ? { [VERIFIABLE[checksum.name].header]: checksum.base64 } : {};
}
