/**
 * Configuration documents of buckets and objects: lifecycle, policy, tags and others. S3 replaces each as a whole, so
 * every change starts from the current document, never from the copy that a view loaded. The empty string stands for a
 * document that does not exist.
 */
import type { Consent } from './consent.js';
import { call, CallError } from './http.js';
import { useLoad, type Loaded } from './load.js';
import { put } from './s3.js';
import { t } from './text.js';

/**
 * The error codes that mean "no such document". Any other 404 is an error: the bucket or object is gone, or a proxy
 * answered.
 */
const NOT_SET = new Set([
  'NoSuchBucketPolicy',
  'NoSuchLifecycleConfiguration',
  'NoSuchObjectLockConfiguration',
  'NoSuchTagSet',
  'NoSuchWebsiteConfiguration',
  'ObjectLockConfigurationNotFoundError',
  'ReplicationConfigurationNotFoundError',
  'ServerSideEncryptionConfigurationNotFoundError',
]);

export async function readDocument(path: string, signal?: AbortSignal): Promise<string> {
  try {
    return await (await call(path, { signal })).text();
  } catch (error) {
    if (error instanceof CallError && NOT_SET.has(error.code)) return '';
    throw error;
  }
}

export const useDocument = (path: string): Loaded<string> => useLoad((signal) => readDocument(path, signal), path);

/** Applies a change to the current document. */
export async function updateDocument(
  consent: Consent,
  path: string,
  change: (current: string) => string,
): Promise<void> {
  const next = change(await readDocument(path));
  await (next === '' ? call(path, { method: 'DELETE', consent }) : put(path, next));
}

/** Replaces a document with `next`. Rejects if the server's document differs from `seen`, which the user saw. */
export const replaceDocument = (consent: Consent, path: string, seen: string, next: string): Promise<void> =>
  updateDocument(consent, path, (current) => {
    expectUnchanged(seen, current);
    return next;
  });

export const conflict = (): Error =>
  new Error(t('This was changed after the page loaded, so nothing was applied. Reload the page and try again.'));

export const isSame = (seen: unknown, current: unknown): boolean => JSON.stringify(seen) === JSON.stringify(current);

/** Throws a conflict unless both JSON values are equal. */
export function expectUnchanged(seen: unknown, current: unknown): void {
  if (!isSame(seen, current)) throw conflict();
}
