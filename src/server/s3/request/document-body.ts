/** Reads a request body that is an XML or JSON document into memory, and verifies the checksums sent with it. */
import { createHash } from 'node:crypto';
import { fromDeclaration } from '../../../shared/encoding/index.js';
import { S3Error } from '../errors.js';
import {
  claimedMd5,
  computeChecksum,
  expectedChecksum,
  VERIFIABLE,
  verifyChecksum,
  type BodyClaims,
} from '../parameters/checksums.js';
import type { RequestBody } from './body.js';

/** Large enough for a lifecycle configuration of 1,000 rules with the longest IDs and prefixes. */
export const DOCUMENT_BYTES_MAX = 2 * 1024 * 1024;

/**
 * The request's document, verified.
 * @throws S3Error MissingRequestBodyError, BadDigest, and the errors of `body.readAll`
 */
export async function readDocument(body: RequestBody, claims: BodyClaims): Promise<Buffer> {
  const bytes = await body.readAll(DOCUMENT_BYTES_MAX);
  if (bytes.length === 0) throw new S3Error('MissingRequestBodyError');
  const md5 = claimedMd5(claims);
  if (md5 !== undefined && createHash('md5').update(bytes).digest('base64') !== md5) throw new S3Error('BadDigest');
  verifyDocument(body, claims, bytes);
  // Remove white space before the XML declaration. It is not valid XML, and some documents are stored as sent.
  return fromDeclaration(bytes);
}

/** Compares the x-amz-checksum- header or trailer, if any. @returns whether there was one. @throws S3Error BadDigest */
export function verifyDocument(body: RequestBody, claims: BodyClaims, bytes: Buffer): boolean {
  const expected = expectedChecksum(claims, body);
  if (!expected) return false;
  verifyChecksum(expected, body, new Map([[VERIFIABLE[expected.name].digest, computeChecksum(expected.name, bytes)]]));
  return true;
}
