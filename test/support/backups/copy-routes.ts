/** Tests every way to copy objects (a route): the copy keeps all properties, except those that the route lists. */
import type { S3 } from '@aws-sdk/client-s3';
import { hash } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';

import { temporaryFolder } from '../folders.js';
import { Site, type Address } from '../servers/replication-site.js';
import { ACCESS_KEY, SECRET_KEY, ServerProcess, type ReverseProxy } from '../servers/server-process.js';
import { IS_SOAK } from '../soak.js';
import { Random } from '../transfers/random.js';
import { until } from '../wait.js';
import { Programs, sdkOf } from './programs.js';

const KMS_KEY = `key:${Buffer.alloc(32, 1).toString('base64')}`;
const PART_SIZES = { small: [1000], parts: [5_300_000, 5_400_000, 7] };

const HEADERS = {
  CacheControl: 'max-age=9',
  ContentDisposition: 'attachment; filename="a b.txt"',
  ContentEncoding: 'br',
  ContentLanguage: 'de',
  ContentType: 'text/x-own; charset=utf-8',
  Expires: new Date('2200-01-01'),
  Metadata: { artist: 'A. B.' },
};

async function putObjects(s3: S3, Bucket: string): Promise<void> {
  const properties = {
    ...HEADERS,
    Bucket,
    WebsiteRedirectLocation: '/elsewhere',
    Tagging: 'a=b%20c&d=e%2Bf',
    StorageClass: 'REDUCED_REDUNDANCY',
    ObjectLockMode: 'GOVERNANCE',
    ObjectLockRetainUntilDate: new Date('2200-01-01'),
    ObjectLockLegalHoldStatus: 'ON',
    ChecksumAlgorithm: 'SHA256',
  } as const;
  const random = new Random('routes');
  await s3.putObject({
    ...properties,
    Key: 'small',
    ServerSideEncryption: 'aws:kms',
    SSEKMSKeyId: 'key',
    Body: random.bytes(1000),
  });
  const { UploadId } = await s3.createMultipartUpload({ ...properties, Key: 'parts', ServerSideEncryption: 'AES256' });
  const upload = { Bucket, Key: 'parts', UploadId };
  const Parts = [];
  for (const [index, size] of PART_SIZES.parts.entries()) {
    const PartNumber = index + 1;
    const { ETag, ChecksumSHA256 } = await s3.uploadPart({
      ...upload,
      PartNumber,
      ChecksumAlgorithm: 'SHA256',
      Body: random.bytes(size),
    });
    Parts.push({ PartNumber, ETag, ChecksumSHA256 });
  }
  await s3.completeMultipartUpload({ ...upload, MultipartUpload: { Parts } });
}

async function propertiesOf(s3: S3, site: Site, Bucket: string, Key: string) {
  const head = await s3.headObject({ Bucket, Key, ChecksumMode: 'ENABLED' });
  return {
    content: hash('sha1', await (await s3.getObject({ Bucket, Key })).Body!.transformToByteArray()),
    headers: [
      ...Object.keys(HEADERS).map((name) => head[name as 'Metadata']),
      (await site.s3.head(Bucket, Key)).headers['x-minio-meta-own'],
    ],
    redirect: head.WebsiteRedirectLocation,
    tags: (await s3.getObjectTagging({ Bucket, Key })).TagSet!.map((tag) => `${tag.Key}=${tag.Value}`).sort(),
    class: head.StorageClass,
    lock: [head.ObjectLockMode, head.ObjectLockRetainUntilDate, head.ObjectLockLegalHoldStatus],
    encryption: [head.ServerSideEncryption, head.SSEKMSKeyId],
    checksum: head.ChecksumSHA256 !== undefined,
    parts: head.ETag!.split('-')[1],
    origin: [head.VersionId, head.LastModified],
  };
}

interface Route {
  /** Copies the bucket `a/source` to the bucket `$`, which has object lock, on `server`. */
  readonly lines: readonly string[];
  readonly server?: 'a';
  /** The properties that the manual says are not kept. */
  readonly drops?: string;
  readonly warnings?: readonly string[];
  /** The last command in `lines` exits with 1. */
  readonly fails?: boolean;
  readonly isOnlyForMts?: true;
}

const PLAIN = 'origin class lock encryption checksum parts';
const ROUTES: Readonly<Record<string, Route>> = {
  cp: { lines: ['cp -r a/source/ b/$'], drops: 'origin class lock checksum parts' },
  'cp --preserve': { lines: ['cp -r -a a/source/ b/$'], drops: 'origin' },
  'cp --preserve on one server': { lines: ['cp -r -a a/source/ a/$'], server: 'a', drops: 'origin parts' },
  'mirror and mv --preserve': {
    lines: ['mirror -a a/source b/$/in', 'mv -r -a b/$/in/ a/$'],
    server: 'a',
    drops: 'origin',
  },
  'mirror --preserve onto equal content': {
    lines: [
      'mirror a/source ./plain',
      'cp -r --attr artist=x --tags x=y plain/ b/$',
      'mirror -a --overwrite a/source b/$',
    ],
    drops: 'origin',
  },
  'mirror --preserve to a bucket without object lock': {
    lines: ['rb b/$', 'mb b/$', 'mirror -a a/source b/$'],
    drops: 'origin lock',
    warnings: ['retention', 'retention'],
    fails: true,
  },
  'mirror --versions': { lines: ['mirror --versions a/source b/$'] },
  'mirror --backup-dir': {
    lines: [
      'mirror -a a/source a/$-current',
      'cp push.yaml ./other/',
      'mirror --remove --backup-dir a/$ other a/$-current',
    ],
    server: 'a',
    drops: 'origin lock parts',
  },
  'a directory': {
    lines: ['mirror --metadata-files a/source ./first', 'mv -r first/ ./second/', 'mirror second b/$'],
    drops: PLAIN,
    warnings: ['retention', 'storage class', 'encryption'],
  },
  'replicate verify --repair': { lines: ['replicate verify --repair a/source b/$'] },
  'a batch push': { lines: ['batch start a push.yaml'] },
  'a batch pull': { lines: ['batch start b pull.yaml'], isOnlyForMts: true },
  'rescue cp': { lines: ['rescue cp ./drive source b/$'], drops: 'origin lock checksum' },
  convert: { lines: ['convert ./drive b'] },
  replication: {
    lines: [
      'replicate add a/source --remote-bucket b/$ --replicate existing-objects',
      'replicate verify --repair a/source',
    ],
  },
};

/** These routes share their copy code with another route, so between two mts servers they are left to soak tests. */
const IN_SOAK = [
  'cp --preserve',
  'mirror --backup-dir',
  'replicate verify --repair',
  'a batch push',
  'rescue cp',
  'replication',
  'convert',
  'a batch pull',
];

/** These routes decide for themselves what the target's software supports. */
const BY_PRODUCT = ['a batch push', 'replication', 'convert'];

/** @param minio the MinIO executable to run as the second server; without it, both servers are mts */
export function testCopyRoutes(minio?: string, proxy?: ReverseProxy): void {
  const servers = {} as Record<'a' | 'b', { process: ServerProcess; address: Address; s3: S3; site: Site }>;
  let folder: ReturnType<typeof temporaryFolder>;
  let programs: Programs;

  beforeAll(async () => {
    folder = temporaryFolder('routes');
    for (const name of ['a', 'b'] as const) {
      const env = { MINIO_KMS_SECRET_KEY: KMS_KEY, MINIO_CI_CD: '1', MINIO_BROWSER: 'off', MTS_REQUEST_WORKERS: '2' };
      const process = await ServerProcess.start([join(String(folder), name)], env, {
        proxy,
        ...(name === 'b' && minio && { program: minio }),
      });
      const address = { url: process.url, accessKey: ACCESS_KEY, secretKey: SECRET_KEY };
      servers[name] = { process, address, s3: sdkOf(address), site: new Site(address) };
    }
    programs = new Programs({ a: servers.a.address, b: servers.b.address }, { env: { MINIO_KMS_SECRET_KEY: KMS_KEY } });
    const writer = sdkOf(servers.a.address);
    writer.middlewareStack.add(
      (next) => (args) => {
        (args.request as { headers: Record<string, string> }).headers['x-minio-meta-own'] = 'kept';
        return next(args);
      },
      { step: 'build' },
    );
    await servers.a.site.makeBucket('source', true);
    await putObjects(writer, 'source');
    await programs.ok(`cp -a ${join(String(folder), 'a')} drive`);
  });
  afterAll(async () => {
    for (const { process } of Object.values(servers)) await process[Symbol.asyncDispose]();
    programs[Symbol.dispose]();
    folder[Symbol.dispose]();
  });

  function writeJobs(bucket: string): void {
    const remote = ({ url, accessKey, secretKey }: Address) => ({
      endpoint: url,
      credentials: { accessKey, secretKey },
    });
    for (const name of ['push', 'pull']) {
      const source = { type: 'minio', bucket: 'source', ...(name === 'pull' && remote(servers.a.address)) };
      const target = { type: 'minio', bucket, ...(name === 'push' && remote(servers.b.address)) };
      writeFileSync(
        join(programs.root, `${name}.yaml`),
        JSON.stringify({ replicate: { apiVersion: 'v1', source, target } }),
      );
    }
  }

  const routes = Object.entries(ROUTES).filter(([name, { isOnlyForMts }]) =>
    minio ? !isOnlyForMts : IS_SOAK || !IN_SOAK.includes(name) || (proxy !== undefined && BY_PRODUCT.includes(name)),
  );
  it.each(routes)(
    '%s keeps the properties of an object',
    async (name, { lines, server = 'b', drops = '', warnings = [], fails = false }) => {
      const bucket = name === 'convert' ? 'source' : `route-${Object.keys(ROUTES).indexOf(name)}`;
      const { s3, site } = servers[server as 'a' | 'b'];
      for (const each of new Set(lines.join(' ').match(/[ab]\/\$[\w-]*/g) ?? ['b/$']))
        await servers[each[0] as 'a'].site.makeBucket(each.slice(2).replace('$', bucket), true);
      writeJobs(bucket);
      let stderr = '';
      for (const line of lines) {
        const result = await programs.run('mts', ...line.replaceAll('$', bucket).split(' '));
        // A comparison exits with 1 if it had something to repair.
        if (line.includes('--repair')) expect(result.stdout + result.stderr).not.toMatch(/repair again|ERROR/);
        else expect(result.code, result.stdout + result.stderr).toBe(fails && line === lines.at(-1) ? 1 : 0);
        stderr += result.stderr;
      }
      await until(async () => (await s3.listObjectsV2({ Bucket: bucket })).KeyCount === 2, 'both objects have arrived');
      // MinIO stores no website redirects.
      const dropped = [...drops.split(' '), ...(minio ? ['redirect'] : [])];
      const kept = (all: object): object =>
        Object.fromEntries(Object.entries(all).filter(([each]) => !dropped.includes(each)));
      for (const key of Object.keys(PART_SIZES)) {
        const original = await propertiesOf(servers.a.s3, servers.a.site, 'source', key);
        expect(Object.values({ ...original, parts: '', encryption: original.encryption[0] }).flat()).not.toContain(
          undefined,
        );
        expect(kept(await propertiesOf(s3, site, bucket, key)), key).toEqual(kept(original));
      }
      const reported = (stderr.match(/does not keep the [^:]*/g) ?? []).filter(
        (text) => !(minio && text.includes('redirect')),
      );
      expect(reported).toEqual(warnings.map((text) => expect.stringContaining(text) as string));
    },
  );
}
