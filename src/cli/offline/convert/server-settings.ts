/** Creates buckets and their settings on a server through the S3 API. A rejected setting is reported, not fatal. */
import type { BucketSettings } from '../../../shared/bucket/index.js';
import { createHash } from 'node:crypto';
import { text } from 'node:stream/consumers';
import { isS3Error, S3Error, type S3 } from '../../../shared/client/index.js';
import { ensureBucket } from '../content/bucket.js';
import { ALREADY_CONFIGURED, type SettingNote } from './target.js';

/** Maps a field of `.metadata.bin`, the file with a bucket's settings, to the S3 subresource for that setting. */
const RESOURCES: Readonly<Record<string, string>> = {
  PolicyConfigJSON: 'policy',
  LifecycleConfigXML: 'lifecycle',
  TaggingConfigXML: 'tagging',
  EncryptionConfigXML: 'encryption',
  NotificationConfigXML: 'notification',
  ObjectLockConfigXML: 'object-lock',
};
const VERSIONING = 'VersioningConfigXML';

/**
 * Matches a document that configures something. A successful GET does not show that: a server also returns notification
 * and object lock documents for an unconfigured bucket, but without any of these elements.
 */
const HAS_ENTRIES = /^\s*\{|<(?:Rule|Tag|(?:Queue|Topic|CloudFunction|EventBridge)Configuration)[\s/>]/;

interface PreparedBucket {
  readonly notes: SettingNote[];
  /** True if versioning is enabled only while the versions are copied, and must be suspended afterwards. */
  readonly endsSuspended: boolean;
}

/** Creates the bucket unless it exists, and applies the settings that it does not have. */
export async function prepareBucket(s3: S3, bucket: string, settings: BucketSettings): Promise<PreparedBucket> {
  const isNew = await ensureBucket(s3, bucket, settings.objectLockEnabled);
  const notes: SettingNote[] = [];
  let endsSuspended = false;
  if (settings.versioning !== 'unversioned') {
    const present = isNew ? '' : await s3.versioningOf(bucket);
    // Versions can be created only while versioning is enabled.
    if (present !== 'Enabled') await s3.setVersioning(bucket, 'Enabled');
    // Versioning ends suspended if the source has it suspended, even if the target had it enabled: an interrupted
    // earlier run may have enabled it for the copy.
    endsSuspended = present === 'Suspended' || settings.versioning === 'suspended';
    if (present === 'Suspended' && settings.versioning === 'enabled')
      notes.push({ bucket, document: VERSIONING, reason: ALREADY_CONFIGURED });
  }
  for (const [document, bytes] of settings.documents) {
    if (bytes.length === 0 || document === VERSIONING) continue;
    const resource = RESOURCES[document];
    const reason =
      resource === undefined
        ? 'the S3 API has no operation for this setting'
        : await bring(s3, { bucket, resource, isNew }, bytes);
    if (reason !== undefined) notes.push({ bucket, document, reason });
  }
  return { notes, endsSuspended };
}

/**
 * Applies one configuration document, unless the bucket already has that setting. Returns undefined if the bucket ends
 * up with this document, and otherwise the reason why it does not.
 */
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
    await s3.request({ method: 'PUT', bucket, query: { [resource]: '' }, headers, body: bytes });
    return undefined;
  } catch (error) {
    if (error instanceof S3Error) return error.message;
    throw error;
  }
}

/** The bucket's configuration document for a subresource such as `policy`; empty if the bucket has none. */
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
