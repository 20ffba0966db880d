/** BucketLoggingStatus: the server access logging configuration of a bucket. */
import {
  child,
  childText,
  element,
  malformed,
  parseDocument,
  wrap,
  xmlDocument,
  type DocumentSource,
  type XmlElement,
  type XmlSchema,
} from '../encoding/index.js';
import type { BucketSettings } from './settings.js';

const DATE_SOURCES = ['EventTime', 'DeliveryTime'] as const;
type DateSource = (typeof DATE_SOURCES)[number];

/** Where the bucket's access logs are written, as objects. */
export interface BucketLogging {
  readonly targetBucket: string;
  /** The key prefix of the log objects. */
  readonly targetPrefix: string;
  /**
   * Set for S3's PartitionedPrefix format, in which the key of a log object contains the source bucket and a date. The
   * value says which date that is. Undefined for the SimplePrefix format.
   */
  readonly partitionedBy: DateSource | undefined;
}

interface AskedLogging extends BucketLogging {
  /** The grantee IDs in TargetGrants. */
  readonly grantees: readonly string[];
}

const SCHEMA: XmlSchema = {
  roots: ['BucketLoggingStatus'],
  children: {
    LoggingEnabled: {
      TargetBucket: 'text',
      TargetPrefix: 'text',
      TargetGrants: {
        'Grant*': {
          Grantee: { ID: 'text', DisplayName: 'text', EmailAddress: 'text', URI: 'text' },
          Permission: 'text',
        },
      },
      TargetObjectKeyFormat: { SimplePrefix: {}, PartitionedPrefix: { PartitionDateSource: DATE_SOURCES } },
    },
  },
};

/** Returns undefined if logging is disabled. Throws document-malformed. */
export function parseLogging(bytes: Uint8Array, source: DocumentSource = 'new'): AskedLogging | undefined {
  const enabled = child(parseDocument(bytes, SCHEMA, source), 'LoggingEnabled');
  if (enabled === undefined) return undefined;
  const targetBucket = childText(enabled, 'TargetBucket')?.trim() ?? '';
  if (targetBucket === '') throw malformed('LoggingEnabled needs a TargetBucket.');
  return {
    targetBucket,
    targetPrefix: childText(enabled, 'TargetPrefix') ?? '',
    partitionedBy: partitionOf(child(enabled, 'TargetObjectKeyFormat')),
    grantees: (child(enabled, 'TargetGrants')?.children ?? []).map((grant) => granteeOf(child(grant, 'Grantee'))),
  };
}

function partitionOf(format: XmlElement | undefined): DateSource | undefined {
  const [kind, ...more] = format?.children ?? [];
  if (more.length > 0) throw malformed('TargetObjectKeyFormat must contain exactly one format.');
  if (kind === undefined || kind.name === 'SimplePrefix') return undefined;
  if (kind.name !== 'PartitionedPrefix') throw malformed('The format must be SimplePrefix or PartitionedPrefix.');
  const text = childText(kind, 'PartitionDateSource')?.trim() ?? 'DeliveryTime';
  const source = DATE_SOURCES.find((name) => name === text);
  if (source === undefined) throw malformed(`PartitionDateSource must be one of ${DATE_SOURCES.join(', ')}.`);
  return source;
}

function granteeOf(grantee: XmlElement | undefined): string {
  const name = grantee && (childText(grantee, 'ID') ?? childText(grantee, 'URI') ?? childText(grantee, 'EmailAddress'));
  return name ?? '';
}

export function loggingDocument({ targetBucket, targetPrefix, partitionedBy }: BucketLogging): string {
  const format =
    partitionedBy === undefined
      ? '<SimplePrefix/>'
      : wrap('PartitionedPrefix', element('PartitionDateSource', partitionedBy));
  return xmlDocument(
    'BucketLoggingStatus',
    wrap(
      'LoggingEnabled',
      element('TargetBucket', targetBucket) +
        element('TargetPrefix', targetPrefix) +
        wrap('TargetObjectKeyFormat', format),
    ),
  );
}

/** Caches parsed documents by their byte array. Changed settings have a new array, so no entry becomes stale. */
const known = new WeakMap<Uint8Array, BucketLogging | undefined>();

/** The logging configuration of a bucket, undefined if it has none. Throws document-malformed. */
export function bucketLogging({ documents }: Pick<BucketSettings, 'documents'>): BucketLogging | undefined {
  const bytes = documents.get('LoggingConfigXML');
  if (bytes === undefined) return undefined;
  if (!known.has(bytes)) known.set(bytes, parseLogging(bytes, 'stored'));
  return known.get(bytes);
}
