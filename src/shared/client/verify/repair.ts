/**
 * Repairs a difference between two buckets by copying the version from the source to the target, through this process.
 * A repair never deletes a version, and never weakens a retention or legal hold.
 */
import { errorMessage } from '../../base/index.js';
import { isBelowAny, weakensLock } from '../../bucket/index.js';
import { isUuid } from '../../format/index.js';
import { acceptsReplicas } from '../abilities.js';
import { isS3Error } from '../errors.js';
import type { ObjectHead } from '../s3-types.js';
import { describeHead, INSPECTION_HEADERS, tagsOfHead } from '../versions/description.js';
import { headWithChecksum, remoteContent, remoteLayout } from '../versions/remote-version.js';
import { sendMarker, sendVersion } from '../versions/send-version.js';
import { updateVersion } from '../versions/update-version.js';
import { CAUSES } from './causes.js';
import { s3Side } from './s3-side.js';
import type {
  BucketOnServer,
  Difference,
  ListedVersion,
  Repair,
  RepairPlanner,
  Route,
  VerifyOptions,
} from './types.js';

/** The fields that can change after a version was written. */
export const MUTABLE_FIELDS: readonly string[] = ['tags', 'retention', 'legalHold'];

/** The repair would be unsafe. The message is the remedy. */
class RepairRefusal extends Error {}

/**
 * If `repair` is set and the difference is a loss, plans its repair and runs it (unless this is a dry run). Returns
 * `line` with the outcome added. A failure is reported in `remedy` instead of thrown, so that other repairs continue.
 */
export async function withRepair<Line extends Pick<Difference, 'isLoss' | 'remedy'>>(
  line: Line,
  repair: VerifyOptions['repair'],
  plan: () => ReturnType<RepairPlanner>,
): Promise<Line> {
  if (!repair || !line.isLoss) return line;
  const outcome = repair === 'dry-run' ? 'repairable' : 'queued';
  try {
    const work = await plan();
    if (repair === 'dry-run' || work === undefined) return { ...line, [outcome]: work !== undefined };
    await work();
    return { ...line, queued: true, remedy: 'compare again' };
  } catch (error) {
    if ((error as Error).name === 'AbortError') throw error;
    return { ...line, [outcome]: false, remedy: remedyFor(error) };
  }
}

function remedyFor(error: unknown): string {
  if (error instanceof RepairRefusal) return error.message;
  return isS3Error(error, 'XMinioAdminBucketQuotaExceeded')
    ? 'the target applies its quota to replicas: raise it with "mts quota set", then repair again'
    : `correct the cause, then repair again: ${errorMessage(error)}`;
}

export function s3Repairs(route: Route): RepairPlanner {
  const { to, isJoined } = route;
  return async ({ reason, fields = [] }, { key, own }) => {
    const isOutdated = reason === CAUSES.outdated.reason;
    if (own === undefined || (!isOutdated && reason !== CAUSES.missing.reason)) return undefined;
    if (!isJoined && !(await acceptsReplicas(to.s3, route.signal)))
      throw new RepairRefusal('copy it with "mts mirror", because the target does not identify itself as MinIO or mts');
    if (own.versionId !== 'null' && !isUuid(own.versionId))
      throw new RepairRefusal('copy it with "mts mirror --versions", because the target cannot keep its version ID');
    if (isOutdated && !fields.includes('time')) return planProperties(route, key, own.versionId, fields);
    if (isOutdated && (!isJoined || own.isDeleteMarker)) return undefined;
    if (!(await canHold(to, key, own)))
      throw new RepairRefusal(
        'enable versioning for this key on the target with "mts version enable", then repair again',
      );
    return () => (own.isDeleteMarker ? copyMarker(route, key, own) : copyObject(route, key, own, isOutdated));
  };
}

/**
 * True if the target's versioning state allows this version to be added safely. Without versioning, a version could
 * replace the target's object, and a delete marker could remove it.
 */
async function canHold({ s3, bucket }: BucketOnServer, key: string, own: ListedVersion): Promise<boolean> {
  if (own.versionId === 'null' && !own.isDeleteMarker) return true;
  const { status, excludedPrefixes } = await s3.versioningState(bucket);
  if (own.versionId === 'null') return status !== '';
  return status === 'Enabled' && !isBelowAny(excludedPrefixes, key);
}

/**
 * Plans the repair of tags, retention and legal hold. Tags are copied only if the source's are known to be the later
 * ones. Otherwise the repair still copies the retention and legal hold, and then throws the reason for skipping the
 * tags.
 */
async function planProperties(
  route: Route,
  key: string,
  versionId: string,
  fields: readonly string[],
): Promise<Repair> {
  const locks = fields.filter((name) => name !== 'tags');
  const { hasLaterTags } = await import('./tag-order.js');
  try {
    if (fields.includes('tags') && !(await hasLaterTags(route, key, versionId)))
      throw new RepairRefusal(
        'the tags on the target may be the later ones: swap source and target, or set the correct tags with "mts tag set --version-id"',
      );
  } catch (error) {
    if (locks.length === 0) throw error;
    return async () => {
      await copyProperties(route, key, versionId, locks);
      throw error;
    };
  }
  return () => copyProperties(route, key, versionId, fields);
}

async function copyMarker(
  { from, to, signal }: Route,
  key: string,
  { versionId, modifiedMs }: ListedVersion,
): Promise<void> {
  if (!(modifiedMs > 0))
    throw new Error('the source does not show the time of the marker; delete the object on the target');
  // Check that the source still has the marker. The target may lack it because it removed the marker, and that removal
  // may have reached the source since.
  const source = s3Side(from.s3, from.bucket, { prefix: key, withBytes: false, signal });
  if ((await source.describe(key, versionId, false)) !== 'marker') throw new Error('the marker was removed meanwhile');
  await sendMarker({ ...to, key, protocol: 'replica', signal }, key, {
    versionId,
    modTime: new Date(modifiedMs).toISOString(),
  });
}

async function copyObject(
  { from, to, signal }: Route,
  key: string,
  own: ListedVersion,
  replaces: boolean,
): Promise<void> {
  const { versionId } = own;
  const reading = { versionId, signal, headers: INSPECTION_HEADERS };
  const source = { ...from, key, ...reading };
  const head = await headWithChecksum(source);
  const { sizeBytes: totalBytes } = head;
  if (totalBytes === undefined) throw new Error('the source does not show the size of the object');
  const shownMs = Date.parse(head.headers['last-modified'] ?? '');
  const modifiedMs = own.modifiedMs || shownMs;
  const before = replaces ? await to.s3.head(to.bucket, key, reading) : undefined;
  if (Math.abs(shownMs - modifiedMs) >= 1000 || Date.parse(before?.headers['last-modified'] ?? '') > modifiedMs)
    throw new Error('the object was written again meanwhile');
  const content = remoteContent(source, head.etag, totalBytes);
  const { wasSent } = await sendVersion(
    { ...to, key, protocol: 'replica', isRetried: true, signal },
    {
      ...content,
      ...(await remoteLayout(source, head, content)),
      description: describeHead(head, await tagsOfHead(from.s3, from.bucket, head, versionId)),
      versionId,
      modTime: new Date(modifiedMs).toISOString(),
      // When replacing a null version that has the same ETag, send no ETag and let the target compute it. MinIO would
      // otherwise refuse the replica.
      etag: before?.etag === head.etag ? '' : head.etag,
    },
  );
  if (!wasSent) throw new Error('the target has received the version meanwhile');
}

async function copyProperties(
  { from, to, signal }: Route,
  key: string,
  versionId: string,
  fields: readonly string[],
): Promise<void> {
  const read = ({ s3, bucket }: BucketOnServer): Promise<ObjectHead> =>
    s3.head(bucket, key, { versionId, signal, headers: INSPECTION_HEADERS });
  const [head, copy] = await Promise.all([read(from), read(to)]);
  if (/^(PENDING|FAILED)$/.test(String(copy.headers['x-amz-replication-status'])))
    throw new Error('the target has a change of this version that it has not sent yet');
  const [wanted = {}, current = {}] = [head, copy].map((each) => describeHead(each, '').lock);
  const tags = fields.includes('tags') ? await tagsOfHead(from.s3, from.bucket, head, versionId) : undefined;
  const locks = (['legalHold', 'retention'] as const).filter((name) => fields.includes(name));
  const stronger = locks.filter((name) => !weakensLock(current, wanted, name));
  const lock = Object.fromEntries(stronger.map((name) => [name, wanted[name]]));
  await updateVersion({ ...to, key, versionId, signal }, { tags, lock });
  if (stronger.length < locks.length)
    throw new Error('the target has the stronger lock; release it there, or swap source and target');
}
