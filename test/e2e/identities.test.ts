// @module-tag long
/**
 * The drives of a MinIO deployment with users, groups, access keys, temporary credentials and bucket policies. The test
 * repeats 387 requests of 15 identities, and compares the responses with those that MinIO gave.
 */
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as s3 from '@aws-sdk/client-s3';
import { AssumeRoleCommand, STSClient } from '@aws-sdk/client-sts';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';

import { ServerProcess } from '../support/servers/server-process.js';

type Key = readonly [accessKey: string, secretKey: string];
type Answer = readonly ['ok', unknown] | readonly ['refused', number, string];
interface Probe {
  readonly who: string;
  /** The name of the S3 operation, such as `get_object`. */
  readonly call: string;
  readonly args: Readonly<Record<string, string | number | boolean>>;
}
interface Manifest {
  readonly credentials: { readonly accessKey: string; readonly secretKey: string };
  readonly env: Readonly<Record<string, string>>;
  readonly layout: readonly string[];
  readonly keys: Readonly<Record<string, Key | null>>;
  readonly probes: readonly Probe[];
  readonly answers: readonly Answer[];
}

const folder = mkdtempSync(join(tmpdir(), 'mts-test-identities-'));
execFileSync('tar', ['xzf', join(import.meta.dirname, '../support/fixtures/2025-service.tar.gz'), '-C', folder]);
const manifest = JSON.parse(readFileSync(join(folder, 'service-open/manifest.json'), 'utf8')) as Manifest;

/** The fixture's retention periods and lifecycle rules end on some day, so server and clients run on a fixed date. */
const NOW_MS = Date.parse('2026-12-26T12:00:00Z');
const SET_CLOCK = `const { now } = Date; Date.now = () => now() + ${NOW_MS - Date.now()};`;
let server: ServerProcess;
const clients = new Map<string, Promise<s3.S3Client>>();

beforeAll(async () => {
  server = await ServerProcess.start(
    manifest.layout.map((drive) => join(folder, 'service-open', drive)),
    {
      MINIO_ROOT_USER: manifest.credentials.accessKey,
      MINIO_ROOT_PASSWORD: manifest.credentials.secretKey,
      ...manifest.env,
      NODE_OPTIONS: `--import data:text/javascript,${encodeURIComponent(SET_CLOCK)}`,
    },
  );
  vi.setSystemTime(NOW_MS);
});
afterAll(async () => {
  vi.useRealTimers();
  await server[Symbol.asyncDispose]();
  rmSync(folder, { recursive: true });
});

const common = () => ({ endpoint: server.url, region: 'us-east-1', maxAttempts: 1, disableClockSkewCorrection: true });
const keysOf = ([accessKeyId, secretAccessKey]: Key) => ({ accessKeyId, secretAccessKey });

/** A client with a user's credentials, with none (`anyone`), or with temporary ones (`sts:NAME`). */
async function clientOf(who: string): Promise<s3.S3Client> {
  const key = manifest.keys[who.replace(/^sts:/, '')];
  if (key === null || key === undefined) {
    // The SDK needs a signer, even for anonymous requests.
    const signer = { sign: (request: unknown) => Promise.resolve(request) };
    return new s3.S3Client({
      ...common(),
      forcePathStyle: true,
      signer: signer as never,
      credentials: keysOf(['nobody', 'nothing']),
    });
  }
  if (!who.startsWith('sts:')) return new s3.S3Client({ ...common(), forcePathStyle: true, credentials: keysOf(key) });
  const sts = new STSClient({ ...common(), credentials: keysOf(key) });
  const { Credentials } = await sts.send(
    new AssumeRoleCommand({ RoleArn: 'arn:x:ignored:by:minio:', RoleSessionName: 'a' }),
  );
  return new s3.S3Client({
    ...common(),
    forcePathStyle: true,
    credentials: {
      accessKeyId: Credentials!.AccessKeyId!,
      secretAccessKey: Credentials!.SecretAccessKey!,
      sessionToken: Credentials!.SessionToken!,
    },
  });
}

async function ask({ who, call, args }: Probe): Promise<Answer> {
  const { size, VersionId, ...plain } = args;
  const name = call.replace(/(?:^|_)(\w)/g, (_, letter: string) => letter.toUpperCase());
  const Command = (s3 as unknown as Record<string, new (input: object) => never>)[`${name}Command`]!;
  if (!clients.has(who)) clients.set(who, clientOf(who));
  try {
    const version =
      VersionId === 'latest'
        ? await (await clientOf('root')).send(new s3.HeadObjectCommand(plain as never)).then((head) => head.VersionId)
        : VersionId;
    const input = {
      ...plain,
      ...(version !== undefined && { VersionId: version }),
      ...(size !== undefined && { Body: 'x'.repeat(Number(size)) }),
    };
    const output: unknown = await (await clients.get(who)!).send(new Command(input));
    return ['ok', await FACTS[call]?.(output as never)];
  } catch (error) {
    const { name: code, $metadata } = error as { name: string; $metadata?: { httpStatusCode?: number } };
    return ['refused', $metadata?.httpStatusCode ?? 0, code];
  }
}

/** The parts of a response that are compared, in the form in which they were recorded. */
const FACTS: Readonly<Record<string, (output: never) => unknown>> = {
  list_buckets: ({ Buckets = [] }: s3.ListBucketsOutput) => Buckets.map(({ Name }) => Name),
  list_objects_v2: ({ Contents = [], CommonPrefixes = [] }: s3.ListObjectsV2Output) => [
    ...Contents.map(({ Key }) => Key),
    ...CommonPrefixes.map(({ Prefix }) => Prefix),
  ],
  list_object_versions: ({ Versions = [], DeleteMarkers = [] }: s3.ListObjectVersionsOutput) =>
    Versions.length + DeleteMarkers.length,
  get_object: async (output: s3.GetObjectCommandOutput) => {
    const hash = createHash('sha256').update(await output.Body!.transformToByteArray());
    return [hash.digest('hex').slice(0, 16), ...rulesOf(output)];
  },
  head_object: (output: s3.HeadObjectOutput) => [output.ContentLength, ...rulesOf(output)],
  put_object: ({ ServerSideEncryption, VersionId, Expiration }: s3.PutObjectOutput) => [
    ServerSideEncryption,
    VersionId !== undefined,
    Expiration !== undefined,
  ],
  get_object_retention: ({ Retention }: s3.GetObjectRetentionOutput) => Retention?.Mode,
  get_object_legal_hold: ({ LegalHold }: s3.GetObjectLegalHoldOutput) => LegalHold?.Status,
  get_object_lock_configuration: (output: s3.GetObjectLockConfigurationOutput) => output.ObjectLockConfiguration,
  get_bucket_encryption: (output: s3.GetBucketEncryptionOutput) => output.ServerSideEncryptionConfiguration?.Rules,
  get_bucket_policy: ({ Policy = '' }: s3.GetBucketPolicyOutput) => JSON.parse(Policy) as unknown,
  get_bucket_tagging: ({ TagSet = [] }: s3.GetBucketTaggingOutput) => TagSet,
  get_bucket_versioning: ({ Status }: s3.GetBucketVersioningOutput) => Status,
  get_bucket_lifecycle_configuration: ({ Rules = [] }: s3.GetBucketLifecycleConfigurationOutput) => Rules,
  get_bucket_notification_configuration: ({ QueueConfigurations = [] }: s3.NotificationConfiguration) =>
    QueueConfigurations.map(({ QueueArn }) => QueueArn),
};

const rulesOf = (output: s3.HeadObjectOutput): unknown[] => [
  output.ServerSideEncryption,
  output.ObjectLockMode,
  output.ObjectLockLegalHoldStatus,
  output.Expiration !== undefined,
];

/** A canonical text for a value: fields, tags and statements are sorted. Rules were recorded as text. */
function meaningOf(value: unknown): string {
  if (typeof value === 'string' && value.startsWith('{')) return meaningOf(JSON.parse(value));
  if (Array.isArray(value)) return `[${value.map(meaningOf).sort().join()}]`;
  if (typeof value !== 'object' || value === null) return JSON.stringify(value ?? null);
  const members = Object.entries(value).filter(([, member]) => member !== undefined);
  return `{${members
    .map(([name, member]) => `${name}:${meaningOf(member)}`)
    .sort()
    .join()}}`;
}

describe('on the drives of a MinIO deployment', () => {
  it('every identity gets the responses that MinIO gave', async () => {
    const faults: string[] = [];
    for (const [index, probe] of manifest.probes.entries()) {
      const { who, call, args } = probe;
      const location = `${String(args['Bucket'] ?? '')}/${String(args['Key'] ?? args['Prefix'] ?? '')}`;
      const [result, first, second] = manifest.answers[index]!;
      const given = await ask(probe);
      const isSame =
        result === 'ok'
          ? given[0] === 'ok' && meaningOf(given[1]) === meaningOf(first)
          : given[0] === 'refused' &&
            // Responses to HEAD have no error code. For a locked version, mts uses Amazon's code.
            ((given[1] === first && (given[2] === second || call.startsWith('head_'))) ||
              (second === 'InvalidRequest' && given[2] === 'AccessDenied'));
      if (!isSame)
        faults.push(
          `${who} ${call} ${location}: ${JSON.stringify(given)}, not ${JSON.stringify(manifest.answers[index])}`,
        );
    }
    expect(faults).toEqual([]);
  });
});
