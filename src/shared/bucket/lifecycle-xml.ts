/** Reads a LifecycleConfiguration from XML: strictly from a client, and tolerantly from a drive. */
import { getOrInsert, StorageError } from '../base/index.js';
import {
  checkChildren,
  child,
  childrenNamed,
  childText,
  contradictory,
  parseDocument,
  type DocumentSource,
  type XmlChildren,
  type XmlElement,
  type XmlSchema,
} from '../encoding/index.js';
import {
  checkFilterParts,
  conditionCount,
  inRule,
  invalid,
  lifecycleDate,
  mergedFilter,
  withoutUnset,
  type FilterParts,
} from './lifecycle-check.js';
import type { Lifecycle, LifecycleFilter, LifecycleRule } from './lifecycle.js';
import type { BucketSettings } from './settings.js';
import type { Tag } from './tags.js';

const TAG: XmlChildren = { Key: 'text', Value: 'text' };
const CONDITIONS: XmlChildren = { Prefix: 'text', ObjectSizeGreaterThan: 'integer', ObjectSizeLessThan: 'integer' };
const RULE: XmlChildren = {
  ID: 'text',
  Status: ['Enabled', 'Disabled'],
  Prefix: 'text',
  Filter: { ...CONDITIONS, Tag: TAG, And: { ...CONDITIONS, 'Tag*': TAG } },
  Expiration: {
    Days: 'integer',
    Date: 'text',
    ExpiredObjectDeleteMarker: 'boolean',
    ExpiredObjectAllVersions: 'boolean',
  },
  DelMarkerExpiration: { Days: 'integer' },
  NoncurrentVersionExpiration: {
    NoncurrentDays: 'integer',
    NewerNoncurrentVersions: 'integer',
    // The name of NewerNoncurrentVersions in MinIO releases of 2021.
    MaxNoncurrentVersions: 'integer',
  },
  AbortIncompleteMultipartUpload: { DaysAfterInitiation: 'integer' },
  'Transition*': { Days: 'integer', Date: 'text', StorageClass: 'text' },
  'NoncurrentVersionTransition*': {
    NoncurrentDays: 'integer',
    NewerNoncurrentVersions: 'integer',
    StorageClass: 'text',
  },
  AllVersionsExpiration: 'unsupported',
};
const SCHEMA: XmlSchema = {
  roots: ['LifecycleConfiguration', 'BucketLifecycleConfiguration'],
  children: { 'Rule*': RULE, ExpiryUpdatedAt: 'text', TransitionDefaultMinimumObjectSize: 'text' },
};

/**
 * New rules must also pass checkLifecycle. A stored rule with an unknown element is read as disabled, since it could
 * otherwise delete more than its author meant. Throws document-malformed, document-contradictory, document-unserved.
 */
export function parseLifecycle(bytes: Uint8Array, source: DocumentSource = 'new'): Lifecycle {
  const root = parseDocument(bytes, SCHEMA, source);
  const read = source === 'new' ? newRule : storedRule;
  return {
    rules: childrenNamed(root, 'Rule').map((rule, index) =>
      inRule(index, childText(rule, 'ID') ?? '', () => read(rule)),
    ),
    expiryUpdatedAt: childText(root, 'ExpiryUpdatedAt'),
  };
}

function newRule(element: XmlElement): LifecycleRule {
  const parts = filterParts(element);
  checkFilterParts(parts);
  const given = ruleOf(element, parts);
  const rule = withoutUnset(given);
  // SDKs write 0 for fields that are not set, so a zero is ignored if its action or filter has another value. If the
  // zero is the only value, as in an Expiration with just Days 0, it is a mistake, which S3 refuses.
  const isLoneZero = {
    "'Days' for Expiration": given.expiration?.days === 0 && rule.expiration === undefined,
    "'NoncurrentDays' for NoncurrentVersionExpiration": given.noncurrent?.days === 0 && rule.noncurrent === undefined,
    "'Days' for DelMarkerExpiration": given.deleteMarkerDays === 0,
    "'DaysAfterInitiation' for AbortIncompleteMultipartUpload": given.abortUploadDays === 0,
    "'ObjectSizeLessThan'": (parts.and ?? parts.filter)?.sizeBelow === 0 && conditionCount(rule.filter) === 0,
  };
  for (const [name, isZero] of Object.entries(isLoneZero))
    if (isZero) throw contradictory(`${name} must be a positive integer.`);
  return rule;
}

function storedRule(element: XmlElement): LifecycleRule {
  const rule = withoutUnset(ruleOf(element, filterParts(element, 'stored')));
  try {
    checkChildren(element, RULE, 'Rule');
    return rule;
  } catch (error) {
    if (error instanceof StorageError) return { ...rule, isEnabled: false };
    throw error;
  }
}

function ruleOf(rule: XmlElement, parts: FilterParts): LifecycleRule {
  const status = childText(rule, 'Status')?.trim();
  if (status !== 'Enabled' && status !== 'Disabled') throw invalid('Status must be Enabled or Disabled.');
  const expiration = child(rule, 'Expiration');
  const noncurrent = child(rule, 'NoncurrentVersionExpiration');
  return {
    id: childText(rule, 'ID') ?? '',
    isEnabled: status === 'Enabled',
    filter: mergedFilter(parts),
    isOldForm: parts.filter === undefined,
    expiration: expiration && {
      ...termOf(expiration),
      deleteMarker: flag(expiration, 'ExpiredObjectDeleteMarker'),
      allVersions: flag(expiration, 'ExpiredObjectAllVersions'),
    },
    deleteMarkerDays: count(child(rule, 'DelMarkerExpiration'), 'Days'),
    noncurrent: noncurrent && {
      days: count(noncurrent, 'NoncurrentDays'),
      newerVersions: count(noncurrent, 'NewerNoncurrentVersions') || count(noncurrent, 'MaxNoncurrentVersions'),
    },
    abortUploadDays: count(child(rule, 'AbortIncompleteMultipartUpload'), 'DaysAfterInitiation'),
    transitions: childrenNamed(rule, 'Transition').map((entry) => ({ ...termOf(entry), tier: tierOf(entry) })),
    noncurrentTransitions: childrenNamed(rule, 'NoncurrentVersionTransition').map((entry) => ({
      days: count(entry, 'NoncurrentDays'),
      newerVersions: count(entry, 'NewerNoncurrentVersions'),
      tier: tierOf(entry),
    })),
  };
}

function filterParts(rule: XmlElement, source: DocumentSource = 'new'): FilterParts {
  const conditionsOf = (parent: XmlElement): LifecycleFilter => ({
    prefix: childText(parent, 'Prefix'),
    tags: childrenNamed(parent, 'Tag')
      // `<Tag/>` beside a prefix is an unset field, as `"Tag": {}` is in JSON.
      .filter((tag) => tag.children.length > 0 || !childText(parent, 'Prefix'))
      .map((tag): Tag => [childText(tag, 'Key') ?? '', childText(tag, 'Value') ?? ''])
      // MinIO reads an empty Tag as no condition. In a new rule checkLifecycle refuses it.
      .filter(([key, value]) => source === 'new' || key !== '' || value !== ''),
    sizeAbove: count(parent, 'ObjectSizeGreaterThan'),
    sizeBelow: count(parent, 'ObjectSizeLessThan'),
  });
  const filter = child(rule, 'Filter');
  const and = filter && child(filter, 'And');
  return {
    rulePrefix: childText(rule, 'Prefix'),
    filter: filter && conditionsOf(filter),
    and: and && conditionsOf(and),
  };
}

function termOf(parent: XmlElement): { days: number | undefined; dateMs: number | undefined } {
  return { days: count(parent, 'Days'), dateMs: lifecycleDate(childText(parent, 'Date')?.trim()) };
}

function tierOf(transition: XmlElement): string {
  return childText(transition, 'StorageClass')?.trim() ?? '';
}

function count(parent: XmlElement | undefined, name: string): number | undefined {
  const text = parent && childText(parent, name)?.trim();
  if (parent === undefined || text === undefined) return undefined;
  if (!/^[+-]?\d{1,19}$/.test(text)) throw invalid(`${name} in ${parent.name} must be a whole number.`);
  if (Number(text) < 0) throw contradictory(`'${name}' for ${parent.name} must not be negative.`);
  // The largest 64-bit integer is a common way to write "no limit".
  return Math.min(Number(text), Number.MAX_SAFE_INTEGER);
}

function flag(parent: XmlElement, name: string): boolean | undefined {
  const text = childText(parent, name)?.trim().toLowerCase();
  return text === undefined || text === '' ? undefined : text === 'true' || text === '1';
}

/** Caches parsed documents by their byte array. Changed settings have a new array, so no entry becomes stale. */
const parsed = new WeakMap<Uint8Array, Lifecycle>();

/** The rules of a bucket, undefined if it has none. Throws what parseLifecycle throws. */
export function bucketLifecycle({ documents }: Pick<BucketSettings, 'documents'>): Lifecycle | undefined {
  const bytes = documents.get('LifecycleConfigXML');
  if (bytes === undefined || bytes.length === 0) return undefined;
  return getOrInsert(parsed, bytes, () => parseLifecycle(bytes, 'stored'));
}
