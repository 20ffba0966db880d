/** Creates the target buckets before copying, when a whole server is mirrored or restored from a directory. */
import { opendir, stat } from 'node:fs/promises';
import { join } from '../../../shared/platform/index.js';
import { createForVersions, createLike } from '../buckets/create-like.js';
import type { Location, RemoteLocation } from '../transfer/location.js';
import { compilePattern, matchesAny, NameFilter } from '../filter/name-filter.js';
import { LOST_AND_FOUND } from '../transfer/walk.js';
import { bucketNames } from './listing.js';
import type { MirrorOptions } from './options.js';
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
  options: MirrorOptions,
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

/** Each subdirectory of a local source is a bucket. */
async function namesIn(source: Location, { signal, followsLinks }: MirrorOptions): Promise<string[]> {
  if (source.kind === 'remote') return bucketNames(source, signal);
  const names: string[] = [];
  for await (const entry of await opendir(source.text)) {
    const found = followsLinks === true ? await stat(join(source.text, entry.name)).catch(() => entry) : entry;
    if (found.isDirectory() && `${entry.name}/` !== LOST_AND_FOUND) names.push(entry.name);
  }
  return names.sort();
}
