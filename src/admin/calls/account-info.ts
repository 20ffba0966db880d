/** `accountinfo`: the requester's permissions and accessible buckets. */
import { orUndefined } from '../../base/index.js';
import { bucketQuota, parseTagging, type BucketSettings } from '../../bucket/index.js';
import { policyOf, policyOfUser } from '../../iam/index.js';
import type { AdminResponse, AdminRequest, AdminContext } from '../context.js';
import { wireTime } from '../wire.js';
import { backendOf } from './info.js';

export async function accountInfo(context: AdminContext, request: AdminRequest): Promise<AdminResponse> {
  const { who, may } = request;
  const directory = await context.changes.directory();
  const [reports, buckets] = await Promise.all([context.nodes.reports(), context.store.listBuckets()]);
  const usage = context.healing.usage();
  // Lets the console flag public buckets without one request per bucket.
  const withPolicies = request.query.get('mts-policies') === 'true';
  const shown = buckets.map(async ({ name, createdMs }) => {
    const access = {
      read: may('s3:ListBucket', name) || may('s3:GetBucketLocation', name),
      write: may('s3:PutObject', name),
    };
    if (!access.read && !access.write) return undefined;
    // A bucket may be deleted while the others are being read.
    const settings = await orUndefined(context.store.bucketSettings(name), 'bucket-not-found');
    if (settings === undefined) return undefined;
    const counted = usage.buckets.get(name);
    return {
      name,
      size: counted?.size ?? 0,
      objects: counted?.objects ?? 0,
      objectHistogram: Object.fromEntries(counted?.sizeHistogram ?? []),
      objectsVersionsHistogram: Object.fromEntries(counted?.versionHistogram ?? []),
      details: detailsOf(settings),
      prefixUsage: null,
      created: wireTime(createdMs),
      access,
      ...(withPolicies && may('s3:GetBucketPolicy', name) && { mts: { policy: policyText(settings) } }),
    };
  });
  return {
    json: {
      AccountName: who.user,
      Server: backendOf(context, reports),
      Policy: who.isRoot
        ? policyOf({ directory }, 'consoleAdmin').document
        : policyOfUser(directory, who.user, who.groups),
      Buckets: (await Promise.all(shown)).filter((bucket) => bucket !== undefined),
    },
  };
}

const policyText = ({ documents }: BucketSettings): string =>
  new TextDecoder().decode(documents.get('PolicyConfigJSON'));

function detailsOf({ versioning, documents }: BucketSettings): object {
  const has = (name: 'ObjectLockConfigXML' | 'ReplicationConfigXML'): boolean => (documents.get(name)?.length ?? 0) > 0;
  const tags = documents.get('TaggingConfigXML');
  return {
    versioning: versioning === 'enabled',
    versioningSuspended: versioning === 'suspended',
    locking: has('ObjectLockConfigXML'),
    replication: has('ReplicationConfigXML'),
    tags: tags === undefined || tags.length === 0 ? null : Object.fromEntries(parseTagging(tags, 'bucket')),
    quota: bucketQuota(documents.get('QuotaConfigJSON')),
  };
}
