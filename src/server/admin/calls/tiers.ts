/** Remote tiers, with MinIO's routes and JSON. */
import { isolatedError } from '../../../shared/base/index.js';
import type { Tier, TierUsage } from '../../../shared/format/index.js';
import { defineSchema } from '../../../shared/encoding/index.js';
import { TierError, type RecallParams } from '../../tiers/index.js';
import type { AdminCall, AdminContext, AdminRequest, AdminResponse } from '../context.js';
import { AdminError, invalidArgument, type AdminErrorCode } from '../errors.js';
import { readSealed, requiredParameter, validMembers } from '../sealed.js';
import { NO_TIER_USAGE, sumUsage, usageByTier } from '../tier-usage.js';

const HOUR_MS = 3_600_000;

const CODES: Readonly<Record<TierError['code'], AdminErrorCode>> = {
  exists: 'XMinioAdminTierAlreadyExists',
  'not-found': 'XMinioAdminTierNotFound',
  'name-invalid': 'XMinioAdminTierNameNotUpperCase',
  'name-reserved': 'XMinioAdminTierReserved',
  'type-unsupported': 'XMinioAdminTierTypeUnsupported',
  'config-invalid': 'XMinioAdminTierInvalidConfig',
  'credentials-missing': 'XMinioAdminTierMissingCredentials',
  'credentials-invalid': 'XMinioAdminTierInvalidCredentials',
  'bucket-not-found': 'XMinioAdminTierBucketNotFound',
  'in-use': 'XMinioAdminTierBackendInUse',
  'not-empty': 'XMinioAdminTierBackendNotEmpty',
};

function tierCall(call: (context: AdminContext, request: AdminRequest) => Promise<AdminResponse | void>): AdminCall {
  return async (context, request) => {
    try {
      return (await call(context, request)) ?? { empty: 204 };
    } catch (error) {
      throw error instanceof TierError ? new AdminError(CODES[error.code], error.message) : error;
    }
  };
}

const tierSchema = defineSchema((v) => {
  const text = v.nullish(v.string(), '');
  const common = { Endpoint: text, AccessKey: text, SecretKey: text, Bucket: text, Prefix: text, Region: text };
  const role = {
    AWSRole: v.nullish(v.boolean()),
    AWSRoleWebIdentityTokenFile: text,
    AWSRoleARN: text,
    AWSRoleSessionName: text,
    AWSRoleDurationSeconds: v.nullish(v.number()),
  };
  const options = { ignoreCase: true };
  const fields = {
    Version: v.oneOf(['v1']),
    Type: v.oneOf(['s3', 'minio', 'azure', 'gcs']),
    Name: text,
    S3: v.nullish(v.fields({ ...common, StorageClass: text, ...role }, options)),
    MinIO: v.nullish(v.fields(common, options)),
    Azure: v.optional(v.unknown()),
    GCS: v.optional(v.unknown()),
  };
  return v.fields(fields, options);
});

const keysSchema = defineSchema((v) => {
  const text = v.nullish(v.string(), '');
  const role = { awsrole: v.nullish(v.boolean()), awsroleWebIdentity: text, awsroleARN: text };
  return v.fields(
    { access: text, secret: text, ...role, azSP: v.optional(v.unknown()), creds: text },
    { ignoreCase: true },
  );
});

const roleRefusal = (): TierError =>
  new TierError('type-unsupported', 'AWS roles are not supported for tiers. Use an access key and a secret key.');

export const addTier = tierCall(async ({ tiers }, request) => {
  const { Type, Name, S3, MinIO } = validMembers(tierSchema, await readSealed(request));
  if (Type === 'azure' || Type === 'gcs')
    throw new TierError(
      'type-unsupported',
      `${Type === 'azure' ? 'Azure' : 'Google Cloud'} tiers are not supported: this server reaches tiers only ` +
        'through the S3 API. Add an S3-compatible endpoint as type s3 or minio.',
    );
  const section = Type === 's3' ? S3 : MinIO && { ...MinIO, StorageClass: '' };
  if (!section) throw new TierError('config-invalid', `The settings for a tier of type ${Type} are missing.`);
  if (Type === 's3' && (S3?.AWSRole || S3?.AWSRoleARN || S3?.AWSRoleWebIdentityTokenFile)) throw roleRefusal();
  const { Endpoint, AccessKey, SecretKey, Bucket, Prefix, Region, StorageClass } = section;
  const remote = { Endpoint, AccessKey, SecretKey, Bucket, Prefix, Region, StorageClass };
  request.note({ name: Name });
  await tiers.admin.add(Name, { type: Type === 's3' ? 'S3' : 'MinIO', remote }, isForced(request));
});

export const editTier = tierCall(async ({ tiers }, request) => {
  const { access, secret, awsrole, awsroleARN, awsroleWebIdentity } = validMembers(
    keysSchema,
    await readSealed(request),
  );
  if (awsrole || awsroleARN || awsroleWebIdentity) throw roleRefusal();
  await tiers.admin.setKeys(request.rest, { AccessKey: access, SecretKey: secret });
});

export const verifyTier = tierCall(({ tiers }, { rest }) => tiers.admin.check(rest));

export const unavailableTiers = tierCall(async ({ tiers }, request) => {
  const timeoutMs = requiredParameter(request, 'timeoutMs');
  if (!/^[1-9]\d*$/.test(timeoutMs))
    throw invalidArgument('The parameter "timeoutMs" must be a positive whole number.');
  return { json: { tiers: await tiers.admin.unavailable(Number(timeoutMs)) } };
});

export const removeTier = tierCall(({ tiers }, request) => tiers.admin.remove(request.rest, isForced(request)));

export const listTiers = tierCall(async ({ tiers }) => {
  const listed = [...(await tiers.admin.list())].map(([name, tier]) => listedTier(name, tier));
  return { json: listed.length === 0 ? null : listed };
});

function listedTier(name: string, { type, remote }: Tier): object {
  const shown = { ...remote, SecretKey: remote.SecretKey && 'REDACTED' };
  const section = Object.fromEntries(Object.entries(shown).filter(([, value]) => value !== ''));
  return {
    Version: 'v1',
    Type: type.toLowerCase() || 'unsupported',
    Name: name,
    ...(type !== '' && { [type]: section }),
  };
}

/** The usage is that of the last scan cycle. */
export const tierStats = tierCall(async ({ tiers, healing, clock }) => {
  const configured = await tiers.admin.list();
  if (configured.size === 0) return { json: null };
  const usage = usageByTier(healing);
  const recent = await tiers.recentTransitions();
  const rows = [['STANDARD', 'internal'], ...[...configured].map(([name, { type }]) => [name, type.toLowerCase()])];
  const nowMs = clock.now();
  return {
    json: rows.map(([Name = '', Type]) => {
      const bins = Array.from({ length: 24 }, () => NO_TIER_USAGE);
      for (const count of recent)
        if (count.tier === Name && count.hour > nowMs / HOUR_MS - 24)
          bins[count.hour % 24] = sumUsage(bins[count.hour % 24], count);
      const DailyStats = { Bins: bins.map(statsJson), UpdatedAt: new Date(nowMs).toISOString() };
      return { Name, Type, Stats: statsJson(usage.get(Name) ?? NO_TIER_USAGE), DailyStats };
    }),
  };
});

function statsJson({ size, versions, objects }: TierUsage): object {
  return { totalSize: size, numVersions: versions, numObjects: objects };
}

export const recallTier = tierCall(async ({ tiers, jobs, healing, isIsolated }, request) => {
  if (isIsolated) throw isolatedError('move objects out of tiers');
  const tier = requiredParameter(request, 'tier');
  await tiers.admin.usable(tier);
  const { versions, size } = usageByTier(healing).get(tier) ?? NO_TIER_USAGE;
  const { id } = await jobs.start<RecallParams>({
    kind: 'tier-recall',
    params: { tier },
    description: `tier ${tier}`,
    // Do not run beside a decommission or rebalance: a key that moves to another pool meanwhile could be missed.
    exclusive: 'pools',
    startedBy: request.who.user,
    total: { objects: versions, bytes: size },
  });
  return { json: { id } };
});

function isForced({ query }: AdminRequest): boolean {
  const text = query.get('force') || 'false';
  if (text !== 'true' && text !== 'false') throw invalidArgument('The parameter "force" must be true or false.');
  return text === 'true';
}
