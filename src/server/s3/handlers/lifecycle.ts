/** The lifecycle configuration of a bucket. */
import { randomUUID } from 'node:crypto';
import {
  bucketLifecycle,
  checkLifecycle,
  lifecycleDocument,
  parseLifecycle,
  storedLifecycle,
  tiersOfRule,
  type BucketSettings,
  type Lifecycle,
} from '../../../shared/bucket/index.js';
import { S3Error } from '../errors.js';
import { xmlResponse, type Handler } from '../handler.js';
import type { GetLifecycleParameters } from '../parameters/bucket.js';
import { formatAmzDate } from '../signature/sigv4/scope.js';
import type { ApplyDocument, SettingsContext } from './bucket-document.js';

const DOCUMENT = 'LifecycleConfigXML';

export const getBucketLifecycle: Handler<GetLifecycleParameters> = async (context, { bucket }, { withUpdatedAt }) => {
  const settings = await context.store.bucketSettings(bucket);
  const lifecycle = bucketLifecycle(settings);
  const updatedMs = withUpdatedAt ? (settings.updatedMs.get(DOCUMENT) ?? 0) : 0;
  // `20260102T030405Z` is the only format that mc parses.
  const headers = updatedMs > 0 ? { 'X-Minio-LifecycleConfig-UpdatedAt': formatAmzDate(updatedMs) } : {};
  // The error response has the header too. There it gives the time at which the rules were removed, so a client knows
  // that no lifecycle rule has deleted a version since then.
  if (lifecycle === undefined) throw new S3Error('NoSuchLifecycleConfiguration', undefined, { headers });
  return xmlResponse(lifecycleDocument(lifecycle), headers);
};

export const applyBucketLifecycle: ApplyDocument = async ({ store, isImport }, bucket, read) => {
  const sent = parseLifecycle(await read());
  const settings = await store.bucketSettings(bucket);
  const isStored = (id: string): boolean =>
    bucketLifecycle(settings)?.rules.some(
      (rule) => rule.id === id && rule.filter.tags.length > 0 && rule.expiration?.deleteMarker === true,
    ) === true;
  checkLifecycle(sent, ({ id }) => isImport === true || isStored(id));
  const rules = sent.rules.map((rule) => (rule.id === '' ? { ...rule, id: randomUUID() } : rule));
  if (isImport !== true) await checkTransitions(store, sent, settings);
  const takesAll = rules.some(({ expiration, deleteMarkerDays }) => expiration?.allVersions || deleteMarkerDays);
  if (settings.objectLockEnabled && takesAll)
    throw new S3Error(
      'InvalidArgument',
      'ExpiredObjectAllVersions and DelMarkerExpiration cannot be used on a bucket with object lock.',
    );
  // Omit ExpiryUpdatedAt, which only site replication needs: MinIO before 2024 cannot load a bucket that has it.
  await store.updateBucket(bucket, new Map([[DOCUMENT, Buffer.from(storedLifecycle({ rules }))]]));
};

/** A tier that the stored rules already name may stay, even if this server cannot use it. */
async function checkTransitions(
  store: SettingsContext['store'],
  { rules }: Lifecycle,
  settings: BucketSettings,
): Promise<void> {
  const named = rules.flatMap(tiersOfRule);
  if (named.length === 0) return;
  const configured = (await store.configuredTiers?.()) ?? new Map<string, string>();
  for (const tier of named) {
    const reason = configured.has(tier) ? configured.get(tier) : 'it does not exist; add it with "mts ilm tier add"';
    // The stored document is read only if needed, so that an unreadable one can be replaced.
    if (reason !== undefined && !bucketLifecycle(settings)?.rules.flatMap(tiersOfRule).includes(tier))
      throw new S3Error('InvalidStorageClass', `The tier ${tier.slice(0, 64)} cannot be used: ${reason}.`);
  }
  if (
    rules.some(({ transitions, noncurrentTransitions }) => transitions.length > 1 || noncurrentTransitions.length > 1)
  )
    throw new S3Error(
      'InvalidArgument',
      'A rule can have only one Transition and one NoncurrentVersionTransition: objects do not move between tiers.',
    );
}
