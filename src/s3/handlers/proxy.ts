/** Reads of an object that this server lacks are answered by a replication target that has it. */
import { isStorageError } from '../../base/index.js';
import type { ProxiedRead } from '../../replication/index.js';
import { hideLock } from '../access/seen-lock.js';
import { S3Error } from '../errors.js';
import type { S3Context, S3Request, S3Response } from '../handler.js';
import { failed } from '../parameters/conditions.js';
import { header, type RawRequest } from '../request/request.js';

type Operation = (context: S3Context, request: S3Request & RawRequest) => Promise<S3Response> | S3Response;

const PASSED_QUERY = /^(versionId|partNumber|tagging|response-.+)$/;
const PASSED_HEADERS = /^(range|if-.+|x-amz-checksum-mode|x-amz-server-side-encryption-customer-.+)$/;
const RETURNED_HEADERS =
  /^(content-.+|cache-control|expires|etag|last-modified|accept-ranges|x-(amz|minio)-meta-.+|x-amz-(version-id|checksum-.+|mp-parts-count|object-lock-.+|server-side-encryption.*|storage-class|tagging-count))$/;

export function proxied(operation: ProxiedRead['operation'], local: Operation): Operation {
  return async (context, request) => {
    try {
      return await local(context, request);
    } catch (error) {
      if (!isStorageError(error, 'object-not-found', 'version-not-found')) throw error;
      const response = await askTargets(operation, context, request);
      if (response === undefined) throw error;
      return response;
    }
  };
}

async function askTargets(
  operation: ProxiedRead['operation'],
  { store, proxy }: S3Context,
  request: S3Request & RawRequest,
): Promise<S3Response | undefined> {
  const { bucket, key, permission, target, message } = request;
  // A policy that depends on the object's tags was evaluated without them.
  const mayPass = header(request, 'x-minio-source-proxy-request') === undefined && !permission.dependsOnTags();
  if (proxy === undefined || header(request, 'x-minio-extract') !== undefined || !mayPass) return undefined;
  const settings = await store.bucketSettings(bucket).catch(() => undefined);
  if (settings?.documents.has('ReplicationConfigXML') !== true) return undefined;
  const passed = Object.keys(message.headers).filter((name) => PASSED_HEADERS.test(name));
  const response = await proxy.read(settings, {
    operation,
    bucket,
    key,
    query: Object.fromEntries(target.query.pairs.filter(([name]) => PASSED_QUERY.test(name))),
    headers: Object.fromEntries(passed.map((name) => [name, header(request, name)])),
  });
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
  if (operation === 'head') {
    body.resume();
    return { status, headers };
  }
  const length = headers['Content-Length'];
  return { status, headers, body: { stream: body, length: length === undefined ? undefined : Number(length) } };
}

/** As this server spells its own headers. */
function canonical(name: string): string {
  if (name.startsWith('x-')) return name;
  return name === 'etag' ? 'ETag' : name.replace(/(^|-)[a-z]/g, (start) => start.toUpperCase());
}
