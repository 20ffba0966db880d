/** Tags of objects and of buckets. */
import { afterLocalChange, parseTagging, taggingDocument } from '../../bucket/index.js';
import { msToNs } from '../../format/index.js';
import type { ObjectInfo } from '../../store/index.js';
import { S3Error } from '../errors.js';
import type { Handler, S3Context, S3Request } from '../handler.js';
import type { PutVersionDocumentParameters } from '../parameters/bucket.js';
import { metaValue, TAGGING_KEY } from '../parameters/metadata.js';
import type { VersionParameters } from '../parameters/read.js';
import { formatTags, parseTags } from '../parameters/tag-text.js';
import { namedVersion } from '../parameters/values.js';
import { readDocument } from '../request/document-body.js';
import { storeDocument } from './bucket-document.js';
import { asMethodNotAllowed } from './delete-marker.js';
import { versionHeader } from './put-object.js';

const XML = { 'Content-Type': 'application/xml' };

export const getObjectTagging: Handler<VersionParameters> = async (context, request, { versionId }) => {
  const info = await context.store
    .stat(request.bucket, request.key, versionId === undefined ? {} : { versionId })
    .catch(asMethodNotAllowed(versionId));
  return {
    status: 200,
    headers: { ...XML, ...versionHeader(info.versionId) },
    body: taggingDocument(parseTags(metaValue(info, TAGGING_KEY) ?? '')),
  };
};

export const putObjectTagging: Handler<PutVersionDocumentParameters> = async (
  context,
  request,
  { claims, version },
) => {
  const tags = parseTagging(await readDocument(request.body, claims), 'object');
  if (!(await request.permission.may('PutObjectTagging', request.bucket, request.key, { tags })))
    throw new S3Error('AccessDenied');
  const changed = await setTags(context, request, namedVersion(version), formatTags(tags));
  await request.tell('s3:ObjectCreated:PutTagging', changed);
  return { status: 200, headers: versionHeader(changed.versionId) };
};

export const deleteObjectTagging: Handler<VersionParameters> = async (context, request, { versionId }) => {
  const changed = await setTags(context, request, versionId, '');
  await request.tell('s3:ObjectCreated:DeleteTagging', changed);
  return { status: 204, headers: versionHeader(changed.versionId) };
};

async function setTags(
  context: S3Context,
  request: S3Request,
  versionId: string | undefined,
  tags: string,
): Promise<ObjectInfo> {
  return context.store
    .updateMetadata(request.bucket, request.key, versionId === undefined ? {} : { versionId }, (current) => {
      const metaUser = new Map<string, string>();
      for (const [name, value] of current.metaUser)
        if (name.toLowerCase() !== 'x-amz-tagging') metaUser.set(name, value);
      if (tags !== '') metaUser.set(TAGGING_KEY, tags);
      return { metaUser, metaSys: afterLocalChange(current, 'tags', msToNs(context.clock.now())) };
    })
    .catch(asMethodNotAllowed(versionId));
}

export const applyBucketTagging = storeDocument('TaggingConfigXML', (sent) =>
  taggingDocument(parseTagging(sent, 'bucket')),
);
