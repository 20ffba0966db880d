/** Digests of secret keys that can be stored, because each guess is slow. */
import { scrypt } from 'node:crypto';

/**
 * A digest takes 8 MiB and about 20 ms. A higher cost would also slow down the removal of a user or access key, which
 * stores the digest of its secret key.
 */
const SCRYPT_COST = 8192;

export const slowDigest = (secret: string, salt: string): Promise<string> =>
  new Promise((resolve, reject) => {
    scrypt(secret, salt, 16, { N: SCRYPT_COST }, (error, key) =>
      error ? reject(error) : resolve(key.toString('base64url')),
    );
  });
