/** PostObject: an HTML form upload. The form also selects the redirect or success status. */
import { element, plainXmlDocument } from '../../../shared/encoding/index.js';
import { S3Error } from '../errors.js';
import { xmlResponse, type S3Context, type S3Request, type S3Response } from '../handler.js';
import type { FormParameters } from '../parameters/write.js';
import type { UploadBody } from '../request/body.js';
import { putObject } from './put-object.js';

export async function postObject(
  context: S3Context,
  request: S3Request<UploadBody>,
  parameters: FormParameters,
): Promise<S3Response> {
  const { headers } = await putObject(context, request, parameters, { event: 's3:ObjectCreated:Post' });
  const { bucket, key } = request;
  const { redirect, successStatus, location } = parameters;
  const etag = headers?.['ETag'] ?? '';
  if (redirect !== undefined) {
    for (const [name, value] of Object.entries({ bucket, key, etag })) redirect.searchParams.append(name, value);
    return { status: 303, headers: { ...headers, Location: redirect.href } };
  }
  const located = { ...headers, Location: location };
  if (successStatus !== '201') return { status: successStatus === '200' ? 200 : 204, headers: located };
  const body = element('Location', location) + element('Bucket', bucket) + element('Key', key) + element('ETag', etag);
  return { ...xmlResponse(plainXmlDocument('PostResponse', body), located), status: 201 };
}

/**
 * Rejects a POST to a bucket whose body is not an HTML form. A form upload never gets here: its signature is in its
 * form fields, so the request handler passes it to `postObject` before the usual authentication and routing.
 */
export function refuseSignedPost(): never {
  throw new S3Error('PreconditionFailed', undefined, {
    fields: { Condition: 'Bucket POST must be of the enclosure-type multipart/form-data' },
  });
}
