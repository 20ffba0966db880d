/**
 * VersioningConfiguration, with what MinIO adds to it: folders, and keys that begin in a certain way, can be left out. They are kept as in a
 * bucket whose versioning is suspended.
 */
import { matchesWildcard, StorageError } from '../base/index.js';
import {
  childText,
  element,
  malformed,
  parseDocument,
  wrap,
  xmlDocument,
  xmlRoot,
  type DocumentSource,
  type XmlSchema,
} from '../xml/index.js';
import type { BucketDocumentName } from '../format/index.js';

/** What becomes of what was there when an object is written or deleted. */
export type Versioning = 'unversioned' | 'enabled' | 'suspended';

/** The bucket settings that decide whether a key is versioned. */
export interface VersioningSettings {
  /** Applies to most keys; `keyVersioning` handles the exceptions. */
  readonly versioning: Versioning;
  readonly objectLockEnabled: boolean;
  readonly documents: ReadonlyMap<BucketDocumentName, Uint8Array>;
}

/** MinIO opens no bucket with more. */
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

/** Throws document-malformed for what MinIO would not read, document-unserved. */
export function parseVersioning(bytes: Uint8Array, source: DocumentSource = 'new'): VersioningDocument {
  const root = parseDocument(bytes, SCHEMA, source);
  const status = childText(root, 'Status');
  if (status !== 'Enabled' && status !== 'Suspended') throw malformed('Status must be Enabled or Suspended.');
  if (childText(root, 'MFADelete')?.trim() === 'Enabled' || childText(root, 'MfaDelete')?.trim() === 'Enabled')
    throw new StorageError('document-unserved', 'MFA delete is not implemented.');
  const excludedPrefixes = root.children
    .filter(({ name }) => name === 'ExcludedPrefixes')
    .map((entry) => childText(entry, 'Prefix') ?? '');
  if (source === 'new' && excludedPrefixes.includes(''))
    throw malformed('ExcludedPrefixes requires a Prefix: an empty prefix would disable versioning for every key.');
  if (excludedPrefixes.length > PREFIXES_MAX) throw malformed(`At most ${PREFIXES_MAX} prefixes can be excluded.`);
  if (excludedPrefixes.length > 0 && status === 'Suspended')
    throw malformed('Prefixes can be excluded only when versioning is enabled.');
  const folders = childText(root, 'ExcludeFolders')?.trim().toLowerCase() ?? 'false';
  if (folders !== 'true' && folders !== 'false') throw malformed('ExcludeFolders must be true or false.');
  return { status, excludedPrefixes, excludesFolders: folders === 'true' };
}

/** What a bucket gets that is made with versioning. */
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

/** What the document says of most keys, also where MinIO would not read all of it. */
export function versioningStatus(document: Uint8Array | undefined): Versioning {
  const status = /<Status>\s*(\w+)\s*<\/Status>/.exec(Buffer.from(document ?? []).toString('utf8'))?.[1];
  return status === 'Enabled' ? 'enabled' : status === 'Suspended' ? 'suspended' : 'unversioned';
}

/** What becomes of a key's versions. */
export function keyVersioning(settings: VersioningSettings, key: string): Versioning {
  return isExcludedFromVersioning(settings, key) ? 'suspended' : settings.versioning;
}

/** True for a key that has no versions where others have: folders never have, as with MinIO, but where they can be locked. */
export function isExcludedFromVersioning(settings: VersioningSettings, key: string): boolean {
  if (settings.versioning === 'unversioned' || settings.objectLockEnabled) return false;
  return key.endsWith('/') || hasExcludedPrefix(settings, key);
}

/** Such keys are neither versioned nor replicated. */
export function hasExcludedPrefix({ documents, objectLockEnabled }: VersioningSettings, key: string): boolean {
  return !objectLockEnabled && excludedPrefixes(documents).some((prefix) => matchesWildcard(`${prefix}*`, key));
}

/** By the document, which is the same bytes as long as the bucket's settings are. */
const known = new WeakMap<Uint8Array, readonly string[]>();

function excludedPrefixes(documents: VersioningSettings['documents']): readonly string[] {
  const bytes = documents.get('VersioningConfigXML');
  if (bytes === undefined) return [];
  let found = known.get(bytes);
  if (found === undefined) {
    found = Buffer.from(bytes).includes('<Exclude') ? parseVersioning(bytes, 'stored').excludedPrefixes : [];
    known.set(bytes, found);
  }
  return found;
}
