/** Looks up secret keys by access key, and handles keys that are not known yet. */
import { isStorageError } from '../../../shared/base/index.js';
import type { Authority } from '../../iam/index.js';
import { S3Error } from '../errors.js';
import type { Identity } from '../request/request.js';

export const identityLookup =
  (authority: Authority) =>
  (accessKey: string): Identity | undefined => {
    const secretKey = authority.secretOf(accessKey);
    return secretKey === undefined ? undefined : { accessKey, secretKey };
  };

/**
 * Resolves if a rejected signature should be verified again, else throws the rejection. A server that has just started
 * may still be loading identities, and an unknown key may just have been created on another node.
 */
export async function lookForSigner(refusal: unknown, authority: Authority): Promise<void> {
  if (isStorageError(refusal, 'not-initialized')) return authority.ready();
  const accessKey =
    refusal instanceof S3Error && refusal.code === 'InvalidAccessKeyId' && refusal.fields['AWSAccessKeyId'];
  if (typeof accessKey !== 'string' || !(await authority.look(accessKey))) throw refusal;
}

/**
 * Runs a signature check, and repeats it if `lookForSigner` allows. A starting server may need two repetitions: one
 * after waiting for its identities, and one after looking up the access key on the drives.
 */
export async function withSignerLookup<T>(
  authority: Authority,
  check: () => T | Promise<T>,
  hasWaited = false,
): Promise<T> {
  try {
    return await check();
  } catch (error) {
    await lookForSigner(error, authority);
    return isStorageError(error, 'not-initialized') && !hasWaited ? withSignerLookup(authority, check, true) : check();
  }
}
