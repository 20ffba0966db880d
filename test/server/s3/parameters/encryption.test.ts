import { createHash } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import { Socket } from 'node:net';
import { TLSSocket } from 'node:tls';
import { describe, expect, it } from 'vitest';
import {
  requestedEncryption,
  customerKey,
  refuseEncryptionOnRead,
} from '../../../../src/server/s3/parameters/encryption.js';
import { parseTarget } from '../../../../src/server/s3/request/query.js';

const KEY = Buffer.alloc(32, 9);
const GOOD = {
  algorithm: 'AES256',
  key: KEY.toString('base64'),
  'key-md5': createHash('md5').update(KEY).digest('base64'),
};

function requestWith(headers: Record<string, string>, isSecure = true) {
  const socket = isSecure ? new TLSSocket(new Socket()) : new Socket();
  return {
    method: 'GET',
    target: parseTarget('/bucket/key'),
    message: { headers, socket } as unknown as IncomingMessage,
  };
}

function named(
  values: Record<string, string>,
  prefix = 'x-amz-server-side-encryption-customer-',
): Record<string, string> {
  return Object.fromEntries(Object.entries(values).map(([name, value]) => [prefix + name, value]));
}

describe('a customer key (SSE-C)', () => {
  it('is taken from its three headers, of the object and of the source of a copy', () => {
    expect(Buffer.from(customerKey(requestWith(named(GOOD)))!.key).equals(KEY)).toBe(true);
    const source = requestWith(named(GOOD, 'x-amz-copy-source-server-side-encryption-customer-'));
    expect(Buffer.from(customerKey(source, 'source')!.key).equals(KEY)).toBe(true);
    expect(customerKey(source)).toBeUndefined();
    expect(customerKey(requestWith({}))).toBeUndefined();
  });

  it.each([
    [{ ...GOOD, algorithm: 'AES128' }, 'encryption algorithm'],
    [{ algorithm: 'AES256', 'key-md5': GOOD['key-md5'] }, 'secret key'],
    [{ algorithm: 'AES256', key: GOOD.key }, 'MD5'],
    [{ ...GOOD, key: Buffer.alloc(16).toString('base64') }, 'invalid for the specified algorithm'],
    [{ ...GOOD, 'key-md5': createHash('md5').update('other').digest('base64') }, 'did not match'],
    [{ ...GOOD, 'key-md5': 'c2hvcnQ=' }, 'did not match'],
  ])('is refused if invalid: %o', (headers, message) => {
    expect(() => customerKey(requestWith(named(headers as Record<string, string>)))).toThrow(
      expect.objectContaining({ code: 'InvalidArgument', message: expect.stringContaining(message) as string }),
    );
  });

  it('is refused over an unencrypted connection', () => {
    expect(() => customerKey(requestWith(named(GOOD), false))).toThrow(
      expect.objectContaining({ code: 'InvalidRequest' }),
    );
  });
});

describe('encryption of a new object', () => {
  const SSE = 'x-amz-server-side-encryption';

  it('is SSE-S3, SSE-KMS, SSE-C or none, as the request headers specify', () => {
    expect(requestedEncryption(requestWith({}))).toBeUndefined();
    for (const name of ['AES256', 'aes256'])
      expect(requestedEncryption(requestWith({ [SSE]: name }))).toEqual({ kind: 'SSE-S3' });
    const kms = { [SSE]: 'aws:kms', [`${SSE}-aws-kms-key-id`]: 'arn:aws:kms:k', [`${SSE}-context`]: 'eyJhIjoiYiJ9' };
    expect(requestedEncryption(requestWith(kms))).toEqual({
      kind: 'SSE-KMS',
      keyName: 'arn:aws:kms:k',
      context: { a: 'b' },
    });
    expect(requestedEncryption(requestWith(named(GOOD)))).toMatchObject({ kind: 'SSE-C', key: KEY });
  });

  it('is refused if its headers conflict, or if the SSE-C key of a copy source is sent without x-amz-copy-source', () => {
    for (const headers of [
      { ...named(GOOD), [SSE]: 'AES256' },
      { [SSE]: '' },
      { [SSE]: 'aws:kms', [`${SSE}-context`]: 'W10=' },
    ])
      expect(() => requestedEncryption(requestWith(headers))).toThrow(
        expect.objectContaining({ code: 'InvalidArgument' }),
      );
    const source = named(GOOD, 'x-amz-copy-source-server-side-encryption-customer-');
    expect(() => requestedEncryption(requestWith(source))).toThrow(expect.objectContaining({ code: 'InvalidRequest' }));
    expect(requestedEncryption(requestWith({ ...source, 'x-amz-copy-source': 'a/b' }))).toBeUndefined();
  });

  it('cannot be requested on a read: x-amz-server-side-encryption gets BadRequest there', () => {
    expect(() => refuseEncryptionOnRead(requestWith({ 'x-amz-server-side-encryption': 'AES256' }))).toThrow(
      expect.objectContaining({ code: 'BadRequest' }),
    );
    expect(() => refuseEncryptionOnRead(requestWith({}))).not.toThrow();
  });
});
