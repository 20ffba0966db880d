/** Sends a version again from one S3 server to another, through this process. Nothing is deleted, and no lock weakened. */
import { errorMessage } from '../../base/index.js';
import { legalHoldDocument, lockOf, retentionDocument, taggingDocument, weakensLock } from '../../bucket/index.js';
import { readText } from '../body.js';
import { isS3Error } from '../errors.js';
import { md5Header, type S3 } from '../s3.js';
import type { S3Body } from '../s3-request.js';
import type { CompletedPart, ObjectHead } from '../s3-types.js';
import { CAUSES } from './causes.js';
import { DESCRIPTIVE, INSPECTION_HEADERS, tagsOfHead } from './fields.js';
import { s3Side } from './s3-side.js';
import type { Difference, ListedVersion, RepairPlanner, VerifyOptions } from './types.js';

/** They can change after a version was written. */
export const MUTABLE_FIELDS: readonly string[] = ['tags', 'retention', 'legalHold'];

const KEPT_HEADERS = /^x-amz-(object-lock-.+|server-side-encryption(-aws-kms-key-id|-context)?)$/;
const FROM_SERVER = { 'x-minio-source-replication-request': 'true' };
const AS_REPLICA = { ...FROM_SERVER, 'x-amz-replication-status': 'REPLICA' };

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
  const headers = {
    ...AS_REPLICA,
    'x-minio-source-deletemarker': 'true',
    'x-minio-source-mtime': new Date(modifiedMs).toISOString(),
  };
  // On MinIO, a second request would remove the marker.
  const request = { bucket: to.bucket, key, query: { versionId }, headers, signal, attempts: 1 };
  await readText((await to.s3.request({ method: 'DELETE', ...request })).body);
}

async function copyObject(
  { from, to, signal }: Route,
  key: string,
  own: ListedVersion,
  replaces: boolean,
): Promise<void> {
  const { versionId } = own;
  const reading = { versionId, signal, headers: INSPECTION_HEADERS };
  const head = await from.s3.head(from.bucket, key, reading);
  const { sizeBytes: totalBytes } = head;
  if (totalBytes === undefined) throw new Error('the source does not show the size of the object');
  const shownMs = Date.parse(head.headers['last-modified'] ?? '');
  const modifiedMs = own.modifiedMs || shownMs;
  const before = replaces ? await to.s3.head(to.bucket, key, reading) : undefined;
  if (Math.abs(shownMs - modifiedMs) >= 1000 || Date.parse(before?.headers['last-modified'] ?? '') > modifiedMs)
    throw new Error('the object was written again meanwhile');
  const origin = {
    'x-minio-source-mtime': new Date(modifiedMs).toISOString(),
    // MinIO refuses a replica that names the ETag which it has.
    'x-minio-source-etag': before?.etag === head.etag ? undefined : head.etag,
  };
  const kept = textHeaders(head).filter(
    ([name, value]) => DESCRIPTIVE.test(name) || (KEPT_HEADERS.test(name) && value !== ''),
  );
  const tags = (await tagsOfHead(from.s3, from.bucket, head, versionId)) || undefined;
  const creation = {
    versionId,
    signal,
    headers: { ...Object.fromEntries(kept), ...AS_REPLICA, ...origin, 'x-amz-tagging': tags },
  };
  const bodyOf = (sizeBytes: number, partNumber?: number): S3Body => ({
    sizeBytes,
    async *open() {
      const headers = { ...INSPECTION_HEADERS, 'if-match': `"${head.etag}"` };
      yield* (await from.s3.get(from.bucket, key, { ...reading, headers, partNumber })).body as AsyncIterable<Buffer>;
    },
  });
  const partCount = Number(/-(\d+)$/.exec(head.etag)?.[1] ?? 0);
  if (partCount === 0)
    return void (await to.s3.put(to.bucket, key, totalBytes === 0 ? new Uint8Array() : bodyOf(totalBytes), creation));
  const uploadId = await to.s3.createUpload(to.bucket, key, creation);
  try {
    const parts: CompletedPart[] = [];
    let left = totalBytes;
    for (let partNumber = 1; partNumber <= partCount; partNumber++) {
      const { headers } = await from.s3.head(from.bucket, key, { ...reading, partNumber });
      const size = Number(headers['content-length']);
      const { etag } = await to.s3.uploadPart(to.bucket, key, uploadId, partNumber, bodyOf(size, partNumber), {
        headers: FROM_SERVER,
        signal,
      });
      parts.push({ partNumber, etag });
      left -= size;
    }
    if (left !== 0) throw new Error('the parts on the source do not add up to the object; start a resync there');
    const headers = { ...FROM_SERVER, ...origin, 'x-minio-replication-actual-object-size': String(totalBytes) };
    await to.s3.completeUpload(to.bucket, key, uploadId, parts, { headers, signal });
  } catch (error) {
    await to.s3.dropUpload(to.bucket, key, uploadId);
    throw error;
  }
}

const textHeaders = ({ headers }: ObjectHead): [string, string][] =>
  Object.entries(headers).map(([name, value]) => [name, String(value)]);

async function copyProperties(
  { from, to, signal }: Route,
  key: string,
  versionId: string,
  fields: readonly string[],
): Promise<void> {
  const read = ({ s3, bucket }: Bucket): Promise<ObjectHead> =>
    s3.head(bucket, key, { versionId, signal, headers: INSPECTION_HEADERS });
  const put = async (resource: string, document: string): Promise<void> => {
    const body = Buffer.from(document);
    const request = {
      bucket: to.bucket,
      key,
      query: { [resource]: '', versionId },
      body,
      headers: md5Header(body),
      signal,
    };
    await readText((await to.s3.request({ method: 'PUT', ...request })).body);
  };
  const [head, copy] = await Promise.all([read(from), read(to)]);
  if (/^(PENDING|FAILED)$/.test(String(copy.headers['x-amz-replication-status'])))
    throw new Error('the target has a change of this version that it has not sent yet');
  const [wanted, current] = [lockOf(new Map(textHeaders(head))), lockOf(new Map(textHeaders(copy)))];
  if (fields.includes('tags'))
    await put(
      'tagging',
      taggingDocument([...new URLSearchParams(await tagsOfHead(from.s3, from.bucket, head, versionId))]),
    );
  const locks = (['legalHold', 'retention'] as const).filter((name) => fields.includes(name));
  const stronger = locks.filter((name) => !weakensLock(current, wanted, name));
  if (stronger.includes('legalHold')) await put('legal-hold', legalHoldDocument('ON'));
  if (stronger.includes('retention') && wanted.retention) await put('retention', retentionDocument(wanted.retention));
  if (stronger.length < locks.length)
    throw new Error('the target has the stronger lock; release it there, or swap source and target');
}
