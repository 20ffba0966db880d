/**
 * Keeps empty standard input from overwriting a file or object that has content. The input may be empty only because
 * the command before the pipe has failed, as in `false | mts pipe`, and mts cannot tell the difference.
 */
import { shell, UsageError } from '../../../shared/base/index.js';
import { isS3Error, isTransient } from '../../../shared/client/index.js';
import { resolve } from '../../../shared/platform/index.js';
import type { Location } from './location.js';
import { openTarget } from './sink/local-target.js';

export const emptyInputError = ({ text }: Location, state = 'has content'): UsageError =>
  new UsageError(
    `Standard input is empty, and \`${text}\` ${state}, so nothing was written.`,
    `Check the command before the pipe. To store 0 bytes there, run \`mts cp "$(mktemp)" ${shell`${text}`}\`.`,
  );

/**
 * Throws UsageError if writing 0 bytes would replace content. Resolves to `ifAbsent` if the caller must send
 * `If-None-Match`, so that the server refuses the write if the object exists.
 */
export async function permitEmptyInput(target: Location, signal: AbortSignal): Promise<'always' | 'ifAbsent'> {
  if (target.kind === 'local') {
    const local = await openTarget(resolve(target.text), true);
    if (local.kind === 'file' && (local.present?.size ?? 0) > 0) throw emptyInputError(target);
    return 'always';
  }
  const { s3, bucket, key } = target;
  const found = await s3.head(bucket, key, { signal }).then(
    ({ sizeBytes }) => (sizeBytes === 0 ? 'empty' : 'content'),
    (error: unknown) => {
      if (!isS3Error(error) || isTransient(error)) throw error;
      return error.status === 404 ? 'absent' : 'unknown';
    },
  );
  if (found === 'content') throw emptyInputError(target);
  if (found === 'empty') return 'always';
  // Only these two reliably honor `If-None-Match`. Other services, and older releases of MinIO, ignore or reject it.
  if (s3.product === 'mts' || s3.product === 'amazon') return 'ifAbsent';
  if (found === 'unknown') throw emptyInputError(target, 'cannot be read and may have content');
  return 'always';
}
