/**
 * Compares one bucket with its entry in a provisioning file. No bucket is ever deleted or replaced.
 *
 * A run is one application of that file. A risky change, such as one that could expire existing objects, needs the
 * operator's confirmation.
 */
import { checkNewBucketName } from '../../bucket/index.js';
import { isS3Error, type S3 } from '../../client/index.js';
import { tidied, unordered, type PolicyUpdate } from '../documents.js';
import type { ProvisioningFile } from '../file/read.js';
import { about, type Target } from '../target.js';
import { ifSet, isEmpty, type Change, type Entries, type Json, type SettingName, type Step } from '../types.js';
import { bucketNeeds } from './needs.js';
import { lifecycleRules, reducesVersioning, risksOf } from './risks.js';
import { BUCKET_SETTINGS, readSettings, SETTING_NAMES } from './settings.js';
import type { Support } from './support.js';

type Settings = Entries['buckets'];

interface BucketPlan {
  readonly change: Change;
  readonly step: Step;
  /**
   * The change of the bucket policy, if any. It is not part of `step`, because bucket policies are written together
   * with the policies of users and groups.
   */
  readonly policy: PolicyUpdate | undefined;
}

const VERSIONED = { Status: 'Enabled' };
/** Whether a change of one of these settings is possible and safe depends on the other two. */
const RELATED: readonly SettingName[] = ['versioning', 'objectLock', 'lifecycle'];

async function bucketExists(s3: S3, bucket: string): Promise<boolean> {
  const found = s3.headBucket(bucket).then(
    () => true,
    (error: unknown) => {
      if (isS3Error(error) && error.status === 404) return false;
      throw error;
    },
  );
  return about(`Looking up bucket ${bucket}`, found);
}

const hasObjects = async (s3: S3, bucket: string): Promise<boolean> =>
  (await about(`Listing bucket ${bucket}`, s3.listVersions(bucket, { maxKeys: 1 }))).entries.length > 0;

const isSame = (name: SettingName, current: Json = {}, wanted: Json = {}): boolean =>
  BUCKET_SETTINGS[name].isSame?.(current, wanted) ?? unordered(current) === unordered(wanted);

/** Undefined if the bucket already matches its entry. Throws UsageError if a declared setting cannot be applied. */
export async function planBucket(
  target: Target,
  file: ProvisioningFile,
  support: Support,
  bucket: string,
): Promise<BucketPlan | undefined> {
  const declared = await support.effective(bucket, file.declared.buckets.get(bucket) ?? {});
  const wanted = declared.objectLock ? { versioning: VERSIONED, ...declared } : declared;
  const exists = await support.once(`bucket ${bucket}`, () => bucketExists(target.s3, bucket));
  if (!exists) file.check(['buckets', bucket, 'name'], () => checkNewBucketName(bucket));
  const read = async (names: readonly SettingName[]): Promise<Settings> => {
    const settings: Settings = {};
    for (const name of exists ? names : [])
      Object.assign(settings, await support.once(`${name} of ${bucket}`, () => readSettings(target, bucket, [name])));
    return settings;
  };
  const named = SETTING_NAMES.filter((name) => name in wanted);
  const current = await read(named);
  const changed = named.filter((name) => !isSame(name, current[name], wanted[name]));
  if (exists && changed.length === 0) return undefined;

  const isRelated = changed.some((name) => RELATED.includes(name));
  const before = { ...current, ...(await read(RELATED.filter((name) => isRelated && !(name in wanted)))) };
  const after = { ...before, ...wanted };
  for (const name of changed) {
    const obstacle = conflictWithLock(name, after) || (await support.obstacle(name, after[name] ?? {}, before[name]));
    if (obstacle) throw file.problem(['buckets', bucket, name], obstacle);
  }
  const risks = exists ? risksOf(before, after) : [];
  const isAsked = risks.length > 0 && (await support.once(`objects of ${bucket}`, () => hasObjects(target.s3, bucket)));
  const confirmation = isAsked ? risks.join(', and ') : undefined;
  const fields = changed.map((field) => ({
    field,
    before: ifSet(field, before[field]),
    after: ifSet(field, tidied(after[field] ?? {})),
  }));

  const [subject, entry] = [`bucket ${bucket}`, ['buckets', bucket] as const];
  const write = (name: SettingName, document: Json = {}): Promise<void> =>
    BUCKET_SETTINGS[name].write(target, bucket, document);
  const names = changed.filter((name) => name !== 'policy');
  // If some keys lose their versioning, write the settings in reverse order. The lifecycle rules are then replaced
  // first, so that the old rules never run on unversioned keys, where they would delete objects permanently.
  if (reducesVersioning(before, after)) names.reverse();
  const run = async (): Promise<void> => {
    if (!exists) await create(target.s3, bucket, wanted.objectLock !== undefined);
    for (const name of names) await about(`Setting ${name}`, write(name, after[name]));
  };
  return {
    change: { action: exists ? 'update' : 'create', kind: 'bucket', name: bucket, fields, confirmation },
    step: { stage: 'buckets', subject, entry, needs: bucketNeeds(bucket, wanted, names, !exists), run },
    policy: changed.includes('policy')
      ? {
          subject: `the policy of ${subject}`,
          entry,
          bucket,
          before: before.policy ?? {},
          after: after.policy ?? {},
          write: (policy) => write('policy', policy),
        }
      : undefined,
  };
}

function conflictWithLock(name: SettingName, { objectLock = {}, versioning, lifecycle }: Settings): string | false {
  if (isEmpty(objectLock) || !RELATED.includes(name)) return false;
  if (name !== 'lifecycle' && !isSame('versioning', versioning, VERSIONED))
    return 'a bucket with object lock needs versioning for all keys';
  const deletesAll = lifecycleRules(lifecycle).some((rule) => rule.deleteMarkerDays ?? rule.expiration?.allVersions);
  return (
    name === 'lifecycle' &&
    deletesAll &&
    'a bucket with object lock cannot have ExpiredObjectAllVersions or DelMarkerExpiration'
  );
}

/**
 * Creates the bucket, and accepts that another run has just created it. If it already has objects, this fails, because
 * the plan assumed an empty bucket and so asked for no confirmation of its settings.
 */
async function create(s3: S3, bucket: string, withLock: boolean): Promise<void> {
  try {
    await s3.createBucket(bucket, { withLock });
  } catch (error) {
    if (!isS3Error(error, 'BucketAlreadyOwnedByYou') || (await hasObjects(s3, bucket))) throw error;
  }
}
