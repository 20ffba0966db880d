/**
 * The HTTP status and default message of each S3 error code. They follow Amazon's documentation where possible, because
 * some clients compare them. Codes that start with XMinio are extensions for MinIO's features.
 */

interface Row {
  readonly status: number;
  readonly message: string;
}

export const S3_ERRORS = {
  AccessControlListNotSupported: { status: 400, message: 'The bucket does not allow ACLs' },
  AccessDenied: { status: 403, message: 'Access Denied.' },
  AuthorizationHeaderMalformed: { status: 400, message: 'The authorization header that you provided is not valid.' },
  AuthorizationQueryParametersError: {
    status: 400,
    message: 'The authorization query parameters that you provided are not valid.',
  },
  BadDigest: {
    status: 400,
    message: 'The Content-MD5 you specified did not match what we received.',
  },
  BadRequest: { status: 400, message: 'The request is not valid.' },
  BucketAlreadyExists: {
    status: 409,
    message:
      'The requested bucket name is not available. The bucket namespace is shared by all users of the system. Please select a different name and try again.',
  },
  BucketAlreadyOwnedByYou: {
    status: 409,
    message: 'Your previous request to create the named bucket succeeded and you already own it.',
  },
  BucketNotEmpty: { status: 409, message: 'The bucket you tried to delete is not empty' },
  EntityTooLarge: { status: 400, message: 'Your proposed upload exceeds the maximum allowed object size.' },
  EntityTooSmall: { status: 400, message: 'Your proposed upload is smaller than the minimum allowed object size.' },
  IncompleteBody: {
    status: 400,
    message: 'You did not provide the number of bytes specified by the Content-Length HTTP header.',
  },
  IncorrectNumberOfFilesInPostRequest: { status: 400, message: 'POST requires exactly one file upload per request.' },
  InternalError: { status: 500, message: 'We encountered an internal error. Please try again.' },
  InvalidAccessKeyId: { status: 403, message: 'The Access Key Id you provided does not exist in our records.' },
  InvalidArgument: { status: 400, message: 'Invalid argument.' },
  InvalidBucketName: { status: 400, message: 'The specified bucket is not valid.' },
  InvalidBucketState: { status: 409, message: 'The request is not valid for the current state of the bucket.' },
  InvalidDigest: { status: 400, message: 'The Content-MD5 you specified is not valid.' },
  InvalidLocationConstraint: { status: 400, message: 'The specified location (Region) constraint is not valid.' },
  InvalidObjectState: {
    status: 403,
    message: 'The operation is not valid for the current state of the object: its data is in a tier.',
  },
  InvalidPart: {
    status: 400,
    message:
      "One or more of the specified parts could not be found. The part may not have been uploaded, or the specified entity tag may not match the part's entity tag.",
  },
  InvalidPartNumber: { status: 416, message: 'The requested part number is not satisfiable.' },
  InvalidPartOrder: {
    status: 400,
    message: 'The list of parts was not in ascending order. The parts list must be specified in order by part number.',
  },
  InvalidPolicyDocument: {
    status: 400,
    message: 'The content of the form does not meet the conditions specified in the policy document.',
  },
  InvalidRange: { status: 416, message: 'The requested range is not satisfiable' },
  InvalidRedirectLocation: {
    status: 400,
    message: 'The website redirect location must start with /, http:// or https:// and have at most 2,048 bytes.',
  },
  InvalidRequest: { status: 400, message: 'The request is not valid.' },
  InvalidRetentionPeriod: { status: 400, message: 'The retention period must be a positive number of days or years.' },
  InvalidStorageClass: { status: 400, message: 'The storage class that you specified is not valid.' },
  InvalidTag: { status: 400, message: 'The tag provided was not a valid tag.' },
  InvalidTargetBucketForLogging: { status: 400, message: 'The target bucket for logging does not exist.' },
  InvalidTokenId: { status: 403, message: 'The security token included in the request is not valid.' },
  KeyTooLongError: { status: 400, message: 'Your key is too long' },
  MalformedPOSTRequest: {
    status: 400,
    message: 'The body of your POST request is not well-formed multipart/form-data.',
  },
  MalformedXML: {
    status: 400,
    message: 'The XML you provided was not well-formed or did not validate against our published schema',
  },
  MaxPostPreDataLengthExceeded: {
    status: 400,
    message: 'Your POST request fields preceding the upload file were too large.',
  },
  MaxVersionsExceeded: {
    status: 400,
    message: 'The key has reached the limit of its history. Delete old versions and try again.',
  },
  MetadataTooLarge: { status: 400, message: 'Your metadata headers exceed the maximum allowed metadata size.' },
  MethodNotAllowed: { status: 405, message: 'The specified method is not allowed against this resource.' },
  MissingContentLength: { status: 411, message: 'You must provide the Content-Length HTTP header.' },
  MissingContentMD5: { status: 400, message: 'This request needs a Content-MD5 or x-amz-checksum header.' },
  MissingRequestBodyError: { status: 400, message: 'You sent an empty XML document as a request.' },
  NoSuchBucket: { status: 404, message: 'The specified bucket does not exist' },
  NoSuchBucketPolicy: { status: 404, message: 'The bucket policy does not exist' },
  // Begins with Amazon's message, misspelling included, which minio-go's tests compare.
  AccessForbidden: {
    status: 403,
    message:
      "CORSResponse: This CORS request is not allowed. This is usually because the evalution of Origin, request method / Access-Control-Request-Method or Access-Control-Request-Headers are not whitelisted by the bucket's CORS rules.",
  },
  NoSuchCORSConfiguration: { status: 404, message: 'The CORS configuration does not exist' },
  NoSuchKey: { status: 404, message: 'The specified key does not exist.' },
  NoSuchLifecycleConfiguration: { status: 404, message: 'The lifecycle configuration does not exist' },
  NoSuchObjectLockConfiguration: {
    status: 400,
    message: 'The specified object does not have a ObjectLock configuration',
  },
  NoSuchPublicAccessBlockConfiguration: {
    status: 404,
    message: 'The public access block configuration was not found.',
  },
  NoSuchTagSet: { status: 404, message: 'The TagSet does not exist' },
  NoSuchUpload: {
    status: 404,
    message:
      'The specified multipart upload does not exist. The upload ID may be invalid, or the upload may have been aborted or completed.',
  },
  NoSuchVersion: {
    status: 404,
    message: 'The specified version does not exist.',
  },
  NoSuchWebsiteConfiguration: { status: 404, message: 'The specified bucket does not have a website configuration' },
  NotImplemented: {
    status: 501,
    message: 'A header you provided implies functionality that is not implemented',
  },
  ObjectLockConfigurationNotFoundError: {
    status: 404,
    message: 'Object Lock configuration does not exist for this bucket',
  },
  OwnershipControlsNotFoundError: { status: 404, message: 'The bucket ownership controls were not found.' },
  PreconditionFailed: { status: 412, message: 'At least one of the pre-conditions you specified did not hold.' },
  RemoteDestinationNotFoundError: { status: 404, message: 'The remote destination bucket does not exist.' },
  RemoteTargetNotVersionedError: { status: 400, message: 'The remote target does not have versioning enabled.' },
  ReplicationDestinationMissingLockError: { status: 400, message: 'The remote target does not have object lock.' },
  ReplicationSourceNotVersionedError: { status: 400, message: 'The source bucket does not have versioning enabled.' },
  XMinioAdminRemoteIdenticalToSource: { status: 400, message: 'The remote target is the source bucket itself.' },
  XMinioAdminRemoteRemoveDisallowed: { status: 400, message: 'A replication rule still uses the remote target.' },
  XMinioAdminRemoteTargetNotFoundError: { status: 404, message: 'The remote target does not exist.' },
  // The status is 400 instead of MinIO's 503, because mc retries a 503 for half a minute before it shows the reason.
  XMinioAdminReplicationRemoteConnectionError: { status: 400, message: 'The remote target cannot be used.' },
  XMinioReplicationNoExistingObjects: { status: 400, message: 'No rule for this target replicates existing objects.' },
  ReplicationConfigurationNotFoundError: {
    status: 404,
    message: 'The replication configuration was not found',
  },
  ReplicationPermissionCheck: {
    status: 400,
    message: 'The request only checks the permissions for replication; nothing was changed.',
  },
  RequestTimeout: {
    status: 400,
    message: 'Your socket connection to the server was not read from or written to within the timeout period.',
  },
  RequestTimeTooSkewed: {
    status: 403,
    message: "The difference between the request time and the server's time is too large.",
  },
  RestoreAlreadyInProgress: { status: 409, message: 'Object restore is already in progress.' },
  ServerSideEncryptionConfigurationNotFoundError: {
    status: 404,
    message: 'The server side encryption configuration was not found',
  },
  ServiceUnavailable: { status: 503, message: 'Service is unable to handle the request. Try again.' },
  SignatureDoesNotMatch: {
    status: 403,
    message:
      'The request signature we calculated does not match the signature you provided. Check your key and signing method.',
  },
  SlowDown: { status: 503, message: 'Please reduce your request rate.' },
  SlowDownRead: {
    status: 503,
    message:
      'Too few drives are available to read this resource. Try again; if all are online, see `mts cluster losses`.',
  },
  SlowDownWrite: { status: 503, message: 'Too few drives are available to write this resource. Try again.' },
  UnresolvableGrantByEmailAddress: {
    status: 400,
    message: 'The email address you provided does not match any account on record.',
  },
  XAmzContentSHA256Mismatch: {
    status: 400,
    message: "The provided 'x-amz-content-sha256' header does not match what was computed.",
  },
  XMinioInvalidLifecycleParameter: { status: 400, message: 'withUpdatedAt must be true or false.' },
  XMinioInvalidObjectName: {
    status: 400,
    message: 'The object name contains unsupported characters or path components.',
  },
  XMinioServerNotInitialized: { status: 503, message: 'The server is still starting. Try again.' },
  XMinioSiteReplicationNoPrimary: {
    status: 503,
    message: 'Identities and buckets cannot be changed without the primary site.',
  },
  XMinioSiteReplicationRefused: { status: 400, message: 'The primary site refused the change.' },
  MissingParameter: { status: 400, message: 'A required parameter for the specified action is not supplied.' },
  InvalidParameterValue: {
    status: 400,
    message: 'An invalid or out-of-range value was supplied for the input parameter.',
  },
  InsecureConnection: {
    status: 400,
    message: 'Client certificate authentication requires a TLS connection.',
  },
  InvalidClientCertificate: {
    status: 400,
    message: 'The client certificate is not valid for authentication.',
  },
  PolicyEvaluationLimitExceeded: { status: 400, message: 'The request exceeds the policy evaluation limit.' },
  PolicyTooLarge: { status: 400, message: 'Policy exceeds the maximum allowed document size.' },
  MalformedPolicy: { status: 400, message: 'Policy has invalid resource.' },
  XMinioAdminBucketQuotaExceeded: { status: 400, message: 'Bucket quota exceeded' },
  ParseUnexpectedToken: { status: 400, message: 'The SQL expression contains an unexpected token.' },
  EvaluatorInvalidArguments: { status: 400, message: 'The SQL expression cannot be evaluated on this object.' },
  AmbiguousFieldName: { status: 400, message: 'A name in the SQL expression matches more than one field.' },
  MissingHeaders: { status: 400, message: 'A column in the SQL expression is missing from the CSV header.' },
  IntegerOverflow: { status: 400, message: 'The result of an integer operation does not fit in 64 bits.' },
  InvalidTextEncoding: { status: 400, message: 'The object is not encoded in UTF-8 or UTF-16.' },
  InvalidRequestParameter: { status: 400, message: 'A parameter of the SelectObjectContent request is invalid.' },
  UnsupportedScanRangeInput: { status: 400, message: 'ScanRange is not supported for this type of object.' },
  UnsupportedSqlStructure: { status: 400, message: 'The SQL expression is nested too deeply.' },
  OverMaxRecordSize: { status: 400, message: 'A record in the input or the result exceeds the size limit.' },
  OverMaxParquetBlockSize: { status: 400, message: 'A Parquet row group or page exceeds the size limit.' },
  OverMaxQueryMemory: { status: 400, message: 'The query exceeds the memory limit.' },
  PolicyInvalidName: { status: 400, message: 'A policy name cannot contain a comma.' },
  XMinioAdminNoSuchUser: { status: 404, message: 'The user does not exist.' },
  XMinioAdminNoSuchGroup: { status: 404, message: 'The group does not exist.' },
  XMinioAdminGroupNotEmpty: { status: 400, message: 'The group still has members.' },
  XMinioAdminGroupDisabled: { status: 400, message: 'The group is disabled.' },
  XMinioAdminNoSuchPolicy: { status: 404, message: 'The policy does not exist.' },
  XMinioAdminPolicyChangeAlreadyApplied: { status: 400, message: 'The policy change is already in effect.' },
  XMinioAdminInvalidAccessKey: { status: 400, message: 'The access key is not valid.' },
  XMinioAdminInvalidSecretKey: { status: 400, message: 'The secret key is not valid.' },
  XMinioIAMActionNotAllowed: { status: 403, message: 'This operation is not allowed for this type of identity.' },
  XMinioIAMPolicyInUse: { status: 400, message: 'The policy is attached to users or groups.' },
  XMinioIAMServiceAccountNotAllowed: { status: 400, message: 'The access key cannot be created.' },
  XMinioIAMServiceAccountSessionPolicyTooLarge: { status: 400, message: 'The policy of the access key is too large.' },
  XMinioInvalidIAMCredentials: { status: 404, message: 'The access key does not exist.' },
  XMinioInvalidResource: { status: 400, message: 'The name is not valid.' },
  'kms:KeyNotFound': { status: 404, message: 'key with given key ID does not exist' },
  'kms:KeyAlreadyExists': { status: 409, message: 'key with given key ID already exists' },
  'kms:NotAuthorized': { status: 403, message: 'insufficient permissions to perform KMS operation' },
  'kms:NotSupported': { status: 501, message: 'requested functionality is not supported' },
  XMtsObjectLost: {
    status: 409,
    message:
      'Too few drives have the newest version of this key, and the server cannot confirm that it was deleted. Try again when all drives are online, or see `mts cluster losses`.',
  },
  XMinioStorageFull: {
    status: 507,
    message: 'The drives have no space left for this write. Free some space and try again.',
  },
} satisfies Record<string, Row>;

export type S3ErrorCode = keyof typeof S3_ERRORS;
