/**
 * Finds the version that a key had at the time of `--rewind`. If a version may have been removed since, for example by
 * a lifecycle rule, the key's state is reported as unknown, not as absent.
 */
import { UsageError } from '../../../shared/base/index.js';
import { isS3Error, isTransient, type VersionEntry, type VersioningState } from '../../../shared/client/index.js';
import { FIRST_WRITE_HEADER } from '../transfer/file-attributes.js';
import type { RemoteLocation } from '../transfer/location.js';
import { historiesInOrder } from './key-order.js';

/** The version that a key had at the `--rewind` time may have been deleted since. The error concerns only that key. */
export class MissingHistory extends Error {
  override readonly name = 'MissingHistory';

  /** @param isDoubtful true if nothing indicates a removed version, but the lifecycle rules could not be read */
  constructor(
    reason: string,
    readonly isDoubtful = false,
  ) {
    super(`Its state at that time is unknown, so it is left as it is: ${reason}. Check it, and exclude or remove it.`);
  }
}

/** Throws UsageError. */
export async function requireVersioning({ s3, alias, bucket }: RemoteLocation, flag: string): Promise<VersioningState> {
  const state = await s3.versioningState(bucket);
  if (state.status === 'Enabled') return state;
  throw new UsageError(
    `${flag} requires that versioning is enabled on \`${alias}/${bucket}\`.`,
    'See `mts version --help`.',
  );
}

/**
 * Returns the version that was current at `atMs`, or undefined if the key did not exist then. If the key's state at
 * that time is unknown, returns an Error with the reason.
 * @param versions all versions of the key, newest first
 */
export async function versionAt(
  { s3, bucket, key }: RemoteLocation,
  versions: readonly VersionEntry[],
  atMs: number,
): Promise<VersionEntry | Error | undefined> {
  const version = versions.find(({ modifiedAt, versionId }) => modifiedAt.getTime() <= atMs || versionId === 'null');
  const isLater = version !== undefined && version.modifiedAt.getTime() > atMs;
  if (version !== undefined && !isLater && !version.isDeleteMarker) return version;
  // MinIO and mts overwrite a folder object in place, even with versioning. So one that was written after `atMs` still
  // counts as present then if its first write was earlier.
  if (key.endsWith('/')) return isLater && (await firstWriteMs({ s3, bucket, key })) <= atMs ? version : undefined;
  if (isLater)
    return new Error('It was written later without versioning, so its state at that time is unknown. Exclude it.');
  const { rulesOf, expiringRule } = await import('../lifecycle/expired-history.js');
  const rules = await rulesOf(s3, bucket);
  if (rules === 'denied')
    return version
      ? undefined
      : new MissingHistory('reading the lifecycle rules requires s3:GetLifecycleConfiguration', true);
  const history = { key, count: versions.length, hasOlder: version !== undefined };
  const rule = expiringRule(rules, history, atMs, Date.now());
  return rule && new MissingHistory(`the lifecycle rule \`${rule.id}\` may have expired its version`);
}

/** When a folder object that was overwritten in place was first written; Infinity if the server does not say. */
async function firstWriteMs({ s3, bucket, key }: Pick<RemoteLocation, 's3' | 'bucket' | 'key'>): Promise<number> {
  const head = await s3.head(bucket, key).catch((error: unknown) => {
    if (!isS3Error(error) || isTransient(error)) throw error;
  });
  return Date.parse(String(head?.headers[FIRST_WRITE_HEADER])) || Infinity;
}

/**
 * The versions that were current at `atMs`. A key whose state is unknown is yielded with its latest version, and with
 * the reason in `unknown`. The exception is a key that is unknown only because the lifecycle rules could not be read
 * (`isDoubtful`): it is left out.
 */
export async function* objectsAt(
  location: RemoteLocation,
  prefix: string,
  atMs: number,
  signal: AbortSignal,
): AsyncGenerator<VersionEntry & { readonly unknown?: Error }> {
  for await (const versions of historiesInOrder({ s3: location.s3, bucket: location.bucket, prefix, signal })) {
    const found = await versionAt({ ...location, key: versions[0].key }, versions, atMs);
    if (found === undefined || (found instanceof MissingHistory && found.isDoubtful)) continue;
    yield found instanceof Error ? { ...versions[0], unknown: found } : found;
  }
}
