/** How the client handles the quirks of S3 servers other than MinIO. A fake server imitates their responses. */
import { once } from 'node:events';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { describe, expect, test } from 'vitest';
import { compositeEtag, md5OfEtag } from '../../../src/shared/client/etag.js';
import { pages } from '../../../src/shared/client/index.js';
import { S3 } from '../../../src/shared/client/s3.js';
import type { Marker, Page } from '../../../src/shared/client/s3-types.js';
import { objectsInOrder } from '../../../src/cli/operations/objects/key-order.js';
import { one } from '../../support/fixtures/test-certificates.js';
import { answer, withServer, type Reply } from '../../support/doubles/fake-server.js';

const STATE = '<Size>1</Size><LastModified>2026-01-01T00:00:00Z</LastModified>';
const row = (key: string, more = STATE): string => `<Contents><Key>${key}</Key>${more}</Contents>`;
const listing = (...parts: string[]): Reply => answer(200, `<ListBucketResult>${parts.join('')}</ListBucketResult>`);
const MORE = '<IsTruncated>true</IsTruncated>';
const token = (text: string): string => `${MORE}<NextContinuationToken>${text}</NextContinuationToken>`;
const refusal = (status: number, code: string): Reply =>
  answer(status, `<Error><Code>${code}</Code><Message>words</Message></Error>`);
const broken: Reply = (_asked, response) => void response.destroy();

async function keysOf(fetch: (marker: Marker | undefined) => Promise<Page<{ readonly key: string }>>) {
  const keys: string[] = [];
  for await (const page of pages(fetch)) keys.push(...page.entries.map(({ key }) => key), ...page.prefixes);
  return keys;
}
const objects = (s3: S3) => keysOf((marker) => s3.listObjects('bkt', { marker }));
const versions = (s3: S3) => keysOf((marker) => s3.listVersions('bkt', { marker }));
const uploads = (s3: S3) => keysOf((marker) => s3.listUploads('bkt', { marker }));
const parts = async (s3: S3) => (await s3.listParts('bkt', 'k', 'u')).map(({ partNumber }) => String(partNumber));
const buckets = async (s3: S3) => (await s3.listBuckets()).map(({ name }) => name);

test('the client accepts an XML response whose root element is named after the operation, such as ListObjectsV2Response', async () => {
  const reply = answer(200, `<ListObjectsV2Response>${row('a')}</ListObjectsV2Response>`);
  await withServer([reply], async (s3) => expect(await objects(s3)).toEqual(['a']));
});

describe('a listing is complete or fails', () => {
  const version = (key: string, id: string): string =>
    `<Version><Key>${key}</Key><VersionId>${id}</VersionId>${STATE}</Version>`;
  const upload = (key: string): string => `<Upload><Key>${key}</Key><UploadId>${key}1</UploadId></Upload>`;
  const bucket = (name: string): string => `<Buckets><Bucket><Name>${name}</Name></Bucket></Buckets>`;
  const part = (number: number): string => `<Part><PartNumber>${number}</PartNumber></Part>`;
  test.each([
    ['ListObjects of version 1', objects, 'ListBucketResult', row('a') + row('b'), row('c'), 'marker=b&', 'a,b,c'],
    [
      'a folder last',
      objects,
      'ListBucketResult',
      `${row('a')}<CommonPrefixes><Prefix>b/</Prefix></CommonPrefixes>`,
      `<CommonPrefixes><Prefix>b/</Prefix></CommonPrefixes>${row('c')}`,
      'marker=b%2F&',
      'a,b/,c',
    ],
    ['NextMarker', objects, 'ListBucketResult', `${row('a')}<NextMarker>b</NextMarker>`, row('c'), 'marker=b&', 'a,c'],
    [
      'an empty page',
      objects,
      'ListBucketResult',
      '<NextContinuationToken>t</NextContinuationToken>',
      row('c'),
      'continuation-token=t&',
      'c',
    ],
    [
      'versions',
      versions,
      'ListVersionsResult',
      version('a', '2') + version('a', '1'),
      version('b', '3'),
      'version-id-marker=1',
      'a,a,b',
    ],
    [
      'versions up to a folder',
      versions,
      'ListVersionsResult',
      '<NextKeyMarker>d/</NextKeyMarker><NextVersionIdMarker/>',
      version('e', '3'),
      'key-marker=d%2F&prefix=&versions=',
      'e',
    ],
    ['uploads', uploads, 'ListMultipartUploadsResult', upload('a'), upload('b'), 'upload-id-marker=a1', 'a,b'],
    ['parts', parts, 'ListPartsResult', part(1) + part(2), part(3), 'part-number-marker=2', '1,2,3'],
    [
      'buckets',
      buckets,
      'ListAllMyBucketsResult',
      `${bucket('a')}<ContinuationToken>t</ContinuationToken>`,
      bucket('b'),
      'continuation-token=t',
      'a,b',
    ],
  ] as const)('by continuing after a truncated page: %s', async (_, list, name, first, second, asks, expected) => {
    const page = (text: string): Reply => answer(200, `<${name}>${text}</${name}>`);
    await withServer([page(MORE + first), page(second)], async (s3, asked) => {
      expect((await list(s3)).join()).toBe(expected);
      expect(asked[1]?.url).toContain(asks);
    });
  });

  test.each([
    ['more, and nothing to go on from', [listing(MORE)], /without a continuation marker/],
    ['more after keys in no order', [listing(MORE, row('b'), row('a'))], /without a continuation marker/],
    ['the same token for ever', [listing(token('t'), row('a'))], /repeated the continuation marker/],
    ['the same page whatever the marker', [listing(MORE, row('a'))], /repeated the continuation marker/],
    ['an error with status 200', [refusal(200, 'AccessDenied')], /words/],
    [
      'the list of buckets',
      [answer(200, '<ListAllMyBucketsResult/>')],
      /expected <ListBucketResult> but received <ListAllMyBucketsResult>/,
    ],
    ['a page of the web', [answer(200, '<html><body/></html>')], /but received <html>/],
    ['half a document', [answer(200, `<ListBucketResult>${row('a')}<Contents>`)], /begins with/],
  ])("with the reason if the server's response is unusable: %s", async (_, replies, words) => {
    await withServer(replies, async (s3) => void (await expect(objects(s3)).rejects.toThrow(words)));
  });

  test("so it fails if the server's continuation tokens form a cycle", async () => {
    let count = 0;
    const circle: Reply = (asked, response) => listing(token(`t${(count += 1) % 5}`))(asked, response);
    await withServer(
      [circle],
      async (s3) => void (await expect(objects(s3)).rejects.toThrow(/repeated the continuation marker/)),
    );
  });

  test('so it fails if the server returns a key outside the requested prefix', async () => {
    await withServer([listing(row('other'))], async (s3) => {
      await expect(s3.listObjects('bkt', { prefix: 'tmp/' })).rejects.toThrow(
        /returned the key "other" for the prefix "tmp\/"/,
      );
    });
  });

  test('so keys that the server returns out of S3 order are sorted for a comparison', async () => {
    await withServer([listing(row('b'), row('a'))], async (s3) => {
      const walk = objectsInOrder({ s3, bucket: 'bkt', prefix: '', signal: new AbortController().signal });
      expect([(await walk.next()).value, (await walk.next()).value]).toMatchObject([{ key: 'a' }, { key: 'b' }]);
      expect(await objects(s3)).toEqual(['b', 'a']);
    });
  });

  test('so a comparison fails if the server returns a key twice', async () => {
    await withServer([listing(row('b'), row('a'), row('b'))], async (s3) => {
      const walk = objectsInOrder({ s3, bucket: 'bkt', prefix: '', signal: new AbortController().signal });
      await expect(walk.next()).rejects.toThrow('does not list `bkt` in key order');
    });
  });

  test('so a listing of versions fails if the server responds with a plain listing of objects', async () => {
    await withServer([listing(row('a'))], async (s3) => {
      await expect(versions(s3)).rejects.toThrow(/does not support listing versions/);
    });
  });

  test('so a response that breaks off is retried', async () => {
    const half: Reply = (_asked, response) => {
      response.writeHead(200, { 'content-length': '1000' }).write('<ListBucketResult>');
      setImmediate(() => response.destroy());
    };
    await withServer([half, listing(row('a'))], async (s3) => expect(await objects(s3)).toEqual(['a']));
  });

  test('so sizes that the server omits are fetched with HEAD', async () => {
    await withServer(
      [
        listing(row('a', '')),
        answer(200, '', { 'content-length': '7', 'last-modified': 'Thu, 01 Jan 2026 00:00:00 GMT' }),
      ],
      async (s3) => {
        expect((await s3.listObjects('bkt')).entries).toMatchObject([
          { key: 'a', sizeBytes: 7, modifiedAt: new Date('2026-01-01T00:00:00Z') },
        ]);
      },
    );
  });
});

describe('keys are decoded in the encoding that the server declares', () => {
  const URL_ENCODED = '<EncodingType>url</EncodingType>';
  test.each([
    ['as they are', '', ['a+b', 'c%41', 'd e'], ['a+b', 'c%41', 'd e']],
    ['as Amazon encodes them', URL_ENCODED, ['a%2Bb', 'c%2541', 'd+e'], ['a+b', 'c%41', 'd e']],
    ['with %20 for a blank', URL_ENCODED, ['a+b', 'c%2541', 'd%20e'], ['a+b', 'c%41', 'd e']],
  ])('in listings and bulk deletions: %s', async (_, encoding, sent, keys) => {
    const folders = sent.map((name) => `<CommonPrefixes><Prefix>${name}/</Prefix></CommonPrefixes>`);
    await withServer([listing(encoding, ...sent.map((key) => row(key)), ...folders)], async (s3) => {
      const page = await s3.listObjects('bkt');
      expect(page.entries.map(({ key }) => key)).toEqual(keys);
      expect(page.prefixes).toEqual(keys.map((key) => `${key}/`));
    });
    const deleted = sent.map((key) => `<Deleted><Key>${key}</Key></Deleted>`).join('');
    await withServer([answer(200, `<DeleteResult>${encoding}${deleted}</DeleteResult>`)], async (s3) => {
      const outcomes = await s3.deleteMany(
        'bkt',
        keys.map((key) => ({ key })),
      );
      expect(outcomes.map(({ key }) => key)).toEqual(keys);
    });
  });
});

describe('a completed operation whose response was lost is not reported as failed', () => {
  test.each([
    ['mb', (s3: S3) => s3.createBucket('bkt'), 'BucketAlreadyOwnedByYou'],
    ['rb', (s3: S3) => s3.deleteBucket('bkt'), 'NoSuchBucket'],
    ['rm', (s3: S3) => s3.delete('bkt', 'k'), 'NoSuchKey'],
    ['the end of an upload given up', (s3: S3) => s3.abortUpload('bkt', 'k', 'u'), 'NoSuchUpload'],
  ])('if its retry finds it already done: %s', async (_, work, code) => {
    await withServer([broken, refusal(404, code)], async (s3) => void (await work(s3)));
    await withServer([refusal(404, code)], async (s3) => void (await expect(work(s3)).rejects.toMatchObject({ code })));
  });
});

test('a CompleteMultipartUpload or CopyObject is retried if its response has status 200 but contains an error', async () => {
  const replies = (name: string): Reply[] => [
    refusal(200, 'InternalError'),
    answer(200, `\n  <${name}><ETag>"e"</ETag></${name}>`),
  ];
  await withServer(replies('CompleteMultipartUploadResult'), async (s3) => {
    expect(await s3.completeUpload('bkt', 'k', 'u', [])).toMatchObject({ etag: 'e' });
  });
  await withServer(replies('CopyObjectResult'), async (s3) => {
    expect(await s3.copy({ bucket: 'bkt', key: 'a' }, 'bkt', 'k')).toMatchObject({ etag: 'e' });
  });
});

test.each([
  ['by its ETag', { etag: `"${compositeEtag(['aa'])}"` }],
  ['by its length and age', { etag: '"other"', 'content-length': '7' }],
])(
  'a CompleteMultipartUpload whose response was lost counts as successful if the object is recognized %s',
  async (_, headers) => {
    const finish = (s3: S3) => s3.completeUpload('bkt', 'k', 'u', [{ partNumber: 1, etag: 'aa' }], { sizeBytes: 7 });
    const fresh = answer(200, '', { ...headers, 'last-modified': new Date().toUTCString() });
    await withServer([broken, refusal(404, 'NoSuchUpload'), fresh], async (s3) => {
      expect((await finish(s3)).etag).toBe(headers.etag.replaceAll('"', ''));
    });
    const old = { 'content-length': '7', 'last-modified': 'Thu, 01 Jan 2026 00:00:00 GMT' };
    const other = { ...old, 'last-modified': new Date().toUTCString(), etag: `"${compositeEtag(['bb'])}"` };
    for (const there of [answer(404), answer(200, '', old), answer(200, '', other)])
      await withServer([refusal(404, 'NoSuchUpload'), there], async (s3) => {
        await expect(finish(s3)).rejects.toMatchObject({ code: 'NoSuchUpload' });
      });
  },
);

test('a retried CompleteMultipartUpload that gets NoSuchUpload succeeds if an object of the right size was written since the first attempt began', async () => {
  const minuteAgo = Date.now() - 60_000;
  const stored = answer(200, '', { 'content-length': '7', 'last-modified': new Date(minuteAgo).toUTCString() });
  await withServer([refusal(404, 'NoSuchUpload'), stored], async (s3) => {
    const options = { sizeBytes: 7, startedMs: minuteAgo - 5000 };
    expect(await s3.completeUpload('bkt', 'k', 'u', [], options)).toMatchObject({ sizeBytes: 7 });
  });
});

test.each([
  [404, 'neither does the object'],
  [403, 'cannot read the object to check'],
])(
  'a CompleteMultipartUpload whose response was lost fails with the reason if its retry gets NoSuchUpload and a HEAD of the object returns %d',
  async (status, reason) => {
    await withServer([broken, refusal(404, 'NoSuchUpload'), answer(status)], async (s3) => {
      await expect(s3.completeUpload('bkt', 'k', 'u', [])).rejects.toThrow(reason);
    });
  },
);

test('keys that XML cannot carry are deleted one by one, the others in one request', async () => {
  const deleted = answer(200, '<DeleteResult><Deleted><Key>a</Key></Deleted></DeleteResult>');
  await withServer([deleted, answer(204), answer(204)], async (s3, asked) => {
    const keys = ['a', 'b\u0001', 'c\uffff'];
    const outcomes = await s3.deleteMany(
      'bkt',
      keys.map((key) => ({ key })),
    );
    expect(outcomes.map(({ key, error }) => error ?? key)).toEqual(keys);
    expect(asked.map(({ method }) => method)).toEqual(['POST', 'DELETE', 'DELETE']);
  });
});

describe('an ETag is treated as an MD5 only if it is known to be one', () => {
  const MD5 = 'd41d8cd98f00b204e9800998ecf8427e';
  test.each([
    ['in one piece', MD5, {}, MD5],
    ["under the server's key", MD5.toUpperCase(), { 'x-amz-server-side-encryption': 'AES256' }, MD5],
    ['under a KMS key', MD5, { 'x-amz-server-side-encryption': 'aws:kms' }, undefined],
    ["under a customer's key", MD5, { 'x-amz-server-side-encryption-customer-algorithm': 'AES256' }, undefined],
    ['by MinIO with --no-compat', `${MD5}-1`, {}, undefined],
    ['by a cloud with tags of its own', 'CKih16GjycICEAE=', {}, undefined],
  ])('for an object that is stored %s', (_, etag, headers, md5) => expect(md5OfEtag(etag, headers)).toBe(md5));
});

test('keys are deleted one by one if the server lacks DeleteObjects', async () => {
  await withServer([answer(501), answer(204), refusal(403, 'AccessDenied')], async (s3, asked) => {
    const outcomes = await s3.deleteMany('bkt', [{ key: 'a' }, { key: 'b' }]);
    expect(outcomes.map(({ error }) => error?.code).sort()).toEqual(['AccessDenied', undefined]);
    expect(asked.map(({ method }) => method)).toEqual(['POST', 'DELETE', 'DELETE']);
  });
});

test('keys count as deleted if a server lists only the failures', async () => {
  const refused = '<Error><Key>b</Key><Code>AccessDenied</Code></Error>';
  await withServer([answer(200, `<DeleteResult>${refused}</DeleteResult>`)], async (s3) => {
    expect(await s3.deleteMany('bkt', [{ key: 'a' }, { key: 'b' }])).toMatchObject([
      { key: 'a' },
      { key: 'b', error: { code: 'AccessDenied' } },
    ]);
  });
});

test('the error says that the URL scheme is wrong if the client uses http with a TLS server, or https with a plain server', async () => {
  await withServer([answer(400, 'Client sent an HTTP request to an HTTPS server.')], async (s3) => {
    await expect(s3.headBucket('bkt')).rejects.toMatchObject({ code: 'BadRequest' });
    await expect(s3.listObjects('bkt')).rejects.toThrow(/requires TLS: .* https:\/\//);
  });
  await withServer([], async (s3) => {
    const https = new S3({ ...s3.alias, url: s3.alias.url.replace('http:', 'https:') });
    await expect(https.listObjects('bkt')).rejects.toThrow(/does not use TLS on this port; .* http:\/\//);
  });
  const server = createServer(one).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const host = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  const plain = new S3({
    name: 'x',
    url: `http://${host}`,
    accessKey: 'a',
    secretKey: 's',
    api: 's3v4',
    path: 'on',
    source: '',
  });
  await expect(plain.request({ method: 'GET', attempts: 1 })).rejects.toThrow(
    `The server at ${host} requires TLS: use https://`,
  );
  server.close();
});

test('a redirect to https reports its target, and is not mistaken for a region redirect', async () => {
  await withServer([answer(301, '<html>moved', { location: 'https://h:9000/bkt/' })], async (s3) => {
    await expect(s3.headBucket('bkt')).rejects.toThrow(/redirects this request to https:\/\/h:9000\..*mts alias set/);
    await expect(s3.listObjects('bkt')).rejects.toThrow(/redirects this request/);
  });
});
