/** Reads the content and the layout (part boundaries and checksum) of a version through the S3 API. */
import { mapParallel, PUT_SIZE_MAX } from '../../base/index.js';
import type { ChecksumAlgorithm, ChecksumRecord } from '../../format/index.js';
import type { DigestName } from '../../hash/index.js';
import { isS3Error } from '../errors.js';
import type { S3 } from '../s3.js';
import type { ObjectHead, VersionChoice } from '../s3-types.js';
import type { VersionLayout, VersionPart } from './description.js';
import type { VersionContent } from './send-version.js';

const ALGORITHMS: readonly ChecksumAlgorithm[] = ['CRC32', 'CRC32C', 'CRC64NVME', 'SHA1', 'SHA256'];
const SPLIT_BYTES = 1024 ** 3;
const HEAD_PARALLEL = 8;

export interface RemoteVersion extends VersionChoice {
  readonly s3: S3;
  readonly bucket: string;
  readonly key: string;
}

type Part = VersionPart & { readonly head?: ObjectHead };

export const checksumAlgorithmOf = ({ headers }: ObjectHead): ChecksumAlgorithm | undefined =>
  ALGORITHMS.find((one) => `x-amz-checksum-${one.toLowerCase()}` in headers);

export function headWithChecksum(version: RemoteVersion, partNumber?: number): Promise<ObjectHead> {
  const { s3, bucket, key, versionId, signal, headers } = version;
  return s3.support.withChecksums(bucket, (mode) =>
    s3.head(bucket, key, { versionId, signal, partNumber, headers: { ...headers, ...mode } }),
  );
}

/**
 * Returns a reader for the version, whose reads fail unless the object has this ETag. `parts` and `checksum` are left
 * undefined; `remoteLayout` provides them.
 */
export function remoteContent(version: RemoteVersion, etag: string, size: number): VersionContent {
  const { s3, bucket, key, versionId, signal } = version;
  const headers = { ...version.headers, 'if-match': `"${etag}"` };
  return {
    key,
    etag,
    size,
    length: size,
    parts: undefined,
    checksum: undefined,
    async *read({ start, length }) {
      if (length === 0) return;
      const range = { first: start, last: start + length - 1 };
      yield* (await s3.get(bucket, key, { versionId, signal, range, headers })).body as AsyncIterable<Uint8Array>;
    },
  };
}

/**
 * Returns the parts in which to send the version, and its checksum. An upload in parts needs each part's checksum. If
 * the server does not report one, it is computed with `read`; without `read`, the layout then has no checksum.
 */
export async function remoteLayout(
  version: RemoteVersion,
  head: ObjectHead,
  { size, read }: { readonly size: number; readonly read?: VersionContent['read'] },
): Promise<VersionLayout> {
  const parts = (await ownParts(version, head.etag, size)) ?? (size > PUT_SIZE_MAX ? evenParts(size) : undefined);
  return { parts, checksum: await checksumOf(head, parts, read) };
}

export function evenParts(length: number): VersionPart[] {
  return Array.from({ length: Math.ceil(length / SPLIT_BYTES) }, (_, index) => ({
    number: index + 1,
    start: index * SPLIT_BYTES,
    length: Math.min(SPLIT_BYTES, length - index * SPLIT_BYTES),
  }));
}

/**
 * The parts in which the source object was uploaded, or undefined if it has none or the server does not report them. A
 * copy with the same parts gets the same ETag.
 */
async function ownParts(version: RemoteVersion, etag: string, sizeBytes: number): Promise<Part[] | undefined> {
  const numbers = Array.from({ length: Number(/-(\d{1,5})$/.exec(etag)?.[1] ?? 0) }, (_, index) => index + 1);
  let totalBytes = 0;
  const found = await mapParallel(numbers, HEAD_PARALLEL, async (number) => {
    // Stop asking once the sum is too large or NaN, which shows that the server ignores or refuses the part number.
    if (!(totalBytes <= sizeBytes)) return [];
    const head = await headWithChecksum(version, number).catch((error: unknown) => {
      if (isS3Error(error) && (error.status < 500 || error.status === 501)) return undefined;
      throw error;
    });
    const length = Number(head?.headers['content-length']);
    totalBytes += length;
    return head === undefined ? [] : [{ number, length, head }];
  });
  if (numbers.length === 0 || totalBytes !== sizeBytes) return undefined;
  let end = 0;
  return found.flat().map((part) => ({ ...part, start: (end += part.length) - part.length }));
}

/**
 * The source's checksum for an upload in `parts`, or undefined if the copy cannot keep it. For example, a composite
 * checksum is valid only if the copy has the same parts as the source.
 */
async function checksumOf(
  head: ObjectHead,
  parts: readonly Part[] | undefined,
  read: VersionContent['read'] | undefined,
): Promise<ChecksumRecord | undefined> {
  const algorithm = checksumAlgorithmOf(head);
  if (algorithm === undefined) return undefined;
  const name = algorithm.toLowerCase() as DigestName;
  const textIn = (response?: ObjectHead): string | undefined => response?.headers[`x-amz-checksum-${name}`]?.toString();
  const [value = '', count] = (textIn(head) ?? '').split('-');
  const isFullObject = count === undefined && head.headers['x-amz-checksum-type'] !== 'COMPOSITE';
  const whole = { algorithm, checksum: Buffer.from(value, 'base64'), isTrailing: false, isFullObject };
  if (parts === undefined) return isFullObject ? whole : undefined;
  // A full-object checksum can be combined from parts only if it is a CRC. A composite checksum needs the source's
  // original parts, which are those that have a `head`.
  if (isFullObject ? !name.startsWith('crc') : parts[0]?.head === undefined) return undefined;
  const sums: Uint8Array[] = [];
  for (const part of parts) {
    const reported = textIn(part.head);
    // Some servers report the object's checksum for each part.
    if (reported !== undefined && reported !== textIn(head)) sums.push(Buffer.from(reported, 'base64'));
    else if (read === undefined) return undefined;
    else {
      const { InlineDigest } = await import('../../hash/index.js');
      const digest = new InlineDigest([name]);
      for await (const chunk of read(part)) digest.update(chunk);
      sums.push(...digest.values().values());
    }
  }
  return { ...whole, partCount: parts.length, parts: sums };
}
