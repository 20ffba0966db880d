/** The state of a server as the real mc exports it, and as the AWS SDK reads it. */
import { execFile } from 'node:child_process';
import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { S3, type S3ServiceException } from '@aws-sdk/client-s3';
import { readZip } from '../../../../src/shared/encoding/index.js';
import { ACCESS_KEY, SECRET_KEY } from '../../servers/server-process.js';
import { normal, type Entry, type State } from './files.js';

const BUILT_IN = ['readonly', 'readwrite', 'writeonly', 'diagnostics', 'consoleAdmin'];

export const aliasOf = (url: string): Record<string, string> => ({
  MC_HOST_srv: url.replace('//', `//${ACCESS_KEY}:${SECRET_KEY}@`),
});

/** Runs mc in a directory, with the server as `srv`. */
export async function runMc(url: string, cwd: string, ...words: readonly string[]): Promise<string> {
  const env = { HOME: cwd, PATH: process.env['PATH'], ...aliasOf(url) };
  return (await promisify(execFile)(process.env['MTS_MC']!, words, { cwd, env })).stdout;
}

export async function observedState(url: string, folder: string): Promise<State> {
  const exported = async (kind: string, file: string): Promise<(name: string) => Record<string, Entry>> => {
    await runMc(url, folder, 'admin', 'cluster', kind, 'export', 'srv');
    const files = await readZip(readFileSync(join(folder, file)));
    rmSync(join(folder, file));
    return (path) =>
      JSON.parse(Buffer.from(files.find(({ name }) => name === path)?.bytes ?? '{}').toString()) as Record<
        string,
        Entry
      >;
  };
  const [iam, metadata] = [
    await exported('iam', 'srv-iam-info.zip'),
    await exported('bucket', 'srv-bucket-metadata.zip'),
  ];
  const section = (file: string, convert: (entry: Entry, name: string) => Entry): Record<string, Entry> =>
    Object.fromEntries(
      Object.entries(iam(`iam-assets/${file}.json`)).flatMap(([name, entry]) =>
        BUILT_IN.includes(name) ? [] : [[name, normal(convert(entry, name)) as Entry]],
      ),
    );
  const attached = (kind: string, name: string): unknown =>
    (iam(`iam-assets/${kind}_mappings.json`)[name]?.['policy'] as string | undefined)?.split(',');

  const s3 = new S3({
    endpoint: url,
    region: 'us-east-1',
    forcePathStyle: true,
    credentials: { accessKeyId: ACCESS_KEY, secretAccessKey: SECRET_KEY },
  });
  const buckets: State['buckets'] = {};
  for (const { Name = '' } of (await s3.listBuckets()).Buckets ?? []) {
    const { size, quota } = metadata(`${Name}/quota.json`);
    buckets[Name] = normal({
      ...(await settingsOf(s3, Name)),
      quota: { size: size || quota },
      policy: metadata(`${Name}/policy.json`),
    }) as Entry;
  }
  s3.destroy();
  return {
    buckets,
    policies: section('policies', (policy) => ({ policy })),
    users: section('users', ({ secretKey, status }, name) => ({ secretKey, status, policies: attached('user', name) })),
    groups: section('groups', ({ members, status }, name) => ({ members, status, policies: attached('group', name) })),
    accessKeys: section('svcaccts', ({ parent, secretKey, status, description, sessionPolicy }) => ({
      user: parent,
      secretKey,
      status: status === 'off' ? 'disabled' : 'enabled',
      description,
      policy: sessionPolicy,
    })),
  };
}

async function settingsOf(s3: S3, Bucket: string): Promise<Entry> {
  const get = <T>(request: Promise<T>): Promise<Partial<T>> =>
    request.catch((error: S3ServiceException) => {
      if (error.$metadata.httpStatusCode !== 404) throw error;
      return {};
    });
  const { QueueConfigurations } = await s3.getBucketNotificationConfiguration({ Bucket });
  const { TagSet = [] } = await get(s3.getBucketTagging({ Bucket }));
  return {
    versioning: { Status: (await s3.getBucketVersioning({ Bucket })).Status },
    objectLock: (await get(s3.getObjectLockConfiguration({ Bucket }))).ObjectLockConfiguration,
    encryption: (await get(s3.getBucketEncryption({ Bucket }))).ServerSideEncryptionConfiguration,
    lifecycle: { Rules: (await get(s3.getBucketLifecycleConfiguration({ Bucket }))).Rules },
    cors: { CORSRules: (await get(s3.getBucketCors({ Bucket }))).CORSRules },
    website: { IndexDocument: (await get(s3.getBucketWebsite({ Bucket }))).IndexDocument },
    notifications: { QueueConfigurations },
    tags: Object.fromEntries(TagSet.map(({ Key = '', Value }) => [Key, Value])),
  };
}
