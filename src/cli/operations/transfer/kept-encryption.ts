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

/** Compares only the URLs of the two aliases, so it is false for two different URLs that lead to the same server. */
export const isSameServer = ({ location }: ObjectSource, target: RemoteLocation): boolean =>
  new URL(location.s3.alias.url).origin === new URL(target.s3.alias.url).origin;

/** Drops SSE-S3 on Amazon S3, which reports it for every object and bucket even if nobody has chosen it. */
export const chosen = (s3: S3, encryption: VersionEncryption | undefined): VersionEncryption | undefined =>
  s3.product === 'amazon' && encryption?.kind === 'SSE-S3' ? undefined : encryption;

/**
 * A copy to another server keeps its source's encryption only if both servers are MinIO or mts. These encrypt only on
 * request or by configuration, so an encrypted source was meant to be so, and they name KMS keys in the same way.
 */
const isMinioOrMts = async (s3: S3, signal: AbortSignal): Promise<boolean> =>
  ['mts', 'minio'].includes(await s3.identify(signal));

/** MinIO and mts report the key `a` of an object as `arn:aws:kms:a`. */
const keyName = ({ kmsKey = '' }: VersionEncryption): string => kmsKey.replace(/^arn:aws:kms:/, '');

/**
 * The encryption of `source` that a copy without --preserve keeps. Undefined if there is none, if the target server
 * cannot take it over (see `isMinioOrMts`), or if an `--enc-*` flag or the default of the target's bucket decides.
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
  // If the bucket's default uses the same KMS key as the source, still request the encryption explicitly. Otherwise the
  // copy would lose the source's KMS encryption context.
  const keepsContext =
    own.kmsContext !== undefined && byDefault?.kind === own.kind && keyName(byDefault) === keyName(own);
  return byDefault === undefined || keepsContext ? own : undefined;
}
