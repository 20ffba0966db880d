/** `accountinfo`: the requester's permissions and accessible buckets. */
import { isStorageError, matchesWildcard, orUndefined } from '../../../shared/base/index.js';
import { bucketQuota, parseTagging, type BucketSettings } from '../../../shared/bucket/index.js';
import type { BucketInfo } from '../../../engine/store/index.js';
import { policyOf, policyOfUser, type Directory, type Requester } from '../../iam/index.js';
import { listingOf, sampleKeys, usableFolders, type Permission } from '../../s3/index.js';
import type { AdminResponse, AdminRequest, AdminContext } from '../context.js';
import { wireTime } from '../drive-json.js';
import { backendOf } from './info.js';

export async function accountInfo(context: AdminContext, request: AdminRequest): Promise<AdminResponse> {
  const { who, permission } = request;
  const directory = await context.changes.directory();
  const [reports, buckets] = await Promise.all([context.nodes.reports(), bucketsFor(context, request)]);
  const usage = context.healing.usage();
  // Lets the console flag public buckets without one request per bucket.
  const withPolicies = request.query.get('mts-policies') === 'true';
  // For the console, also include the buckets that ListBuckets would show, and those in which the user may access only
  // certain folders (prefixes).
  const isForConsole = request.query.get('mts-console') === 'true';
  const paths = permission.grantedPaths();
  const seesAll = isForConsole && (await permission.may('ListAllMyBuckets', '', ''));
  const shown = buckets.map(async ({ name, createdMs }) => {
    const atTop = await accessAtTop(permission, name).catch((error: unknown) => {
      // Skip a bucket without a read quorum, so that its error does not keep the user from seeing their other buckets.
      // If the user's policies name that bucket, report the error instead.
      const isNamed = paths.some((path) => matchesWildcard(path.split('/', 1)[0] ?? '', name));
      if (isNamed || !isStorageError(error, 'read-quorum')) throw error;
      return { read: false, write: false };
    });
    const access = isForConsole ? await withFolders(atTop, permission, paths, name) : atTop;
    if (!access.read && !access.write)
      return seesAll
        ? { name, size: 0, objects: 0, details: NO_DETAILS, created: wireTime(createdMs), access }
        : undefined;
    // A bucket may be deleted while the others are being read.
    const settings = await orUndefined(context.store.bucketSettings(name), 'bucket-not-found');
    if (settings === undefined) return undefined;
    const counted = atTop.read || atTop.write ? usage.buckets.get(name) : undefined;
    return {
      name,
      size: counted?.size ?? 0,
      objects: counted?.objects ?? 0,
      objectHistogram: Object.fromEntries(counted?.sizeHistogram ?? []),
      objectsVersionsHistogram: Object.fromEntries(counted?.versionHistogram ?? []),
      details: { ...detailsOf(settings), ...(!atTop.read && !atTop.write && { tags: null }) },
      prefixUsage: null,
      created: wireTime(createdMs),
      access,
      ...(withPolicies &&
        (await permission.may('GetBucketPolicy', name, '')) && { mts: { policy: policyText(settings) } }),
    };
  });
  return {
    json: {
      AccountName: who.user,
      Server: backendOf(context, reports),
      Policy: who.isRoot
        ? policyOf({ directory }, 'consoleAdmin').document
        : 'roleArn' in who.claims
          ? policyOfRole(context, directory, who)
          : policyOfUser(directory, who.user, who.groups),
      Buckets: (await Promise.all(shown)).filter((bucket) => bucket !== undefined),
      ...(request.query.get('mts-owner') === 'true' && { mts: { isOwner: who.isOwner } }),
    },
  };
}

/**
 * All buckets, or only the one that `mts-bucket` names. A console page about one bucket sends that parameter, so that
 * the page does not get slower with the number of buckets.
 */
async function bucketsFor({ store }: AdminContext, { query }: AdminRequest): Promise<readonly BucketInfo[]> {
  const name = query.get('mts-bucket');
  if (name === undefined) return store.listBuckets();
  const { createdMs = 0 } = (await orUndefined(store.bucketSettings(name), 'bucket-not-found', 'read-quorum')) ?? {};
  // If the bucket's settings are unreadable or have no creation time, take that time from the list of all buckets.
  return createdMs > 0 ? [{ name, createdMs }] : (await store.listBuckets()).filter((one) => one.name === name);
}

/** The policies of an OpenID role as one document. They come from the provider's settings, not from attachments. */
function policyOfRole({ authority }: AdminContext, directory: Directory, who: Requester): object {
  const documents = authority
    .policiesOf(who)
    .map(
      ({ origin }) => directory.policy(origin?.name ?? '')?.document as { readonly Statement?: unknown } | undefined,
    );
  return { Version: '2012-10-17', Statement: documents.flatMap((document) => document?.Statement ?? []) };
}

interface BucketAccess {
  readonly read: boolean;
  readonly write: boolean;
}

const NO_DETAILS = { versioning: false, versioningSuspended: false, locking: false, quota: null };

const accessAtTop = async ({ may }: Permission, bucket: string): Promise<BucketAccess> => ({
  read: (await may('ListBucket', bucket, '', listingOf(''))) || (await may('GetBucketLocation', bucket, '')),
  write: await may('PutObject', bucket, ''),
});

async function withFolders(
  atTop: BucketAccess,
  permission: Permission,
  paths: readonly string[],
  bucket: string,
): Promise<BucketAccess> {
  let { read, write } = atTop;
  for (const key of sampleKeys(paths, bucket, '').slice(1)) write ||= await permission.may('PutObject', bucket, key);
  if (write) return { read, write };
  for await (const { mayWrite } of usableFolders(permission, paths, bucket, '')) {
    if (mayWrite) return { read, write: true };
    read = true;
  }
  return { read, write };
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
