import { jwtVerify, SignJWT, UnsecuredJWT } from 'jose';
import { expect, it } from 'vitest';
import { decodeJwt, signJwt, verifyJwt } from '../../../src/shared/encoding/index.js';

const SECRET = 'secret-key';
const CLAIMS = { sub: 'user', iss: 'prometheus' };

it('JWT signing produces tokens that another implementation accepts', async () => {
  const { payload } = await jwtVerify(signJwt(CLAIMS, SECRET), Buffer.from(SECRET), { algorithms: ['HS512'] });
  expect(payload).toEqual(CLAIMS);
});

it.each(['HS256', 'HS384', 'HS512'] as const)(
  'JWT verification accepts %s only if the caller allows it',
  async (alg) => {
    const token = await new SignJWT(CLAIMS).setProtectedHeader({ alg }).sign(Buffer.from(SECRET));
    expect(verifyJwt(token, SECRET, [alg])).toEqual(CLAIMS);
    expect(verifyJwt(token, SECRET, [alg === 'HS512' ? 'HS256' : 'HS512'])).toBeUndefined();
  },
);

it('JWT verification rejects unsigned, truncated and extended tokens, and those of another secret', () => {
  const token = signJwt(CLAIMS, SECRET);
  for (const invalid of [new UnsecuredJWT(CLAIMS).encode(), token.slice(0, -4), `${token}.`, signJwt(CLAIMS, 'x')]) {
    expect(decodeJwt(invalid)).toEqual(CLAIMS);
    expect(verifyJwt(invalid, SECRET, ['HS512'])).toBeUndefined();
  }
});
