/** ObjectLockConfiguration: enables object lock for a bucket, optionally with a default retention for new versions. */
import { StorageError } from '../base/index.js';
import {
  child,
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
import { isRetentionMode, RETENTION_MODES, type Retention, type RetentionMode } from './retention.js';
import type { BucketSettings } from './settings.js';
import { parseVersioning } from './versioning.js';

/** Amazon's limits: a hundred years. */
const COUNT_MAX = { Days: 36_500, Years: 100 };

/** The retention that new objects get. */
export interface DefaultRetention {
  readonly mode: RetentionMode;
  readonly unit: 'Days' | 'Years';
  readonly count: number;
}

/** The document of a bucket that is created with object lock. */
export const OBJECT_LOCK_DOCUMENT = xmlRoot('ObjectLockConfiguration', element('ObjectLockEnabled', 'Enabled'));

const SCHEMA: XmlSchema = {
  roots: ['ObjectLockConfiguration'],
  children: {
    ObjectLockEnabled: ['Enabled'],
    Rule: {
      DefaultRetention: { Mode: RETENTION_MODES, Days: 'integer', Years: 'integer', DefaultEventHold: 'unsupported' },
    },
  },
};

/** Returns undefined if there is no default retention. Throws document-malformed, retention-period-invalid. */
export function parseObjectLock(bytes: Uint8Array, source: DocumentSource = 'new'): DefaultRetention | undefined {
  const root = parseDocument(bytes, SCHEMA, source);
  if (childText(root, 'ObjectLockEnabled') !== 'Enabled') throw malformed('ObjectLockEnabled must be Enabled.');
  const rule = child(root, 'Rule');
  if (rule === undefined) return undefined;
  const retention = child(rule, 'DefaultRetention');
  if (retention === undefined) throw malformed('A rule needs a DefaultRetention.');
  const mode = childText(retention, 'Mode');
  if (!isRetentionMode(mode)) throw malformed('Mode must be GOVERNANCE or COMPLIANCE.');
  const given = (['Days', 'Years'] as const).filter((unit) => childText(retention, unit) !== undefined);
  const [unit] = given;
  if (unit === undefined || given.length > 1) throw malformed('Specify either Days or Years.');
  const text = childText(retention, unit)?.trim() ?? '';
  if (!/^[+-]?\d+$/.test(text)) throw malformed(`${unit} must be a whole number.`);
  const count = Number(text);
  if (count < 1 || count > COUNT_MAX[unit])
    throw new StorageError('retention-period-invalid', `${unit} must be between 1 and ${COUNT_MAX[unit]}.`);
  return { mode, unit, count };
}

export function objectLockDocument(retention: DefaultRetention | undefined): string {
  const rule = retention && element('Mode', retention.mode) + element(retention.unit, retention.count);
  return xmlDocument(
    'ObjectLockConfiguration',
    element('ObjectLockEnabled', 'Enabled') + (rule === undefined ? '' : wrap('Rule', wrap('DefaultRetention', rule))),
  );
}

/** Caches parsed documents by their byte array. Changed settings have a new array, so no entry becomes stale. */
const known = new WeakMap<Uint8Array, DefaultRetention | 'none'>();

/** The default retention of an object created at `fromMs`. Throws what parseObjectLock throws. */
export function defaultRetention(
  { documents }: Pick<BucketSettings, 'documents'>,
  fromMs: number,
): Retention | undefined {
  const bytes = documents.get('ObjectLockConfigXML');
  if (bytes === undefined || bytes.length === 0) return undefined;
  const found = known.get(bytes) ?? parseObjectLock(bytes, 'stored') ?? 'none';
  known.set(bytes, found);
  return found === 'none' ? undefined : { mode: found.mode, untilMs: retentionEnd(found, fromMs) };
}

/** Adds calendar days or years. Returns milliseconds since 1970. */
export function retentionEnd({ unit, count }: DefaultRetention, fromMs: number): number {
  const end = new Date(fromMs);
  return unit === 'Days' ? end.setUTCDate(end.getUTCDate() + count) : end.setUTCFullYear(end.getUTCFullYear() + count);
}

/**
 * Object lock can be enabled only if versioning is enabled for all keys. Afterwards, neither object lock nor versioning
 * can be disabled. Throws bucket-locked if the new `documents` violate this.
 */
export function checkObjectLock(
  bucket: string,
  { objectLockEnabled, documents: current }: Pick<BucketSettings, 'objectLockEnabled' | 'documents'>,
  documents: BucketSettings['documents'],
): void {
  const lock = documents.get('ObjectLockConfigXML');
  const versioning = documents.get('VersioningConfigXML');
  if (!objectLockEnabled) {
    if (lock === undefined || lock.length === 0 || isWhole(versioning ?? current.get('VersioningConfigXML'))) return;
    throw new StorageError(
      'bucket-locked',
      `Object lock requires versioning: first enable versioning for the bucket ${bucket}, without excluded ` +
        'prefixes.',
      { bucket },
    );
  }
  const isLifted = lock !== undefined && lock.length === 0;
  if (isLifted || (versioning !== undefined && !isWhole(versioning)))
    throw new StorageError(
      'bucket-locked',
      `The bucket ${bucket} has object lock enabled: object lock cannot be disabled, and versioning cannot be ` +
        'suspended or restricted.',
      { bucket },
    );
}

function isWhole(document: Uint8Array | undefined): boolean {
  if (document === undefined || document.length === 0) return false;
  const { status, excludedPrefixes, excludesFolders } = parseVersioning(document, 'stored');
  return status === 'Enabled' && excludedPrefixes.length === 0 && !excludesFolders;
}
