import { createHmac } from 'node:crypto';
import { afterAll, beforeEach, expect, it, vi } from 'vitest';

import * as argon2 from '../../../src/shared/encoding/argon2.js';
import { payloadKeysOf, sealPayload, UnsealError, unsealPayload } from '../../../src/shared/encoding/index.js';

const argon2Key = vi
  .spyOn(argon2, 'argon2Key')
  .mockImplementation((secret, salt) => Promise.resolve(createHmac('sha256', salt).update(secret).digest()));
afterAll(() => argon2Key.mockRestore());

const kind = 'argon2id-aes';
const PLAIN = Buffer.from('a body');
const saltOf = (sealed: Buffer): string => sealed.toString('hex', 0, 32);
const nonceOf = (sealed: Buffer): string => sealed.toString('hex', 33, 41);

beforeEach(() => void argon2Key.mockClear());

it('derives one key for up to 1,024 bodies, and gives each its own nonce', async () => {
  const seal = () => payloadKeysOf({ accessKey: 'sender', secretKey: 'secret' }).seal(PLAIN, kind);
  const bodies = await Promise.all(Array.from({ length: 1025 }, seal));
  expect([new Set(bodies.map(saltOf)).size, new Set(bodies.map(nonceOf)).size]).toEqual([2, 1025]);
  expect(argon2Key).toHaveBeenCalledTimes(2);
  const receiver = payloadKeysOf({ accessKey: 'receiver', secretKey: 'secret' });
  for (const body of bodies) expect(await receiver.unseal(body)).toEqual(PLAIN);
  expect(argon2Key).toHaveBeenCalledTimes(4);
  expect(await unsealPayload('secret', bodies[7]!)).toEqual(PLAIN);
});

it('does not reveal that two access keys have the same secret key', async () => {
  const bodies = ['one', 'other'].map((accessKey) => payloadKeysOf({ accessKey, secretKey: 'same' }).seal(PLAIN, kind));
  expect(new Set((await Promise.all(bodies)).map(saltOf)).size).toBe(2);
});

it('refuses a body of the old secret key after a rotation', async () => {
  const body = await sealPayload('old', PLAIN, { kind });
  expect(await payloadKeysOf({ accessKey: 'rotated', secretKey: 'old' }).unseal(body)).toEqual(PLAIN);
  await expect(payloadKeysOf({ accessKey: 'rotated', secretKey: 'new' }).unseal(body)).rejects.toThrow(UnsealError);
});

it('derives a key again after a failure', async () => {
  const keys = payloadKeysOf({ accessKey: 'failing', secretKey: 'secret' });
  argon2Key.mockRejectedValueOnce(new Error('out of memory'));
  await expect(keys.seal(PLAIN, kind)).rejects.toThrow('out of memory');
  expect(await unsealPayload('secret', await keys.seal(PLAIN, kind))).toEqual(PLAIN);
});
