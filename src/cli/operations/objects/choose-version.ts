/** Finds the version that `--rewind` selects. */
import { UsageError } from '../../../shared/base/index.js';
import type { RemoteLocation } from '../transfer/location.js';
import { list } from './list.js';

interface VersionChoice {
  readonly versionId?: string | undefined;
  /** Selects the version that was current at this time. */
  readonly rewindTo?: Date | undefined;
  readonly signal?: AbortSignal | undefined;
}

/** Returns the version selected by `--rewind`, or the specified one; undefined means the current version. */
export async function chooseVersion(location: RemoteLocation, choice: VersionChoice): Promise<string | undefined> {
  const { rewindTo, versionId, signal } = choice;
  if (rewindTo === undefined) return versionId;
  for await (const entry of list(location, { isRecursive: true, rewindTo, signal })) {
    if (entry.key === location.key) return entry.versionId;
    if (entry.key > location.key) break;
  }
  throw new UsageError(`Object did not exist at \`${rewindTo.toUTCString().replace('GMT', 'UTC')}\`.`);
}
