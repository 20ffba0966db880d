/** The checksum that `--checksum` adds to uploads. The server verifies it and, unless it is an MD5, stores it. */
import { UsageError } from '../../../shared/base/index.js';
import { digestOf } from './digests.js';

export type ChecksumName = 'CRC64NVME' | 'CRC32' | 'CRC32C' | 'SHA1' | 'SHA256' | 'MD5';

/** A checksum over one request's bytes. */
export interface ComputedChecksum {
  /** Header that goes with a PUT or a part. */
  readonly headers: Readonly<Record<string, string>>;
  /** The XML element for this part in CompleteMultipartUpload. Empty for MD5, which S3 does not store. */
  readonly element: Readonly<Record<string, string>>;
}

export interface Checksum {
  readonly name: ChecksumName;
  /**
   * The headers for CreateMultipartUpload; none for MD5. A CRC64NVME covers the whole object, and the other checksums
   * are composed of the checksums of the parts.
   */
  readonly uploadHeaders: Readonly<Record<string, string>>;
  /** Reads `source` to its end. */
  compute(source: AsyncIterable<Uint8Array> | Iterable<Uint8Array>): Promise<ComputedChecksum>;
}

const NAMES: readonly ChecksumName[] = ['CRC64NVME', 'MD5', 'CRC32', 'CRC32C', 'SHA1', 'SHA256'];

/** Parses the name of a checksum algorithm, ignoring case. Returns undefined if the name is missing or empty. */
export function parseChecksum(text: string | undefined): Checksum | undefined {
  if (text === undefined || text === '') return undefined;
  const name = NAMES.find((candidate) => candidate === text.toUpperCase());
  if (!name) {
    throw new UsageError(
      `unknown checksum type: ${text}. Should be one of CRC64NVME, MD5, CRC32, CRC32C, SHA1 or SHA256`,
    );
  }
  const isWhole = name === 'CRC64NVME';
  const isKept = name !== 'MD5';
  // Send the type only for a full-object checksum. COMPOSITE is the default, and the S3 server Garage refuses the
  // header in a CompleteMultipartUpload request that has no checksum.
  const type = isWhole ? { 'x-amz-checksum-type': 'FULL_OBJECT' } : {};
  return {
    name,
    uploadHeaders: isKept ? { 'x-amz-checksum-algorithm': name, ...type } : {},
    compute: async (source) => {
      const hex = await digestOf(name.toLowerCase() as Lowercase<ChecksumName>, source);
      const value = Buffer.from(hex, 'hex').toString('base64');
      return isKept
        ? { headers: { [`x-amz-checksum-${name.toLowerCase()}`]: value }, element: { [`Checksum${name}`]: value } }
        : { headers: { 'content-md5': value }, element: {} };
    },
  };
}
