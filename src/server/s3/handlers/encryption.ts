/** Validates and stores a bucket's default encryption (PutBucketEncryption). Existing objects are not changed. */
import { encryptionDocument, parseEncryption } from '../../../shared/bucket/index.js';
import { plainKeyName, requireKms } from '../../../engine/content/index.js';
import type { ApplyDocument } from './bucket-document.js';

export const applyBucketEncryption: ApplyDocument = async (context, bucket, read) => {
  await context.store.bucketSettings(bucket);
  const wanted = parseEncryption(await read());
  const kms = requireKms(context.kms);
  // It is not enough that the key exists: the server must be able to encrypt with it.
  if (wanted.keyId !== undefined) await kms.newDataKey({ bucket }, plainKeyName(wanted.keyId));
  const document = Buffer.from(encryptionDocument(wanted));
  await context.store.updateBucket(bucket, new Map([['EncryptionConfigXML', document]]));
};
