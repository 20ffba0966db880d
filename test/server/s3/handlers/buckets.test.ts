import {
  CreateBucketCommand,
  DeleteBucketCommand,
  DeleteBucketTaggingCommand,
  GetBucketAclCommand,
  GetBucketLocationCommand,
  GetBucketTaggingCommand,
  GetBucketVersioningCommand,
  HeadBucketCommand,
  ListBucketsCommand,
  PutBucketTaggingCommand,
  PutBucketVersioningCommand,
  PutObjectCommand,
  type S3Client,
} from '@aws-sdk/client-s3';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { openApi, openApiOn, onEachStore, type ApiFixture } from '../../../support/servers/api-fixture.js';
import type { ObjectStore } from '../../../../src/engine/store/index.js';
import { request } from '../../../support/clients/requester.js';

onEachStore((backend) => {
  let api: ApiFixture<ObjectStore>;
  let s3: S3Client;
  beforeAll(async () => {
    api = await openApiOn(backend);
    s3 = api.client();
  });
  afterAll(() => api.close());
  const codeOf = async (promise: Promise<unknown>) =>
    promise.then(
      () => 'no error',
      (error: Error) => error.name,
    );

  describe('buckets', () => {
    it('are created, shown, listed and deleted', async () => {
      expect((await s3.send(new CreateBucketCommand({ Bucket: 'one' }))).Location).toBe('/one');
      expect(await codeOf(s3.send(new CreateBucketCommand({ Bucket: 'one' })))).toBe('BucketAlreadyOwnedByYou');
      await s3.send(
        new CreateBucketCommand({
          Bucket: 'two',
          CreateBucketConfiguration: { LocationConstraint: 'us-east-1' as 'eu-west-1' },
        }),
      );
      expect((await s3.send(new HeadBucketCommand({ Bucket: 'one' }))).BucketRegion).toBe('us-east-1');
      const { Buckets, Owner } = await s3.send(new ListBucketsCommand({}));
      expect(Buckets?.map(({ Name }) => Name)).toEqual(['one', 'two']);
      expect(Owner?.DisplayName).toBe('minio');
      const page = await s3.send(new ListBucketsCommand({ MaxBuckets: 1 }));
      expect(
        (await s3.send(new ListBucketsCommand({ ContinuationToken: page.ContinuationToken }))).Buckets?.map(
          ({ Name }) => Name,
        ),
      ).toEqual(['two']);
      await s3.send(new DeleteBucketCommand({ Bucket: 'two' }));
      expect(await codeOf(s3.send(new HeadBucketCommand({ Bucket: 'two' })))).toBe('NotFound');
    });

    it('cannot be created with the location constraint of another region', async () => {
      expect(
        await codeOf(
          s3.send(
            new CreateBucketCommand({
              Bucket: 'three',
              CreateBucketConfiguration: { LocationConstraint: 'eu-west-1' },
            }),
          ),
        ),
      ).toBe('InvalidLocationConstraint');
    });

    it('that are not empty are deleted only by force', async () => {
      await s3.send(new CreateBucketCommand({ Bucket: 'full' }));
      await s3.send(new PutObjectCommand({ Bucket: 'full', Key: 'a', Body: 'x' }));
      expect(await codeOf(s3.send(new DeleteBucketCommand({ Bucket: 'full' })))).toBe('BucketNotEmpty');
      const forced = await request(api.port, {
        method: 'DELETE',
        target: '/full',
        headers: { 'x-minio-force-delete': 'true' },
        timeMs: Date.now(),
      });
      expect(forced.status).toBe(204);
    });

    it('let a DELETE with x-minio-force-delete remove a key and all keys below it, with all versions', async () => {
      const force = (target: string, value = 'true') =>
        request(api.port, {
          method: 'DELETE',
          target,
          headers: { 'x-minio-force-delete': value },
          timeMs: Date.now(),
        });
      await api.store.makeBucket('kept', { versioning: 'enabled' });
      for (const Key of ['a', 'a', 'a/b', 'a/b/c', 'ab', 'd/e'])
        await s3.send(new PutObjectCommand({ Bucket: 'kept', Key, Body: 'x' }));
      const left = async () => {
        const { versions } = await api.store.listVersions('kept', { prefix: '', delimiter: '', after: '', limit: 99 });
        return versions.map(({ key }) => key);
      };
      expect(await force('/kept/a?versionId=null')).toMatchObject({ status: 400, code: 'InvalidArgument' });
      expect(await force('/kept/a', 'yes')).toMatchObject({ status: 400, code: 'InvalidRequest' });
      expect((await force('/kept/a')).status).toBe(204);
      expect(await left()).toEqual(['ab', 'd/e']);
      expect((await force('/kept/d/')).status).toBe(204);
      expect((await force('/kept/absent')).status).toBe(204);
      expect(await left()).toEqual(['ab']);
    });

    it('with object lock refuse forced deletion', async () => {
      await api.store.makeBucket('held', { objectLock: true });
      for (const [target, status] of [
        ['/held', 405],
        ['/held/a', 400],
      ] as const) {
        const headers = { 'x-minio-force-delete': 'true' };
        expect(await request(api.port, { method: 'DELETE', target, headers, timeMs: Date.now() })).toMatchObject({
          status,
        });
      }
    });

    it.each([
      ['', undefined],
      ['us-east-1', 'us-east-1'],
      ['eu-central-1', 'eu-central-1'],
    ] as const)(
      'report the server\'s region as their location, or none if no region is set: "%s"',
      async (region, location) => {
        const other = await openApi({ region, realTime: true });
        await other.store.makeBucket('one', {});
        const client = other.client({ region: region || 'us-east-1' });
        expect((await client.send(new GetBucketLocationCommand({ Bucket: 'one' }))).LocationConstraint).toBe(location);
        await other.close();
      },
    );

    it('that do not exist return NoSuchBucket for every operation', async () => {
      for (const target of [
        '/absent',
        '/absent/?list-type=2',
        '/absent/?uploads',
        '/absent/?versions',
        '/absent/?policy',
        '/absent/?acl',
        '/absent/?versioning',
        '/absent/key',
        '/absent/?list-type=2&max-keys=0',
      ]) {
        expect(await request(api.port, { method: 'GET', target, timeMs: Date.now() })).toMatchObject({
          status: 404,
          code: 'NoSuchBucket',
        });
      }
    });
  });

  it.each(['ab', 'Bad_Name', '192.168.1.1', 'a'.repeat(64)])(
    'every operation answers InvalidBucketName, not NoSuchBucket, for the invalid bucket name %s',
    async (name) => {
      for (const [method, target, headers] of [
        ['GET', name, {}],
        ['HEAD', name, {}],
        ['DELETE', name, {}],
        ['GET', `${name}/key`, {}],
        ['PUT', `${name}/key`, {}],
        ['PUT', 'one/key', { 'x-amz-copy-source': `${name}/key` }],
      ] as const)
        expect(
          await request(api.port, { method, target: `/${target}`, body: '', headers, timeMs: Date.now() }),
          `${method} ${target}`,
        ).toMatchObject({ status: 400, code: 'InvalidBucketName' });
    },
  );

  describe('settings of buckets', () => {
    it('versioning is off until it is enabled, and cannot be turned off again', async () => {
      expect((await s3.send(new GetBucketVersioningCommand({ Bucket: 'one' }))).Status).toBeUndefined();
      for (const Status of ['Enabled', 'Suspended'] as const) {
        await s3.send(new PutBucketVersioningCommand({ Bucket: 'one', VersioningConfiguration: { Status } }));
        expect((await s3.send(new GetBucketVersioningCommand({ Bucket: 'one' }))).Status).toBe(Status);
      }
      const off = {
        method: 'PUT',
        target: '/one?versioning',
        body: '<VersioningConfiguration><Status>Off</Status></VersioningConfiguration>',
        timeMs: Date.now(),
      };
      expect(await request(api.port, off)).toMatchObject({ status: 400, code: 'MalformedXML' });
    });

    it('versioning of a bucket with object lock cannot be suspended', async () => {
      await s3.send(new CreateBucketCommand({ Bucket: 'worm', ObjectLockEnabledForBucket: true }));
      expect((await s3.send(new GetBucketVersioningCommand({ Bucket: 'worm' }))).Status).toBe('Enabled');
      expect(
        await codeOf(
          s3.send(new PutBucketVersioningCommand({ Bucket: 'worm', VersioningConfiguration: { Status: 'Suspended' } })),
        ),
      ).toBe('InvalidBucketState');
    });

    it.each([
      ['versioning', '<Status> Enabled</Status>'],
      ['versioning', `<Status>Enabled</Status>${'<ExcludedPrefixes><Prefix>a</Prefix></ExcludedPrefixes>'.repeat(11)}`],
      ['versioning', '<Status>Suspended</Status><ExcludedPrefixes><Prefix>a</Prefix></ExcludedPrefixes>'],
      ['tagging', '<TagSet><Tag><Key>share</Key><Value>50%</Value></Tag></TagSet>'],
      ['tagging', '<TagSet><Tag><Key>größe</Key><Value>1</Value></Tag></TagSet>'],
    ])('a %s document that would prevent MinIO from opening the bucket is refused: %s', async (name, content) => {
      const root = name === 'tagging' ? 'Tagging' : 'VersioningConfiguration';
      const body = `<${root}>${content}</${root}>`;
      const answer = await request(api.port, { method: 'PUT', target: `/one?${name}`, body, timeMs: Date.now() });
      expect(answer.status).toBe(400);
    });

    it('tags are kept until they are removed', async () => {
      expect(await codeOf(s3.send(new GetBucketTaggingCommand({ Bucket: 'one' })))).toBe('NoSuchTagSet');
      const TagSet = [{ Key: 'team', Value: 'a + b' }];
      const put = await s3.send(new PutBucketTaggingCommand({ Bucket: 'one', Tagging: { TagSet } }));
      expect(put.$metadata.httpStatusCode, 'minio-js takes no other for success').toBe(200);
      expect((await s3.send(new GetBucketTaggingCommand({ Bucket: 'one' }))).TagSet).toEqual(TagSet);
      await s3.send(new DeleteBucketTaggingCommand({ Bucket: 'one' }));
      expect(await codeOf(s3.send(new GetBucketTaggingCommand({ Bucket: 'one' })))).toBe('NoSuchTagSet');
    });

    it('the ACL names only the owner, and no other ACL is accepted', async () => {
      expect((await s3.send(new GetBucketAclCommand({ Bucket: 'one' }))).Grants).toMatchObject([
        { Permission: 'FULL_CONTROL' },
      ]);
      const put = (acl: string) =>
        request(api.port, {
          method: 'PUT',
          target: '/one?acl',
          body: '',
          headers: { 'x-amz-acl': acl },
          timeMs: Date.now(),
        });
      expect((await put('private')).status).toBe(200);
      expect((await put('public-read')).status).toBe(501);
    });

    it.each([
      ['policy', 'NoSuchBucketPolicy'],
      ['cors', 'NoSuchCORSConfiguration'],
      ['lifecycle', 'NoSuchLifecycleConfiguration'],
      ['encryption', 'ServerSideEncryptionConfigurationNotFoundError'],
      ['object-lock', 'ObjectLockConfigurationNotFoundError'],
      ['replication', 'ReplicationConfigurationNotFoundError'],
      ['website', 'NoSuchWebsiteConfiguration'],
      ['ownershipControls', 'OwnershipControlsNotFoundError'],
      ['publicAccessBlock', 'NoSuchPublicAccessBlockConfiguration'],
    ])('reading the unset %s setting returns the error %s', async (name, code) => {
      expect(await request(api.port, { method: 'GET', target: `/one?${name}`, timeMs: Date.now() })).toMatchObject({
        status: 404,
        code,
      });
    });

    it.each([
      ['notification', 'NotificationConfiguration'],
      ['accelerate', 'AccelerateConfiguration'],
      ['requestPayment', 'RequestPaymentConfiguration'],
      ['logging', 'BucketLoggingStatus'],
      ['policyStatus', 'PolicyStatus'],
    ])('reading the unset %s setting returns an empty %s element', async (name, root) => {
      const answer = await request(api.port, { method: 'GET', target: `/one?${name}`, timeMs: Date.now() });
      expect(answer.status).toBe(200);
      expect(answer.body).toContain(`<${root} `);
    });

    it('a stored bucket policy, such as one that MinIO wrote, is returned unchanged', async () => {
      await api.store.updateBucket('one', new Map([['PolicyConfigJSON', Buffer.from('{"Version":"2012-10-17"}')]]));
      expect(await request(api.port, { method: 'GET', target: '/one?policy', timeMs: Date.now() })).toMatchObject({
        status: 200,
        body: '{"Version":"2012-10-17"}',
        headers: { 'content-type': 'application/json' },
      });
    });
  });
});
