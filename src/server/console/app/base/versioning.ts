/** Whether deleting or overwriting objects of a bucket can be undone. */
import { findBucket } from './admin.js';
import { readDocument } from './documents.js';
import { isDenied } from './http.js';
import { parse, pathOf } from './s3.js';
import { t } from './text.js';

export interface Versioning {
  /** `unknown`: the user may not read the configuration. */
  readonly status: 'enabled' | 'suspended' | 'unversioned' | 'unknown';
  /** The prefixes that are excluded from versioning. They may contain wildcards. */
  readonly excludedPrefixes: readonly string[];
}

export function parseVersioning(text: string): Versioning {
  const document = parse(text);
  const status = document.querySelector('Status')?.textContent?.trim();
  return {
    status: status === 'Enabled' ? 'enabled' : status === 'Suspended' ? 'suspended' : 'unversioned',
    excludedPrefixes: [...document.querySelectorAll('ExcludedPrefixes > Prefix')].map((node) => node.textContent ?? ''),
  };
}

export async function readVersioning(bucket: string, signal?: AbortSignal): Promise<Versioning> {
  try {
    return parseVersioning(await readDocument(pathOf(bucket, '', { versioning: '' }), signal));
  } catch (error) {
    if (!isDenied(error)) throw error;
    // Fall back to the bucket list, which has the versioning status but not the excluded prefixes. If versioning is
    // enabled, any object might be excluded, so the result is `unknown`.
    const details = (await findBucket(bucket, signal))?.details;
    if (details === undefined || details.versioning) return { status: 'unknown', excludedPrefixes: [] };
    return { status: details.versioningSuspended ? 'suspended' : 'unversioned', excludedPrefixes: [] };
  }
}

/** One object, or every object whose key starts with `key`. */
export interface Scope {
  readonly key: string;
  readonly isFolder: boolean;
}

/**
 * The prefixes excluded from versioning that may cover objects in `scopes`. Only the part before a wildcard is
 * compared, so the user may be warned needlessly but never misses a warning.
 */
export const exclusionsOf = ({ excludedPrefixes }: Versioning, scopes: readonly Scope[]): readonly string[] =>
  excludedPrefixes.filter((prefix) => {
    const [start = ''] = prefix.split(/[*?]/);
    return scopes.some(({ key, isFolder }) => key.startsWith(start) || (isFolder && start.startsWith(key)));
  });

/**
 * The text that tells the user whether a deletion can be undone. It promises that the data can be restored only if
 * every object in `scopes` is known to keep a version.
 */
export function deletionConsequence(versioning: Versioning, scopes: readonly Scope[]): string {
  const excluded = exclusionsOf(versioning, scopes);
  switch (versioning.status) {
    case 'unversioned':
      return t('Versioning is not enabled. Deletion is permanent and cannot be undone.');
    case 'suspended':
      return t(
        'Versioning is suspended. Data written while versioning was not enabled is permanently deleted. This cannot be undone.',
      );
    case 'unknown':
      return t('You are not allowed to read the versioning configuration. Deletion may be permanent.');
    case 'enabled':
      return excluded.length > 0
        ? t('Objects matching {prefixes} are excluded from versioning. Their deletion is permanent.', {
            prefixes: excluded.join(', '),
          })
        : t(
            'Versioning is enabled. A delete marker is added, and the data can be restored until its version is deleted or expires.',
          );
  }
}
