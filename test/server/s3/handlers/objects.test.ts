import {
  CopyObjectCommand,
  DeleteObjectCommand,
  DeleteObjectsCommand,
  GetObjectAttributesCommand,
  GetObjectCommand,
  GetObjectTaggingCommand,
  HeadObjectCommand,
  ListObjectsCommand,
  ListObjectsV2Command,
  ListObjectVersionsCommand,
  PutBucketVersioningCommand,
  PutObjectCommand,
  PutObjectTaggingCommand,
  type S3Client,
} from '@aws-sdk/client-s3';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { openApiOn, onEachStore, type ApiFixture } from '../../../support/servers/api-fixture.js';
import type { ObjectStore } from '../../../../src/engine/store/index.js';
import { md5, request } from '../../../support/clients/requester.js';

onEachStore((backend) => {
  let api: ApiFixture<ObjectStore>;
  let s3: S3Client;
  const Bucket = 'photos';
  beforeAll(async () => {
    api = await openApiOn(backend);
    s3 = api.client();
    await api.store.makeBucket(Bucket, {});
  });
  afterAll(() => api.close());

  const put = (Key: string, Body: string, more: object = {}) =>
    s3.send(new PutObjectCommand({ Bucket, Key, Body, ...more }));
  const codeOf = (error: unknown) => (error as { name: string }).name;
  const statusOf = (error: unknown) => (error as { $metadata: { httpStatusCode: number } }).$metadata.httpStatusCode;
  const failureOf = async (promise: Promise<unknown>): Promise<{ code: string; status: number }> => {
    try {
      await promise;
    } catch (error) {
      return { code: codeOf(error), status: statusOf(error) };
    }
    throw new Error('it should have failed');
  };

  describe('metadata', () => {
    it('is returned as it was uploaded', async () => {
      await put('meta', 'x', {
        Metadata: { color: 'blue', 'two-words': 'a  b' },
        ContentType: 'text/css',
        CacheControl: 'no-cache',
        ContentDisposition: 'attachment; filename="a.css"',
        ContentEncoding: 'gzip',
        ContentLanguage: 'de',
        Expires: new Date('2030-01-01T00:00:00Z'),
      });
      const raw = await api.store.stat(Bucket, 'meta', {});
      expect([...raw.metaUser.keys()]).toEqual(
        expect.arrayContaining(['X-Amz-Meta-Color', 'X-Amz-Meta-Two-Words', 'content-type', 'etag']),
      );
      const head = await s3.send(new HeadObjectCommand({ Bucket, Key: 'meta' }));
      expect(head.Metadata).toEqual({ color: 'blue', 'two-words': 'a  b' });
      expect(head).toMatchObject({
        ContentType: 'text/css',
        CacheControl: 'no-cache',
        ContentEncoding: 'gzip',
        ContentLanguage: 'de',
        AcceptRanges: 'bytes',
        ContentLength: 1,
      });
    });

    it('may be in any alphabet', async () => {
      const sent = Buffer.from('grün 你好').toString('latin1');
      await request(api.port, {
        method: 'PUT',
        target: '/photos/alphabet',
        body: 'x',
        timeMs: Date.now(),
        headers: { 'x-amz-meta-words': sent },
      });
      expect((await api.store.stat(Bucket, 'alphabet', {})).metaUser.get('X-Amz-Meta-Words')).toBe('grün 你好');
      expect(
        (await request(api.port, { method: 'HEAD', target: '/photos/alphabet', timeMs: Date.now() })).headers[
          'x-amz-meta-words'
        ],
      ).toBe('=?UTF-8?q?gr=C3=BCn_=E4=BD=A0=E5=A5=BD?=');
    });

    it('may use the property names of JavaScript objects', async () => {
      const answer = await request(api.port, {
        method: 'PUT',
        target: '/photos/proto',
        body: 'x',
        timeMs: Date.now(),
        headers: { constructor: 'a', 'x-amz-meta-__proto__': 'b' },
      });
      expect(answer.status).toBe(200);
      const head = await request(api.port, {
        method: 'HEAD',
        target: '/photos/proto?constructor=',
        timeMs: Date.now(),
      });
      expect(head).toMatchObject({ status: 200, headers: { 'x-amz-meta-__proto__': 'b' } });
    });

    it("may use MinIO's header names as well as those of S3", async () => {
      const [method, target] = ['HEAD', '/photos/own'];
      const headers = { 'x-minio-meta-color': 'red' };
      await request(api.port, { method: 'PUT', target, body: 'x', timeMs: Date.now(), headers });
      expect((await api.store.stat(Bucket, 'own', {})).metaUser.get('X-Minio-Meta-Color')).toBe('red');
      expect(await request(api.port, { method, target, timeMs: Date.now() })).toMatchObject({ headers });
    });

    it('has the Content-Type binary/octet-stream if the upload names none', async () => {
      await request(api.port, { method: 'PUT', target: '/photos/untyped', body: 'x', timeMs: Date.now() });
      expect((await s3.send(new HeadObjectCommand({ Bucket, Key: 'untyped' }))).ContentType).toBe(
        'binary/octet-stream',
      );
    });
  });

  describe('ranges', () => {
    beforeAll(() => put('ten', '0123456789'));
    it.each([
      ['bytes=0-3', '0123', 'bytes 0-3/10'],
      ['bytes=7-', '789', 'bytes 7-9/10'],
      ['bytes=-2', '89', 'bytes 8-9/10'],
      ['bytes=-100', '0123456789', 'bytes 0-9/10'],
      ['bytes=5-100', '56789', 'bytes 5-9/10'],
    ])('%s returns the bytes %s', async (Range, body, contentRange) => {
      const got = await s3.send(new GetObjectCommand({ Bucket, Key: 'ten', Range }));
      expect(await got.Body?.transformToString()).toBe(body);
      expect(got).toMatchObject({
        ContentRange: contentRange,
        ContentLength: body.length,
        $metadata: { httpStatusCode: 206 },
      });
    });

    it.each(['bytes=a-b', 'bytes=3-1', 'lines=0-1', 'bytes=0-1,4-5', 'bytes=-'])(
      'that are malformed or multiple are ignored, and the whole object is returned: %s',
      async (Range) => {
        const got = await s3.send(new GetObjectCommand({ Bucket, Key: 'ten', Range }));
        expect(await got.Body?.transformToString()).toBe('0123456789');
        expect(got.$metadata.httpStatusCode).toBe(200);
      },
    );

    it('a suffix range of an empty object is empty', async () => {
      await put('nothing', '');
      const got = await s3.send(new GetObjectCommand({ Bucket, Key: 'nothing', Range: 'bytes=-100' }));
      expect(got).toMatchObject({ ContentLength: 0, $metadata: { httpStatusCode: 200 } });
      const first = s3.send(new GetObjectCommand({ Bucket, Key: 'nothing', Range: 'bytes=0-' }));
      expect(await failureOf(first)).toEqual({ code: 'InvalidRange', status: 416 });
    });

    it.each(['bytes=10-', 'bytes=-0', 'bytes=99-100'])('%s cannot be satisfied', async (Range) => {
      expect(await failureOf(s3.send(new GetObjectCommand({ Bucket, Key: 'ten', Range })))).toEqual({
        code: 'InvalidRange',
        status: 416,
      });
    });
  });

  it('a GET applies the response-content-type parameter in any letter case', async () => {
    await put('named', 'x', { ContentType: 'image/png' });
    const ask = async (query: string) =>
      (await request(api.port, { method: 'GET', target: `/photos/named?${query}`, timeMs: Date.now() })).headers;
    expect(await ask('response-content-type=text%2Fplain')).toMatchObject({ 'content-type': 'text/plain' });
    expect(await ask('response-Content-Type=text%2Fplain')).toMatchObject({ 'content-type': 'text/plain' });
  });

  it('an empty version ID counts as no version ID in reads, copies and deletions', async () => {
    await put('idless', 'x');
    const ask = async (method: string, target: string, headers = {}) =>
      (await request(api.port, { method, target: `/photos/${target}`, body: '', timeMs: Date.now(), headers })).status;
    expect(await ask('GET', 'idless?versionId=')).toBe(200);
    expect(await ask('GET', 'idless?tagging&versionId=')).toBe(200);
    expect(await ask('PUT', 'idless2', { 'x-amz-copy-source': 'photos/idless?versionId=' })).toBe(200);
    expect(await ask('DELETE', 'idless?versionId=')).toBe(204);
    expect(await ask('GET', 'idless')).toBe(404);
  });

  describe('conditions', () => {
    let ETag: string;
    let modified: Date;
    beforeAll(async () => {
      ETag = (await put('cond', 'x')).ETag ?? '';
      modified = (await s3.send(new HeadObjectCommand({ Bucket, Key: 'cond' }))).LastModified ?? new Date();
    });
    const get = (conditions: object) => s3.send(new GetObjectCommand({ Bucket, Key: 'cond', ...conditions }));

    it('that hold allow the read', async () => {
      await get({ IfMatch: ETag });
      await get({ IfMatch: '*' });
      await get({ IfNoneMatch: '"other"' });
      await get({ IfModifiedSince: new Date(modified.getTime() - 1000) });
      await get({ IfUnmodifiedSince: modified });
      await get({ IfMatch: ETag, IfUnmodifiedSince: new Date(0) });
    });

    it('that fail return 412 or 304', async () => {
      expect((await failureOf(get({ IfMatch: '"other"' }))).status).toBe(412);
      expect((await failureOf(get({ IfUnmodifiedSince: new Date(modified.getTime() - 1000) }))).status).toBe(412);
      expect((await failureOf(get({ IfNoneMatch: ETag }))).status).toBe(304);
      expect((await failureOf(get({ IfModifiedSince: modified }))).status).toBe(304);
    });

    it('are enforced for writes', async () => {
      expect(await failureOf(put('cond', 'y', { IfNoneMatch: '*' }))).toEqual({
        code: 'PreconditionFailed',
        status: 412,
      });
      expect(await failureOf(put('cond', 'y', { IfMatch: '"other"' }))).toEqual({
        code: 'PreconditionFailed',
        status: 412,
      });
      expect(await failureOf(put('absent', 'y', { IfMatch: ETag }))).toEqual({ code: 'NoSuchKey', status: 404 });
      await put('cond', 'y', { IfMatch: ETag });
      await put('fresh', 'y', { IfNoneMatch: '*' });
    });

    it('are enforced for deletions', async () => {
      const { ETag: etag } = await put('guarded', 'z');
      expect(
        (await failureOf(s3.send(new DeleteObjectCommand({ Bucket, Key: 'guarded', IfMatch: '"other"' })))).status,
      ).toBe(412);
      await s3.send(new DeleteObjectCommand({ Bucket, Key: 'guarded', IfMatch: etag }));
      expect((await failureOf(s3.send(new HeadObjectCommand({ Bucket, Key: 'guarded' })))).status).toBe(404);
      await s3.send(new DeleteObjectCommand({ Bucket, Key: 'guarded', IfMatch: '"other"' }));
    });
  });

  describe('checksums', () => {
    it.each(['CRC32', 'CRC32C', 'SHA1', 'SHA256', 'CRC64NVME'] as const)(
      '%s is verified, stored and returned on request',
      async (ChecksumAlgorithm) => {
        const field = `Checksum${ChecksumAlgorithm}` as const;
        // The SDK here computes all but CRC64NVME by itself.
        const given = ChecksumAlgorithm === 'CRC64NVME' ? { ChecksumCRC64NVME: 'rosUhgp5mIg=' } : { ChecksumAlgorithm };
        const stored = await put(`sum-${ChecksumAlgorithm}`, '123456789', given);
        expect(stored[field]).toBeTruthy();
        const Key = `sum-${ChecksumAlgorithm}`;
        const shown = await s3.send(new HeadObjectCommand({ Bucket, Key, ChecksumMode: 'ENABLED' }));
        expect(shown).toMatchObject({ [field]: stored[field], ChecksumType: 'FULL_OBJECT' });
        const unasked = await request(api.port, { method: 'HEAD', target: `/photos/${Key}`, timeMs: Date.now() });
        expect(Object.keys(unasked.headers).filter((name) => name.startsWith('x-amz-checksum'))).toEqual([]);
        const attributes = await s3.send(
          new GetObjectAttributesCommand({
            Bucket,
            Key,
            ObjectAttributes: ['Checksum', 'ETag', 'ObjectSize', 'StorageClass'],
          }),
        );
        expect(attributes).toMatchObject({
          Checksum: { [field]: stored[field] },
          ETag: '25f9e794323b453885f5181f1b624d0b',
          ObjectSize: 9,
          StorageClass: 'STANDARD',
        });
      },
    );
  });

  describe('copies', () => {
    beforeAll(() => put('source', 'content', { Metadata: { a: '1' }, ContentType: 'text/plain', Tagging: 'k=v' }));
    const copy = (Key: string, more: object = {}) =>
      s3.send(new CopyObjectCommand({ Bucket, Key, CopySource: `${Bucket}/source`, ...more }));

    it('keep or replace metadata and tags', async () => {
      await copy('kept');
      expect(await s3.send(new HeadObjectCommand({ Bucket, Key: 'kept' }))).toMatchObject({
        Metadata: { a: '1' },
        ContentType: 'text/plain',
        ETag: '"9a0364b9e99bb480dd25e1f0284c8555"',
      });
      expect((await s3.send(new GetObjectTaggingCommand({ Bucket, Key: 'kept' }))).TagSet).toEqual([
        { Key: 'k', Value: 'v' },
      ]);
      await copy('replaced', {
        MetadataDirective: 'REPLACE',
        Metadata: { b: '2' },
        TaggingDirective: 'REPLACE',
        Tagging: 'x=y',
      });
      const head = await s3.send(new HeadObjectCommand({ Bucket, Key: 'replaced' }));
      expect(head.Metadata).toEqual({ b: '2' });
      expect((await s3.send(new GetObjectTaggingCommand({ Bucket, Key: 'replaced' }))).TagSet).toEqual([
        { Key: 'x', Value: 'y' },
      ]);
    });

    it('keep the storage class of their source unless another is requested', async () => {
      await put('reduced', 'content', { StorageClass: 'REDUCED_REDUNDANCY' });
      const classOf = async (Key: string, more: object = {}) => {
        await copy(Key, { CopySource: `${Bucket}/reduced`, ...more });
        return (await s3.send(new HeadObjectCommand({ Bucket, Key }))).StorageClass;
      };
      expect(await classOf('reduced-copy')).toBe('REDUCED_REDUNDANCY');
      expect(await classOf('reduced-replaced', { MetadataDirective: 'REPLACE' })).toBeUndefined();
      expect(await classOf('reduced-no-more', { StorageClass: 'STANDARD' })).toBeUndefined();
    });

    it('of an object onto itself replace its metadata or tags, and are refused if they change nothing', async () => {
      expect((await failureOf(copy('source'))).code).toBe('InvalidRequest');
      await copy('source', { MetadataDirective: 'REPLACE', Metadata: { c: '3' } });
      const got = await s3.send(new GetObjectCommand({ Bucket, Key: 'source' }));
      expect(got.Metadata).toEqual({ c: '3' });
      expect(await got.Body?.transformToString()).toBe('content');
      await copy('source', { TaggingDirective: 'REPLACE', Tagging: 'n=1' });
      const tags = await s3.send(new GetObjectTaggingCommand({ Bucket, Key: 'source' }));
      expect(tags.TagSet).toEqual([{ Key: 'n', Value: '1' }]);
    });

    it('obey the conditions on their source', async () => {
      expect((await failureOf(copy('c1', { CopySourceIfMatch: '"other"' }))).status).toBe(412);
      expect(
        (await failureOf(copy('c1', { CopySourceIfNoneMatch: '"9a0364b9e99bb480dd25e1f0284c8555"' }))).status,
      ).toBe(412);
      await copy('c1', { CopySourceIfMatch: '"9a0364b9e99bb480dd25e1f0284c8555"' });
    });

    it('keep or compute checksums', async () => {
      await put('summed', 'content', { ChecksumAlgorithm: 'SHA256' });
      const kept = await s3.send(new CopyObjectCommand({ Bucket, Key: 'summed2', CopySource: `${Bucket}/summed` }));
      expect(kept.CopyObjectResult?.ChecksumSHA256).toBeTruthy();
      const asked = await s3.send(
        new CopyObjectCommand({ Bucket, Key: 'summed3', CopySource: `${Bucket}/summed`, ChecksumAlgorithm: 'CRC32C' }),
      );
      expect(asked.CopyObjectResult?.ChecksumCRC32C).toBeTruthy();
    });

    it('get a CRC64NVME where their source has no checksum', async () => {
      await request(api.port, { method: 'PUT', target: '/photos/unsummed', body: '123456789', timeMs: Date.now() });
      for (const Key of ['unsummed2', 'unsummed']) {
        const way = { MetadataDirective: 'REPLACE', Metadata: { a: 'b' } } as const;
        await s3.send(new CopyObjectCommand({ Bucket, Key, CopySource: `${Bucket}/unsummed`, ...way }));
        const head = await s3.send(new HeadObjectCommand({ Bucket, Key, ChecksumMode: 'ENABLED' }));
        expect(head).toMatchObject({ ChecksumCRC64NVME: 'rosUhgp5mIg=', ChecksumType: 'FULL_OBJECT' });
      }
    });

    it.each(['', 'nokey', 'photos/', '/photos', '..%2Fx/y', 'photos/a/../b'])(
      'are refused if x-amz-copy-source does not name a valid bucket and key: "%s"',
      async (source) => {
        const answer = await request(api.port, {
          method: 'PUT',
          target: '/photos/dest',
          body: '',
          timeMs: Date.now(),
          headers: { 'x-amz-copy-source': source },
        });
        expect(answer.status).toBe(400);
      },
    );

    it('also return the ETag as a response header, as MinIO does', async () => {
      const headers = { 'x-amz-copy-source': 'photos/summed' };
      const spec = { method: 'PUT', target: '/photos/dest', body: '', timeMs: Date.now(), headers };
      expect((await request(api.port, spec)).headers['etag']).toBe('"9a0364b9e99bb480dd25e1f0284c8555"');
    });

    it('of a missing source return 404', async () => {
      expect(
        await failureOf(s3.send(new CopyObjectCommand({ Bucket, Key: 'd', CopySource: 'photos/absent' }))),
      ).toEqual({ code: 'NoSuchKey', status: 404 });
      expect(
        await failureOf(s3.send(new CopyObjectCommand({ Bucket, Key: 'd', CopySource: 'nowhere/absent' }))),
      ).toEqual({ code: 'NoSuchBucket', status: 404 });
    });
  });

  describe('listings', () => {
    const keys = ['a', 'b/1', 'b/2', 'c d', 'e+f', 'g<&>', 'h\u0001', 'ü'];
    beforeAll(async () => {
      await api.store.makeBucket('listed', {});
      for (const Key of keys) await s3.send(new PutObjectCommand({ Bucket: 'listed', Key, Body: 'x' }));
    });

    it('group keys by the delimiter and can be read page by page', async () => {
      const seen: string[] = [];
      let ContinuationToken: string | undefined;
      do {
        const page = await s3.send(
          new ListObjectsV2Command({ Bucket: 'listed', Delimiter: '/', MaxKeys: 2, ContinuationToken }),
        );
        expect(page.KeyCount).toBeLessThanOrEqual(2);
        seen.push(
          ...(page.CommonPrefixes ?? []).map(({ Prefix }) => Prefix ?? ''),
          ...(page.Contents ?? []).map(({ Key }) => Key ?? ''),
        );
        ContinuationToken = page.NextContinuationToken;
      } while (ContinuationToken);
      expect(seen.sort()).toEqual(['a', 'b/', 'c d', 'e+f', 'g<&>', 'h\ufffd', 'ü']);
    });

    it('URL-encode keys if encoding-type=url is given, so that every key can be decoded unchanged', async () => {
      const page = await s3.send(new ListObjectsCommand({ Bucket: 'listed', EncodingType: 'url' }));
      expect(page.Contents?.map(({ Key }) => decodeURIComponent(Key ?? ''))).toEqual(keys);
      expect(page.Contents?.map(({ Key }) => Key)).toContain('e%2Bf');
    });

    it('with max-keys=0 are empty and not truncated', async () => {
      const page = await s3.send(new ListObjectsV2Command({ Bucket: 'listed', MaxKeys: 0 }));
      expect(page).toMatchObject({ KeyCount: 0, IsTruncated: false });
    });

    it('start after a key or marker', async () => {
      expect(
        (await s3.send(new ListObjectsV2Command({ Bucket: 'listed', StartAfter: 'c d' }))).Contents?.[0]?.Key,
      ).toBe('e+f');
      expect(
        (await s3.send(new ListObjectsCommand({ Bucket: 'listed', Marker: 'b/1', Prefix: 'b/' }))).Contents?.map(
          ({ Key }) => Key,
        ),
      ).toEqual(['b/2']);
    });

    it('include owner and metadata on request', async () => {
      expect((await s3.send(new ListObjectsV2Command({ Bucket: 'listed' }))).Contents?.[0]?.Owner).toBeUndefined();
      expect(
        (await s3.send(new ListObjectsV2Command({ Bucket: 'listed', FetchOwner: true }))).Contents?.[0]?.Owner
          ?.DisplayName,
      ).toBe('minio');
      await put('tagged', 'x', { Metadata: { foo: 'bar' }, Tagging: 'k=v' });
      const { body } = await request(api.port, {
        method: 'GET',
        target: '/photos/?list-type=2&metadata=true&prefix=tagged',
        timeMs: Date.now(),
      });
      expect(body).toContain('<X-Amz-Meta-Foo>bar</X-Amz-Meta-Foo>');
      expect(body).toContain('<UserTags>k=v</UserTags><Internal><K>2</K><M>2</M></Internal>');
    });

    it.each([
      'max-keys=-1',
      'max-keys=x',
      'encoding-type=base64',
      'list-type=2&continuation-token=',
      'list-type=2&continuation-token=%25%25',
      'versions=&version-id-marker=abc',
    ])('return InvalidArgument for an invalid query parameter: %s', async (query) => {
      expect(await request(api.port, { method: 'GET', target: `/listed/?${query}`, timeMs: Date.now() })).toMatchObject(
        { status: 400, code: 'InvalidArgument' },
      );
    });
  });

  describe('versions', () => {
    const bucket = { Bucket: 'versioned' };
    const Key = 'k';
    let first: string;
    let second: string;
    beforeAll(async () => {
      await api.store.makeBucket('versioned', {});
      await s3.send(new PutBucketVersioningCommand({ ...bucket, VersioningConfiguration: { Status: 'Enabled' } }));
      first = (await s3.send(new PutObjectCommand({ ...bucket, Key, Body: 'one' }))).VersionId ?? '';
      second = (await s3.send(new PutObjectCommand({ ...bucket, Key, Body: 'two' }))).VersionId ?? '';
    });

    it('are each readable by id', async () => {
      const got = await s3.send(new GetObjectCommand({ ...bucket, Key, VersionId: first }));
      expect([await got.Body?.transformToString(), got.VersionId]).toEqual(['one', first]);
      expect((await s3.send(new GetObjectCommand({ ...bucket, Key }))).VersionId).toBe(second);
      expect(
        await failureOf(
          s3.send(new GetObjectCommand({ ...bucket, Key, VersionId: '11111111-1111-4111-8111-111111111111' })),
        ),
      ).toEqual({ code: 'NoSuchVersion', status: 404 });
      expect((await failureOf(s3.send(new GetObjectCommand({ ...bucket, Key, VersionId: 'nonsense' })))).status).toBe(
        400,
      );
    });

    it('are hidden by a delete marker, which is reported, and reappear when it is removed', async () => {
      const deleted = await s3.send(new DeleteObjectCommand({ ...bucket, Key }));
      expect(deleted).toMatchObject({ DeleteMarker: true });
      const VersionId = deleted.VersionId ?? '';
      const latest = await request(api.port, { method: 'GET', target: '/versioned/k', timeMs: Date.now() });
      expect(latest).toMatchObject({
        status: 404,
        code: 'NoSuchKey',
        headers: { 'x-amz-delete-marker': 'true', 'x-amz-version-id': VersionId },
      });
      const named = await request(api.port, {
        method: 'GET',
        target: `/versioned/k?versionId=${VersionId}`,
        timeMs: Date.now(),
      });
      expect(named).toMatchObject({
        status: 405,
        code: 'MethodNotAllowed',
        headers: { 'x-amz-delete-marker': 'true', allow: 'DELETE' },
      });
      const listed = await s3.send(new ListObjectVersionsCommand(bucket));
      expect(listed.DeleteMarkers?.map((marker) => [marker.VersionId, marker.IsLatest])).toEqual([[VersionId, true]]);
      expect(listed.Versions?.map((version) => version.VersionId)).toEqual([second, first]);
      expect(await s3.send(new DeleteObjectCommand({ ...bucket, Key, VersionId }))).toMatchObject({
        DeleteMarker: true,
        VersionId,
      });
      expect((await s3.send(new GetObjectCommand({ ...bucket, Key }))).VersionId).toBe(second);
    });

    it('are not created by deleting a key that never existed: there is no delete marker', async () => {
      for (const condition of [{ IfMatch: '*' }, {}])
        expect(
          (await s3.send(new DeleteObjectCommand({ ...bucket, Key: 'never', ...condition }))).DeleteMarker,
        ).toBeUndefined();
      expect(
        (await s3.send(new ListObjectVersionsCommand({ ...bucket, Prefix: 'never' }))).DeleteMarkers,
      ).toBeUndefined();
    });
  });

  describe('keys that are excluded from versioning', () => {
    it('have one version, while other keys keep all', async () => {
      const bucket = { Bucket: 'partly' };
      await api.store.makeBucket('partly', {});
      const document =
        '<VersioningConfiguration><Status>Enabled</Status><ExcludedPrefixes><Prefix>*/_temporary/</Prefix></ExcludedPrefixes>' +
        '<ExcludedPrefixes><Prefix>logs/</Prefix></ExcludedPrefixes><ExcludeFolders>true</ExcludeFolders></VersioningConfiguration>';
      const target = '/partly?versioning=';
      expect((await request(api.port, { method: 'PUT', target, body: document, timeMs: Date.now() })).status).toBe(200);
      const shown = await request(api.port, { method: 'GET', target, timeMs: Date.now() });
      expect(shown.body).toContain(document.slice('<VersioningConfiguration>'.length));
      for (const [Key, isVersioned] of [
        ['a', true],
        ['logs/a', false],
        ['job/_temporary/a', false],
        ['folder/', false],
      ] as const) {
        await s3.send(new PutObjectCommand({ ...bucket, Key, Body: '' }));
        const second = await s3.send(new PutObjectCommand({ ...bucket, Key, Body: '' }));
        expect([Key, second.VersionId !== undefined]).toEqual([Key, isVersioned]);
        const { Versions = [] } = await s3.send(new ListObjectVersionsCommand({ ...bucket, Prefix: Key }));
        expect([Key, Versions.length]).toEqual([Key, isVersioned ? 2 : 1]);
      }
    });
  });

  describe('bulk deletions', () => {
    const send = (body: string, headers: Record<string, string> = { 'content-md5': md5(body) }) =>
      request(api.port, { method: 'POST', target: '/photos/?delete=', body, headers, timeMs: Date.now() });

    it('report a result for each key, even one that never existed', async () => {
      await put('d1', 'x');
      const result = await s3.send(
        new DeleteObjectsCommand({ Bucket, Delete: { Objects: [{ Key: 'd1' }, { Key: 'never' }, { Key: 'a/../b' }] } }),
      );
      expect(result.Deleted?.map(({ Key }) => Key)).toEqual(['d1', 'never']);
      expect(result.Errors).toMatchObject([{ Key: 'a/../b', Code: 'XMinioInvalidObjectName' }]);
    });

    it('report only failures in quiet mode', async () => {
      const result = await s3.send(
        new DeleteObjectsCommand({ Bucket, Delete: { Quiet: true, Objects: [{ Key: 'never' }] } }),
      );
      expect([result.Deleted, result.Errors]).toEqual([undefined, undefined]);
    });

    it.each([
      ['without a digest', '<Delete><Object><Key>a</Key></Object></Delete>', {}, 'MissingContentMD5'],
      [
        'with a wrong digest',
        '<Delete><Object><Key>a</Key></Object></Delete>',
        { 'content-md5': md5('other') },
        'BadDigest',
      ],
      ['of nothing', '<Delete></Delete>', undefined, 'MalformedXML'],
      ['of an object without a key', '<Delete><Object/></Delete>', undefined, 'MalformedXML'],
      ['that are no XML', 'delete everything', undefined, 'MalformedXML'],
      [
        'of more than 1,000 keys',
        `<Delete>${'<Object><Key>a</Key></Object>'.repeat(1001)}</Delete>`,
        undefined,
        'MalformedXML',
      ],
      [
        'that declare entities',
        '<!DOCTYPE Delete [<!ENTITY a "aaaa">]><Delete><Object><Key>&a;</Key></Object></Delete>',
        undefined,
        'MalformedXML',
      ],
      [
        'of a key of many megabytes',
        `<Delete><Object><Key>${'a'.repeat(7_500_000)}</Key></Object></Delete>`,
        undefined,
        'MalformedXML',
      ],
      [
        'of a long key in pieces',
        `<Delete><Object><Key>${'<![CDATA[aaaaaaaaaaaaaaaa]]>'.repeat(1025)}</Key></Object></Delete>`,
        undefined,
        'MalformedXML',
      ],
    ])('get 400 for a bad digest or XML body: requests %s', async (_, body, headers, code) => {
      expect(await send(body, headers)).toMatchObject({ status: 400, code });
    });
  });

  describe('tags of objects', () => {
    it('are set, counted, read and removed without touching the object', async () => {
      await put('tags', 'x', { Metadata: { keep: 'me' } });
      await s3.send(
        new PutObjectTaggingCommand({
          Bucket,
          Key: 'tags',
          Tagging: {
            TagSet: [
              { Key: 'a b', Value: 'c+d' },
              { Key: 'e', Value: '' },
            ],
          },
        }),
      );
      expect((await s3.send(new GetObjectTaggingCommand({ Bucket, Key: 'tags' }))).TagSet).toEqual([
        { Key: 'a b', Value: 'c+d' },
        { Key: 'e', Value: '' },
      ]);
      const head = await s3.send(new HeadObjectCommand({ Bucket, Key: 'tags' }));
      expect(head).toMatchObject({ TagCount: 2, Metadata: { keep: 'me' } });
    });

    it.each([
      ['eleven tags', Array.from({ length: 11 }, (_, index) => ({ Key: String(index), Value: '' })), 'BadRequest'],
      [
        'a key twice',
        [
          { Key: 'a', Value: '1' },
          { Key: 'a', Value: '2' },
        ],
        'InvalidTag',
      ],
      ['a long key', [{ Key: 'a'.repeat(129), Value: '1' }], 'InvalidTag'],
      ['a long value', [{ Key: 'a', Value: '1'.repeat(257) }], 'InvalidTag'],
      ['letters that MinIO does not read', [{ Key: 'a', Value: '50%' }], 'InvalidTag'],
    ])('are refused if they break a rule of S3: %s', async (_, TagSet, code) => {
      expect(
        (await failureOf(s3.send(new PutObjectTaggingCommand({ Bucket, Key: 'tags', Tagging: { TagSet } })))).code,
      ).toBe(code);
    });
  });
});
