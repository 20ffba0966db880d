/** Reads and tag changes of an object that this server lacks are answered by a replication target that has it. */
import { isStorageError, rethrowShortage } from '../../../shared/base/index.js';
import type { BucketSettings } from '../../../shared/bucket/index.js';
import type { ProxiedOperation } from '../../replication/index.js';
import { hideLock } from '../access/seen-lock.js';
import { S3Error } from '../errors.js';
import type { S3Context, S3Request, S3Response } from '../handler.js';
import { failed } from '../parameters/conditions.js';
import { proxyingOf, requireSameBucket, sourceBucket, type Proxying } from '../parameters/origin.js';
import { header, type RawRequest } from '../request/request.js';

export type Operation = (context: S3Context, request: S3Request & RawRequest) => Promise<S3Response> | S3Response;

const PASSED_QUERY = /^(versionId|partNumber|tagging|response-.+)$/;
const PASSED_HEADERS = /^(range|if-.+|x-amz-checksum-mode|x-amz-server-side-encryption-customer-.+)$/;
const RETURNED_HEADERS =
  /^(content-.+|cache-control|expires|etag|last-modified|accept-ranges|x-(amz|minio)-meta-.+|x-amz-(version-id|checksum-.+|mp-parts-count|object-lock-.+|server-side-encryption.*|storage-class|tagging-count|website-redirect-location))$/;

export function proxied(operation: ProxiedOperation, local: Operation): Operation {
  return async (context, request) => {
    const proxyHeader = header(request, 'x-minio-source-proxy-request');
    if (proxyHeader === 'true') await refuseOtherBucket(context, request);
    try {
      const response = await local(context, request);
      // A MinIO replication source sends `x-minio-source-proxy-request: false` when it checks a version here. If it
      // asks for the null version, add `x-amz-version-id: null` to the response. Without that header, MinIO takes the
      // object for another version, and never replicates changes of its tags or lock.
      if (proxyHeader !== 'false' || request.target.query.get('versionId') !== 'null') return response;
      return { ...response, headers: { ...response.headers, 'x-amz-version-id': 'null' } };
    } catch (error) {
      if (!isMissing(error)) throw error;
      const response = await askTargets(operation, context, request);
      if (response === undefined) throw error;
      return response;
    }
  };
}

/**
 * Refuses a request that another site proxies here if the bucket was deleted and created again, and only one of the two
 * sites has the new bucket. The other site would serve the object under the policy of a different bucket.
 */
async function refuseOtherBucket({ store }: S3Context, request: S3Request & RawRequest): Promise<void> {
  requireSameBucket(sourceBucket(request), await store.bucketSettings(request.bucket));
}

const targetOverloaded = (): S3Error =>
  new S3Error(
    'SlowDown',
    'A replication target may have this object, but cannot be asked because of overload. Try again.',
  );

export const isMissing = (error: unknown): boolean => isStorageError(error, 'object-not-found', 'version-not-found');

/**
 * Sends a tag change for an object that is missing here to the replication targets. Returns undefined if no target
 * applied the change.
 * @param document the Tagging XML; undefined removes the tags
 */
export async function proxyTagChange(
  context: S3Context,
  request: S3Request,
  { versionId, isAnonymous }: Pick<Proxying, 'isAnonymous'> & { readonly versionId: string | undefined },
  document: string | undefined,
): Promise<S3Response | undefined> {
  const settings = await proxyingSettings(context, request);
  if (settings === undefined) return undefined;
  const response = await context.proxy?.change(settings, {
    operation: document === undefined ? 'delete_tagging' : 'put_tagging',
    bucket: request.bucket,
    key: request.key,
    query: { tagging: '', versionId },
    headers: {},
    body: document === undefined ? undefined : Buffer.from(document),
    isAnonymous,
  });
  if (response === 'overloaded') throw targetOverloaded();
  if (response === undefined) return undefined;
  const changedId = response.headers['x-amz-version-id']?.toString();
  return {
    status: document === undefined ? 204 : 200,
    headers: { 'X-Minio-Tagging-Proxied': 'true', ...(changedId !== undefined && { 'x-amz-version-id': changedId }) },
  };
}

/** The bucket's settings if the request may be proxied to a replication target, otherwise undefined. */
async function proxyingSettings(
  { store }: S3Context,
  { bucket, permission }: S3Request,
): Promise<BucketSettings | undefined> {
  // Do not proxy if the authorization depends on the object's tags. The object is missing here, so the policy was
  // evaluated without its tags, and might deny the request with them.
  if (permission.dependsOnTags()) return undefined;
  const settings = await store.bucketSettings(bucket).catch(rethrowShortage);
  return settings?.documents.has('ReplicationConfigXML') === true ? settings : undefined;
}

async function askTargets(
  operation: ProxiedOperation,
  context: S3Context,
  request: S3Request & RawRequest,
): Promise<S3Response | undefined> {
  const { bucket, key, permission, target, message } = request;
  const { proxy } = context;
  const { mayBeProxied, isAnonymous } = proxyingOf(request);
  if (proxy === undefined || header(request, 'x-minio-extract') !== undefined || !mayBeProxied) return undefined;
  const settings = await proxyingSettings(context, request);
  if (settings === undefined) return undefined;
  const passed = Object.keys(message.headers).filter((name) => PASSED_HEADERS.test(name));
  const response = await proxy.read(settings, {
    operation,
    bucket,
    key,
    query: Object.fromEntries(target.query.pairs.filter(([name]) => PASSED_QUERY.test(name))),
    headers: Object.fromEntries(passed.map((name) => [name, header(request, name)])),
    isAnonymous,
  });
  if (response === 'overloaded') throw targetOverloaded();
  if (response === 412) throw failed('If-Match or If-Unmodified-Since');
  if (response === 416) throw new S3Error('InvalidRange');
  if (typeof response !== 'object') return response === undefined ? undefined : { status: response };
  const { status, body } = response;
  const headers: Record<string, string> = {};
  for (const [name, value] of Object.entries(response.headers))
    if (RETURNED_HEADERS.test(name) && typeof value === 'string') headers[canonical(name)] = value;
  delete headers['Content-Security-Policy'];
  request.signal.addEventListener('abort', () => body.destroy(), { once: true });
  await hideLock(permission, headers);
  if (operation === 'head') return { status, headers };
  const length = headers['Content-Length'];
  return { status, headers, body: { stream: body, length: length === undefined ? undefined : Number(length) } };
}

/** Converts a header name to the case that this server uses. */
function canonical(name: string): string {
  if (name.startsWith('x-')) return name;
  return name === 'etag' ? 'ETag' : name.replace(/(^|-)[a-z]/g, (start) => start.toUpperCase());
}
