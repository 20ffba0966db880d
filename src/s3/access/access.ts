/**
 * Authorization of S3 requests, between signature check and handler. The requester's policies decide; for anonymous
 * requests, the bucket policy does. The root user is never checked.
 */
import { isStorageError, type Clock } from '../../base/index.js';
import { publicAccessBlock } from '../../bucket/index.js';
import {
  decideForBucket,
  parseBucketPolicy,
  type Authority,
  type Decision,
  type ConditionValues,
  type Policy,
  type Requester,
} from '../../iam/index.js';
import type { ObjectInfo, ObjectStore } from '../../store/index.js';
import { S3Error } from '../errors.js';
import { metaValue, TAGGING_KEY } from '../parameters/metadata.js';
import { namesLegalHold, namesRetention } from '../parameters/lock.js';
import { hasOriginHeaders } from '../parameters/origin.js';
import { parseTags } from '../parameters/tag-text.js';
import { trimKey } from '../parameters/values.js';
import { actionsOf, type OperationName } from '../operations.js';
import { header, type RawRequest } from '../request/request.js';
import { AuthorizationContext, type ExistingTags } from './context.js';
import { versionOf, type RequestDetails } from './request-keys.js';

/** The requester's permissions. Bucket and key default to those of the request. */
export interface Permission {
  /** Conditions use the tags of `found` if it is given, and otherwise read those of the stored version. */
  readonly may: (
    action: string,
    bucket?: string,
    key?: string,
    details?: RequestDetails,
    found?: ObjectInfo,
  ) => Promise<boolean>;
  /** True only for an explicit Deny: some actions are implied by others unless a policy denies them. */
  readonly isDenied: (
    action: string,
    bucket: string,
    key: string,
    details?: RequestDetails,
    found?: ObjectInfo,
  ) => Promise<boolean>;
  /**
   * Throws AccessDenied unless the action (default GetObject) is allowed on the version that was found. The object may
   * have been replaced since its tags were read for the decision.
   */
  readonly confirm: (bucket: string, opened: ObjectInfo, details?: RequestDetails, action?: string) => Promise<void>;
  /** True once a decision has consulted the tags of an existing object. */
  readonly dependsOnTags: () => boolean;
}

export const OWNER: Permission = {
  may: () => Promise.resolve(true),
  isDenied: () => Promise.resolve(false),
  confirm: () => Promise.resolve(),
  dependsOnTags: () => false,
};

/** Each action here is also granted by the action that it maps to. */
const IMPLIED: Readonly<Record<string, string>> = { HeadBucket: 'ListBucket', ListBucketVersions: 'ListBucket' };

export class Access {
  /** Parsed bucket policies by their stored document: one listing can take thousands of decisions. */
  readonly #policies = new WeakMap<Uint8Array, Policy>();

  constructor(
    private readonly authority: Authority,
    private readonly store: Pick<ObjectStore, 'bucketSettings' | 'stat'>,
    private readonly clock: Clock,
  ) {}

  /** `who` is undefined for an anonymous request. */
  of(request: RawRequest, operation: OperationName, who: Requester | undefined): Permission {
    if (who?.isOwner === true) return OWNER;
    const { target } = request;
    const context = new AuthorizationContext(request, who, this.clock, operation);
    let dependsOnTags = false;
    const decide = async (
      name: string,
      bucket: string,
      key: string,
      details: RequestDetails = {},
      opened?: ObjectInfo,
    ): Promise<Decision> => {
      const action = `s3:${name}`;
      const policy = who === undefined ? await this.#policyOf(bucket) : undefined;
      const evaluate = (facts: ConditionValues): Decision => {
        if (who !== undefined) return this.authority.decide(who, { action, bucket, key, facts });
        return policy === undefined ? 'open' : decideForBucket(policy, '', { action, bucket, key, facts });
      };
      const tags: ExistingTags = { known: undefined, isNeeded: false };
      const first = context.decide(evaluate, details, tags);
      if (!tags.isNeeded || key === '') return first;
      dependsOnTags = true;
      tags.known = opened
        ? tagsIn(opened)
        : await this.#tagsOf(bucket, key, versionOf({ request, operation, details }));
      return context.decide(evaluate, details, tags);
    };
    return {
      may: async (
        action,
        bucket = target.bucket,
        key = ofBucket(action) ? '' : trimKey(target.key),
        details,
        found,
      ) => {
        const decision = await decide(action, bucket, key, details, found);
        const other = IMPLIED[action];
        if (decision === 'allowed' || other === undefined) return decision === 'allowed';
        return (await decide(other, bucket, key)) === 'allowed';
      },
      isDenied: async (...question) => (await decide(...question)) === 'denied',
      dependsOnTags: () => dependsOnTags,
      confirm: async (bucket, opened, details, action = 'GetObject') => {
        if (dependsOnTags && (await decide(action, bucket, opened.key, details, opened)) !== 'allowed')
          throw new S3Error('AccessDenied');
      },
    };
  }

  /** The bucket policy, for anonymous requests. An unparsable policy allows nothing. */
  async #policyOf(bucket: string): Promise<Policy | undefined> {
    try {
      const settings = await this.store.bucketSettings(bucket);
      const document = settings.documents.get('PolicyConfigJSON');
      if (document === undefined || publicAccessBlock(settings).has('RestrictPublicBuckets')) return undefined;
      const policy =
        this.#policies.get(document) ?? parseBucketPolicy(JSON.parse(Buffer.from(document).toString('utf8')), bucket);
      this.#policies.set(document, policy);
      return policy;
    } catch (error) {
      if (
        error instanceof SyntaxError ||
        isStorageError(error, 'policy-invalid', 'document-malformed', 'bucket-not-found')
      )
        return undefined;
      throw error;
    }
  }

  async #tagsOf(bucket: string, key: string, versionId: string | undefined): Promise<ReadonlyMap<string, string>> {
    try {
      const info = await this.store.stat(bucket, key, versionId === undefined ? {} : { versionId });
      return tagsIn(info);
    } catch (error) {
      if (isStorageError(error, 'bucket-not-found', 'object-not-found', 'version-not-found', 'delete-marker'))
        return new Map();
      throw error;
    }
  }
}

const tagsIn = (info: ObjectInfo): ReadonlyMap<string, string> =>
  new Map(parseTags(metaValue(info, TAGGING_KEY) ?? ''));

/** Bucket actions have `Bucket` in their name. Some, such as those for ACLs, are also checked for object URLs. */
const ofBucket = (action: string): boolean => action.includes('Bucket');

const NEW_OBJECTS: ReadonlySet<OperationName> = new Set([
  'PutObject',
  'PostObject',
  'CopyObject',
  'CreateMultipartUpload',
]);

/** Creating a bucket or object with lock settings needs the same permissions as setting them later. */
function locksIn(request: RawRequest, operation: OperationName): readonly string[] {
  if (operation === 'CreateBucket')
    return header(request, 'x-amz-bucket-object-lock-enabled')?.toLowerCase() === 'true'
      ? ['PutBucketObjectLockConfiguration', 'PutBucketVersioning']
      : [];
  if (!NEW_OBJECTS.has(operation)) return [];
  return [
    ...(namesRetention(request) ? ['PutObjectRetention'] : []),
    ...(namesLegalHold(request) ? ['PutObjectLegalHold'] : []),
  ];
}

/** GetObjectAttributes is the only read that needs different actions if it names a version. */
const ATTRIBUTES_OF_VERSIONS = ['GetObjectVersionAttributes', 'GetObjectVersion'];

function actionsFor({ target }: RawRequest, operation: OperationName): readonly string[] {
  const isOfVersion = operation === 'GetObjectAttributes' && (target.query.get('versionId') ?? '') !== '';
  return isOfVersion ? ATTRIBUTES_OF_VERSIONS : actionsOf(operation);
}

/** The actions to authorize before the handler runs. Supplying source version metadata needs replication permission. */
export function neededFor(request: RawRequest, operation: OperationName): readonly string[] {
  const named = [...actionsFor(request, operation), ...locksIn(request, operation)];
  const isWrite = operation === 'PutObject' || operation === 'CreateMultipartUpload';
  const claimsOrigin = hasOriginHeaders(request) || (isWrite && request.target.query.has('versionId'));
  if (!claimsOrigin) return named;
  return [...named, operation === 'DeleteObject' ? 'ReplicateDelete' : 'ReplicateObject'];
}

/** Throws AccessDenied unless all actions are allowed. */
export async function requirePermissions({ may }: Permission, actions: readonly string[]): Promise<void> {
  for (const action of actions) if (!(await may(action))) throw new S3Error('AccessDenied');
}

/** Permission to delete an object includes its versions, unless a policy explicitly denies that. */
export async function refuseVersionDeletion(
  permission: Permission,
  bucket: string,
  key: string,
  versionId: string,
  found?: ObjectInfo,
): Promise<void> {
  if (await permission.isDenied('DeleteObjectVersion', bucket, key, { versionId }, found))
    throw new S3Error('AccessDenied');
}
