/** Creates buckets and their settings on a server through the S3 API. A rejected setting is reported, not fatal. */
import type { BucketSettings } from '../../bucket/index.js';
import { createHash } from 'node:crypto';
import { isS3Error, S3Error, type S3 } from '../../client/index.js';
import type { SettingNote } from './target.js';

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

export async function makeBucket(s3: S3, bucket: string, settings: BucketSettings): Promise<void> {
  try {
    await s3.createBucket(bucket, { withLock: settings.objectLockEnabled });
  } catch (error) {
    if (!isS3Error(error, 'BucketAlreadyOwnedByYou', 'BucketAlreadyExists')) throw error;
  }
  // Even if the source's versioning is suspended: versions can be created only while it is enabled.
  if (settings.versioning !== 'unversioned') await s3.setVersioning(bucket, 'Enabled');
}

export async function copySettings(s3: S3, bucket: string, settings: BucketSettings): Promise<SettingNote[]> {
  const notes: SettingNote[] = [];
  for (const [document, bytes] of settings.documents) {
    if (bytes.length === 0 || SET_ELSEWHERE.has(document)) continue;
    const resource = RESOURCES[document];
    const reason =
      resource === undefined
        ? 'the S3 API has no operation for this setting'
        : await bring(s3, bucket, resource, bytes);
    if (reason !== undefined) notes.push({ bucket, document, reason });
  }
  return notes;
}

/** Returns the error message if the server rejects the document. */
async function bring(s3: S3, bucket: string, resource: string, bytes: Uint8Array): Promise<string | undefined> {
  try {
    const headers = { 'content-md5': createHash('md5').update(bytes).digest('base64') };
    const { body } = await s3.request({ method: 'PUT', bucket, query: { [resource]: '' }, headers, body: bytes });
    body.resume();
    return undefined;
  } catch (error) {
    if (error instanceof S3Error) return error.message;
    throw error;
  }
}
