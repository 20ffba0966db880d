/**
 * Requests that an mts server compare a bucket with its replication targets. The comparison runs on the server because
 * only the server has the targets' credentials.
 */
import { jsonObjects } from '../admin/json-stream.js';
import type { S3 } from '../s3.js';
import type { VerifyLine, VerifyOptions } from './types.js';

export interface ServerVerifyOptions extends VerifyOptions {
  /** Undefined for all targets. */
  readonly arn: string | undefined;
}

/**
 * One line of the response. `target` is the URL of the target bucket. If a target could not be listed, its last line
 * has `error` instead of totals.
 */
export type TargetLine = (VerifyLine | { readonly error: string }) & { readonly arn: string; readonly target: string };

/** Throws S3Error and ConnectionError, and an Error where the response ends early. */
export async function* verifyOnServer(
  s3: S3,
  bucket: string,
  { prefix, arn, withBytes, repair = false, signal }: ServerVerifyOptions,
): AsyncGenerator<TargetLine, void> {
  const query = { bucket, prefix, arn, bytes: String(withBytes), repair: String(repair) };
  const plainPath = '/minio/admin/v3/mts/replication/verify';
  const { body } = await s3.stream({ method: 'POST', plainPath, query, signal, attempts: 1 });
  for await (const line of jsonObjects(body)) {
    if ('isComplete' in (line as object)) return;
    yield line as TargetLine;
  }
  throw new Error('The server stopped before the comparison was complete.');
}
