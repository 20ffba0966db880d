/** `x-amz-expiration`: when a version expires, and by which lifecycle rule. */
import { isStorageError } from '../../../shared/base/index.js';
import { datedVersion, expiries, expiryRules } from '../../../shared/bucket/index.js';
import type { ObjectInfo } from '../../../engine/store/index.js';
import type { S3Context } from '../handler.js';
import { encodeHeaderText } from '../request/headers.js';

export async function expirationHeader(
  { store }: S3Context,
  bucket: string,
  info: ObjectInfo,
): Promise<Record<string, string>> {
  try {
    const settings = await store.bucketSettings(bucket);
    const rules = expiryRules(settings);
    if (rules.length === 0) return {};
    const version = datedVersion(info);
    const newer =
      info.replacedNs === undefined ? [] : [{ ...version, modTimeMs: Number(info.replacedNs / 1_000_000n) }];
    const next = expiries(rules, info.key, [...newer, version]).find((expiry) => expiry.version === version);
    if (next === undefined) return {};
    const date = new Date(next.dueMs).toUTCString();
    return { 'x-amz-expiration': `expiry-date="${date}", rule-id="${encodeHeaderText(next.ruleId)}"` };
  } catch (error) {
    // Omit the header rather than fail: the object still exists.
    if (isStorageError(error)) return {};
    throw error;
  }
}
