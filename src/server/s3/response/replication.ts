/** Response headers that the source server of a bucket replication requests when it checks an object on this server. */
import { isStorageError } from '../../../shared/base/index.js';
import type { ObjectInfo } from '../../../engine/store/index.js';
import { S3Error, toS3Error } from '../errors.js';
import type { S3Context, S3Request } from '../handler.js';
import { metaValue, TAGGING_KEY } from '../parameters/metadata.js';
import { encodeHeaderText } from '../request/headers.js';

/**
 * Any of these actions lets a requester see tags. `GetObjectTagging` alone would not do, because the policy that MinIO
 * recommends for replication lacks it.
 */
const TAG_ACTIONS = ['GetObjectTagging', 'GetObjectVersionTagging', 'ReplicateTags', 'ReplicateObject'];

/**
 * The header with the object's tags, which the replication source compares with those of its own copy. Empty if the
 * object has no tags or the requester may not see them.
 */
export async function tagsHeader({ permission }: S3Request, info: ObjectInfo): Promise<Record<string, string>> {
  const tags = metaValue(info, TAGGING_KEY) ?? '';
  if (tags === '') return {};
  for (const action of TAG_ACTIONS)
    if (await permission.may(action)) return { 'x-amz-tagging': encodeHeaderText(tags) };
  return {};
}

/**
 * Rethrows the error of a HeadObject. If the key has any version on this server, it adds the header
 * `x-minio-replication-ready`, which tells the replication source that it may replicate a delete marker for the key.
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
