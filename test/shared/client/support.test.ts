/** What the client learns from a server that refuses an optional feature. */
import { expect, it } from 'vitest';
import { S3Error } from '../../../src/shared/client/index.js';
import { Support, type Feature } from '../../../src/shared/client/support.js';

const WANTED = { 'conditional writes': '', tags: '', 'storage class': 'COLD' };

it.each<[number, string, string, Feature, string, string]>([
  [501, 'NotImplemented', "Header 'x-amz-tagging' not implemented", 'tags', 'tags', 'tags'],
  [
    400,
    'InvalidArgument',
    'Unsupported header if-none-match',
    'conditional writes',
    'conditional writes',
    'conditional writes',
  ],
  [400, 'UnrecognizedHeader', 'x-amz-tagging', 'tags', 'tags', 'tags'],
  [400, 'InvalidStorageClass', '', 'storage class', 'storage class', 'storage class'],
  [400, 'InvalidRequest', '', 'conditional writes', 'conditional writes', 'conditional writes'],
  [403, 'AccessDenied', 'Access Denied', 'storage class', 'storage class', ''],
])(
  'a request is retried without an optional feature that the server rejects, and the bucket is remembered as lacking it unless access was denied: %i %s "%s" for %s',
  async (status, Code, Message, refused, left, learned) => {
    const support = new Support();
    const { omitted } = await support.attempt('b', WANTED, (without) =>
      without.has(refused) ? Promise.resolve() : Promise.reject(new S3Error(status, { Code, Message } as never)),
    );
    const known = async (bucket: string): Promise<string> =>
      [...(await support.attempt(bucket, WANTED, () => Promise.resolve())).omitted.keys()].join();
    expect([[...omitted.keys()].join(), await known('b'), await known('other')]).toEqual([left, learned, '']);
  },
);

it.each([
  [400, 'InvalidArgument', 4],
  [400, 'KeyTooLongError', 1],
  [404, 'NoSuchBucket', 1],
  [503, 'SlowDown', 1],
])(
  'an error that no optional feature has caused is passed on, and marks no feature as unsupported: %i %s',
  async (status, Code, count) => {
    const [support, error] = [new Support(), new S3Error(status, { Code, Message: '' } as never)];
    let attempts = 0;
    await expect(support.attempt('b', WANTED, () => (attempts++, Promise.reject(error)))).rejects.toBe(error);
    expect([attempts, support.lacks('b', 'conditional writes'), error.message]).toEqual([
      count,
      false,
      `The server answered ${Code}`,
    ]);
  },
);
