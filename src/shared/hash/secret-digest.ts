/** Digests of secret keys. They are safe to store, because scrypt makes each guess of a brute-force attack slow. */
import { scrypt } from 'node:crypto';

/**
 * At this cost a digest takes 8 MiB and about 20 ms. A higher cost would slow down not only attackers but also the
 * removal of a user or access key, because the server then computes and stores the digest of the removed secret key.
 */
const SCRYPT_COST = 8192;

export const slowDigest = (secret: string, salt: string): Promise<string> =>
  new Promise((resolve, reject) => {
    scrypt(secret, salt, 16, { N: SCRYPT_COST }, (error, key) =>
      error ? reject(error) : resolve(key.toString('base64url')),
    );
  });
