/**
 * Deletes objects only if they have not changed since the command selected them. The DeleteObjects request has each
 * object's ETag as a condition, but MinIO ignores the condition, and an object that is overwritten with the same
 * content keeps its ETag. So the objects are listed again just before the deletion. Unlike HEAD, a listing takes one
 * request per batch, and needs no permission to read objects.
 */
import { LIST_KEYS_MAX } from '../../../shared/base/index.js';
import {
  pages,
  type DeleteItem,
  type DeleteOutcome,
  type ObjectEntry,
  type Stated,
  type VersionEntry,
  type WriteOptions,
} from '../../../shared/client/index.js';
import type { RemoteLocation } from './location.js';

export interface SeenItem extends DeleteItem {
  /** If set, the item is deleted only if it still has this ETag, size and modification time. */
  readonly seen?: Pick<Stated<ObjectEntry>, 'etag' | 'sizeBytes' | 'modifiedAt'> | undefined;
}

/** The part of a listing that a batch came from. It has at most `LIST_KEYS_MAX` entries. */
export interface ListedRange {
  readonly startAfter: string | undefined;
  readonly hasVersions: boolean;
}

const CHANGED = { code: 'PreconditionFailed', message: 'It changed after it was selected, so it was not removed' };
/**
 * The error codes after which a deletion is retried without the ETag condition. Some services reject the condition, and
 * Amazon S3 accepts it only from a user who also has s3:GetObject.
 */
const CONDITION_REFUSED = ['NotImplemented', 'InvalidArgument', 'InvalidRequest', 'AccessDenied'];

/**
 * Deletes the unchanged items. An item that has changed gets an outcome with an error.
 * @param range undefined if the caller has just read the items with HEAD, so that they need not be listed again
 */
export async function deleteVerified(
  location: RemoteLocation,
  items: readonly SeenItem[],
  range: ListedRange | undefined,
  options: WriteOptions,
): Promise<DeleteOutcome[]> {
  const { s3, bucket } = location;
  const changed =
    range === undefined ? new Set<SeenItem>() : await changedItems(location, items, range, options.signal);
  const requested = items
    .filter((item) => !changed.has(item))
    .map(({ key, versionId, seen }) => ({ key, versionId, etag: seen?.etag || undefined }));
  const outcomes = await s3.deleteMany(bucket, requested, options);
  const conditional = new Set(requested.filter(({ etag }) => etag !== undefined).map(idOf));
  const isRefused = (outcome: DeleteOutcome): boolean =>
    CONDITION_REFUSED.includes(outcome.error?.code ?? '') && conditional.has(idOf(outcome));
  return [
    ...outcomes
      .filter((outcome) => !isRefused(outcome))
      .map((outcome) => (outcome.error?.code === CHANGED.code ? { ...outcome, error: CHANGED } : outcome)),
    ...(await s3.deleteMany(bucket, outcomes.filter(isRefused), options)),
    ...[...changed].map(({ key, versionId }) => ({
      key,
      versionId,
      isDeleteMarker: false,
      deleteMarkerVersionId: undefined,
      error: CHANGED,
    })),
  ];
}

export const idOf = ({ key, versionId = '' }: DeleteItem): string => `${versionId}/${key}`;

async function changedItems(
  { s3, bucket, key: prefix }: RemoteLocation,
  items: readonly SeenItem[],
  { startAfter, hasVersions }: ListedRange,
  signal: AbortSignal | undefined,
): Promise<Set<SeenItem>> {
  const changed = new Set<SeenItem>();
  const open = new Map(items.filter(({ seen }) => seen !== undefined).map((item) => [idOf(item), item]));
  if (open.size === 0) return changed;
  const options = { prefix, signal, ...(startAfter !== undefined && { startAfter }) };
  const listing = pages<ObjectEntry | VersionEntry>((marker) => {
    const page = marker === undefined ? options : { prefix, signal, marker };
    return hasVersions ? s3.listVersions(bucket, page) : s3.listObjects(bucket, page);
  });
  let count = 0;
  for await (const { entries } of listing) {
    for (const entry of entries) {
      const item = open.get(idOf(entry));
      if (item?.seen === undefined) continue;
      open.delete(idOf(entry));
      const { etag, sizeBytes, modifiedAt } = item.seen;
      if (entry.etag !== etag || entry.sizeBytes !== sizeBytes || entry.modifiedAt.getTime() !== modifiedAt?.getTime())
        changed.add(item);
    }
    count += entries.length;
    // Items that this listing did not reach are protected only by the ETag in the request.
    if (open.size === 0 || count >= 2 * LIST_KEYS_MAX) break;
  }
  return changed;
}
