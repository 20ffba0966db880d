/**
 * VersioningConfiguration, with MinIO's extensions for excluding folders and prefixes. Excluded keys behave as if
 * versioning were suspended.
 *
 * A folder is an object whose key ends in `/`.
 */
import { getOrInsert, matchesWildcard, StorageError } from '../base/index.js';
import {
  childrenNamed,
  childText,
  element,
  malformed,
  parseDocument,
  wrap,
  xmlDocument,
  xmlRoot,
  type DocumentSource,
  type XmlSchema,
} from '../encoding/index.js';
import type { BucketDocumentName } from '../format/index.js';

/** The versioning state, which decides what happens to existing versions on a write or delete. */
export type Versioning = 'unversioned' | 'enabled' | 'suspended';

/** The bucket settings that decide whether a key is versioned. */
export interface VersioningSettings {
  /** Applies to most keys; `keyVersioning` handles the exceptions. */
  readonly versioning: Versioning;
  readonly objectLockEnabled: boolean;
  readonly documents: ReadonlyMap<BucketDocumentName, Uint8Array>;
}

/** MinIO cannot load a bucket that has more excluded prefixes than this. */
const PREFIXES_MAX = 10;

interface VersioningDocument {
  readonly status: 'Enabled' | 'Suspended';
  /** May hold wildcards. */
  readonly excludedPrefixes: readonly string[];
  readonly excludesFolders: boolean;
}

const SCHEMA: XmlSchema = {
  roots: ['VersioningConfiguration'],
  children: {
    Status: ['Enabled', 'Suspended'],
    MfaDelete: ['Enabled', 'Disabled'],
    MFADelete: ['Enabled', 'Disabled'],
    'ExcludedPrefixes*': { Prefix: 'text' },
    ExcludeFolders: 'boolean',
    PurgeOnDelete: 'unsupported',
  },
};

/**
 * Throws document-malformed for a document that MinIO would reject, and document-unserved (NotImplemented) for a
 * feature that mts does not support, such as MFA delete.
 */
export function parseVersioning(bytes: Uint8Array, source: DocumentSource = 'new'): VersioningDocument {
  const root = parseDocument(bytes, SCHEMA, source);
  const status = childText(root, 'Status');
  if (status !== 'Enabled' && status !== 'Suspended') throw malformed('Status must be Enabled or Suspended.');
  if (childText(root, 'MFADelete')?.trim() === 'Enabled' || childText(root, 'MfaDelete')?.trim() === 'Enabled')
    throw new StorageError('document-unserved', 'MFA delete is not implemented.');
  const excludedPrefixes = childrenNamed(root, 'ExcludedPrefixes').map((entry) => childText(entry, 'Prefix') ?? '');
  if (source === 'new' && excludedPrefixes.includes(''))
    throw malformed('ExcludedPrefixes requires a Prefix: an empty prefix would disable versioning for every key.');
  if (excludedPrefixes.length > PREFIXES_MAX) throw malformed(`At most ${PREFIXES_MAX} prefixes can be excluded.`);
  if (excludedPrefixes.length > 0 && status === 'Suspended')
    throw malformed('Prefixes can be excluded only when versioning is enabled.');
  const folders = childText(root, 'ExcludeFolders')?.trim().toLowerCase() ?? 'false';
  if (folders !== 'true' && folders !== 'false') throw malformed('ExcludeFolders must be true or false.');
  return { status, excludedPrefixes, excludesFolders: folders === 'true' };
}

/** The documents for a bucket that is created with versioning. */
export const NEW_VERSIONING_DOCUMENTS = {
  enabled: xmlRoot('VersioningConfiguration', element('Status', 'Enabled')),
  suspended: xmlRoot('VersioningConfiguration', element('Status', 'Suspended')),
};

export function versioningDocument({ status, excludedPrefixes, excludesFolders }: VersioningDocument): string {
  return xmlDocument(
    'VersioningConfiguration',
    element('Status', status) +
      excludedPrefixes.map((prefix) => wrap('ExcludedPrefixes', element('Prefix', prefix))).join('') +
      (excludesFolders ? element('ExcludeFolders', true) : ''),
  );
}

/** The bucket-wide status, even from a document that MinIO would reject. */
export function versioningStatus(document: Uint8Array | undefined): Versioning {
  const status = /<Status>\s*(\w+)\s*<\/Status>/.exec(Buffer.from(document ?? []).toString('utf8'))?.[1];
  return status === 'Enabled' ? 'enabled' : status === 'Suspended' ? 'suspended' : 'unversioned';
}

/** The versioning state that applies to a key. */
export function keyVersioning(settings: VersioningSettings, key: string): Versioning {
  return isExcludedFromVersioning(settings, key) ? 'suspended' : settings.versioning;
}

/**
 * True for an excluded key of a versioned bucket. As in MinIO, folders are excluded whatever `ExcludeFolders` says. In
 * a bucket with object lock, no key is excluded.
 */
export function isExcludedFromVersioning(settings: VersioningSettings, key: string): boolean {
  if (settings.versioning === 'unversioned' || settings.objectLockEnabled) return false;
  return key.endsWith('/') || hasExcludedPrefix(settings, key);
}

/** A key under an excluded prefix is neither versioned nor replicated. */
export function hasExcludedPrefix({ documents, objectLockEnabled }: VersioningSettings, key: string): boolean {
  return !objectLockEnabled && isBelowAny(excludedPrefixes(documents), key);
}

export function isBelowAny(prefixes: readonly string[], key: string): boolean {
  return prefixes.some((prefix) => matchesWildcard(`${prefix}*`, key));
}

/** Caches parsed documents by their byte array. Changed settings have a new array, so no entry becomes stale. */
const known = new WeakMap<Uint8Array, readonly string[]>();

function excludedPrefixes(documents: VersioningSettings['documents']): readonly string[] {
  const bytes = documents.get('VersioningConfigXML');
  if (bytes === undefined) return [];
  return getOrInsert(known, bytes, () =>
    Buffer.from(bytes).includes('<Exclude') ? parseVersioning(bytes, 'stored').excludedPrefixes : [],
  );
}
