/**
 * The actions that the calls of a peer site stand for. The sites' service account needs no permission for them, but a Deny
 * in its owner's policies applies. Removing or disabling an identity is never refused, so that revocations always arrive.
 */
import { explain } from '../../../shared/policy/index.js';
import { isOff } from '../../iam/index.js';
import { S3Error } from '../../s3/index.js';
import type { AdminRequest } from '../context.js';
import { parseMembers, type Members } from '../sealed.js';

const BUCKET_OPERATIONS: Readonly<Record<string, readonly string[]>> = {
  'make-with-versioning': ['s3:CreateBucket'],
  'configure-replication': ['s3:PutReplicationConfiguration'],
  'delete-bucket': ['s3:DeleteBucket'],
  'force-delete-bucket': ['s3:DeleteBucket', 's3:ForceDeleteBucket'],
};

const SETTINGS: Readonly<Record<string, string>> = {
  'version-config': 's3:PutBucketVersioning',
  'object-lock-config': 's3:PutBucketObjectLockConfiguration',
  'public-access-block': 's3:PutBucketPolicy',
  policy: 's3:PutBucketPolicy',
  tags: 's3:PutBucketTagging',
  'sse-config': 's3:PutEncryptionConfiguration',
  'quota-config': 'admin:SetBucketQuota',
  'lc-config': 's3:PutLifecycleConfiguration',
  'cors-config': 's3:PutBucketCors',
};

/** The value at a path. The sites module validates the message; a malformed one stands for no action here. */
const at = (value: unknown, ...path: readonly string[]): unknown =>
  path.reduce((outer, name) => (outer as Members | null | undefined)?.[name], value);

const entryOf = <T>(table: Readonly<Record<string, T>>, name: unknown): T | undefined =>
  typeof name === 'string' && Object.hasOwn(table, name) ? table[name] : undefined;

/** For each type of identity change, its action if it grants something. */
const GRANTS: Readonly<Record<string, (item: Members) => string | false>> = {
  policy: (item) => at(item, 'policy', 'Statement', 'length') !== 0 && Boolean(item['policy']) && 'admin:CreatePolicy',
  'iam-user': ({ iamUser }) =>
    at(iamUser, 'isDeleteReq') !== true &&
    !isOff(at(iamUser, 'userReq', 'status')) &&
    (at(iamUser, 'userReq', 'secretKey') ? 'admin:CreateUser' : 'admin:EnableUser'),
  'group-info': ({ groupInfo }) =>
    at(groupInfo, 'updateReq', 'isRemove') !== true &&
    !isOff(at(groupInfo, 'updateReq', 'groupStatus')) &&
    'admin:AddUserToGroup',
  'policy-mapping': ({ policyMapping }) => Boolean(at(policyMapping, 'policy')) && 'admin:AttachUserOrGroupPolicy',
  'service-account': ({ serviceAccountChange: change }) => {
    const [created, updated] = [at(change, 'crSvcAccCreate'), at(change, 'crSvcAccUpdate')];
    if (!(created ?? updated) || isOff(at(created ?? updated, 'status'))) return false;
    return created ? 'admin:CreateServiceAccount' : 'admin:UpdateServiceAccount';
  },
};

async function refuseDenied(request: AdminRequest, actions: readonly string[], bucket = ''): Promise<void> {
  for (const action of actions) {
    const [family, name = ''] = action.split(':');
    const result =
      family === 's3' ? await request.permission.evaluate(name, bucket, '') : request.evaluate(`admin:${name}`, bucket);
    if (result.decision === 'denied')
      throw new S3Error('AccessDenied', `A policy of ${request.who.user}, who added this site, denies ${action}.`, {
        reason: explain(result, action, bucket),
      });
  }
}

export async function authorizePeerBucketOperation(
  request: AdminRequest,
  query: Readonly<Record<string, string>>,
): Promise<void> {
  const locking = query['lockEnabled'] === 'true' ? ['s3:PutBucketObjectLockConfiguration'] : [];
  await refuseDenied(request, [...(entryOf(BUCKET_OPERATIONS, query['operation']) ?? []), ...locking], query['bucket']);
}

export async function authorizePeerSetting(request: AdminRequest, body: Uint8Array): Promise<void> {
  if (request.who.isOwner) return;
  const { type, bucket, policy, cors } = parseMembers(body);
  let action = entryOf(SETTINGS, type);
  if (type === 'policy' && !policy) action = 's3:DeleteBucketPolicy';
  if (type === 'cors-config' && !cors) action = 's3:DeleteBucketCors';
  if (action !== undefined && typeof bucket === 'string') await refuseDenied(request, [action], bucket);
}

export async function authorizePeerIdentity(request: AdminRequest, body: Uint8Array): Promise<void> {
  if (request.who.isOwner) return;
  const item = parseMembers(body);
  const action = entryOf(GRANTS, item['type'])?.(item);
  if (action) await refuseDenied(request, [action]);
}

/** Aligning a site with the members can replace every setting of a bucket, drop its versions and remove it. */
export function authorizeAlignment(request: AdminRequest, bucket: string): Promise<void> {
  const removals = [
    's3:DeleteBucket',
    's3:ForceDeleteBucket',
    's3:DeleteBucketPolicy',
    's3:DeleteObject',
    's3:DeleteObjectVersion',
  ];
  return refuseDenied(request, request.who.isOwner ? [] : [...Object.values(SETTINGS), ...removals], bucket);
}
