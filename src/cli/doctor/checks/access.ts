/** Checks of who can get in: default credentials and public buckets. */
import { matchesWildcard, EXAMPLE_CREDENTIALS } from '../../../shared/base/index.js';
import { isS3Error, S3 } from '../../../shared/client/index.js';
import {
  accessRules,
  anonymousGrants,
  getBucketPolicy,
  withAccess,
  type BucketPolicy,
} from '../../operations/index.js';
import { shell, type Finding } from '../finding.js';
import { checkEach } from '../requests.js';

const PUBLISHED_CREDENTIALS = [{ accessKey: 'minioadmin', secretKey: 'minioadmin' }, EXAMPLE_CREDENTIALS];
const WRITE_ACTIONS = [
  's3:PutObject',
  's3:DeleteObject',
  's3:DeleteObjectVersion',
  's3:PutBucketPolicy',
  's3:DeleteBucket',
];

/** No admin call reveals the root credentials, so this tries each published default pair with one request. */
export async function checkCredentials(s3: S3, signal: AbortSignal): Promise<Finding[]> {
  return (await Promise.all(PUBLISHED_CREDENTIALS.map((keys) => tryCredentials(s3, keys, signal)))).flat();
}

async function tryCredentials(
  { alias, transport }: S3,
  { accessKey, secretKey }: Pick<S3['alias'], 'accessKey' | 'secretKey'>,
  signal: AbortSignal,
): Promise<Finding[]> {
  const keys = { accessKey, secretKey, sessionToken: undefined };
  try {
    await new S3({ ...alias, ...keys, credentialProvider: undefined }, {}, transport).listBuckets(signal);
  } catch (error) {
    if (isS3Error(error, 'InvalidAccessKeyId', 'SignatureDoesNotMatch', 'AccessDenied')) return [];
    throw error;
  }
  return [
    {
      check: 'credentials',
      severity: 'critical',
      subject: alias.name,
      problem: `the server accepts the default credentials ${accessKey}:${secretKey}`,
      advice:
        'Set MINIO_ROOT_USER and MINIO_ROOT_PASSWORD on every node and restart the service. For mts, also set ' +
        'MINIO_ROOT_USER_OLD and MINIO_ROOT_PASSWORD_OLD for that start.',
      command: 'systemctl restart mts || systemctl restart minio',
    },
  ];
}

export async function checkPublicBuckets(s3: S3, signal: AbortSignal): Promise<Finding[]> {
  const names = (await s3.listBuckets(signal)).map(({ name }) => name);
  return checkEach(names, signal, async (name): Promise<Finding[]> => {
    const policy = await getBucketPolicy(s3, name, signal).catch((error: unknown) => {
      if (isS3Error(error, 'NoSuchBucket')) return undefined;
      throw error;
    });
    const grants = anonymousGrants(policy);
    if (grants.length === 0) return [];
    const writes = grants.filter(({ actions }) =>
      actions.some((pattern) => WRITE_ACTIONS.some((action) => matchesWildcard(pattern, action))),
    );
    const isConditional = (writes.length > 0 ? writes : grants).every((grant) => grant.isConditional);
    return [
      {
        check: 'public-buckets',
        severity: writes.length > 0 && !isConditional ? 'critical' : 'warning',
        subject: name,
        problem: `the bucket policy allows anonymous ${writes.length > 0 ? 'writes' : 'reads'}${isConditional ? ' under conditions' : ''}`,
        advice: 'If that is unintended, remove the anonymous access.',
        command: closingCommand(policy, s3.alias.name, name),
      },
    ];
  });
}

/**
 * The command that ends public access: `anonymous set private` for each public prefix, if that removes every anonymous
 * grant. Otherwise the policy has other public statements, and the command opens the policy in an editor.
 */
function closingCommand(policy: BucketPolicy | undefined, alias: string, bucket: string): string {
  const prefixes = accessRules(policy, bucket, '').map(({ resource }) =>
    resource.slice(bucket.length + 1).replace(/\*$/, ''),
  );
  const rest = prefixes.reduce((left, prefix) => withAccess(left, bucket, prefix, 'private'), policy);
  const target = `${alias}/${bucket}`;
  return anonymousGrants(rest).length === 0
    ? prefixes
        .map((prefix) => shell`mts anonymous set private ${prefix === '' ? target : `${target}/${prefix}`}`)
        .join(' && ')
    : shell`mts anonymous get-json ${target} > policy.json && vi policy.json && mts anonymous set-json policy.json ${target}`;
}
