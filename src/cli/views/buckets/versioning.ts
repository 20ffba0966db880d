/** Versioning of buckets as `version` shows it. */
import type { VersioningState } from '../../../shared/client/index.js';

/** `state` is omitted for `enable` and `suspend`, whose JSON output has empty strings in place of the state. */
export function versioningObject(Op: 'enable' | 'suspend' | 'info', url: string, state?: VersioningState): object {
  const { status = '', mfaDelete = '', excludedPrefixes = [], excludesFolders = false } = state ?? {};
  return {
    Op,
    status: 'success',
    url,
    versioning: {
      status,
      MFADelete: mfaDelete,
      ...(excludedPrefixes.length > 0 && { ExcludedPrefixes: excludedPrefixes }),
      ...(excludesFolders && { ExcludeFolders: true }),
    },
  };
}

export const versioningText = (url: string, { status }: VersioningState): string =>
  status === '' ? `${url} is un-versioned` : `${url} versioning is ${status.toLowerCase()}`;
