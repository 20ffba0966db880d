/**
 * policy: IAM and bucket policies: their validation, their evaluation by AWS's and MinIO's rules, and the names of the
 * identities that they apply to. It does no I/O and knows no particular user.
 */
export type { AccessRequest, Decision } from './access-request.js';
export {
  citedStatement,
  explain,
  isExplicitDenial,
  lostDocumentMessage,
  ROOT_RESULT,
  type AccessResult,
} from './access-result.js';
export { hasKey, isConditionKey, unknownConditionKey, UPLOAD_KEYS } from './action-keys.js';
export { ACTION_NAMES, isBucketAction, unknownAction } from './actions.js';
export { AWS_ACTION_OF_OPERATION } from './aws-actions.js';
export { OF_VERSIONS } from './aws-rules.js';
export { bucketReach } from './bucket-reach.js';
export { EvaluationBudget } from './budget.js';
export { BUILT_IN_DOCUMENTS, builtInPolicies } from './built-in.js';
export { canonicalJson, canonicalPolicy } from './canonical.js';
export { keyName, originOfKey, type KeyName } from './condition-keys.js';
export type { ConditionValues } from './condition-values.js';
export { expectedInstead } from './conditions.js';
export { isWithin, type Permissions } from './containment.js';
export { decide, decideForBucket, decideForService, denialByBucket, evaluate, evaluateForBucket } from './decide.js';
export { firstValue, isInSubtree, normalName, readableName } from './distinguished-name.js';
export { grantedPaths } from './granted-paths.js';
export { comparablePolicy, isMisreadByMinio, minioPolicy } from './minio-form.js';
export { checkMinioRelease } from './minio-releases.js';
export * from './names.js';
export { narrowingsOf, type NarrowedPolicy } from './narrowings.js';
export {
  isAboutBucket,
  isNoPolicy,
  isPublic,
  parseBucketDenials,
  parseBucketPolicy,
  parseEachStatement,
  parsePolicy,
  parseServicePolicy,
  parseStoredPolicy,
  type Policy,
  type Statement,
} from './policy.js';
export { grantsMore, policyPermissions } from './permissions.js';
export { checkPrincipals, isPrincipal, ldapNamesIn, principalNames } from './principals.js';
export { publicAccess } from './public-access.js';
export { PolicyError, refuse } from './refusal.js';
export {
  heldPolicy,
  policySchema,
  requireVersion,
  validatePolicy,
  BUCKET_POLICY_BYTES_MAX,
  KEY_POLICY_LENGTH_MAX,
} from './schema.js';
export { joinedPolicy, policyParts } from './service-statements.js';
export type { Rules } from './variables.js';
export { policyWarnings, type PolicyListener } from './warnings.js';
