/** ListBuckets, CreateBucket, HeadBucket, DeleteBucket, GetBucketLocation. */
import { ownershipDocument } from '../../../shared/bucket/index.js';
import type { BucketInfo } from '../../../engine/store/index.js';
import { childText, parseRoot, element, wrap, xmlDocument } from '../../../shared/encoding/index.js';
import { denial, evaluateVisibility, type Permission } from '../access/permission.js';
import { S3Error } from '../errors.js';
import { xmlResponse, type Handler, type S3Request } from '../handler.js';
import type { CreateBucketParameters, DeleteBucketParameters } from '../parameters/bucket.js';
import type { BucketsParameters } from '../parameters/list.js';
import { DOCUMENT_BYTES_MAX } from '../request/document-body.js';
import { OWNER, isoTime } from './listing-entries.js';

export const listBuckets: Handler<BucketsParameters> = async (context, { permission }, { prefix, after, limit }) => {
  const all = (await seenBy(permission, await context.store.listBuckets()))
    .filter((bucket) => bucket.name.startsWith(prefix ?? '') && bucket.name > after)
    .sort((a, b) => (a.name < b.name ? -1 : 1));
  const page = all.slice(0, limit);
  const buckets = page.map((bucket) =>
    wrap('Bucket', element('Name', bucket.name) + element('CreationDate', isoTime(bucket.createdMs))),
  );
  const next = all.length > page.length ? Buffer.from(page.at(-1)?.name ?? '').toString('base64') : undefined;
  const body =
    OWNER + wrap('Buckets', buckets.join('')) + element('ContinuationToken', next) + element('Prefix', prefix);
  return xmlResponse(xmlDocument('ListAllMyBucketsResult', body));
};

/**
 * The buckets to list: all of them if the requester has ListAllMyBuckets, and otherwise those for which the requester
 * has ListBucket or GetBucketLocation. In the second case, throws AccessDenied if there are none.
 */
async function seenBy(permission: Permission, buckets: readonly BucketInfo[]): Promise<readonly BucketInfo[]> {
  const result = await permission.evaluate('ListAllMyBuckets');
  if (result.decision === 'allowed') return buckets;
  const results = await Promise.all(buckets.map(({ name }) => evaluateVisibility(permission, name)));
  const seen = buckets.filter((_, index) => results[index]?.decision === 'allowed');
  if (seen.length === 0) throw denial(result, 's3:ListAllMyBuckets');
  return seen;
}

export const createBucket: Handler<CreateBucketParameters> = async (context, request, { objectLock, ownership }) => {
  const locationConstraint = await readLocation(request);
  await request.permission.require('CreateBucket', request.bucket, '', { locationConstraint });
  if (locationConstraint !== '' && context.region !== '' && locationConstraint !== context.region)
    throw new S3Error('InvalidLocationConstraint');
  await context.store.makeBucket(request.bucket, {
    ...(objectLock && { objectLock, versioning: 'enabled' }),
    ...(ownership !== undefined && {
      documents: new Map([['OwnershipControlsXML', Buffer.from(ownershipDocument(ownership))]]),
    }),
  });
  await request.publish('s3:BucketCreated:*', { key: '' });
  return { status: 200, headers: { Location: `/${request.bucket}` } };
};

async function readLocation(request: S3Request): Promise<string> {
  const bytes = await request.body.readAll(DOCUMENT_BYTES_MAX);
  if (bytes.length === 0) return '';
  const root = parseRoot(bytes, 'CreateBucketConfiguration', 'CreateBucketRequest');
  return childText(root, 'LocationConstraint')?.trim() ?? '';
}

export const headBucket: Handler = async (context, request) => {
  await context.store.bucketSettings(request.bucket);
  return { status: 200 };
};

export const deleteBucket: Handler<DeleteBucketParameters> = async (context, request, { force }) => {
  const { bucket, permission } = request;
  if (force) {
    await permission.require('ForceDeleteBucket');
    if ((await context.store.bucketSettings(bucket)).objectLockEnabled)
      throw new S3Error('MethodNotAllowed', 'A bucket with object lock enabled cannot be force-deleted.');
  }
  await context.store.deleteBucket(bucket, { force });
  await request.publish('s3:BucketRemoved:*', { key: '' });
  return { status: 204, details: force ? { force: 'true' } : {} };
};

/**
 * Returns the configured region, even us-east-1, as MinIO does. AWS returns an empty value for us-east-1, and clients
 * treat both the same.
 */
export const getBucketLocation: Handler = async (context, request) => {
  await context.store.bucketSettings(request.bucket);
  return xmlResponse(xmlDocument('LocationConstraint', context.region));
};
