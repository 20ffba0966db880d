/** The permissions that are needed to apply a bucket's settings from a provisioning file. */
import { isEmpty, type Entries, type Need, type SettingName } from '../types.js';

const ofS3 = (subject: string): readonly [string, string] => [`s3:Get${subject}`, `s3:Put${subject}`];

const ACTIONS: Readonly<Record<SettingName, readonly [read: string, write: string, remove?: string]>> = {
  versioning: ofS3('BucketVersioning'),
  objectLock: ofS3('BucketObjectLockConfiguration'),
  encryption: ofS3('EncryptionConfiguration'),
  quota: ['admin:GetBucketQuota', 'admin:SetBucketQuota'],
  tags: ofS3('BucketTagging'),
  cors: [...ofS3('BucketCors'), 's3:DeleteBucketCors'],
  notifications: ofS3('BucketNotification'),
  website: ofS3('BucketPolicy'),
  lifecycle: ofS3('LifecycleConfiguration'),
  policy: ofS3('BucketPolicy'),
};

/**
 * The permissions to write the settings in `written`. A new bucket also needs the permissions to create it and to read
 * its settings, because applying a provisioning file ends with reading them back to verify them.
 */
export function bucketNeeds(
  bucket: string,
  wanted: Entries['buckets'],
  written: readonly SettingName[],
  isNew: boolean,
): Need[] {
  const writes = written.map((name) => {
    const [, write, remove = write] = ACTIONS[name];
    return isEmpty(wanted[name] ?? {}) ? remove : write;
  });
  const reads = (Object.keys(wanted) as SettingName[]).map((name) => ACTIONS[name][0]);
  return [...(isNew ? ['s3:CreateBucket', ...reads] : []), ...writes].map((action) => ({ action, bucket }));
}
