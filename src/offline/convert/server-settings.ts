/** Creates buckets and their settings on a server through the S3 API. A rejected setting is reported, not fatal. */
import type { BucketSettings } from '../../bucket/index.js';
import { createHash } from 'node:crypto';
import { text } from 'node:stream/consumers';
import { isS3Error, S3Error, type S3 } from '../../client/index.js';
import { ensureBucket } from '../content/bucket.js';
import { ALREADY_CONFIGURED, type SettingNote } from './target.js';

/** Maps a field of `.metadata.bin` to the S3 subresource that accepts the document. */
const RESOURCES: Readonly<Record<string, string>> = {
  PolicyConfigJSON: 'policy',
  LifecycleConfigXML: 'lifecycle',
  TaggingConfigXML: 'tagging',
  EncryptionConfigXML: 'encryption',
  NotificationConfigXML: 'notification',
  ObjectLockConfigXML: 'object-lock',
};
/** Applied by separate requests. */
const SET_ELSEWHERE = new Set(['VersioningConfigXML']);

/** An unconfigured bucket also has notification and object lock documents, but without any of these elements. */
const HAS_ENTRIES = /^\s*\{|<(?:Rule|Tag|(?:Queue|Topic|CloudFunction|EventBridge)Configuration)[\s/>]/;

/** Creates the bucket unless it exists, and applies the settings that it does not have. */
export async function prepareBucket(s3: S3, bucket: string, settings: BucketSettings): Promise<SettingNote[]> {
  const isNew = await ensureBucket(s3, bucket, settings.objectLockEnabled);
  // Even if the source's versioning is suspended: versions can be created only while it is enabled.
  if (settings.versioning !== 'unversioned') await s3.setVersioning(bucket, 'Enabled');
  const notes: SettingNote[] = [];
  for (const [document, bytes] of settings.documents) {
    if (bytes.length === 0 || SET_ELSEWHERE.has(document)) continue;
    const resource = RESOURCES[document];
    const reason =
      resource === undefined
        ? 'the S3 API has no operation for this setting'
        : await bring(s3, { bucket, resource, isNew }, bytes);
    if (reason !== undefined) notes.push({ bucket, document, reason });
  }
  return notes;
}

/** Returns the reason if the document was not applied. */
async function bring(
  s3: S3,
  { bucket, resource, isNew }: { readonly bucket: string; readonly resource: string; readonly isNew: boolean },
  bytes: Uint8Array,
): Promise<string | undefined> {
  try {
    const there = isNew ? '' : await documentOn(s3, bucket, resource);
    if (HAS_ENTRIES.test(there))
      return comparable(there) === comparable(Buffer.from(bytes).toString()) ? undefined : ALREADY_CONFIGURED;
    const headers = { 'content-md5': createHash('md5').update(bytes).digest('base64') };
    const { body } = await s3.request({ method: 'PUT', bucket, query: { [resource]: '' }, headers, body: bytes });
    body.resume();
    return undefined;
  } catch (error) {
    if (error instanceof S3Error) return error.message;
    throw error;
  }
}

/** Empty if the bucket has none. */
async function documentOn(s3: S3, bucket: string, resource: string): Promise<string> {
  try {
    return await text((await s3.request({ method: 'GET', bucket, query: { [resource]: '' } })).body);
  } catch (error) {
    if (isS3Error(error) && error.status === 404) return '';
    throw error;
  }
}

/** Removes what servers add when they return a document. */
const comparable = (document: string): string => document.replace(/<\?xml[^>]*>| xmlns="[^"]*"/g, '').trim();
