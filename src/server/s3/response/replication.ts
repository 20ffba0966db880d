/** What a replication source asks for with its HEAD requests. */
import { isStorageError } from '../../../shared/base/index.js';
import type { ObjectInfo } from '../../../engine/store/index.js';
import { S3Error, toS3Error } from '../errors.js';
import type { S3Context, S3Request } from '../handler.js';
import { metaValue, TAGGING_KEY } from '../parameters/metadata.js';
import { encodeHeaderText } from '../request/headers.js';

/** Any of these lets a requester see tags. The policy that MinIO recommends for replication lacks the first. */
const TAG_ACTIONS = ['GetObjectTagging', 'GetObjectVersionTagging', 'ReplicateTags', 'ReplicateObject'];

/** The tags themselves, which the source compares with its own. */
export async function tagsHeader({ permission }: S3Request, info: ObjectInfo): Promise<Record<string, string>> {
  const tags = metaValue(info, TAGGING_KEY) ?? '';
  if (tags === '') return {};
  for (const action of TAG_ACTIONS)
    if (await permission.may(action)) return { 'x-amz-tagging': encodeHeaderText(tags) };
  return {};
}

/**
 * Rethrows the error of a HEAD. If the key has any version, a header tells the source that it may send a delete marker.
 */
export async function withReadiness({ store }: S3Context, { bucket, key }: S3Request, error: unknown): Promise<never> {
  const isKnown = await store.stat(bucket, key, {}).then(
    () => true,
    (failure: unknown) => isStorageError(failure, 'delete-marker'),
  );
  if (!isKnown) throw error;
  const { code, message, fields, headers } = toS3Error(error);
  throw new S3Error(code, message, {
    cause: error,
    fields,
    headers: { ...headers, 'x-minio-replication-ready': 'true' },
  });
}
