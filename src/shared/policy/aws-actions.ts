/**
 * S3 actions that AWS documents and that no request to this server needs. Policies written for AWS name them, so they are
 * accepted where MinIO accepts them: in bucket policies and in NotAction.
 */
const SUBJECTS = `AccelerateConfiguration AccessPoint AccessPointPolicy AccountPublicAccessBlock AnalyticsConfiguration
  BucketAbac BucketAcl BucketCORS BucketLogging BucketMetadataTableConfiguration BucketOwnershipControls
  BucketPublicAccessBlock BucketRequestPayment BucketWebsite IntelligentTieringConfiguration InventoryConfiguration
  JobTagging MetricsConfiguration ObjectAcl ObjectVersionAcl StorageLensConfiguration`;

const OTHERS = `CreateAccessPoint CreateBucketMetadataTableConfiguration CreateJob DescribeJob GetAccessPointPolicyStatus
  GetObjectTorrent GetObjectVersionTorrent InitiateReplication ListAccessPoints ListJobs ListTagsForResource
  ObjectOwnerOverrideToBucketOwner PauseReplication TagResource UntagResource UpdateJobPriority UpdateJobStatus
  UpdateObjectEncryption`;

export const AWS_ONLY_ACTIONS: readonly string[] = [
  ...SUBJECTS.split(/\s+/).flatMap((subject) => ['Get', 'Put', 'Delete'].map((verb) => verb + subject)),
  ...OTHERS.split(/\s+/),
].map((name) => `s3:${name}`);

/**
 * AWS's STS and KMS actions that no request here needs. They are listed by name, because this server has `sts:` and
 * `kms:` actions of its own, and a misspelling of one of those must still be refused.
 */
const AWS_STS_AND_KMS_ACTIONS: readonly string[] = `sts:AssumeRole sts:AssumeRoleWithSAML sts:GetCallerIdentity
  sts:GetFederationToken sts:GetSessionToken kms:Decrypt kms:DescribeKey kms:Encrypt kms:GenerateDataKey kms:ReEncryptFrom
  kms:ReEncryptTo`.split(/\s+/);

/** Other services that AWS policies commonly name beside S3, as in `"NotAction": ["iam:*"]`. */
const OTHER_SERVICES = /^(?:account|aws-portal|cloudfront|ec2|iam|organizations|route53|support):[\w*?]+$/;

/** True for an action of another AWS service. No request to this server needs one. */
export const isOfOtherService = (action: string): boolean =>
  OTHER_SERVICES.test(action) || AWS_STS_AND_KMS_ACTIONS.includes(action);

const standsInFor = (standIn: string, names: string): (readonly [string, readonly [string, string]])[] =>
  names.split(/\s+/).map((name) => {
    const [operation = '', action = operation] = name.split('=');
    return [operation, [`s3:${standIn}`, `s3:${action}`]];
  });

/**
 * For the S3 operations that MinIO and this server authorize with another action than AWS does: that stand-in action,
 * and the action that AWS requires.
 */
export const AWS_ACTION_OF_OPERATION: ReadonlyMap<string, readonly [standIn: string, awsAction: string]> = new Map([
  ...standsInFor(
    'GetBucketPolicy',
    `GetObjectAcl GetBucketAcl GetBucketOwnershipControls GetBucketWebsite GetBucketRequestPayment GetBucketLogging
    GetPublicAccessBlock=GetBucketPublicAccessBlock GetBucketAccelerate=GetAccelerateConfiguration`,
  ),
  ...standsInFor(
    'PutBucketPolicy',
    `PutObjectAcl PutBucketAcl PutBucketLogging PutBucketOwnershipControls PutBucketWebsite DeleteBucketWebsite
    DeleteBucketOwnershipControls=PutBucketOwnershipControls PutPublicAccessBlock=PutBucketPublicAccessBlock
    DeletePublicAccessBlock=PutBucketPublicAccessBlock`,
  ),
]);
