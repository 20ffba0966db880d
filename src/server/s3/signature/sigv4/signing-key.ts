/** Signing keys, derived once per access key, day and region; and the comparison of signatures. */
import { createHmac, timingSafeEqual } from 'node:crypto';
import { LRUCache } from 'lru-cache';
import { deriveSigningKey } from '../../../../shared/base/index.js';
import type { CredentialScope } from './scope.js';

/**
 * Limits the cache by bytes and not by entries: each entry's name contains the region, which a client can make very
 * long. The limit allows about 2,000 ordinary entries; a miss costs 8 microseconds.
 */
const CACHED_BYTES_MAX = 1024 * 1024;
const ENTRY_BYTES = 400;

interface CachedKey {
  readonly secretKey: string;
  readonly key: Buffer;
}

export class SigningKeys {
  readonly #cache = new LRUCache<string, CachedKey>({
    maxSize: CACHED_BYTES_MAX,
    sizeCalculation: ({ secretKey }, name) => ENTRY_BYTES + name.length + secretKey.length,
  });

  /** The signing key for a credential scope. It is derived again if the secret key has changed since it was cached. */
  get(secretKey: string, credential: CredentialScope): Buffer {
    const name = `${credential.accessKey}/${credential.scope}`;
    const cached = this.#cache.get(name);
    if (cached !== undefined && cached.secretKey === secretKey) return cached.key;
    const key = deriveSigningKey(secretKey, credential.date, credential.region, credential.service);
    // Copy `name`, because it is built from substrings of a header, and V8 would keep the whole header in memory.
    this.#cache.set(Buffer.from(name, 'utf16le').toString('utf16le'), { secretKey, key });
    return key;
  }
}

/** The hex signature of a string to sign (ASCII). */
export function sign(key: Buffer, stringToSign: string): string {
  return createHmac('sha256', key).update(stringToSign, 'latin1').digest('hex');
}

/** Constant-time comparison: its duration does not reveal where the signatures differ. */
export function signaturesEqual(expected: string, given: string): boolean {
  if (expected.length !== given.length) return false;
  return timingSafeEqual(Buffer.from(expected, 'latin1'), Buffer.from(given, 'latin1'));
}
