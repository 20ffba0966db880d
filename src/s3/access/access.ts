/**
 * Authorization of S3 requests, between signature check and handler. The requester's policies decide; for anonymous
 * requests, the bucket policy does. A Deny in the bucket policy applies to both. The root user is never checked.
 */
import { setImmediate } from 'node:timers/promises';
import { orUndefined, type Clock } from '../../base/index.js';
import {
  AWS_ACTION_OF_OPERATION,
  EvaluationBudget,
  type AccessRequest,
  type Authority,
  type Decision,
  type ConditionValues,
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
import { bucketPolicyFor, decideWithBucketPolicy } from './bucket-policies.js';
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

/** After this much policy evaluation, a request lets others run. */
const STEPS_PER_TURN = 500_000;

/** What an action stands for in an operation, if AWS has a more specific one. */
function meaningOf(
  action: string,
  bucket: string,
  operation: OperationName,
  { target }: RawRequest,
): Pick<AccessRequest, 'awsAction' | 'aclKey'> | undefined {
  if (operation === 'ListBuckets' && bucket !== '') return { awsAction: 's3:ListAllMyBuckets' };
  if (operation === 'ListenNotification' && bucket !== '') return { awsAction: 's3:ListenBucketNotification' };
  const [standIn, awsAction] = AWS_ACTION_OF_OPERATION.get(operation) ?? [];
  return standIn === action ? { awsAction, aclKey: trimKey(target.key) || undefined } : undefined;
}

export class Access {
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
    const budget = new EvaluationBudget();
    let turnEnd = STEPS_PER_TURN;
    let dependsOnTags = false;
    const decide = async (
      name: string,
      bucket: string,
      key: string,
      details: RequestDetails = {},
      opened?: ObjectInfo,
    ): Promise<Decision> => {
      const action = `s3:${name}`;
      const policy = await bucketPolicyFor(this.authority, this.store, who, bucket);
      while (budget.spent > turnEnd) {
        await setImmediate();
        turnEnd = budget.spent + STEPS_PER_TURN;
      }
      const meaning = meaningOf(action, bucket, operation, request);
      const evaluate = (conditionValues: ConditionValues): Decision =>
        decideWithBucketPolicy(this.authority, who, policy, {
          action,
          bucket,
          key,
          conditionValues,
          budget,
          ...meaning,
        });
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
      may: async (action, bucket = target.bucket, key = ofBucket(action) ? '' : trimKey(target.key), details, found) =>
        (await decide(action, bucket, key, details, found)) === 'allowed',
      isDenied: async (...question) => (await decide(...question)) === 'denied',
      dependsOnTags: () => dependsOnTags,
      confirm: async (bucket, opened, details, action = 'GetObject') => {
        if (dependsOnTags && (await decide(action, bucket, opened.key, details, opened)) !== 'allowed')
          throw new S3Error('AccessDenied');
      },
    };
  }

  async #tagsOf(bucket: string, key: string, versionId: string | undefined): Promise<ReadonlyMap<string, string>> {
    const reading = this.store.stat(bucket, key, versionId === undefined ? {} : { versionId });
    const info = await orUndefined(
      reading,
      'bucket-not-found',
      'object-not-found',
      'version-not-found',
      'delete-marker',
    );
    return info === undefined ? new Map() : tagsIn(info);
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
