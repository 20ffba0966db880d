/** The digests that a server holds for an object, by which a download is verified. */
import type { IncomingHttpHeaders } from 'node:http';
import { isEtagMd5 } from '../../../../shared/client/index.js';
import type { DigestName } from '../../../../shared/hash/index.js';

export interface StoredDigest {
  readonly name: DigestName;
  readonly hex: string;
  /** Set if this is the digest of the concatenated digests of that many parts. */
  readonly partCount: number | undefined;
}

/** The additional checksums of S3, with their lengths in bytes. All are cheaper than MD5, and the cheapest is first. */
const CHECKSUMS = [
  ['crc32', 4],
  ['crc32c', 4],
  ['crc64nvme', 8],
  ['sha1', 20],
  ['sha256', 32],
] as const;

/** The digests in a response for a whole object, cheapest first. The one named `md5` is the ETag. */
export function storedDigests(etag: string, headers: IncomingHttpHeaders): StoredDigest[] {
  const [, etagHex, etagParts] = /^([0-9a-f]{32})(?:-(\d+))?$/.exec(etag) ?? [];
  const digests = CHECKSUMS.flatMap(([name, length]): StoredDigest[] => {
    const text = headers[`x-amz-checksum-${name}`];
    if (typeof text !== 'string') return [];
    const [, base64 = '', ownParts] = /^([\w+/]+=*)(?:-(\d+))?$/.exec(text) ?? [];
    const value = Buffer.from(base64, 'base64');
    if (value.length !== length) return [];
    // Some servers omit the part count from a composite checksum, so it is then taken from the ETag.
    const isFull = name === 'crc64nvme' || headers['x-amz-checksum-type'] === 'FULL_OBJECT';
    return [{ name, hex: value.toString('hex'), partCount: countOf(ownParts ?? (isFull ? undefined : etagParts)) }];
  });
  if (etagHex !== undefined && isEtagMd5(headers))
    digests.push({ name: 'md5', hex: etagHex, partCount: countOf(etagParts) });
  return digests;
}

const countOf = (text: string | undefined): number | undefined => (text === undefined ? undefined : Number(text));

/** Formats the digest for messages. */
export function describeDigest({ name, hex, partCount }: StoredDigest): string {
  const suffix = partCount === undefined ? '' : `-${partCount}`;
  return name === 'md5'
    ? `ETag ${hex}${suffix}`
    : `${name.toUpperCase()} checksum ${Buffer.from(hex, 'hex').toString('base64')}${suffix}`;
}
