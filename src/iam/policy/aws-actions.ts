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
