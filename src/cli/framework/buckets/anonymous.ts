/** Helpers for the anonymous access commands. */
import { UsageError } from '../../../shared/base/index.js';
import type { Location, RemoteLocation } from '../../operations/index.js';
import { argument } from '../command/positionals.js';

export const bucketArgument = argument('ALIAS/BUCKET[/PREFIX]');

/** Throws a UsageError unless the location is a bucket or a prefix in one. */
export function asBucket(location: Location): RemoteLocation {
  if (location.kind === 'remote' && location.bucket !== '') return location;
  throw new UsageError(
    `\`${location.text}\` is not a bucket on a server.`,
    'Specify ALIAS/BUCKET or ALIAS/BUCKET/PREFIX.',
  );
}

/** Like `asBucket`, but also throws a UsageError for a prefix. */
export function asWholeBucket(location: Location): RemoteLocation {
  const found = asBucket(location);
  if (found.key === '') return found;
  throw new UsageError(
    `\`${location.text}\` is a path within a bucket, but this command applies to an entire bucket.`,
    'Specify ALIAS/BUCKET.',
  );
}
