/**
 * The S3 checksum algorithms: parsing them from a request, verifying them, and combining part checksums into an
 * object checksum. Source: "Checking object integrity" in the S3 user guide.
 */
import { createHash } from 'node:crypto';
import { assert } from '../../../shared/base/index.js';
import { combineCrcs, crc, type CrcName, type DigestName } from '../../../shared/hash/index.js';
import { S3Error } from '../errors.js';
import type { UploadBody } from '../request/body.js';
import { header, type RawRequest } from '../request/request.js';

export type ChecksumName = 'CRC32' | 'CRC32C' | 'SHA1' | 'SHA256' | 'CRC64NVME';
export type ChecksumScope = 'COMPOSITE' | 'FULL_OBJECT';

interface Algorithm {
  readonly digest: DigestName;
  readonly header: string;
  /** The name of the XML element that holds the checksum. */
  readonly element: string;
  /** The length of the checksum in bytes. */
  readonly length: number;
}

export const ALGORITHMS: Readonly<Record<ChecksumName, Algorithm>> = {
  CRC32: { digest: 'crc32', header: 'x-amz-checksum-crc32', element: 'ChecksumCRC32', length: 4 },
  CRC32C: { digest: 'crc32c', header: 'x-amz-checksum-crc32c', element: 'ChecksumCRC32C', length: 4 },
  SHA1: { digest: 'sha1', header: 'x-amz-checksum-sha1', element: 'ChecksumSHA1', length: 20 },
  SHA256: { digest: 'sha256', header: 'x-amz-checksum-sha256', element: 'ChecksumSHA256', length: 32 },
  CRC64NVME: { digest: 'crc64nvme', header: 'x-amz-checksum-crc64nvme', element: 'ChecksumCRC64NVME', length: 8 },
};
export const CHECKSUM_NAMES = Object.keys(ALGORITHMS) as readonly ChecksumName[];

export type VerifiableName = ChecksumName | 'SHA512' | 'MD5';

/** SHA512 and MD5 are verified and returned, but MinIO's format has no type to store them with an object. */
export const VERIFIABLE: Readonly<Record<VerifiableName, Omit<Algorithm, 'element'>>> = {
  ...ALGORITHMS,
  SHA512: { digest: 'sha512', header: 'x-amz-checksum-sha512', length: 64 },
  MD5: { digest: 'md5', header: 'x-amz-checksum-md5', length: 16 },
};
const VERIFIABLE_NAMES = Object.keys(VERIFIABLE) as readonly VerifiableName[];

export const isStoredChecksum = (name: VerifiableName): name is ChecksumName => name in ALGORITHMS;

const PREFIX = 'x-amz-checksum-';
/** The x-amz-checksum- headers that do not carry a checksum. */
const NO_CHECKSUMS = new Set(['x-amz-checksum-algorithm', 'x-amz-checksum-type', 'x-amz-checksum-mode']);

/** @throws S3Error InvalidArgument */
export function parseChecksumName(text: string): ChecksumName {
  const name = parseVerifiableName(text);
  if (isStoredChecksum(name)) return name;
  throw new S3Error(
    'InvalidArgument',
    `${name} checksums cannot be stored with an object; they are only verified when sent with its data. ` +
      `Try again with any of: ${CHECKSUM_NAMES.join(', ')}.`,
  );
}

/** @throws S3Error InvalidArgument */
export function parseVerifiableName(text: string): VerifiableName {
  const found = VERIFIABLE_NAMES.find((name) => name === text.toUpperCase());
  if (!found) throw unknownChecksum();
  return found;
}

/** Uses the error code that MinIO returns for an unknown algorithm. */
function unknownChecksum(): S3Error {
  return new S3Error(
    'InvalidArgument',
    `Checksum algorithm provided is unsupported. Try again with any of: ${CHECKSUM_NAMES.join(', ')}.`,
  );
}

const isChecksumHeader = (name: string): boolean => name.startsWith(PREFIX) && !NO_CHECKSUMS.has(name);

/**
 * For requests that carry no object data, such as CopyObject: refuses SHA512 and MD5 checksums. Those two can only be
 * verified against a body, and cannot be stored with an object.
 *
 * @throws S3Error InvalidArgument
 */
export function refuseUnstoredChecksums(request: RawRequest): void {
  const { checksums, algorithm, objectAlgorithm } = bodyClaims(request);
  const trailers = (header(request, 'x-amz-trailer') ?? '').split(',').map((name) => name.trim().toLowerCase());
  for (const name of [...checksums.keys(), ...trailers.filter(isChecksumHeader)])
    parseChecksumName(name.slice(PREFIX.length));
  for (const name of [algorithm, objectAlgorithm]) if (name) parseChecksumName(name);
}

/**
 * The checksums that a request declares for its body, besides x-amz-content-sha256. The values are as sent, and are
 * validated only when the body is checked.
 */
export interface BodyClaims {
  /** Content-MD5. */
  readonly md5: string | undefined;
  /** Keyed by header name, including unknown algorithms. */
  readonly checksums: ReadonlyMap<string, string>;
  /** x-amz-sdk-checksum-algorithm. */
  readonly algorithm: string | undefined;
  /** x-amz-checksum-algorithm. */
  readonly objectAlgorithm?: string | undefined;
}

const NO_CLAIMS: ReadonlyMap<string, string> = new Map();

export function bodyClaims(request: RawRequest): BodyClaims {
  const { headers } = request.message;
  let checksums: Map<string, string> | undefined;
  for (const name in headers)
    if (isChecksumHeader(name)) (checksums ??= new Map()).set(name, header(request, name) ?? '');
  return {
    md5: headers['content-md5']?.toString(),
    checksums: checksums ?? NO_CLAIMS,
    algorithm: header(request, 'x-amz-sdk-checksum-algorithm'),
    objectAlgorithm: header(request, 'x-amz-checksum-algorithm'),
  };
}

/** Content-MD5 in canonical base64; undefined if it was not sent. @throws S3Error InvalidDigest */
export function claimedMd5({ md5 }: BodyClaims): string | undefined {
  if (md5 === undefined) return undefined;
  const bytes = Buffer.from(md5.trim(), 'base64');
  if (bytes.length !== 16) throw new S3Error('InvalidDigest');
  return bytes.toString('base64');
}

/** A checksum that a request announced. */
interface ExpectedChecksum {
  readonly name: VerifiableName;
  /** Base64; undefined if it is sent as a trailer. */
  readonly value: string | undefined;
}

/**
 * The checksum that a body is to be compared with, from its header or its trailer.
 *
 * @throws S3Error InvalidRequest if several are given or an announced one is missing; InvalidArgument for unknown
 *   algorithms
 */
export function expectedChecksum(
  { checksums, algorithm, objectAlgorithm }: BodyClaims,
  { trailerNames }: UploadBody,
): ExpectedChecksum | undefined {
  const found = checksums.size + trailerNames.length === 0 ? undefined : announcedChecksum(checksums, trailerNames);
  // Refuse an x-amz-checksum-algorithm that cannot be stored, such as SHA512, unless its checksum was sent too.
  if (objectAlgorithm && objectAlgorithm.toUpperCase() !== found?.name) parseChecksumName(objectAlgorithm);
  if (algorithm === undefined) return found;
  const name = parseVerifiableName(algorithm);
  if (!found) {
    throw new S3Error(
      'InvalidRequest',
      'x-amz-sdk-checksum-algorithm specified, but no corresponding x-amz-checksum-* or x-amz-trailer headers were found.',
    );
  }
  if (found.name !== name)
    throw new S3Error('InvalidRequest', 'Value for x-amz-sdk-checksum-algorithm header is invalid.');
  return found;
}

function announcedChecksum(
  checksums: BodyClaims['checksums'],
  trailerNames: readonly string[],
): ExpectedChecksum | undefined {
  let found: ExpectedChecksum | undefined;
  const take = (expected: ExpectedChecksum): void => {
    if (found)
      throw new S3Error(
        'InvalidRequest',
        'Expecting a single x-amz-checksum- header. Multiple checksum types are not allowed.',
      );
    found = expected;
  };
  for (const name of [...checksums.keys(), ...trailerNames.filter(isChecksumHeader)])
    parseVerifiableName(name.slice(PREFIX.length));
  for (const name of VERIFIABLE_NAMES) {
    const value = checksums.get(VERIFIABLE[name].header);
    if (value !== undefined && value !== '') take({ name, value: checkValue(name, value) });
    if (trailerNames.includes(VERIFIABLE[name].header)) take({ name, value: undefined });
  }
  return found;
}

/** Returns `value` if it is base64 of the algorithm's checksum length. @throws S3Error InvalidRequest */
function checkValue(name: VerifiableName, value: string): string {
  if (!isBase64(value) || Buffer.from(value, 'base64').length !== VERIFIABLE[name].length) {
    throw new S3Error('InvalidRequest', `Value for ${VERIFIABLE[name].header} header is invalid.`);
  }
  return value;
}

function isBase64(value: string): boolean {
  return value.length % 4 === 0 && /^[A-Za-z0-9+/]*={0,2}$/.test(value);
}

/**
 * Returns the computed checksum in base64.
 * @throws S3Error BadDigest on a mismatch, InvalidRequest for a malformed trailer
 */
export function verifyChecksum(
  expected: ExpectedChecksum,
  body: UploadBody,
  digests: ReadonlyMap<DigestName, Uint8Array>,
): string {
  const algorithm = VERIFIABLE[expected.name];
  const want = expected.value ?? checkValue(expected.name, body.trailers.get(algorithm.header) ?? '');
  const have = digestBase64(digests, algorithm.digest);
  if (want !== have) {
    throw new S3Error('BadDigest', `The ${expected.name} you specified did not match the calculated checksum.`, {
      fields: { ExpectedDigest: want, CalculatedDigest: have },
    });
  }
  return have;
}

export function digestBase64(digests: ReadonlyMap<DigestName, Uint8Array>, name: DigestName): string {
  return Buffer.from(digestOf(digests, name)).toString('base64');
}

export function digestHex(digests: ReadonlyMap<DigestName, Uint8Array>, name: DigestName): string {
  return Buffer.from(digestOf(digests, name)).toString('hex');
}

function digestOf(digests: ReadonlyMap<DigestName, Uint8Array>, name: DigestName): Uint8Array {
  const digest = digests.get(name);
  if (!digest) throw new Error(`the store did not compute ${name}`);
  return digest;
}

/** The checksum type of an upload. @throws S3Error InvalidRequest for combinations that S3 does not support */
export function checksumScope(name: ChecksumName, requested: string | undefined): ChecksumScope {
  const isCrc = name.startsWith('CRC');
  const scope = requested ?? (name === 'CRC64NVME' ? 'FULL_OBJECT' : 'COMPOSITE');
  if (scope === 'FULL_OBJECT' && isCrc) return scope;
  if (scope === 'COMPOSITE' && name !== 'CRC64NVME') return scope;
  if (scope !== 'FULL_OBJECT' && scope !== 'COMPOSITE')
    throw new S3Error('InvalidRequest', 'Value for x-amz-checksum-type header is invalid.');
  throw new S3Error(
    'InvalidRequest',
    `The ${scope} checksum type cannot be used with the ${name.toLowerCase()} checksum algorithm.`,
  );
}

interface PartChecksum {
  readonly raw: Uint8Array;
  /** The size of the part in bytes. */
  readonly size: number;
}

/**
 * Combines part checksums into the object's: a checksum of checksums, or for full-object CRCs the CRC of all the data.
 */
export function joinChecksums(name: ChecksumName, scope: ChecksumScope, parts: readonly PartChecksum[]): Uint8Array {
  if (scope === 'FULL_OBJECT') {
    return combineCrcs(
      crcName(name),
      parts.map((part) => ({ crc: part.raw, size: part.size })),
    );
  }
  return computeChecksum(name, Buffer.concat(parts.map((part) => part.raw)));
}

/** The checksum of a small in-memory buffer. */
export function computeChecksum(name: VerifiableName, bytes: Uint8Array): Uint8Array {
  return name.startsWith('CRC')
    ? crc(crcName(name), bytes)
    : createHash(VERIFIABLE[name].digest).update(bytes).digest();
}

function crcName(name: VerifiableName): CrcName {
  const { digest } = VERIFIABLE[name];
  assert(digest === 'crc32' || digest === 'crc32c' || digest === 'crc64nvme', `${name} is a CRC`);
  return digest;
}
