/** The URL of a newly stored object, with the host name that the client used. */
import { clientOf } from '../../../shared/net/index.js';
import { trimKey } from '../parameters/values.js';
import { encodePath } from '../request/query.js';
import { header, type RawRequest } from '../request/request.js';

export function objectLocation(request: RawRequest): string {
  const { target } = request;
  const key = trimKey(target.key);
  const path = target.hostBucket === '' ? `${target.bucket}/${key}` : key;
  return `${clientOf(request.message).scheme}://${header(request, 'host') ?? 'localhost'}/${encodePath(path)}`;
}
