/** Sends an object or a part so that the server cannot store other bytes unnoticed. */
import { hash } from 'node:crypto';
import { isS3Error, md5OfEtag, withRetry, type S3Body, type Written } from '../../../../shared/client/index.js';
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

const contentMd5 = (hex: string | undefined): Record<string, string> =>
  hex === undefined ? {} : { 'content-md5': Buffer.from(hex, 'hex').toString('base64') };

/** Sends bytes from memory with a Content-MD5, so that the server rejects them if they arrive corrupted. */
export async function sendBytes(bytes: Uint8Array, send: Send, context: TransferContext): Promise<Sent> {
  const checksum = context.checksum && (await context.checksum.compute([bytes]));
  const headers = { ...checksum?.headers, 'content-md5': hash('md5', bytes, 'base64') };
  const { etag } = await withRetry(() => send(bytes, headers, false), context.signal, context.retry);
  return { etag, checksum: checksum?.element };
}

interface RangeUpload {
  /** The upload requests an encryption whose ETags may be no MD5s. */
  readonly isEncrypted: boolean;
  /** The range is a part of a multipart upload, so a repeated request leaves no additional version. */
  readonly isPart: boolean;
}

/**
 * Sends a range as a stream, which is verified in one of three ways:
 * - The server checks the signature of each chunk.
 * - The returned ETag is compared with the MD5 of what was sent.
 * - The server checks a Content-MD5. That is the last resort, because the range must be read twice.
 */
export function sendRange(
  { s3, bucket }: ObjectLocation,
  reader: RangeReader,
  send: Send,
  { isEncrypted, isPart }: RangeUpload,
  context: TransferContext,
): Promise<Sent> {
  const attempt = async (): Promise<Sent> => {
    const checksum = await context.checksum?.compute(reader.preview());
    // An opaque ETag, as with SSE-KMS or SSE-C, verifies nothing. Only a response shows whether the bucket returns such
    // ETags. Signed chunks cost both sides CPU time, so over TLS they are used only while the ETag may be opaque.
    const isOpaque = isEncrypted || s3.support.lacks(bucket, 'MD5 as ETag');
    const mayBeOpaque = isOpaque || !s3.support.lacks(bucket, 'opaque ETags');
    const isSigned = s3.hasVerifiedChunks || (mayBeOpaque && (await s3.checksChunksOverTls(context.signal)));
    // If the ETag turns out to be opaque, the request is repeated. Only a part takes that risk in an unknown bucket.
    const comparesEtag = !isSigned && !(isPart ? isOpaque : mayBeOpaque);
    const md5Before = isSigned || comparesEtag ? undefined : await digestOf('md5', reader.preview());
    const body = {
      sizeBytes: partSize(reader.range),
      open: () => reader.chunks(comparesEtag),
      read: () => reader.preview(),
      isFast: reader.isFast,
      isSigned,
    };
    let written = await send(body, { ...checksum?.headers, ...contentMd5(md5Before) }, false);
    const md5 = (await reader.md5()) ?? md5Before;
    const isEtagWrong = (): boolean => md5 !== undefined && written.etag.toLowerCase() !== md5;
    // Either the data was corrupted in transit or the ETag is not an MD5. Send it again for the server to verify.
    if (comparesEtag && isEtagWrong()) written = await send(body, { ...checksum?.headers, ...contentMd5(md5) }, true);
    if (!isEncrypted && md5OfEtag(written.etag, written.headers) !== undefined)
      s3.support.learn(bucket, 'opaque ETags');
    if (!isEncrypted && isEtagWrong()) s3.support.learn(bucket, 'MD5 as ETag');
    return { etag: written.etag, checksum: checksum?.element };
  };
  return withRetry(attempt, context.signal, context.retry).catch((error: unknown) => {
    // A digest that was sent does not match the body, as when the source changed between the read for the digest and
    // the read for the body. Start the transfer again.
    throw isS3Error(error, 'BadDigest', 'XAmzContentChecksumMismatch') ? new Repeatable(error.message) : error;
  });
}
