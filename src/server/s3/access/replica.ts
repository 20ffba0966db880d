/**
 * Authorizes replicas. A replica can replace a version or its tags, which otherwise takes a deletion or a tagging
 * request. Replication users need no Allow for those actions, but an explicit Deny applies to them too.
 */
import { isStorageError } from '../../../shared/base/index.js';
import { keyVersioning, lockOf, type ReplicaUpdate } from '../../../shared/bucket/index.js';
import { NULL_VERSION_ID } from '../../../shared/format/index.js';
import type { ObjectInfo, Origin } from '../../../engine/store/index.js';
import { explain, type AccessResult } from '../../../shared/policy/index.js';
import { S3Error } from '../errors.js';
import type { S3Context, S3Request } from '../handler.js';
import { metaValue, TAGGING_KEY } from '../parameters/metadata.js';
import { formatTags, parseTags } from '../parameters/tag-text.js';
import { OWNER } from './permission.js';
import type { RequestDetails } from './request-keys.js';

type Subject = Pick<S3Request, 'bucket' | 'key' | 'permission'>;

interface Denied {
  readonly action: string;
  readonly result: AccessResult;
}

const DELETING = ['DeleteObject', 'DeleteObjectVersion', 'ReplicateDelete'];

async function deniedAmong(
  { permission, bucket, key }: Subject,
  actions: readonly string[],
  details: RequestDetails,
  found?: ObjectInfo,
): Promise<Denied | undefined> {
  for (const action of actions) {
    const result = await permission.evaluate(action, bucket, key, details, found);
    if (result.decision === 'denied') return { action: `s3:${action}`, result };
  }
  return undefined;
}

const refusal = ({ action, result }: Denied, { bucket, key }: Subject, effect: string): S3Error =>
  new S3Error('AccessDenied', `A policy denies ${action} on ${bucket}/${key}, and this request would ${effect}.`, {
    reason: explain(result, action, `${bucket}/${key}`),
  });

/**
 * Authorizes a write that supplies a version ID, and so replaces any version with that ID. @throws S3Error AccessDenied
 */
export async function authorizeOrigin(
  { store }: S3Context,
  request: Subject,
  origin: Origin | undefined,
  metaUser: ReadonlyMap<string, string>,
): Promise<void> {
  if (origin === undefined || request.permission === OWNER) return;
  const { bucket, key } = request;
  const { versionId } = origin;
  const hasTags = origin.isReplica === true && Boolean(metaUser.get(TAGGING_KEY));
  const deniedTags = await deniedAmong(request, hasTags ? ['ReplicateTags'] : [], {});
  if (deniedTags !== undefined) throw refusal(deniedTags, request, 'store tags');
  if (versionId === undefined) return;
  const denied = await deniedAmong(request, DELETING, { versionId });
  if (denied === undefined) return;
  // Without versioning, every write replaces the null version.
  if (versionId === NULL_VERSION_ID && keyVersioning(await store.bucketSettings(bucket), key) !== 'enabled') return;
  try {
    await store.stat(bucket, key, { versionId });
  } catch (error) {
    if (isStorageError(error, 'object-not-found', 'version-not-found')) return;
    if (!isStorageError(error, 'delete-marker')) throw error;
  }
  throw refusal(denied, request, `replace the version ${versionId}`);
}

/**
 * The part of a replicated metadata change that the requester may make. A replication source sends the tags with every
 * change. If a policy denies tagging and the tags are unchanged, they are left out, so that the rest can be applied.
 *
 * @throws S3Error AccessDenied
 */
export async function authorizedUpdate(
  request: Subject,
  current: ObjectInfo,
  update: ReplicaUpdate,
): Promise<ReplicaUpdate> {
  const { versionId } = current;
  const { legalHold } = update.lock;
  const isRemoved = 'retention' in update.lock && lockOf(current.metaUser).retention !== undefined;
  const retention = update.lock.retention ?? (isRemoved ? 'none' : undefined);
  const tags = parseTags(update.tags ?? '');
  const details: RequestDetails = { versionId, tags, retention, ...(legalHold !== undefined && { legalHold }) };
  // Before the handler ran, these actions were authorized against the key's latest version. The version being changed
  // may be an older one with other tags, so check for a Deny on it too.
  const changes = [
    ...['GetObject', 'PutObject', 'ReplicateObject'],
    ...('retention' in update.lock ? ['PutObjectRetention'] : []),
    ...(legalHold === undefined ? [] : ['PutObjectLegalHold']),
  ];
  const denied = await deniedAmong(request, changes, details, current);
  if (denied !== undefined) throw refusal(denied, request, 'copy a version onto itself');
  if (update.tags === undefined) return update;
  const tagging = ['ReplicateTags', tags.length === 0 ? 'DeleteObjectTagging' : 'PutObjectTagging'];
  const deniedTagging = await deniedAmong(request, tagging, details, current);
  if (deniedTagging === undefined) return update;
  const sorted = (text: string): string => formatTags(parseTags(text).toSorted(([a], [b]) => (a < b ? -1 : 1)));
  if (sorted(update.tags) !== sorted(metaValue(current, TAGGING_KEY) ?? ''))
    throw refusal(deniedTagging, request, 'change its tags');
  return { ...update, tags: undefined };
}
