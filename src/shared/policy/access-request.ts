/** The input and the result of an authorization decision. */
import type { EvaluationBudget } from './budget.js';
import type { ConditionValues } from './condition-values.js';

/** An action to authorize. */
export interface AccessRequest {
  /** `s3:GetObject`, `admin:ServerInfo`. */
  readonly action: string;
  /** Empty if the action does not apply to a specific bucket. KMS actions have the name of the key here. */
  readonly bucket: string;
  readonly key: string;
  readonly conditionValues: ConditionValues;
  /**
   * The action that AWS requires for the operation, if MinIO authorizes it as `action` instead. For example,
   * `s3:GetBucketAcl` is authorized as `s3:GetBucketPolicy`. A Deny of either applies.
   */
  readonly awsAction?: string | undefined;
  /**
   * Only for GetObjectAcl and PutObjectAcl: the object's key. These operations are authorized as actions on the bucket,
   * so `key` is empty.
   */
  readonly aclKey?: string | undefined;
  /** Limits the work of evaluating policies. All decisions for one HTTP request share it. */
  readonly budget?: EvaluationBudget | undefined;
}

/** `open` if no statement applies. */
export type Decision = 'allowed' | 'denied' | 'open';

/** `bucket/key`. A bucket alone gets a trailing slash. */
export const pathOfRequest = ({ bucket, key }: Pick<AccessRequest, 'bucket' | 'key'>): string =>
  `${bucket}${key.startsWith('/') ? '' : '/'}${key}`;
