/** Creates the target buckets before copying, when a whole server is mirrored or restored from a directory. */
import { opendir } from 'node:fs/promises';
import type { Place, RemotePlace } from '../transfer/place.js';
import { compilePattern, matchesAny } from '../transfer/name-filter.js';
import type { MirrorOptions } from './plan.js';

interface MirroredBucket {
  readonly name: string;
  /** Why the bucket could not be created on the target. */
  readonly error?: unknown;
}

/** Creates on the target alias the buckets of the source that are missing there; yields each one on the way. */
export async function* mirrorBuckets(
  source: Place,
  target: RemotePlace,
  options: MirrorOptions,
  region: string,
): AsyncGenerator<MirroredBucket> {
  if (source.kind === 'remote' && source.bucket !== '') return;
  const [buckets, names] = [options.excludeBuckets, options.exclude].map((patterns) => patterns.map(compilePattern));
  const present = new Set((await target.s3.listBuckets(options.signal)).map((bucket) => bucket.name));
  for (const name of await namesIn(source, options.signal)) {
    if (matchesAny(buckets ?? [], name) || matchesAny(names ?? [], `${name}/`)) continue;
    try {
      if (!present.has(name)) await target.s3.createBucket(name, { region });
      yield { name };
    } catch (error) {
      options.signal.throwIfAborted();
      yield { name, error };
    }
  }
}

/** Each subdirectory of a local source is a bucket. */
async function namesIn(source: Place, signal: AbortSignal): Promise<string[]> {
  if (source.kind === 'remote') return (await source.s3.listBuckets(signal)).map(({ name }) => name);
  const names: string[] = [];
  for await (const entry of await opendir(source.text)) if (entry.isDirectory()) names.push(entry.name);
  return names.sort();
}
