/** What the commands about access without keys share. */
import { UsageError } from '../../base/index.js';
import type { Access, Place, RemotePlace } from '../../operations/index.js';
import { argument } from '../cli/command.js';

export const bucketArgument = argument('ALIAS/BUCKET[/PREFIX]');

/** Throws a UsageError for what is no bucket or prefix of one. */
export function asBucket(place: Place): RemotePlace {
  if (place.kind === 'remote' && place.bucket !== '') return place;
  throw new UsageError(
    `\`${place.text}\` is not a bucket on a server.`,
    'Specify ALIAS/BUCKET or ALIAS/BUCKET/PREFIX.',
  );
}

/** The same where the whole bucket is meant. Throws a UsageError for a prefix, too. */
export function asWholeBucket(place: Place): RemotePlace {
  const found = asBucket(place);
  if (found.key === '') return found;
  throw new UsageError(
    `\`${place.text}\` is a path within a bucket, but this command applies to an entire bucket.`,
    'Specify ALIAS/BUCKET.',
  );
}

/** As lists of rules call it. */
export const ACCESS_RULES = {
  private: 'none',
  download: 'readonly',
  upload: 'writeonly',
  public: 'readwrite',
  custom: 'none',
} as const satisfies Record<Access, string>;
