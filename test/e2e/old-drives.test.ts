// @module-tag long
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, readFileSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  AbortMultipartUploadCommand,
  CompleteMultipartUploadCommand,
  DeleteObjectCommand,
  GetBucketLifecycleConfigurationCommand,
  GetBucketNotificationConfigurationCommand,
  GetBucketPolicyCommand,
  GetBucketTaggingCommand,
  GetBucketVersioningCommand,
  GetObjectLockConfigurationCommand,
  GetObjectCommand,
  GetObjectTaggingCommand,
  HeadObjectCommand,
  ListMultipartUploadsCommand,
  ListObjectsV2Command,
  ListPartsCommand,
  ListObjectVersionsCommand,
  PutBucketVersioningCommand,
  PutObjectCommand,
  PutObjectTaggingCommand,
  S3Client,
  UploadPartCommand,
  type CompleteMultipartUploadCommandOutput,
} from '@aws-sdk/client-s3';
import { describe, expect, it } from 'vitest';

import { startServer } from '../../src/server/main/index.js';
import { ofFixture, unpackFixture, type Fixture } from '../support/fixtures/fixture.js';
import { snapshotOf } from '../support/fixtures/snapshot.js';
import { temporaryFolder } from '../support/folders.js';
import { sampled } from '../support/soak.js';

async function serve(fixture: Fixture, readOnly = false): Promise<{ readonly s3: S3Client } & AsyncDisposable> {
  const { accessKey, secretKey } = fixture.manifest.credentials;
  const server = await startServer({ drives: fixture.layout, accessKey, secretKey, readOnly });
  const s3 = new S3Client({
    endpoint: server.url,
    region: 'us-east-1',
    forcePathStyle: true,
    maxAttempts: 1,
    credentials: { accessKeyId: accessKey, secretAccessKey: secretKey },
  });
  const dispose = async (): Promise<void> => {
    s3.destroy();
    await server.close();
  };
  return { s3, [Symbol.asyncDispose]: dispose };
}

const bytesOf = async (s3: S3Client, Bucket: string, Key: string, VersionId?: string): Promise<Buffer> =>
  Buffer.from(
    await (
      await s3.send(new GetObjectCommand({ Bucket, Key, ...(VersionId !== undefined && { VersionId }) }))
    ).Body!.transformToByteArray(),
  );

/** Names in an object's folder on each drive. */
const foldersOf = ({ drives }: Fixture, bucket: string, key: string): string[][] =>
  drives.map((drive) => readdirSync(join(drive, bucket, key)).sort());

const filesOf = (folder: string): string[] =>
  (existsSync(folder) ? readdirSync(folder, { recursive: true, withFileTypes: true }) : []).flatMap((entry) =>
    entry.isFile() ? [join(entry.parentPath, entry.name)] : [],
  );

const PHOTOS: Readonly<Record<string, string>> = {
  '2017-xl4': 'hlxbpc-photos',
  '2018-xl4': 'lsdgys-photos',
  '2020-xl4': 'xdmhot-photos',
};

for (const name of ['2017-xl4', '2018-xl4', '2020-xl4'])
  describe(`drives of ${name}`, ofFixture(name), () => {
    const Bucket = PHOTOS[name]!;

    it(
      'keep every byte and timestamp when served read-only, and each change is refused with the reason',
      { tags: ['soak'] },
      async () => {
        using folder = temporaryFolder(name);
        const fixture = unpackFixture(name, folder.toString());
        const before = fixture.drives.map(snapshotOf);
        {
          await using served = await serve(fixture, true);
          const { s3 } = served;
          expect((await bytesOf(s3, Bucket, 'docs.txt')).length).toBe(
            fixture.manifest.buckets[Bucket]!.objects['docs.txt']!.at(-1)!.size,
          );
          expect((await s3.send(new ListObjectsV2Command({ Bucket }))).KeyCount).toBeGreaterThan(10);
          await expect(s3.send(new PutObjectCommand({ Bucket, Key: 'new', Body: 'x' }))).rejects.toThrow(/--read-only/);
          await expect(s3.send(new DeleteObjectCommand({ Bucket, Key: 'docs.txt' }))).rejects.toThrow(/--read-only/);
        }
        fixture.drives.forEach((drive, i) => expect(snapshotOf(drive)).toEqual(before[i]));
      },
    );

    it('accept new versions beside an old object, which becomes the null version and survives a delete marker', async () => {
      using folder = temporaryFolder(name);
      const fixture = unpackFixture(name, folder.toString());
      const Key = 'edge-1m';
      await using served = await serve(fixture);
      const { s3 } = served;
      const old = await bytesOf(s3, Bucket, Key);
      await s3.send(new PutBucketVersioningCommand({ Bucket, VersioningConfiguration: { Status: 'Enabled' } }));
      const { VersionId } = await s3.send(
        new PutObjectCommand({ Bucket, Key, Body: 'new', ContentType: 'text/plain' }),
      );
      expect((await bytesOf(s3, Bucket, Key)).toString()).toBe('new');
      expect((await bytesOf(s3, Bucket, Key, 'null')).equals(old)).toBe(true);
      for (const names of foldersOf(fixture, Bucket, Key)) expect(names).toEqual(['legacy', 'xl.meta']);

      const marker = await s3.send(new DeleteObjectCommand({ Bucket, Key: 'docs.txt' }));
      expect(marker.DeleteMarker).toBe(true);
      await expect(bytesOf(s3, Bucket, 'docs.txt')).rejects.toThrow();
      expect((await bytesOf(s3, Bucket, 'docs.txt', 'null')).length).toBe(
        fixture.manifest.buckets[Bucket]!.objects['docs.txt']!.at(-1)!.size,
      );
      const listed = await s3.send(new ListObjectVersionsCommand({ Bucket, Prefix: Key }));
      expect(listed.Versions?.filter((version) => version.Key === Key).map((version) => version.VersionId)).toEqual([
        VersionId,
        'null',
      ]);

      await s3.send(new DeleteObjectCommand({ Bucket, Key, VersionId: 'null' }));
      expect((await bytesOf(s3, Bucket, Key)).toString()).toBe('new');
      await expect
        .poll(() => foldersOf(fixture, Bucket, Key), { timeout: 20_000 })
        .toEqual(fixture.drives.map(() => ['xl.meta']));
    });

    it('accept overwrites, tags and deletions of old objects, and leave no replaced data', async () => {
      using folder = temporaryFolder(name);
      const fixture = unpackFixture(name, folder.toString());
      await using served = await serve(fixture);
      const { s3 } = served;
      const old = await bytesOf(s3, Bucket, 'edge-128k');
      await s3.send(
        new PutObjectTaggingCommand({ Bucket, Key: 'edge-128k', Tagging: { TagSet: [{ Key: 'a', Value: 'b' }] } }),
      );
      expect((await s3.send(new GetObjectTaggingCommand({ Bucket, Key: 'edge-128k' }))).TagSet).toEqual([
        { Key: 'a', Value: 'b' },
      ]);
      expect((await bytesOf(s3, Bucket, 'edge-128k')).equals(old)).toBe(true);

      await s3.send(new PutObjectCommand({ Bucket, Key: 'edge-1m', Body: 'overwritten' }));
      expect((await bytesOf(s3, Bucket, 'edge-1m')).toString()).toBe('overwritten');
      await s3.send(new DeleteObjectCommand({ Bucket, Key: 'edge-1m-minus' }));
      await expect(bytesOf(s3, Bucket, 'edge-1m-minus')).rejects.toThrow();
      await expect
        .poll(() => foldersOf(fixture, Bucket, 'edge-1m'), { timeout: 20_000 })
        .toEqual(fixture.drives.map(() => ['xl.meta']));
      await expect
        .poll(() => fixture.drives.map((drive) => readdirSync(join(drive, Bucket)).includes('edge-1m-minus')), {
          timeout: 20_000,
        })
        .toEqual(fixture.drives.map(() => false));
    });

    it(
      'complete an unfinished upload after a restart, verifying and rewriting its old parts',
      { tags: ['soak'] },
      async () => {
        using folder = temporaryFolder(name);
        const fixture = unpackFixture(name, folder.toString());
        const { key: Key, uploadId: UploadId } = fixture.manifest.buckets[Bucket]!.unfinishedUploads![0]!;
        const second = Buffer.alloc(1_234_567, 'second');
        const partsOf = async (s3: S3Client): Promise<{ PartNumber: number; ETag: string }[]> =>
          (await s3.send(new ListPartsCommand({ Bucket, Key, UploadId }))).Parts!.map(({ PartNumber, ETag }) => ({
            PartNumber: PartNumber!,
            ETag: ETag!,
          }));
        const uploadsOf = async (s3: S3Client): Promise<(string | undefined)[]> =>
          ((await s3.send(new ListMultipartUploadsCommand({ Bucket, Prefix: Key }))).Uploads ?? []).map(
            (upload) => upload.UploadId,
          );
        const [first] = readdirSync(join(fixture.drives[0]!, '.minio.sys/multipart'), {
          recursive: true,
          encoding: 'utf8',
        }).filter((path) => path.endsWith('part.1'));
        const damage = (drive: number): void => {
          const file = join(fixture.drives[drive]!, '.minio.sys/multipart', first!);
          const bytes = readFileSync(file);
          bytes[bytes.length - 9]! ^= 1;
          writeFileSync(file, bytes);
        };
        damage(0);
        {
          await using served = await serve(fixture);
          await served.s3.send(
            new PutBucketVersioningCommand({ Bucket, VersioningConfiguration: { Status: 'Enabled' } }),
          );
          await served.s3.send(new UploadPartCommand({ Bucket, Key, UploadId, PartNumber: 2, Body: second }));
          expect(await uploadsOf(served.s3)).toEqual([UploadId]);
        }
        await using served = await serve(fixture);
        const { s3 } = served;
        const Parts = await partsOf(s3);
        expect(Parts.map(({ PartNumber }) => PartNumber)).toEqual([1, 2]);
        for (const drive of [1, 2]) damage(drive);
        const complete = (): Promise<CompleteMultipartUploadCommandOutput> =>
          s3.send(new CompleteMultipartUploadCommand({ Bucket, Key, UploadId, MultipartUpload: { Parts } }));
        // Part 1 is damaged on three of four drives, so it is lost and the completion is refused. Less damage is
        // tolerated.
        await expect(complete()).rejects.toThrow(/part/i);
        expect(await partsOf(s3)).toEqual(Parts);
        for (const drive of [1, 2]) damage(drive);
        const { ETag, VersionId } = await complete();
        expect(VersionId).toMatch(/-/);
        const bytes = await bytesOf(s3, Bucket, Key);
        const md5 = (part: Buffer): string => createHash('md5').update(part).digest('hex');
        expect(`"${md5(bytes.subarray(0, -second.length))}"`).toBe(Parts[0]!.ETag);
        expect(bytes.subarray(-second.length).equals(second)).toBe(true);
        expect(ETag).toBe(`"${md5(Buffer.concat(Parts.map((part) => Buffer.from(part.ETag.slice(1, -1), 'hex'))))}-2"`);
        expect((await complete()).ETag).toBe(ETag);
        expect(await uploadsOf(s3)).toEqual([]);
        await expect
          .poll(() => filesOf(join(fixture.drives[0]!, '.minio.sys/multipart')), { timeout: 20_000 })
          .toEqual([]);
      },
    );

    it(
      'show the policy of their bucket and their half-finished uploads, which can be aborted',
      { tags: ['soak'] },
      async () => {
        using folder = temporaryFolder(name);
        const fixture = unpackFixture(name, folder.toString());
        const [upload] = fixture.manifest.buckets[Bucket]!.unfinishedUploads!;
        const { key: Key, uploadId: UploadId } = upload!;
        await using served = await serve(fixture);
        const { s3 } = served;
        expect((await s3.send(new GetBucketPolicyCommand({ Bucket }))).Policy).toContain(`${Bucket}/docs/*`);
        const { Uploads = [] } = await s3.send(new ListMultipartUploadsCommand({ Bucket, Prefix: Key }));
        expect(Uploads.map((found) => [found.Key, found.UploadId])).toEqual([[Key, UploadId]]);
        await s3.send(new AbortMultipartUploadCommand({ Bucket, Key, UploadId }));
        expect((await s3.send(new ListMultipartUploadsCommand({ Bucket, Prefix: Key }))).Uploads ?? []).toEqual([]);
      },
    );
  });

describe('empty directories on drives of 2018', () => {
  const Bucket = PHOTOS['2018-xl4']!;

  it(
    'are keys that end in a slash, as their MinIO showed them: read, listed, replaced and removed like any other',
    { tags: ['soak'] },
    async () => {
      using folder = temporaryFolder('old-folders');
      const fixture = unpackFixture('2018-xl4', folder.toString());
      const makeFolder = (drive: string, path: string, changed: Date): void => {
        mkdirSync(join(drive, Bucket, path), { recursive: true });
        utimesSync(join(drive, Bucket, path), changed, changed);
      };
      for (const drive of fixture.drives) {
        for (const path of ['folders/a', 'folders/b', 'folders/c']) makeFolder(drive, path, new Date('2018-07-01'));
        // A removal in progress leaves such a folder for a moment.
        makeFolder(drive, 'folders/new', new Date());
      }
      await using served = await serve(fixture);
      const { s3 } = served;
      const keysIn = async (Prefix: string): Promise<(string | undefined)[]> =>
        ((await s3.send(new ListObjectsV2Command({ Bucket, Prefix }))).Contents ?? []).map(({ Key }) => Key);
      expect(await keysIn('folders/')).toEqual(['folders/a/', 'folders/b/', 'folders/c/']);
      expect(await keysIn('folders/b/')).toEqual(['folders/b/']);
      const rolledUp = await s3.send(new ListObjectsV2Command({ Bucket, Prefix: 'folders/', Delimiter: '/' }));
      expect(rolledUp.CommonPrefixes?.map(({ Prefix }) => Prefix)).toEqual(['folders/a/', 'folders/b/', 'folders/c/']);
      const head = await s3.send(new HeadObjectCommand({ Bucket, Key: 'folders/a/' }));
      expect([head.ContentLength, head.ETag, head.ContentType]).toEqual([
        0,
        '"d41d8cd98f00b204e9800998ecf8427e"',
        'application/octet-stream',
      ]);
      expect((await bytesOf(s3, Bucket, 'folders/a/')).length).toBe(0);
      await expect(bytesOf(s3, Bucket, 'folders/new/')).rejects.toMatchObject({ name: 'NoSuchKey' });

      await s3.send(new DeleteObjectCommand({ Bucket, Key: 'folders/a/' }));
      await s3.send(new PutObjectCommand({ Bucket, Key: 'folders/b/', Body: '', ContentType: 'text/plain' }));
      expect(await keysIn('folders/')).toEqual(['folders/b/', 'folders/c/']);
      expect((await s3.send(new HeadObjectCommand({ Bucket, Key: 'folders/b/' }))).ContentType).toBe('text/plain');
      await s3.send(new DeleteObjectCommand({ Bucket, Key: 'folders/b/' }));
      expect(await keysIn('folders/')).toEqual(['folders/c/']);
      await expect
        .poll(() => fixture.drives.map((drive) => readdirSync(join(drive, Bucket, 'folders')).sort()), {
          timeout: 20_000,
        })
        .toEqual(fixture.drives.map(() => ['c', 'new']));
    },
  );
});

describe('the settings of buckets', () => {
  const Bucket = 'settings';
  const expectPolicyAndNotification = async (s3: S3Client): Promise<void> => {
    expect((await s3.send(new GetBucketPolicyCommand({ Bucket }))).Policy).toContain('arn:aws:s3:::settings/in/*');
    const { QueueConfigurations } = await s3.send(new GetBucketNotificationConfigurationCommand({ Bucket }));
    expect(QueueConfigurations).toMatchObject([
      {
        Id: 'one',
        QueueArn: 'arn:minio:sqs::1:webhook',
        Events: ['s3:ObjectCreated:*', 's3:ObjectRemoved:*'],
        Filter: { Key: { FilterRules: [{ Name: 'prefix', Value: 'in/' }] } },
      },
    ]);
  };
  const LIFECYCLE = [{ ID: 'old', Status: 'Enabled', Filter: { Prefix: 'tmp/' }, Expiration: { Days: 30 } }];

  it.each(sampled(['2017-settings', '2020-settings'], ['2018-settings']))(
    'of %s are read as that release wrote them, and survive the first change of a setting',
    async (name) => {
      using folder = temporaryFolder(name);
      const fixture = unpackFixture(name, folder.toString());
      await using served = await serve(fixture);
      const { s3 } = served;
      await expectPolicyAndNotification(s3);
      if (name === '2020-settings') {
        expect((await s3.send(new GetBucketLifecycleConfigurationCommand({ Bucket }))).Rules).toMatchObject(LIFECYCLE);
        expect((await s3.send(new GetBucketTaggingCommand({ Bucket }))).TagSet).toEqual([
          { Key: 'team', Value: 'ops' },
        ]);
        expect(
          (await s3.send(new GetObjectLockConfigurationCommand({ Bucket: 'locked' }))).ObjectLockConfiguration
            ?.ObjectLockEnabled,
        ).toBe('Enabled');
        expect((await s3.send(new GetBucketVersioningCommand({ Bucket: 'locked' }))).Status).toBe('Enabled');
      }
      await s3.send(new PutBucketVersioningCommand({ Bucket, VersioningConfiguration: { Status: 'Enabled' } }));
      expect((await s3.send(new GetBucketVersioningCommand({ Bucket }))).Status).toBe('Enabled');
      await expectPolicyAndNotification(s3);
    },
  );

  it('in the layout of 2019, with one file for each setting, are read from a drive without erasure coding', async () => {
    using folder = temporaryFolder('fs-settings');
    const fixture = unpackFixture('2017-fs', folder.toString());
    const fsBucket = 'lsdgys-photos';
    const rules =
      '<Rule><ID>old</ID><Status>Enabled</Status><Filter><Prefix>tmp/</Prefix></Filter><Expiration><Days>30</Days></Expiration></Rule>';
    writeFileSync(
      join(fixture.drives[0]!, '.minio.sys/buckets', fsBucket, 'lifecycle.xml'),
      `<LifecycleConfiguration>${rules}</LifecycleConfiguration>`,
    );
    writeFileSync(
      join(fixture.drives[0]!, '.minio.sys/buckets', fsBucket, 'object-lock-enabled.json'),
      '{"x-amz-bucket-object-lock-enabled":true}',
    );
    await using served = await serve(fixture);
    expect(
      (await served.s3.send(new GetBucketLifecycleConfigurationCommand({ Bucket: fsBucket }))).Rules,
    ).toMatchObject(LIFECYCLE);
    expect((await served.s3.send(new GetBucketVersioningCommand({ Bucket: fsBucket }))).Status).toBe('Enabled');
  });
});
