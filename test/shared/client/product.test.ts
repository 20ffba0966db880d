import { describe, expect, test } from 'vitest';
import { acceptsReplicas, loadIdentities } from '../../../src/shared/client/index.js';
import { answer, withServer } from '../../support/doubles/fake-server.js';

const HOST = { server: 'nginx', 'x-amz-id-2': 'f6a3f727'.repeat(8) };
const XSS = { 'x-xss-protection': '1; mode=block' };
const timedId = (): string => (BigInt(Date.now()) * 1_000_000n).toString(16).toUpperCase();
const RANDOM_ID = { 'x-amz-request-id': 'D667433A00000001' };
const unknownCall = (Message: string): string => JSON.stringify({ Code: 'XMinioAdminVersionMismatch', Message });

test.each([
  ['mts', 'mts behind a proxy', { server: 'nginx', 'x-mts-server': 'true' }],
  ['mts', 'mts', { server: 'mts/0.6.0' }],
  ['minio', 'MinIO', { server: 'MinIO' }],
  ['minio', 'MinIO behind a proxy', { ...HOST, ...XSS, 'x-amz-request-id': timedId() }],
  ['amazon', 'Amazon S3', { server: 'AmazonS3', ...RANDOM_ID }],
  ['other', 'a service with other request IDs', { server: 'nginx', 'x-amz-request-id': 'tx00000a-0065' }],
])(
  'identifies the product %s from an error response of %s, without another request',
  async (product, _name, headers) => {
    await withServer([answer(403, '', headers), answer(502, '', { server: 'nginx' })], async (s3, asked) => {
      await expect(s3.request({ method: 'HEAD', bucket: 'bkt' })).rejects.toThrow('Access Denied');
      expect([await s3.identify(), asked.length]).toEqual([product, 1]);
      await expect(s3.request({ method: 'HEAD', bucket: 'bkt', attempts: 1 })).rejects.toThrow('502');
      expect(s3.product).toBe(product);
    });
  },
);

describe('a server whose headers are ambiguous', () => {
  const ambiguous = answer(200, '', { ...HOST, ...XSS, ...RANDOM_ID });

  test.each([
    ['mts', 426, unknownCall('This server does not support the admin call "identify".')],
    ['minio', 426, unknownCall("This 'admin' API is not supported")],
    ['other', 404, '<?xml version="1.0"?>\n<Error>\n<Code>NoSuchBucket</Code></Error>'],
    ['unknown', 403, '<html>403 Forbidden</html>'],
    ['unknown', 404, ''],
  ])('is identified as %s after one unsigned request that gets status %i', async (product, status, body) => {
    await withServer([ambiguous, answer(status, body)], async (s3, asked) => {
      await s3.request({ method: 'HEAD', bucket: 'bkt' });
      expect([s3.product, await s3.identify(), await s3.identify()]).toEqual(['unknown', product, product]);
      expect(asked.map(({ headers }) => 'authorization' in headers)).toEqual([true, false]);
    });
  });

  test('is asked again after a temporary failure', async () => {
    const replies = [answer(503, '<Error><Code>SlowDown</Code></Error>'), answer(426, unknownCall('No'))];
    const check: Parameters<typeof withServer>[1] = async (s3) =>
      expect([await s3.identify(), await s3.identify()]).toEqual(['unknown', 'minio']);
    await withServer(replies, check, {}, { attempts: 1 });
  });

  test('is not assumed to be a generic S3 service: calls that depend on whether it is MinIO or mts fail', async () => {
    await withServer([answer(403, '<html>403 Forbidden</html>')], async (s3, asked) => {
      await expect(acceptsReplicas(s3)).rejects.toThrow('Cannot determine whether');
      // Adding a user depends on the product, because on MinIO, changing a user's secret key also enables the user.
      const { users } = new (await loadIdentities()).Identities(s3);
      await expect(users.add('ada', 'ada-secret')).rejects.toThrow('Cannot determine whether');
      expect(asked.filter(({ method }) => method !== 'GET')).toEqual([]);
    });
  });
});
