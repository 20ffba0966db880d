/**
 * Writes a copy of an object with as many of its properties (such as tags, object lock, encryption and storage class)
 * as the target bucket accepts, and finds out which of them the copy lacks.
 */
import { getOrInsert, UsageError } from '../../../shared/base/index.js';
import {
  descriptionHeaders,
  headWithChecksum,
  isS3Error,
  isStandard,
  isTransient,
  isUnsupported,
  loadVersionUpdate,
  type Feature,
  type ObjectHead,
  type Omitted,
  type S3,
  type VersionDescription,
} from '../../../shared/client/index.js';
import type { TransferContext } from './context.js';
import { Unprotected } from './errors.js';
import { locationName, type RemoteLocation } from './location.js';
import type { ObjectSource } from './source/object-source.js';
import type { Evidence } from './transfer.js';

export const LOCK_PROPERTY = 'retention or legal hold';

/** The prefix of all encryption headers, including those of SSE-C. */
const ENCRYPTION_HEADER = 'x-amz-server-side-encryption';
const MOVE_REMEDY = 'The source is kept. To do without that, use `mts cp` and then `mts rm`.';

/**
 * The properties that a copy should have. `loss` is the error for a property that the caller already knows the copy
 * will lack, such as a lock that this user may not read. `ifUnprotected` decides whether it is thrown before or after
 * the write.
 */
export type Wanted = VersionDescription & { readonly checksum?: string | undefined; readonly loss?: Error | undefined };

/** For each property that a bucket may refuse: the fields that remove it from `Wanted`. */
const WITHOUT: Partial<Record<Feature, Partial<Wanted>>> = {
  tags: { tags: '' },
  [LOCK_PROPERTY]: { lock: undefined },
  'KMS key': { encryption: { kind: 'SSE-KMS' } },
  'storage class': { storageClass: undefined },
  checksum: { checksum: undefined },
  encryption: { encryption: undefined },
};

export interface Acceptance {
  /**
   * The features that may be left out if the server refuses them, each with the value that the request uses, such as
   * the name of the storage class. The value is empty for a feature that has none, and undefined if it is not used.
   */
  readonly optional: Partial<Record<Feature, string | undefined>>;
  /**
   * What happens if the server refuses the lock or the encryption: `refuse` throws Unprotected instead of writing the
   * copy, `fail` throws after writing it, and `warn` only reports the loss.
   */
  readonly ifUnprotected: 'refuse' | 'fail' | 'warn';
  readonly isMove: boolean;
  /** Also check that the server has stored the content headers, such as Content-Type. */
  readonly inspectsHeaders: boolean;
  /** The value of `--tags`. Unlike the tags of the source, these are never left out: the copy fails without them. */
  readonly givenTags: string | undefined;
}

export const locksOf = async ({ location }: Pick<ObjectSource, 'location'>): Promise<string> =>
  (await import('../object-lock/hidden.js')).lockVisibility(location);

/**
 * Calls `write` with fewer and fewer properties until the server accepts them. Throws Unprotected if the copy lacks a
 * property that it must keep (see `failureFor`). Other lost properties are reported to `context.onLoss`.
 */
export async function writeAccepted(
  all: Wanted,
  target: RemoteLocation,
  { optional, ifUnprotected, isMove, inspectsHeaders, givenTags }: Acceptance,
  context: TransferContext,
  write: (wanted: Wanted, omitted: Omitted) => Promise<Evidence>,
): Promise<Evidence> {
  const copy = locationName(target);
  const failureFor = (property: string, reason: string): Error | undefined => {
    const isProtection = property === LOCK_PROPERTY || property === 'encryption';
    // A move must keep every property but two: the checksum, which can be computed again from the content, and the KMS
    // key, because the server's default key encrypts the copy instead.
    const isFailure = isMove ? !['checksum', 'KMS key'].includes(property) : isProtection && ifUnprotected !== 'warn';
    return isFailure ? new Unprotected(copy, property, reason, isMove ? MOVE_REMEDY : undefined) : undefined;
  };
  const lostBy = (omitted: Omitted): [string, string][] => [...omitted].filter(([feature]) => feature in WITHOUT);
  const without = (omitted: Omitted): Wanted =>
    Object.entries(WITHOUT).reduce(
      (rest, [name, part]) => (omitted.has(name as Feature) ? { ...rest, ...part } : rest),
      all,
    );
  const { result, omitted } = await target.s3.support.attempt(target.bucket, optional, (left) => {
    const failure =
      lostBy(left)
        .map((loss) => failureFor(...loss))
        .find(Boolean) ?? all.loss;
    return failure !== undefined && ifUnprotected === 'refuse' ? Promise.reject(failure) : write(without(left), left);
  });
  const [wanted, lost] = [without(omitted), lostBy(omitted)];
  const inspected = inspectsHeaders ? wanted : { ...wanted, headers: {} };
  lost.push(...(await ignoredProperties(target, inspected, result, context.signal)));
  // Services other than mts, MinIO and Amazon S3 may lose the tags: Ceph drops them in a server-side copy, and some
  // ignore the tagging header. So check the tags of the copy, and set them if necessary.
  if (!isStandard(target.s3) && (givenTags !== undefined || wanted.tags !== '')) {
    const reason = await storeTags(target, givenTags ?? wanted.tags, context.signal);
    if (reason !== undefined && givenTags) throw new Unprotected(copy, 'tags', reason, 'Omit --tags.');
    if (reason !== undefined && givenTags === undefined) lost.push(['tags', reason]);
  }
  const failures = lost.map(
    ([property, reason]) => failureFor(property, reason) ?? context.onLoss(property, copy, reason),
  );
  const failure = failures.find((each) => each instanceof Error) ?? all.loss;
  if (failure instanceof Error) throw failure;
  return result;
}

/**
 * Sets the tags of an object unless it already has them. Returns undefined on success, and otherwise the reason why the
 * object lacks them. GetObjectTagging is sent first, because a service without tagging might take PutObjectTagging for
 * a plain PUT and overwrite the object with the XML body.
 */
export async function storeTags(
  {
    s3,
    bucket,
    key,
    versionId,
  }: Pick<RemoteLocation, 's3' | 'bucket' | 'key'> & { readonly versionId?: string | undefined },
  tags: string,
  signal: AbortSignal,
): Promise<string | undefined> {
  const sorted = (given: string | Record<string, string>): string =>
    JSON.stringify([...new URLSearchParams(given)].sort());
  const areStored = async (): Promise<boolean> => sorted(await s3.tagsOf(bucket, key, versionId)) === sorted(tags);
  try {
    if (await areStored()) return undefined;
    await (await loadVersionUpdate()).updateVersion({ s3, bucket, key, versionId, signal }, { tags });
    return (await areStored()) ? undefined : 'the server accepted them, but does not return them';
  } catch (error) {
    if (!(error instanceof UsageError) && (!isS3Error(error) || isTransient(error))) throw error;
    const reason = `the server does not store or show them (${error.message})`;
    if (isUnsupported(error)) s3.support.learn(bucket, 'tags', reason);
    return reason;
  }
}

/** By bucket and header name: true if the first copy that was sent with that header did not have it when read back. */
const inspections = new WeakMap<S3, Map<string, Promise<boolean>>>();

/** Some services ignore what they do not support, so the first copy with each header is read back. */
async function ignoredProperties(
  target: RemoteLocation,
  wanted: Wanted,
  { targetState }: Evidence,
  signal: AbortSignal,
): Promise<[property: string, reason: string][]> {
  const { s3, bucket, key } = target;
  const names = Object.keys(descriptionHeaders({ ...wanted, tags: '' })).filter(
    (name) => !name.startsWith('x-amz-meta-') && !name.endsWith('-context'),
  );
  if (wanted.checksum) names.push(`x-amz-checksum-${wanted.checksum.toLowerCase()}`);
  if (s3.encryptionStamp(bucket, key) !== '') names.push(ENCRYPTION_HEADER);
  const known = inspections.get(s3) ?? new Map<string, Promise<boolean>>();
  inspections.set(s3, known);
  let reading: Promise<ObjectHead | undefined> | undefined;
  const isIgnored = async (name: string): Promise<boolean> => {
    // The copy is complete, even if this user cannot read it.
    const head = await (reading ??= headWithChecksum({ ...target, signal }).catch(() => undefined));
    return head?.etag === targetState && !Object.keys(head.headers).some((each) => each.startsWith(name));
  };
  const results = await Promise.all(
    names.map((name) => getOrInsert(known, `${bucket}/${name}`, () => isIgnored(name))),
  );
  const reason = 'the server accepted it, but does not return it';
  const lost: [string, string][] = [];
  for (const name of names.filter((_, at) => results[at])) {
    if (name === ENCRYPTION_HEADER)
      throw new Unprotected(locationName(target), 'encryption', reason, "Check the server's KMS.");
    // A server also omits the lock headers for a user who may not read them. So report the lock as lost only if this
    // user would see it; otherwise report just the missing header.
    const isLock =
      name.startsWith('x-amz-object-lock-') && ['none', 'visible'].includes(await locksOf({ location: target }));
    lost.push([isLock ? LOCK_PROPERTY : name.startsWith('x-amz-checksum-') ? 'checksum' : `${name} header`, reason]);
  }
  return lost;
}
