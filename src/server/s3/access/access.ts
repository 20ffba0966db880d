/**
 * Authorization of S3 requests, between signature check and handler. The requester's policies decide; for anonymous
 * requests, the bucket policy does. A Deny in the bucket policy applies to both. The root user is never checked.
 */
import { setImmediate } from 'node:timers/promises';
import { isStorageError, orUndefined, type Clock } from '../../../shared/base/index.js';
import {
  AWS_ACTION_OF_OPERATION,
  EvaluationBudget,
  grantedPaths,
  type AccessRequest,
  type AccessResult,
} from '../../../shared/policy/index.js';
import type { Authority, Requester } from '../../iam/index.js';
import type { ObjectInfo, ObjectStore } from '../../../engine/store/index.js';
import type { OperationName } from '../operations.js';
import { metaValue, modTimeMs, TAGGING_KEY } from '../parameters/metadata.js';
import { parseTags } from '../parameters/tag-text.js';
import { trimKey } from '../parameters/values.js';
import type { RawRequest } from '../request/request.js';
import { bucketPolicyFor, evaluateWithBucketPolicy } from './bucket-policies.js';
import { AuthorizationContext, type StoredValues } from './context.js';
import { denial, OWNER, type Permission } from './permission.js';
import { versionOf } from './request-keys.js';
import { creatingHeaders, type UploadDefaults } from './upload-keys.js';

/** After this many steps of policy evaluation, a request yields to the event loop. */
const STEPS_PER_TURN = 500_000;

/**
 * mts authorizes some operations under a more general action than AWS does, for example GetBucketAcl under
 * s3:GetBucketPolicy. For those, this returns the AWS action, so that policy evaluation can consider it too.
 */
function meaningOf(
  action: string,
  bucket: string,
  operation: OperationName | undefined,
  { target }: RawRequest,
): Pick<AccessRequest, 'awsAction' | 'aclKey'> | undefined {
  if (operation === 'ListenNotification' && bucket !== '') return { awsAction: 's3:ListenBucketNotification' };
  const [standIn, awsAction] = AWS_ACTION_OF_OPERATION.get(operation ?? '') ?? [];
  return standIn === action ? { awsAction, aclKey: trimKey(target.key) || undefined } : undefined;
}

export type AccessStore = Pick<ObjectStore, 'bucketSettings' | 'stat' | 'uploadInfo' | 'completedUpload'>;

export class Access {
  constructor(
    private readonly authority: Authority,
    private readonly store: AccessStore,
    private readonly clock: Pick<Clock, 'now'>,
    private readonly defaults: UploadDefaults = { encryptsAll: false },
  ) {}

  /**
   * @param operation undefined for a call outside the S3 API
   * @param who undefined for an anonymous request
   */
  of(request: RawRequest, operation: OperationName | undefined, who: Requester | undefined): Permission {
    if (who?.isOwner === true) return OWNER;
    const { authority } = this;
    const { target } = request;
    const context = new AuthorizationContext(request, who, this.clock, operation);
    const budget = new EvaluationBudget();
    let turnEnd = STEPS_PER_TURN;
    let dependsOnTags = false;
    const keyFor = (name: string): string => (ofBucket(name) ? '' : trimKey(target.key));
    const evaluate: Permission['evaluate'] = async (
      name,
      bucket = target.bucket,
      key = keyFor(name),
      details = {},
      found,
    ) => {
      const action = `s3:${name}`;
      const policy = await bucketPolicyFor(authority, this.store, who, bucket);
      while (budget.spent > turnEnd) {
        await setImmediate();
        turnEnd = budget.spent + STEPS_PER_TURN;
      }
      const { awsAction, aclKey } = meaningOf(action, bucket, operation, request) ?? details;
      const wanted = { action, bucket, key, budget, awsAction, aclKey };
      const needed = new Set<string>();
      const evaluateWith = (stored?: Omit<StoredValues, 'needed'>): AccessResult =>
        context.evaluate(
          action,
          (conditionValues) => evaluateWithBucketPolicy(authority, who, policy, { ...wanted, conditionValues }),
          details,
          { ...stored, needed },
        );
      const first = evaluateWith();
      if (needed.size === 0 || key === '') return first;
      if (!needed.has('ExistingObjectTag')) return this.#evaluatePart(request, first, needed, evaluateWith);
      dependsOnTags = true;
      const tags = found ? tagsIn(found) : await this.#tagsOf(bucket, key, versionOf({ request, operation, details }));
      return evaluateWith({ tags });
    };
    const require: Permission['require'] = async (name, bucket = target.bucket, key = keyFor(name), details, found) => {
      const result = await evaluate(name, bucket, key, details, found);
      if (result.decision !== 'allowed') throw denial(result, `s3:${name}`, bucket, key);
    };
    return {
      evaluate,
      require,
      may: async (...question) => (await evaluate(...question)).decision === 'allowed',
      dependsOnTags: () => dependsOnTags,
      confirm: async (bucket, opened, details, action = 'GetObject') => {
        if (dependsOnTags) await require(action, bucket, opened.key, details, opened);
      },
      grantedPaths: () =>
        who === undefined
          ? []
          : grantedPaths([...(who.session ? [who.session] : []), ...authority.policiesOf(who)], context.commonValues),
    };
  }

  /**
   * Decides UploadPart, UploadPartCopy or CompleteMultipartUpload with the condition values of the request that created
   * the upload. That request's headers are reconstructed from the upload; if several sets of headers are possible, one
   * allowed set is enough. Throws upload-not-found.
   */
  async #evaluatePart(
    request: RawRequest,
    withoutUpload: AccessResult,
    needed: ReadonlySet<string>,
    evaluateWith: (stored: Pick<StoredValues, 'upload'>) => AccessResult,
  ): Promise<AccessResult> {
    const { bucket, key, query } = request.target;
    const name = [bucket, trimKey(key), query.get('uploadId') ?? ''] as const;
    let upload;
    try {
      // The upload may be complete already: a client repeats CompleteMultipartUpload if the response was lost.
      upload =
        (await orUndefined(this.store.uploadInfo(...name), 'upload-not-found')) ??
        (await this.store.completedUpload(...name));
    } catch (error) {
      // Evaluating a policy with a Deny always asks for the upload's tag keys, to see whether the write also counts as
      // s3:PutObjectTagging. If that was the only reason to read the upload, keep the decision made without it, and let
      // the handler report the missing upload or bucket.
      const isRoutine = needed.size === 1 && needed.has('RequestObjectTagKeys');
      if (isRoutine && isStorageError(error, 'upload-not-found', 'bucket-not-found')) return withoutUpload;
      throw error;
    }
    const nowMs = 'initiatedMs' in upload ? upload.initiatedMs : modTimeMs(upload);
    let refusal: AccessResult | undefined;
    for (const headers of creatingHeaders(upload, await this.store.bucketSettings(bucket), this.defaults)) {
      const message = { headers, rawHeaders: [], socket: request.message.socket };
      const result = evaluateWith({ upload: { request: { method: 'POST', target: request.target, message }, nowMs } });
      if (result.decision === 'allowed') return result;
      refusal ??= result;
    }
    return refusal ?? withoutUpload;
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

/**
 * True for an action on a bucket, which has `Bucket` in its name. Such an action is decided without the key, even if
 * the request is for an object: GetObjectAcl, for example, needs s3:GetBucketPolicy on the bucket.
 */
const ofBucket = (action: string): boolean => action.includes('Bucket');
