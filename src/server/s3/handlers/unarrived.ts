/**
 * Requests that depend on an object which another site holds, and which has not arrived here yet. A `TargetCopy` is
 * such a version on a replication target. It has no `versionId` if the target's response did not identify the version,
 * for example because the site is unreachable; the arrival of that version cannot be detected.
 */
import { isStorageError, pause } from '../../../shared/base/index.js';
import { isCatchingUp } from '../../../shared/bucket/index.js';
import { nsToMs } from '../../../shared/format/index.js';
import type { TargetCopy } from '../../replication/index.js';
import { S3Error } from '../errors.js';
import type { S3Context, S3Request } from '../handler.js';
import { failed, type WriteConditions } from '../parameters/conditions.js';

const POLL_MS = 200;
const POLLS_MAX = 25;

interface Subject {
  readonly bucket: string;
  readonly key: string;
  /** Undefined for the current version. */
  readonly versionId?: string | undefined;
}

/** The copies on replication targets of which this server has neither the version nor its deletion. */
export async function unarrivedCopies(context: S3Context, subject: Subject): Promise<TargetCopy[]> {
  const settings = await context.store.bucketSettings(subject.bucket);
  return stillMissing(context, subject, (await context.proxy?.copiesOf(settings, subject)) ?? []);
}

/** Waits for the source object of CopyObject or UploadPartCopy. @throws S3Error ServiceUnavailable */
export async function awaitCopySource(context: S3Context, source: Subject, signal: AbortSignal): Promise<void> {
  await awaitArrival(context, source, await decidingCopies(context, source), signal);
}

/** Waits for the object that a conditional write refers to. @throws S3Error PreconditionFailed, ServiceUnavailable */
export async function awaitConditionSubject(
  context: S3Context,
  { bucket, key, signal }: Pick<S3Request, 'bucket' | 'key' | 'signal'>,
  conditions: WriteConditions | undefined,
): Promise<void> {
  if (conditions === undefined) return;
  const copies = await decidingCopies(context, { bucket, key });
  if (conditions.ifNoneMatch === '*' && copies.some(({ versionId }) => versionId !== undefined))
    throw failed('If-None-Match');
  await awaitArrival(context, { bucket, key }, copies, signal);
}

/**
 * The versions on other sites that the request would act on if they had arrived, such as a newer current version. Empty
 * unless the bucket is still receiving another site's existing objects.
 */
async function decidingCopies(context: S3Context, subject: Subject): Promise<TargetCopy[]> {
  if (!isCatchingUp(await context.store.bucketSettings(subject.bucket))) return [];
  const ownMs = await localTimeMs(context, subject);
  if (ownMs !== undefined && subject.versionId !== undefined) return [];
  const copies = await unarrivedCopies(context, subject);
  return copies.filter(({ modifiedMs = 0 }) => ownMs === undefined || modifiedMs > ownMs);
}

/**
 * Polls until the versions have arrived. A short wait can suffice, because the HEAD request that found a version on a
 * MinIO site has also made that site send it.
 */
async function awaitArrival(
  context: S3Context,
  subject: Subject,
  copies: readonly TargetCopy[],
  signal: AbortSignal,
): Promise<void> {
  for (let polls = 0, missing = copies; missing.length > 0; polls++) {
    if (polls === POLLS_MAX || missing.some(({ versionId }) => versionId === undefined))
      throw new S3Error(
        'ServiceUnavailable',
        `${subject.bucket}/${subject.key} may not have been replicated to this site yet. Try again later, or send ` +
          'the request to the site that has it.',
      );
    await pause(POLL_MS, signal);
    missing = await stillMissing(context, subject, missing);
  }
}

async function stillMissing(
  context: S3Context,
  subject: Subject,
  copies: readonly TargetCopy[],
): Promise<TargetCopy[]> {
  const missing: TargetCopy[] = [];
  for (const copy of copies) {
    const { versionId } = copy;
    if (versionId === undefined || (await localTimeMs(context, { ...subject, versionId })) === undefined)
      missing.push(copy);
  }
  return missing;
}

/**
 * The time of the local version or delete marker, or of the version's deletion if the store still has a record of it
 * for replication. Undefined if there is none of these.
 */
async function localTimeMs({ store }: S3Context, { bucket, key, versionId }: Subject): Promise<number | undefined> {
  try {
    return nsToMs((await store.stat(bucket, key, versionId === undefined ? {} : { versionId })).modTimeNs);
  } catch (error) {
    if (!isStorageError(error, 'object-not-found', 'version-not-found', 'delete-marker')) throw error;
    return error.code === 'delete-marker' ? nsToMs(error.modTimeNs ?? 0n) : undefined;
  }
}
