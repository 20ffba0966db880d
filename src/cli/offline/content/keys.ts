/** The operator's keys for encrypted objects: the old server's KMS key, and SSE-C keys by prefix. */
import { parseCustomerKey } from '../../../shared/client/index.js';
import { encryptionKind, kmsSettings, openKms, type ContentKeys, type Kms } from '../../../engine/content/index.js';
import type { ObjectVersion } from '../../../shared/format/index.js';

export type KeysFor = (
  version: Pick<ObjectVersion, 'metaSys'>,
  name: { readonly bucket: string; readonly key: string },
) => ContentKeys;

/**
 * Takes the KMS key from MinIO's environment variables, and the SSE-C keys from `given` (the values of --enc-c) and the
 * comma-separated variable MC_ENC_C. Throws a UsageError if a key is invalid.
 */
export async function contentKeysFrom(
  environment: Readonly<Record<string, string | undefined>>,
  given: readonly string[] = [],
): Promise<KeysFor> {
  const more = (environment['MC_ENC_C'] ?? '').split(',').filter((text) => text !== '');
  return keysFor(await openKms(kmsSettings(environment, [])), [...given, ...more]);
}

/**
 * @param customer SSE-C keys, each as `BUCKET/PREFIX=KEY`, with KEY in base64 or as 64 hexadecimal digits. An object
 * gets the key with the longest matching prefix.
 */
export function keysFor(kms: Kms | undefined, customer: readonly string[]): KeysFor {
  const keys = customer
    .map((text) => parseCustomerKey(text, 'BUCKET/PREFIX'))
    .sort((a, b) => b.prefix.length - a.prefix.length);
  return ({ metaSys }, { bucket, key }) => {
    if (encryptionKind(metaSys) !== 'SSE-C') return { kms };
    return { customer: keys.find(({ prefix }) => `${bucket}/${key}`.startsWith(prefix))?.bytes };
  };
}
