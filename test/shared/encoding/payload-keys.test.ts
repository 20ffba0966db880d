import { expect, it, vi } from 'vitest';

import { PayloadKeys, payloadKeysOf } from '../../../src/shared/encoding/payload-keys.js';
import { deriveKey, sealPayload, UnsealError, unsealPayload } from '../../../src/shared/encoding/sealed-payload.js';

const kind = 'pbkdf2-aes';
const PLAIN = Buffer.from('a body');
const saltOf = (sealed: Buffer): string => sealed.toString('hex', 0, 32);
const nonceOf = (sealed: Buffer): string => sealed.toString('hex', 33, 41);

it('the encryption of admin bodies derives one key for up to 1,024 bodies, and gives each its own nonce', async () => {
  const derive = vi.fn(deriveKey);
  const [sender, receiver] = [new PayloadKeys('secret', derive), new PayloadKeys('secret', derive)];
  const bodies = await Promise.all(Array.from({ length: 1025 }, () => sender.seal(PLAIN, kind)));
  expect([new Set(bodies.map(saltOf)).size, new Set(bodies.map(nonceOf)).size]).toEqual([2, 1025]);
  expect(derive).toHaveBeenCalledTimes(2);
  for (const body of bodies) expect(await receiver.unseal(body)).toEqual(PLAIN);
  expect(derive).toHaveBeenCalledTimes(4);
  expect(await unsealPayload('secret', bodies[7]!)).toEqual(PLAIN);
});

it('the encryption of admin bodies reuses the salt of an access key, but does not reveal that another access key has the same secret key', async () => {
  const seal = (accessKey: string) => payloadKeysOf({ accessKey, secretKey: 'same' }).seal(PLAIN, kind);
  const [one, other, again] = (await Promise.all(['one', 'other', 'one'].map(seal))).map(saltOf);
  expect(again).toBe(one);
  expect(other).not.toBe(one);
});

it('the encryption of admin bodies refuses a body of the old secret key after a rotation', async () => {
  const body = await sealPayload('old', PLAIN, { kind });
  expect(await payloadKeysOf({ accessKey: 'rotated', secretKey: 'old' }).unseal(body)).toEqual(PLAIN);
  await expect(payloadKeysOf({ accessKey: 'rotated', secretKey: 'new' }).unseal(body)).rejects.toThrow(UnsealError);
});

it('the encryption of admin bodies derives a key again after a failure', async () => {
  const keys = new PayloadKeys('secret', vi.fn(deriveKey).mockRejectedValueOnce(new Error('out of memory')));
  await expect(keys.seal(PLAIN, kind)).rejects.toThrow('out of memory');
  expect(await unsealPayload('secret', await keys.seal(PLAIN, kind))).toEqual(PLAIN);
});
