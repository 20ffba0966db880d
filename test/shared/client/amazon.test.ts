/** What Amazon S3 documents, and MinIO does not need. No test here connects to anything but its own server. */
import { hash } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { Readable } from 'node:stream';
import { expect, onTestFinished, test } from 'vitest';
import { S3Error } from '../../../src/shared/client/errors.js';
import { S3 } from '../../../src/shared/client/index.js';
import { Routes } from '../../../src/shared/client/routes.js';
import { answer, withServer, type Reply } from '../../support/doubles/fake-server.js';

const routesOf = (host: string): Routes => new Routes(new URL(`https://${host}`), 'auto');
const PRIVATE_LINK = 'bucket.vpce-1a2b.s3.eu-west-1.vpce.amazonaws.com';

test.each([
  ['s3.amazonaws.com', 'us-east-1', 'data.s3.amazonaws.com'],
  ['s3.amazonaws.com', 'eu-west-1', 'data.s3.eu-west-1.amazonaws.com'],
  ['s3-eu-west-1.amazonaws.com', 'us-east-1', 'data.s3.us-east-1.amazonaws.com'],
  ['s3-fips.us-east-2.amazonaws.com', 'us-west-2', 'data.s3-fips.us-west-2.amazonaws.com'],
  ['s3.dualstack.us-east-1.amazonaws.com', 'eu-west-1', 'data.s3.dualstack.eu-west-1.amazonaws.com'],
  ['s3.cn-north-1.amazonaws.com.cn', 'cn-northwest-1', 'data.s3.cn-northwest-1.amazonaws.com.cn'],
  ['s3.cn-north-1.amazonaws.com.cn', 'us-east-1', 'data.s3.cn-north-1.amazonaws.com.cn'],
  ['s3-accelerate.amazonaws.com', 'eu-west-1', 'data.s3-accelerate.amazonaws.com'],
  ['s3.amazonaws.com', 'example.com/', 'data.s3.amazonaws.com'],
  [PRIVATE_LINK, 'eu-west-1', PRIVATE_LINK],
  ['s3-1.eu-west-1.elb.amazonaws.com:9000', 'eu-west-1', 's3-1.eu-west-1.elb.amazonaws.com:9000'],
])(
  'the host of a bucket on Amazon S3 follows from its region, and keeps the kind of endpoint: %s, region %s',
  (host, region, expected) => {
    const routes = routesOf(host);
    routes.setRegion('data', region);
    expect(routes.of('data').origin.host).toBe(expected);
  },
);

test("requests are signed for the endpoint's region, and a legacy bucket name that is not a valid host name is addressed in path style", () => {
  expect(routesOf('s3.us-gov-west-1.amazonaws.com').of('').region).toBe('us-gov-west-1');
  expect(routesOf(PRIVATE_LINK).of('data').region).toBe('eu-west-1');
  expect(routesOf('s3.amazonaws.com').of('Old_Name').isVirtual).toBe(false);
});

test.each([
  ['s3-fips.us-east-2.amazonaws.com', 301, 'PermanentRedirect', 'us-west-2', 'data.s3-fips.us-west-2.amazonaws.com'],
  ['s3.amazonaws.com', 307, 'TemporaryRedirect', '', 'data.s3.us-west-2.amazonaws.com'],
  ['s3.amazonaws.com', 400, 'IllegalLocationConstraintException', 'af-south-1', 'data.s3.af-south-1.amazonaws.com'],
  [PRIVATE_LINK, 301, 'PermanentRedirect', 'us-west-2', PRIVATE_LINK],
])(
  "a region redirect from Amazon S3 corrects the bucket's host, and all requests that got it are retried: %s, status %i %s",
  (host, status, Code, Region, expected) => {
    const routes = routesOf(host);
    const failed = routes.of('data');
    const others = { Message: '', BucketName: '', Key: '', Resource: '', RequestID: '', HostID: '', Server: '' };
    const error = new S3Error(status, { ...others, Code, Region }, 'data.s3-us-west-2.amazonaws.com');
    expect([routes.correct('data', failed, error), routes.correct('data', failed, error)]).toEqual([true, true]);
    expect(routes.of('data').origin.host).toBe(expected);
    expect(routes.correct('data', routes.of('data'), error)).toBe(false);
  },
);

const data = Buffer.from('retained');
const refusal = answer(
  400,
  '<Error><Code>InvalidRequest</Code><Message>Content-MD5 OR x-amz-checksum- HTTP header is required</Message></Error>',
);

test.each([
  ['bytes', data],
  ['a stream', { sizeBytes: data.length, open: () => Readable.from([data]) }],
])(
  'an upload that is refused for lack of Content-MD5 is repeated with it, and later uploads to the bucket send it at once: %s',
  async (_kind, body) => {
    const locked: Reply = (asked, response) =>
      ('content-md5' in asked.headers ? answer(200) : refusal)(asked, response);
    await withServer([locked], async (s3, asked) => {
      await s3.request({ method: 'PUT', bucket: 'vault', key: 'a', body, attempts: 1 });
      await s3.uploadPart('vault', 'b', 'id', 1, body);
      const md5 = hash('md5', data, 'base64');
      expect(asked.map(({ headers }) => headers['content-md5'])).toEqual([undefined, md5, md5]);
    });
  },
);

test('an upload that the server still refuses after the retry with Content-MD5 fails, without a third attempt', async () => {
  await withServer([refusal], async (s3, asked) => {
    await expect(s3.put('vault', 'a', data)).rejects.toMatchObject({ code: 'InvalidRequest' });
    expect(asked).toHaveLength(2);
  });
});

test("if the connection breaks before the server's demand for Content-MD5 arrives, an upload is retried with Expect: 100-continue, and its body is received once", async () => {
  const received: number[] = [];
  const server = createServer((request) => request.socket.destroy()).on('checkContinue', (request, response) => {
    if (!('content-md5' in request.headers))
      return void response.writeHead(400).end('<Error><Code>MissingContentMD5</Code></Error>');
    response.writeContinue();
    void request.toArray().then((chunks: Buffer[]) => response.end(void received.push(Buffer.concat(chunks).length)));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const s3 = new S3({ name: 'x', url, accessKey: '', secretKey: '', api: 's3v4', path: 'auto', source: '' });
  const large = Buffer.alloc(1 << 20);
  await s3.put('vault', 'a', { sizeBytes: large.length, open: () => Readable.from([large]) });
  await s3.put('vault', 'b', large);
  expect(received).toEqual([large.length, large.length]);
});
