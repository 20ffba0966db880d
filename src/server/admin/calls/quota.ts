/** Bucket quotas. */
import { bucketQuota, type BucketSettings, type Quota } from '../../../shared/bucket/index.js';
import { defineSchema } from '../../../shared/encoding/index.js';
import type { AdminResponse, AdminRequest, AdminContext } from '../context.js';
import { invalidArgument } from '../errors.js';
import { readPlain, validMembers, requiredParameter, type Members } from '../sealed.js';

export async function getBucketQuota({ store }: AdminContext, request: AdminRequest): Promise<AdminResponse> {
  const { documents } = await store.bucketSettings(requiredParameter(request, 'bucket'));
  return { json: bucketQuota(documents.get('QuotaConfigJSON')) };
}

export async function setBucketQuota({ store }: AdminContext, request: AdminRequest): Promise<AdminResponse> {
  const bucket = requiredParameter(request, 'bucket');
  const members = await readPlain(request);
  await store.updateBucket(bucket, quotaDocuments(members));
  const { quota, size } = quotaIn(members);
  request.note({ bytes: String(size || quota) });
  return { empty: 200 };
}

/** Converts a quota request to bucket settings. Throws XMinioAdminConfigBadJSON, XMinioAdminInvalidArgument. */
export function quotaDocuments(members: Members): BucketSettings['documents'] {
  const quota = quotaIn(members);
  const isSet = quota.quota > 0 || quota.size > 0;
  return new Map([['QuotaConfigJSON', Buffer.from(isSet ? JSON.stringify(quota) : '')]]);
}

const quotaSchema = defineSchema((v) => {
  const message = 'expected a whole number of 0 or more';
  const limit = v.nullish(v.pipe(v.number(message), v.safeInteger(message), v.minValue(0, message)), 0);
  const fields = { quota: limit, size: limit, rate: limit, requests: limit, quotatype: v.nullish(v.string()) };
  return v.fields(fields, { ignoreCase: true });
});

function quotaIn(members: Members): Quota {
  const { quota, size, rate, requests, quotatype } = validMembers(quotaSchema, members);
  if (rate > 0 || requests > 0)
    throw invalidArgument('Bucket rate and request limits are not supported: set "rate" and "requests" to 0.');
  const type = quotatype || undefined;
  if (type !== 'hard' && (type !== undefined || quota + size > 0))
    throw invalidArgument('The "quotatype" must be "hard": other quota types are not supported.');
  return { quota, size, rate: 0, requests: 0, ...(type === 'hard' && { quotatype: type }) };
}
