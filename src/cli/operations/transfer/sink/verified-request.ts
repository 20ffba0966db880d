/** Sends an object or a part so that the server cannot store other bytes unnoticed. */
import { hash } from 'node:crypto';
import {
  isEtagMd5,
  isS3Error,
  md5OfEtag,
  withRetry,
  type S3Body,
  type Written,
} from '../../../../shared/client/index.js';
import { digestOf } from '../digests.js';
import type { TransferContext } from '../context.js';
import { Repeatable } from '../errors.js';
import { partSize } from '../parts.js';
import type { RangeReader } from '../range-reader.js';
import type { ObjectLocation } from '../source/object-state.js';

/** PutObject or UploadPart. `isRepair` says that the request replaces what the one before it stored. */
export type Send = (body: S3Body, headers: Readonly<Record<string, string>>, isRepair: boolean) => Promise<Written>;

export interface Sent {
  /** Empty if the response has none. */
  readonly etag: string;
  /** The element that names the additional checksum when a multipart upload is completed. */
  readonly checksum: Readonly<Record<string, string>> | undefined;
}

const contentMd5 = (hex: string): Record<string, string> => ({
  'content-md5': Buffer.from(hex, 'hex').toString('base64'),
});

/** Sends bytes from memory with a Content-MD5, so that the server rejects them if they arrive corrupted. */
export async function sendBytes(bytes: Uint8Array, send: Send, context: TransferContext): Promise<Sent> {
  const checksum = context.checksum && (await context.checksum.compute([bytes]));
  const headers = { ...checksum?.headers, 'content-md5': hash('md5', bytes, 'base64') };
  const { etag } = await withRetry(() => send(bytes, headers, false), context.signal, context.retry);
  return { etag, checksum: checksum?.element };
}

/**
 * Sends a range as a stream. Its MD5 is known only afterwards, so it is compared with the returned ETag instead of
 * being sent as Content-MD5. That is not needed if the server checks the signature of each chunk.
 * @param isEncrypted the upload requests an encryption whose ETags may be no MD5s
 */
export function sendRange(
  { s3, bucket }: ObjectLocation,
  reader: RangeReader,
  send: Send,
  isEncrypted: boolean,
  context: TransferContext,
): Promise<Sent> {
  const attempt = async (): Promise<Sent> => {
    const checksum = await context.checksum?.compute(reader.preview());
    // With SSE-KMS or SSE-C the ETag is no MD5, and only a response shows whether the server applies SSE-KMS by
    // default. Signed chunks cost both sides CPU time, so over TLS they are used only while the ETag may be useless.
    const mayBeEncrypted = isEncrypted || !s3.support.lacks(bucket, 'default SSE-KMS');
    const isSigned = s3.hasVerifiedChunks || (mayBeEncrypted && (await s3.checksChunksOverTls(context.signal)));
    // If the server neither verifies signed chunks nor returns MD5s as ETags, read the range once beforehand to send a
    // Content-MD5 (`proof`).
    const comparesEtag = !isSigned && !s3.support.lacks(bucket, 'MD5 as ETag');
    const needsProof = !isSigned && !comparesEtag;
    const body = {
      sizeBytes: partSize(reader.range),
      open: () => reader.chunks(comparesEtag),
      read: () => reader.preview(),
      isFast: reader.isFast,
      isSigned,
    };
    const proof = needsProof ? contentMd5(await digestOf('md5', reader.preview())) : {};
    let written = await send(body, { ...checksum?.headers, ...proof }, false);
    if (!isEncrypted && isEtagMd5(written.headers)) s3.support.learn(bucket, 'default SSE-KMS');
    const md5 = await reader.md5();
    const stored = written.etag === '' ? '' : md5OfEtag(written.etag, written.headers);
    if (md5 !== undefined && stored !== undefined && stored !== md5) {
      // Either the data was corrupted in transit or the ETag is not an MD5. Send it again with Content-MD5, which the
      // server verifies. If the ETag still differs, remember that this bucket's ETags are no MD5s.
      written = await send(body, { ...checksum?.headers, ...contentMd5(md5) }, true);
      if (written.etag !== md5) s3.support.learn(bucket, 'MD5 as ETag');
    }
    return { etag: written.etag, checksum: checksum?.element };
  };
  return withRetry(attempt, context.signal, context.retry).catch((error: unknown) => {
    // A digest that was sent does not match the body, as when the source changed between the read for the digest and
    // the read for the body. Start the transfer again.
    throw isS3Error(error, 'BadDigest', 'XAmzContentChecksumMismatch') ? new Repeatable(error.message) : error;
  });
}
