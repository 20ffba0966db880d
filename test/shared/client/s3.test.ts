import { createServer as createHttpServer } from 'node:http';
import { Readable } from 'node:stream';
import type { AddressInfo } from 'node:net';
import { expect, test } from 'vitest';
import { ConnectionError, S3Error } from '../../../src/shared/client/errors.js';
import { S3 } from '../../../src/shared/client/s3.js';
import { reservePort } from '../../support/ports.js';
import { answer, withServer, type Reply } from '../../support/doubles/fake-server.js';

const error = (code: string, more = ''): string =>
  `<?xml version="1.0"?><Error><Code>${code}</Code><Message>words</Message>${more}</Error>`;

test('the S3 client retries a request to a busy server', async () => {
  await withServer([answer(503, error('SlowDown')), answer(500), answer(200, 'ok')], async (s3, asked) => {
    const { body } = await s3.get('bkt', 'k');
    body.resume();
    expect(asked).toHaveLength(3);
  });
});

test('the S3 client does not count SlowDown as an attempt while the server serves other requests', async () => {
  let client: S3;
  let refusals = 0;
  const reply: Reply = (asked, response) => {
    if (asked.method === 'HEAD' || ++refusals > 6) return answer(200)(asked, response);
    void client.headBucket('bkt').then(() => answer(503, error('SlowDown'))(asked, response));
  };
  await withServer([reply], async (s3) => {
    client = s3;
    await s3.put('bkt', 'k', Buffer.from('x'));
  });
  expect(refusals).toBe(7);
});

test.each([
  { code: 'XAmzContentSHA256Mismatch', isStream: false, isAccepted: false, sent: 3 },
  { code: 'SignatureDoesNotMatch', isStream: true, isAccepted: true, sent: 3 },
  { code: 'SignatureDoesNotMatch', isStream: true, isAccepted: false, sent: 1 },
  { code: 'SignatureDoesNotMatch', isStream: false, isAccepted: true, sent: 1 },
])(
  'the S3 client sends a body again only if it may have been altered in transit: %j',
  async ({ code, isStream, isAccepted, sent }) => {
    const reply: Reply = (asked, response) =>
      (asked.method === 'PUT' ? answer(403, error(code)) : answer(200))(asked, response);
    await withServer([reply], async (s3, asked) => {
      if (isAccepted) await s3.headBucket('bkt');
      const bytes = Buffer.from('content');
      const body = isStream ? { sizeBytes: bytes.length, open: () => Readable.from([bytes]) } : bytes;
      await expect(s3.put('bkt', 'k', body)).rejects.toMatchObject({ code });
      expect(asked.filter(({ method }) => method === 'PUT')).toHaveLength(sent);
    });
  },
);

test('the S3 client reconnects if the connection breaks before the response', async () => {
  await withServer([(_asked, response) => void response.destroy(), answer(200)], async (s3, asked) => {
    await s3.headBucket('bkt');
    expect(asked).toHaveLength(2);
  });
});

test('the S3 client does not retry a rejected request, and keeps every field of the error', async () => {
  const body = error(
    'AccessDenied',
    '<BucketName>bkt</BucketName><Key>k</Key><Resource>/bkt/k</Resource><RequestId>R</RequestId><HostId>H</HostId>',
  );
  await withServer([answer(403, body, { server: 'MinIO' })], async (s3, asked) => {
    const failure = await s3.get('bkt', 'k').catch((thrown: unknown) => thrown);
    expect(failure).toBeInstanceOf(S3Error);
    expect((failure as S3Error).fields).toEqual({
      Code: 'AccessDenied',
      Message: 'words',
      BucketName: 'bkt',
      Key: 'k',
      Resource: '/bkt/k',
      RequestID: 'R',
      HostID: 'H',
      Region: '',
      Server: 'MinIO',
    });
    expect(asked).toHaveLength(1);
  });
});

test.each([
  ['a web page', '<html><body>Welcome</body></html>'],
  ['a listing that breaks off', '<?xml version="1.0"?><ListBucketResult><Contents><Key>a</Key>'],
  ['nothing', ''],
])(
  'a response with status 200 that is not a complete S3 document is an error, not an empty listing: %s',
  async (_, body) => {
    await withServer([answer(200, body)], async (s3) => {
      await expect(s3.listObjects('bkt')).rejects.toThrow(/not a valid S3 response/);
      await expect(s3.completeUpload('bkt', 'k', 'u', [])).rejects.toThrow(/not a valid S3 response/);
    });
  },
);

test('a HEAD error without a body still identifies the missing resource', async () => {
  await withServer([answer(404)], async (s3) => {
    await expect(s3.head('bkt', 'k')).rejects.toMatchObject({ code: 'NoSuchKey' });
    await expect(s3.headBucket('bkt')).rejects.toMatchObject({ code: 'NoSuchBucket' });
  });
});

test("the S3 client signs a request again for the bucket's region, and remembers the region", async () => {
  const wrong = answer(400, error('AuthorizationHeaderMalformed', '<Region>eu-north-1</Region>'));
  await withServer([wrong, answer(200)], async (s3, asked) => {
    await s3.delete('bkt', 'k');
    await s3.delete('bkt', 'k');
    expect(asked.at(-1)?.headers.authorization).toContain('/eu-north-1/s3/');
  });
});

test('the S3 client discovers the region with a GET if a HEAD is rejected without details', async () => {
  await withServer(
    [answer(400), answer(400, error('AuthorizationHeaderMalformed', '<Region>eu-north-1</Region>')), answer(200)],
    async (s3, asked) => {
      await s3.headBucket('bkt');
      expect(asked.map(({ method }) => method)).toEqual(['HEAD', 'GET', 'GET', 'HEAD']);
      expect(asked.at(-1)?.headers.authorization).toContain('/eu-north-1/s3/');
    },
  );
});

test('the S3 client limits the number of region redirects', async () => {
  let count = 0;
  const wander = (_asked: unknown, response: { writeHead(status: number): { end(body: string): void } }): void => {
    response.writeHead(400).end(error('AuthorizationHeaderMalformed', `<Region>r-${(count += 1)}</Region>`));
  };
  await withServer([wander], async (s3, asked) => {
    await expect(s3.delete('bkt', 'k')).rejects.toMatchObject({ code: 'AuthorizationHeaderMalformed' });
    expect(asked.length).toBeLessThan(6);
  });
});

test('keys with dots, slashes and unusual characters are sent exactly as signed', async () => {
  await withServer([answer(200)], async (s3, asked) => {
    for (const key of ['a/../b', './a', 'a//b', 'ü (1)+%2F?#', 'a b']) await s3.put('bkt', key, Buffer.from('x'));
    expect(asked.map(({ url }) => url)).toEqual([
      '/bkt/a/../b',
      '/bkt/./a',
      '/bkt/a//b',
      '/bkt/%C3%BC%20%281%29%2B%252F%3F%23',
      '/bkt/a%20b',
    ]);
  });
});

test('a stream over plain HTTP is sent in signed chunks of the declared length, and is reopened for a retry', async () => {
  const content = Buffer.alloc(150_000, 7);
  let opened = 0;
  const body = {
    sizeBytes: content.length,
    open: () => ((opened += 1), Readable.from([content.subarray(0, 99), content.subarray(99)])),
  };
  await withServer([answer(503), answer(200, '', { etag: '"e"' })], async (s3, asked) => {
    expect(await s3.put('bkt', 'k', body)).toMatchObject({ etag: 'e' });
    expect(opened).toBe(2);
    const sent = asked[1]!;
    expect(sent.headers['x-amz-content-sha256']).toBe('STREAMING-AWS4-HMAC-SHA256-PAYLOAD');
    expect(sent.headers['x-amz-decoded-content-length']).toBe('150000');
    expect(Number(sent.headers['content-length'])).toBe(sent.body.length);
    expect(sent.body.subarray(0, 6).toString()).toBe('10000;');
    expect(sent.body.toString('latin1').endsWith('\r\n\r\n')).toBe(true);
  });
});

test('an error response that precedes the end of the body closes the body', async () => {
  const source = new Readable({ read() {} });
  const closed = new Promise((resolve) => source.once('close', resolve));
  const server = createHttpServer((_request, response) => response.writeHead(403).end(error('AccessDenied')));
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const s3 = new S3({
    name: 'x',
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    accessKey: 'a',
    secretKey: 's',
    api: 's3v4',
    path: 'auto',
    source: '',
  });
  source.push(Buffer.alloc(100_000));
  await expect(s3.put('bkt', 'k', { sizeBytes: 1e6, open: () => source })).rejects.toMatchObject({
    code: 'AccessDenied',
  });
  await closed;
  server.closeAllConnections();
  await new Promise((resolve) => server.close(resolve));
});

test('an S3v2 alias signs with version 2', async () => {
  await withServer(
    [answer(200)],
    async (s3, asked) => {
      await s3.put('bkt', 'k', Buffer.from('x'));
      expect(asked[0]?.headers.authorization).toMatch(/^AWS ak:/);
    },
    { api: 's3v2' },
  );
});

test('an alias without credentials sends no signature', async () => {
  await withServer(
    [answer(200)],
    async (s3, asked) => {
      await s3.headBucket('bkt');
      expect(asked[0]?.headers.authorization).toBeUndefined();
    },
    { accessKey: '', secretKey: '' },
  );
});

test('listings decode characters that XML cannot carry, and continue from the token', async () => {
  const row = (key: string): string =>
    `<Contents><Key>${key}</Key><Size>5</Size><ETag>&quot;e&quot;</ETag><LastModified>2026-11-22T18:55:35.940Z</LastModified><StorageClass>STANDARD</StorageClass></Contents>`;
  const first = `<ListBucketResult><EncodingType>url</EncodingType><IsTruncated>true</IsTruncated><NextContinuationToken>t+/=</NextContinuationToken>${row('a%01b+c')}<CommonPrefixes><Prefix>d%2F</Prefix></CommonPrefixes></ListBucketResult>`;
  await withServer([answer(200, first), answer(200, '<ListBucketResult/>')], async (s3, asked) => {
    const page = await s3.listObjects('bkt', { delimiter: '/' });
    expect(page.entries).toEqual([
      {
        key: 'a\u0001b c',
        sizeBytes: 5,
        etag: 'e',
        modifiedAt: new Date('2026-11-22T18:55:35.940Z'),
        storageClass: 'STANDARD',
      },
    ]);
    expect(page.prefixes).toEqual(['d/']);
    expect((await s3.listObjects('bkt', { marker: page.next })).next).toBeUndefined();
    expect(asked[1]?.url).toContain('continuation-token=t%2B%2F%3D');
  });
});

test('a CompleteMultipartUpload fails if its response has status 200 but contains an error', async () => {
  await withServer([answer(200, error('InternalError'))], async (s3) => {
    await expect(s3.completeUpload('bkt', 'k', 'u', [{ partNumber: 1, etag: 'e' }])).rejects.toMatchObject({
      code: 'InternalError',
    });
  });
});

test('a bulk delete reports the result for each key', async () => {
  const body =
    '<DeleteResult><Deleted><Key>a&amp;b</Key><DeleteMarker>true</DeleteMarker><DeleteMarkerVersionId>m</DeleteMarkerVersionId></Deleted><Error><Key>c</Key><Code>AccessDenied</Code><Message>no</Message></Error></DeleteResult>';
  await withServer([answer(200, body)], async (s3, asked) => {
    expect(await s3.deleteMany('bkt', [{ key: 'a&b' }, { key: 'c', versionId: 'v' }])).toEqual([
      { key: 'a&b', versionId: undefined, isDeleteMarker: true, deleteMarkerVersionId: 'm' },
      {
        key: 'c',
        versionId: undefined,
        isDeleteMarker: false,
        deleteMarkerVersionId: undefined,
        error: { code: 'AccessDenied', message: 'no' },
      },
    ]);
    expect(asked[0]?.body.toString()).toContain('<Object><Key>c</Key><VersionId>v</VersionId></Object>');
  });
});

test('a refused connection fails immediately with a readable message', async () => {
  const port = await reservePort();
  const s3 = new S3({
    name: 'x',
    url: `http://127.0.0.1:${port}`,
    accessKey: 'a',
    secretKey: 's',
    api: 's3v4',
    path: 'auto',
    source: '',
  });
  const failure = await s3.listBuckets().catch((thrown: unknown) => thrown);
  expect(failure).toBeInstanceOf(ConnectionError);
  expect((failure as Error).message).toBe(`Get "http://127.0.0.1:${port}/": connection refused`);
});

test('a multipart upload is aborted on the server if the command is interrupted while CreateMultipartUpload is in progress', async () => {
  const interrupt = new AbortController();
  const begun: Reply = (asked, response) => {
    interrupt.abort();
    const upload = '<InitiateMultipartUploadResult><UploadId>u1</UploadId></InitiateMultipartUploadResult>';
    setTimeout(() => answer(200, upload)(asked, response), 50);
  };
  await withServer([begun, answer(204)], async (s3, asked) => {
    await expect(s3.createUpload('bkt', 'k', { signal: interrupt.signal })).rejects.toThrow(/abort/);
    expect(asked.map(({ method, url }) => `${method} ${url}`)).toEqual([
      'POST /bkt/k?uploads=',
      'DELETE /bkt/k?uploadId=u1',
    ]);
  });
});

test('an error response keeps its status if its body is not XML or is nested too deeply', async () => {
  await withServer([answer(500, 'oops'), answer(502, '<a>'.repeat(5000))], async (s3) => {
    await expect(s3.request({ method: 'GET', attempts: 1 })).rejects.toMatchObject({ status: 500 });
    await expect(s3.request({ method: 'GET', attempts: 1 })).rejects.toMatchObject({ status: 502 });
  });
});

test.each([
  ['https://s3.amazonaws.com', 'auto', 'https://bkt.s3.amazonaws.com/k'],
  ['https://s3.amazonaws.com', 'on', 'https://s3.amazonaws.com/bkt/k'],
  ['https://h:9000', 'auto', 'https://h:9000/bkt/k'],
  ['https://h:9000', 'dns', 'https://bkt.h:9000/k'],
] as const)('the endpoint %s with the path style %s gives the object URL %s', (url, path, expected) => {
  const s3 = new S3({ name: 'x', url, accessKey: 'a', secretKey: 's', api: 's3v4', path, source: '' });
  expect(s3.presign('GET', 'bkt', 'k', 60).split('?')[0]).toBe(expected);
  expect(s3.plainUrl('bkt', 'k')).toBe(expected);
});

test('a bucket with dots stays in the path under TLS, because no certificate would match its host name', () => {
  const s3 = new S3({
    name: 'x',
    url: 'https://s3.amazonaws.com',
    accessKey: 'a',
    secretKey: 's',
    api: 's3v4',
    path: 'auto',
    source: '',
  });
  expect(s3.plainUrl('my.bkt', 'k')).toBe('https://s3.amazonaws.com/my.bkt/k');
});
