/** Tags of objects and of buckets. */
import { afterLocalChange, parseTagging, taggingDocument, tagsOf } from '../../../shared/bucket/index.js';
import { msToNs } from '../../../shared/format/index.js';
import type { ObjectInfo } from '../../../engine/store/index.js';
import { xmlResponse, type Handler, type S3Context, type S3Request, type S3Response } from '../handler.js';
import type { PutVersionDocumentParameters } from '../parameters/bucket.js';
import { metaValue, TAGGING_KEY } from '../parameters/metadata.js';
import type { Proxying } from '../parameters/origin.js';
import type { VersionParameters } from '../parameters/read.js';
import { formatTags, parseTags } from '../parameters/tag-text.js';
import { namedVersion } from '../parameters/values.js';
import { readDocument } from '../request/document-body.js';
import { storeDocument } from './bucket-document.js';
import { asMethodNotAllowed, statVersion } from './delete-marker.js';
import { isMissing, proxyTagChange } from './proxy.js';
import { versionHeader } from './put-object.js';

export const getObjectTagging: Handler<VersionParameters> = async (context, request, { versionId }) => {
  const info = await statVersion(context, request, versionId);
  await request.permission.confirm(request.bucket, info, {}, 'GetObjectTagging');
  return xmlResponse(taggingDocument(parseTags(metaValue(info, TAGGING_KEY) ?? '')), versionHeader(info.versionId));
};

export const putObjectTagging: Handler<PutVersionDocumentParameters & Proxying> = async (
  context,
  request,
  { claims, version, mayBeProxied, isAnonymous },
) => {
  const tags = parseTagging(await readDocument(request.body, claims), 'object');
  await request.permission.require('PutObjectTagging', request.bucket, request.key, { tags });
  return changeTags(context, request, { versionId: namedVersion(version), mayBeProxied, isAnonymous }, tags);
};

export const deleteObjectTagging: Handler<VersionParameters & Proxying> = (context, request, parameters) =>
  changeTags(context, request, parameters, undefined);

/** @param tags undefined for DeleteObjectTagging */
async function changeTags(
  context: S3Context,
  request: S3Request,
  { versionId, mayBeProxied, isAnonymous }: VersionParameters & Proxying,
  tags: ReturnType<typeof parseTagging> | undefined,
): Promise<S3Response> {
  let changed: ObjectInfo;
  try {
    changed = await setTags(context, request, versionId, tags);
  } catch (error) {
    if (!mayBeProxied || !isMissing(error)) throw error;
    const response = await proxyTagChange(context, request, { versionId, isAnonymous }, tags && taggingDocument(tags));
    if (response === undefined) throw error;
    return response;
  }
  await request.publish(`s3:ObjectCreated:${tags === undefined ? 'Delete' : 'Put'}Tagging`, changed);
  return { status: tags === undefined ? 204 : 200, headers: versionHeader(changed.versionId) };
}

async function setTags(
  context: S3Context,
  request: S3Request,
  versionId: string | undefined,
  tags: ReturnType<typeof parseTagging> | undefined,
): Promise<ObjectInfo> {
  const text = tags === undefined ? '' : formatTags(tags);
  const action = tags === undefined ? 'DeleteObjectTagging' : 'PutObjectTagging';
  return context.store
    .updateMetadata(request.bucket, request.key, versionId === undefined ? {} : { versionId }, async (current) => {
      await request.permission.confirm(request.bucket, current, tags && { tags }, action);
      const metaUser = new Map([...current.metaUser].filter(([name]) => name.toLowerCase() !== 'x-amz-tagging'));
      if (text !== '') metaUser.set(TAGGING_KEY, text);
      // Replication resolves conflicting tag changes by their times, and a request that changes nothing is not
      // replicated. So unchanged tags keep the time of their last change. With a new time, this site alone would reject
      // a slightly earlier change that arrives from another site, and the sites would end up with different tags.
      if (text === tagsOf(current)) return { metaUser, metaSys: current.metaSys };
      return { metaUser, metaSys: afterLocalChange(current, 'tags', msToNs(context.clock.now()), text) };
    })
    .catch(asMethodNotAllowed(versionId));
}

export const applyBucketTagging = storeDocument('TaggingConfigXML', (sent) =>
  taggingDocument(parseTagging(sent, 'bucket')),
);
