/** Chooses the server-side encryption that a copy of an object requests. */
import { getOrInsert } from '../../../shared/base/index.js';
import { describeHead, type S3, type VersionEncryption } from '../../../shared/client/index.js';
import type { RemoteLocation } from './location.js';
import type { ObjectSource } from './source/object-source.js';

const defaults = new WeakMap<S3, Map<string, Promise<VersionEncryption | undefined>>>();

/** The default encryption of a bucket. Undefined also if this user may not read it. */
export function defaultEncryption({ s3, bucket }: RemoteLocation): Promise<VersionEncryption | undefined> {
  const ofServer = defaults.get(s3) ?? new Map<string, Promise<VersionEncryption | undefined>>();
  defaults.set(s3, ofServer);
  return getOrInsert(ofServer, bucket, () =>
    s3.encryptionOf(bucket).then(
      ({ algorithm, keyId }) =>
        algorithm === '' ? undefined : { kind: algorithm === 'AES256' ? 'SSE-S3' : 'SSE-KMS', kmsKey: keyId },
      () => undefined,
    ),
  );
}

/** False if the aliases have different URLs, although both may lead to one server. */
export const isSameServer = ({ location }: ObjectSource, target: RemoteLocation): boolean =>
  new URL(location.s3.alias.url).origin === new URL(target.s3.alias.url).origin;

/** Drops SSE-S3 on Amazon S3, which reports it for every object and bucket even if nobody has chosen it. */
export const chosen = (s3: S3, encryption: VersionEncryption | undefined): VersionEncryption | undefined =>
  s3.product === 'amazon' && encryption?.kind === 'SSE-S3' ? undefined : encryption;

/**
 * Only between these is encryption carried to another server. They encrypt only on request or by configuration, so an
 * encrypted source was meant to be so, and they name KMS keys in the same way.
 */
const isMinioOrMts = async (s3: S3, signal: AbortSignal): Promise<boolean> =>
  ['mts', 'minio'].includes(await s3.identify(signal));

/** MinIO and mts report the key `a` of an object as `arn:aws:kms:a`. */
const keyName = ({ kmsKey = '' }: VersionEncryption): string => kmsKey.replace(/^arn:aws:kms:/, '');

/**
 * The encryption of `source` that a copy without --preserve keeps. Undefined if there is none, or if a flag or the
 * default of the target's bucket decides.
 */
export async function keptEncryption(
  source: ObjectSource,
  target: RemoteLocation,
  signal: AbortSignal,
): Promise<VersionEncryption | undefined> {
  const [{ s3: from }, { s3, bucket, key }] = [source.location, target];
  if (s3.encryptionStamp(bucket, key) !== '') return undefined;
  const own = chosen(from, describeHead(await source.head(), '').encryption);
  if (own === undefined) return undefined;
  if (!isSameServer(source, target) && !((await isMinioOrMts(from, signal)) && (await isMinioOrMts(s3, signal))))
    return undefined;
  const byDefault = chosen(s3, await defaultEncryption(target));
  // Request the encryption explicitly if the bucket's default has the same KMS key, or the context would be lost.
  const keepsContext =
    own.kmsContext !== undefined && byDefault?.kind === own.kind && keyName(byDefault) === keyName(own);
  return byDefault === undefined || keepsContext ? own : undefined;
}
