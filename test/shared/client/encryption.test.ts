import { createHash } from 'node:crypto';
import { expect, it } from 'vitest';
import { Encryption } from '../../../src/shared/client/encryption.js';

const SSE = 'x-amz-server-side-encryption';
const key = Buffer.alloc(32, 3);
const customer = {
  algorithm: 'AES256',
  key: key.toString('base64'),
  'key-md5': createHash('md5').update(key).digest('base64'),
};
const named = (prefix: string): Record<string, string> =>
  Object.fromEntries(Object.entries(customer).map(([name, value]) => [`${prefix}-customer-${name}`, value]));

const encryption = new Encryption({
  s3: ['a/photos'],
  kms: ['a/photos/secret=my-key'],
  customer: [`a/photos/secret/own=${key.toString('hex')}`, `a/mine=${key.toString('base64').replace('=', '')}`],
});
const photo = { bucket: 'photos', key: 'cat.jpg' };
const own = { bucket: 'photos', key: 'secret/own/cat.jpg' };

it.each([
  ['a new object', { method: 'PUT', ...photo }, { [SSE]: 'AES256' }],
  ['an upload in parts', { method: 'POST', ...photo, query: { uploads: '' } }, { [SSE]: 'AES256' }],
  ['one of its parts', { method: 'PUT', ...photo, query: { uploadId: '1', partNumber: '1' } }, {}],
  ['a read', { method: 'GET', ...photo }, {}],
  [
    'an object under a longer prefix',
    { method: 'PUT', bucket: 'photos', key: 'secret/a' },
    { [SSE]: 'aws:kms', [`${SSE}-aws-kms-key-id`]: 'my-key' },
  ],
  ['a part under the client’s key', { method: 'PUT', ...own, query: { uploadId: '1' } }, named(SSE)],
  ['a read with it', { method: 'HEAD', ...own, query: { versionId: '1' } }, named(SSE)],
  ['the tags of such an object', { method: 'GET', ...own, query: { tagging: '' } }, {}],
  ['its removal', { method: 'DELETE', ...own }, {}],
  ['another bucket', { method: 'PUT', bucket: 'other', key: 'k' }, {}],
  [
    'a copy from one key to another way',
    { method: 'PUT', ...photo, headers: { 'x-amz-copy-source': '/mine/a%20b?versionId=1' } },
    { [SSE]: 'AES256', ...named('x-amz-copy-source-server-side-encryption') },
  ],
])(
  'a request gets the encryption headers that are configured for its prefix, if its operation takes them: %s',
  (_, request, headers) => {
    expect(encryption.headers('a', true, request)).toEqual(headers);
  },
);

it('a customer key is never sent over plain HTTP', () => {
  expect(() => encryption.headers('a', false, { method: 'GET', ...own })).toThrow(/secure connection/);
  expect(encryption.headers('a', false, { method: 'PUT', ...photo })).toEqual({ [SSE]: 'AES256' });
});

it('the identity of a resumable upload changes with its encryption, and does not contain the SSE-C key', () => {
  const stamps = ['cat.jpg', 'secret/a', 'secret/own/a'].map((name) => encryption.stampOf('a', 'photos', name));
  expect(new Set([...stamps, encryption.stampOf('a', 'other', 'k')]).size).toBe(4);
  expect(stamps.join()).not.toContain(customer.key);
});

it.each([
  { kms: ['a/photos'] },
  { kms: ['a/photos='] },
  { customer: ['a/photos=c2hvcnQ'] },
  { customer: ['a/photos'] },
])('the invalid encryption flags %o are refused', (wrong) => {
  expect(() => new Encryption({ s3: [], kms: [], customer: [], ...wrong })).toThrow();
});
