/** Creates the target buckets before copying, when a whole server is mirrored or restored from a directory. */
import { opendir, stat } from 'node:fs/promises';
import { isS3Error, type S3 } from '../../../shared/client/index.js';
import { join } from '../../../shared/platform/index.js';
import { getBucketPolicy, putBucketPolicy } from '../buckets/policy.js';
import type { Location, RemoteLocation } from '../transfer/location.js';
import { compilePattern, matchesAny, NameFilter } from '../filter/name-filter.js';
import { LOST_AND_FOUND } from '../transfer/walk.js';
import type { MirrorRunOptions } from './run.js';
import { ListingError } from './side-by-side.js';

interface MirroredBucket {
  readonly name: string;
  readonly isNew: boolean;
  /** Why the bucket could not be created on the target. */
  readonly error?: unknown;
}

/** Creates on the target alias the buckets of the source that are missing there; yields each one on the way. */
export async function* mirrorBuckets(
  source: Location,
  target: RemoteLocation,
  options: MirrorRunOptions,
  region: string,
  isForVersions = false,
): AsyncGenerator<MirroredBucket> {
  if (source.kind === 'remote' && source.bucket !== '') return;
  const [buckets, names] = [options.excludeBuckets.map(compilePattern), new NameFilter(options)];
  const list = (side: ListingError['side'], location: Location): Promise<string[]> =>
    namesIn(location, options).catch((error: unknown) => {
      throw new ListingError(side, error);
    });
  const present = new Set(await list('target', target));
  const { dryRun } = options.transfer;
  for (const name of await list('source', source)) {
    if (matchesAny(buckets, name) || names.excludes(`${name}/`) || names.skipsDirectory(`${name}/`)) continue;
    const isNew = !present.has(name);
    try {
      if (dryRun !== undefined) dryRun.addBucket(target.alias, name);
      else if (isNew && isForVersions && source.kind === 'remote')
        await createForVersions(source.s3, target.s3, name, region);
      else if (isNew && source.kind === 'remote' && options.transfer.isPreserving)
        await createLike(source.s3, target.s3, name, region);
      else if (isNew) await target.s3.createBucket(name, { region });
      yield { name, isNew };
    } catch (error) {
      options.signal.throwIfAborted();
      yield { name, isNew, error };
    }
  }
}

function ifUnsupported(error: unknown): undefined {
  if (isS3Error(error, 'NotImplemented')) return undefined;
  throw error;
}

/** Creates a bucket that can hold the versions and locks of its source. A default retention would add locks. */
async function createForVersions(source: S3, target: S3, name: string, region: string): Promise<void> {
  const { getObjectLock } = await import('../object-lock/stored.js');
  const withLock = (await getObjectLock(source, name).catch(ifUnsupported)) !== undefined;
  const isVersioned = await hasVersioning(source, name);
  await target.createBucket(name, { region, withLock });
  if (isVersioned && !withLock) await target.setVersioning(name, 'Enabled');
}

/** True if versioning is enabled or suspended. */
export async function hasVersioning(s3: S3, bucket: string): Promise<boolean> {
  return ['Enabled', 'Suspended'].includes((await s3.versioningOf(bucket).catch(ifUnsupported)) ?? '');
}

/** Creates a bucket with the object lock configuration and the policy of its source. */
async function createLike(source: S3, target: S3, bucket: string, region: string): Promise<void> {
  const { getObjectLock, putObjectLock } = await import('../object-lock/stored.js');
  const lock = await getObjectLock(source, bucket).catch(ifUnsupported);
  const policy = await getBucketPolicy(source, bucket).catch(ifUnsupported);
  await target.createBucket(bucket, { region, withLock: lock !== undefined });
  try {
    if (lock !== undefined && lock !== 'none') await putObjectLock(target, bucket, lock);
    if (policy !== undefined) await putBucketPolicy(target, bucket, JSON.stringify(policy));
  } catch (error) {
    // The next run would skip an existing bucket. This fails if the bucket is no longer empty.
    await target.deleteBucket(bucket).catch(() => undefined);
    throw error;
  }
}

/** Each subdirectory of a local source is a bucket. */
async function namesIn(source: Location, { signal, followsLinks }: MirrorRunOptions): Promise<string[]> {
  if (source.kind === 'remote') return (await source.s3.listBuckets(signal)).map(({ name }) => name);
  const names: string[] = [];
  for await (const entry of await opendir(source.text)) {
    const found = followsLinks === true ? await stat(join(source.text, entry.name)).catch(() => entry) : entry;
    if (found.isDirectory() && `${entry.name}/` !== LOST_AND_FOUND) names.push(entry.name);
  }
  return names.sort();
}
