/** Sends a version again from one S3 server to another, through this process. Nothing is deleted, and no lock weakened. */
import { errorMessage } from '../../base/index.js';
import { weakensLock } from '../../bucket/index.js';
import { isS3Error } from '../errors.js';
import type { S3 } from '../s3.js';
import type { ObjectHead } from '../s3-types.js';
import { describeHead, INSPECTION_HEADERS, tagsOfHead } from '../versions/description.js';
import { headWithChecksum, remoteContent, remoteLayout } from '../versions/remote-version.js';
import { sendMarker, sendVersion } from '../versions/send-version.js';
import { updateVersion } from '../versions/update-version.js';
import { CAUSES } from './causes.js';
import { s3Side } from './s3-side.js';
import type { Difference, ListedVersion, RepairPlanner, VerifyOptions } from './types.js';

/** They can change after a version was written. */
export const MUTABLE_FIELDS: readonly string[] = ['tags', 'retention', 'legalHold'];

interface Bucket {
  readonly s3: S3;
  readonly bucket: string;
}

interface Route {
  readonly from: Bucket;
  readonly to: Bucket;
  /** The buckets belong to sites that replicate with each other, where a later null version replaces an earlier one. */
  readonly isJoined: boolean;
  readonly signal: AbortSignal;
}

/** Adds the outcome of a repair to a difference. A failure stops no other repair. */
export async function withRepair<Line extends Pick<Difference, 'isLoss' | 'remedy'>>(
  line: Line,
  repair: VerifyOptions['repair'],
  work: ReturnType<RepairPlanner>,
): Promise<Line> {
  if (!repair || !line.isLoss) return line;
  if (repair === 'dry-run') return { ...line, repairable: work !== undefined };
  if (work === undefined) return { ...line, queued: false };
  try {
    await work();
    return { ...line, queued: true, remedy: 'compare again' };
  } catch (error) {
    if ((error as Error).name === 'AbortError') throw error;
    const remedy = isS3Error(error, 'XMinioAdminBucketQuotaExceeded')
      ? 'the target applies its quota to replicas: raise it with "mts quota set", then repair again'
      : `correct the cause, then repair again: ${errorMessage(error)}`;
    return { ...line, queued: false, remedy };
  }
}

export function s3Repairs(route: Route): RepairPlanner {
  return ({ reason, fields = [] }, { key, own }) => {
    if (own === undefined) return undefined;
    const isOutdated = reason === CAUSES.outdated.reason;
    if (isOutdated && !fields.includes('time')) return () => copyProperties(route, key, own.versionId, fields);
    if (reason !== CAUSES.missing.reason && !(isOutdated && route.isJoined && !own.isDeleteMarker)) return undefined;
    return () => (own.isDeleteMarker ? copyMarker(route, key, own) : copyObject(route, key, own, isOutdated));
  };
}

async function copyMarker(
  { from, to, signal }: Route,
  key: string,
  { versionId, modifiedMs }: ListedVersion,
): Promise<void> {
  if (!(modifiedMs > 0))
    throw new Error('the source does not show the time of the marker; delete the object on the target');
  // The target lacks it also after it has removed it, and has sent that removal.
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
      // MinIO refuses a replica that names the ETag which it has.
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
  const read = ({ s3, bucket }: Bucket): Promise<ObjectHead> =>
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
