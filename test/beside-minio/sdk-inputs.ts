/** Inputs for the operations of the AWS SDK. An operation without an entry gets only the common input. */
import { createHash } from 'node:crypto';

export const CONTENT = '0123456789';

export interface Fixture {
  readonly Bucket: string;
  /** An upload to the key `k`, with one part. */
  readonly UploadId: string;
}

/** `edit` changes the document that the SDK wrote. */
export type Input = Readonly<Record<string, unknown>> & { readonly edit?: (document: string) => string };

const LARGE = ['2147483647', '2147483648', '9007199254740993', '9223372036854775807'];
const PAGE_SIZES = ['1', '1000', '1001', '10000', ...LARGE];
const digest = (name: string): string => createHash(name).update('new').digest('base64');
const each = (name: string, values: readonly string[], common: Input = {}): Record<string, Input> =>
  Object.fromEntries(values.map((value) => [`${name} ${value}`, { ...common, [name]: value }]));

const documents = (input: Input): Record<string, Input> => ({
  usual: input,
  'leading white space': { ...input, edit: (document) => `\n  ${document}` },
});
const withUnknownElements = (input: Input): Record<string, Input> => ({
  ...documents(input),
  'unknown elements': {
    ...input,
    edit: (document) => document.replace(/<\/(?:Object|Part|Delete)>/g, '<Note>a</Note>$&'),
  },
});

export const commonInput = ({ Bucket }: Fixture): Input => ({
  Bucket,
  Key: 'k',
  Id: 'one',
  AnnotationName: 'note',
  RequestRoute: 'route',
  RequestToken: 'token',
});

/** By operation and the name of the case. */
export function inputsOf({ Bucket, UploadId }: Fixture): Readonly<Record<string, Readonly<Record<string, Input>>>> {
  const Tagging = { TagSet: [{ Key: 'colour', Value: 'green' }] };
  const ranges = ['0-0', '9-', '10-', '-3', ...LARGE.flatMap((large) => [`6-${large}`, `-${large}`, `${large}-`])];
  const ETag = createHash('md5').update(CONTENT).digest('hex');
  const CopySource = `${Bucket}/k`;
  const Statement = [{ Effect: 'Allow', Principal: '*', Action: 's3:GetObject', Resource: `arn:aws:s3:::${Bucket}/*` }];
  return {
    AbortMultipartUpload: { usual: { UploadId } },
    CompleteMultipartUpload: withUnknownElements({ UploadId, MultipartUpload: { Parts: [{ PartNumber: 1, ETag }] } }),
    GetPart: { usual: { UploadId, PartNumber: 1 } },
    CopyObject: {
      usual: { Key: 'copy', CopySource },
      'unencoded percent sign': { Key: 'copy', CopySource: `${Bucket}/100%` },
    },
    DeleteObjects: withUnknownElements({ Delete: { Objects: [{ Key: 'k' }] } }),
    GetObject: {
      usual: {},
      ...each(
        'Range',
        ranges.map((range) => `bytes=${range}`),
      ),
    },
    GetObjectAttributes: each('MaxParts', PAGE_SIZES, { ObjectAttributes: ['ObjectParts'] }),
    ListMultipartUploads: each('MaxUploads', PAGE_SIZES, { Prefix: 'k' }),
    ListObjectVersions: each('MaxKeys', PAGE_SIZES),
    ListObjects: each('MaxKeys', PAGE_SIZES),
    ListObjectsV2: each('MaxKeys', [...PAGE_SIZES, '-1']),
    ListParts: each('MaxParts', PAGE_SIZES, { UploadId }),
    PutBucketAcl: { usual: { ACL: 'private' } },
    PutBucketCors: {
      usual: { CORSConfiguration: { CORSRules: [{ AllowedMethods: ['GET'], AllowedOrigins: ['*'] }] } },
    },
    PutBucketEncryption: {
      usual: {
        ServerSideEncryptionConfiguration: {
          Rules: [{ ApplyServerSideEncryptionByDefault: { SSEAlgorithm: 'AES256' } }],
        },
      },
    },
    PutBucketLifecycleConfiguration: documents({
      LifecycleConfiguration: {
        Rules: [{ ID: 'a', Status: 'Enabled', Filter: { Prefix: 'a' }, Expiration: { Days: 9 } }],
      },
    }),
    PutBucketLogging: { usual: { BucketLoggingStatus: {} } },
    PutBucketNotificationConfiguration: documents({ NotificationConfiguration: {} }),
    PutBucketOwnershipControls: {
      usual: { OwnershipControls: { Rules: [{ ObjectOwnership: 'BucketOwnerEnforced' }] } },
    },
    PutBucketPolicy: { usual: { Policy: JSON.stringify({ Version: '2012-10-17', Statement }) } },
    PutBucketReplication: {
      usual: {
        ReplicationConfiguration: {
          Role: '',
          Rules: [{ Status: 'Enabled', Destination: { Bucket: 'arn:aws:s3:::b' } }],
        },
      },
    },
    PutBucketWebsite: { usual: { WebsiteConfiguration: { IndexDocument: { Suffix: 'index.html' } } } },
    PutBucketTagging: documents({ Tagging }),
    PutBucketVersioning: documents({ VersioningConfiguration: { Status: 'Enabled' } }),
    PutObject: {
      usual: { Body: 'new', Metadata: { owner: 'alice' }, Tagging: 'a=b' },
      empty: { Body: '' },
      SHA256: { Body: 'new', ChecksumSHA256: digest('sha256') },
      SHA512: { Body: 'new', ChecksumSHA512: digest('sha512') },
      MD5: { Body: 'new', ChecksumMD5: digest('md5') },
      'wrong SHA512': { Body: 'other', ChecksumSHA512: digest('sha512') },
      'wrong MD5': { Body: 'other', ChecksumMD5: digest('md5') },
    },
    PutObjectAcl: { usual: { ACL: 'private' } },
    PutObjectAnnotation: { usual: { AnnotationPayload: 'a note' } },
    PutObjectLegalHold: { usual: { LegalHold: { Status: 'ON' } } },
    PutObjectLockConfiguration: { usual: { ObjectLockConfiguration: { ObjectLockEnabled: 'Enabled' } } },
    PutObjectRetention: { usual: { Retention: { Mode: 'GOVERNANCE', RetainUntilDate: new Date('2200-01-01') } } },
    PutObjectTagging: documents({ Tagging }),
    PutPublicAccessBlock: { usual: { PublicAccessBlockConfiguration: { BlockPublicPolicy: true } } },
    RenameObject: { usual: { RenameSource: `${Bucket}/100%25` } },
    RestoreObject: { usual: { RestoreRequest: { Days: 1 } } },
    SelectObjectContent: documents({
      Expression: 'select * from s3object',
      ExpressionType: 'SQL',
      InputSerialization: { CSV: {} },
      OutputSerialization: { CSV: {} },
    }),
    UpdateObjectEncryption: { usual: { ObjectEncryption: { SSEKMS: { KMSKeyArn: 'arn:aws:kms:key' } } } },
    UploadPart: each('PartNumber', ['1', '10000', '10001'], { UploadId, Body: 'new' }),
    UploadPartCopy: each('CopySourceRange', ['bytes=2-5', 'bytes=2-9223372036854775806'], {
      UploadId,
      PartNumber: 2,
      CopySource,
    }),
  };
}
