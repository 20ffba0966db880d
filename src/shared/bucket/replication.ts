/** ReplicationConfiguration: which changes of a bucket are sent to which remote targets. */
import { getOrInsert, shortened, unlessStorageError } from '../base/index.js';
import {
  child,
  childrenNamed,
  childText,
  contradictory,
  element,
  malformed,
  parseDocument,
  wrap,
  type DocumentSource,
  type XmlChildren,
  type XmlElement,
  type XmlSchema,
} from '../encoding/index.js';
import type { BucketSettings } from './settings.js';
import { checkTags, type Tag } from './tags.js';

export interface ReplicationRule {
  readonly id: string;
  readonly isEnabled: boolean;
  /** Among the rules of one target that match a version, the highest priority decides. */
  readonly priority: number;
  /** The ARN of the remote target. */
  readonly arn: string;
  readonly prefix: string;
  readonly tags: readonly Tag[];
  /** The storage class of the replicas; empty keeps that of the source. */
  readonly storageClass: string;
  readonly deleteMarkers: boolean;
  /** Whether permanent deletions of versions and delete markers are replicated. */
  readonly deletes: boolean;
  readonly existingObjects: boolean;
  /** Whether changes of a replica's tags, retention and legal hold are replicated; mc's `metadata-sync`. */
  readonly replicaModifications: boolean;
}

const RULES_MAX = 1000;
const ID_LENGTH_MAX = 255;
const PREFIX_LENGTH_MAX = 1024;
const TARGET_ARN = /^arn:minio:replication:[^:;=]*:[^:;=]+:[^:;=]+$/;

const SWITCH: XmlChildren = { Status: ['Enabled', 'Disabled'] };
const TAG: XmlChildren = { Key: 'text', Value: 'text' };
const SCHEMA: XmlSchema = {
  roots: ['ReplicationConfiguration'],
  children: {
    Role: 'text',
    'Rule*': {
      ...SWITCH,
      ID: 'text',
      Priority: 'integer',
      Prefix: 'text',
      Filter: { Prefix: 'text', Tag: TAG, And: { Prefix: 'text', 'Tag*': TAG } },
      DeleteMarkerReplication: SWITCH,
      DeleteReplication: SWITCH,
      ExistingObjectReplication: SWITCH,
      SourceSelectionCriteria: { ReplicaModifications: SWITCH, SseKmsEncryptedObjects: { Status: ['Enabled'] } },
      Destination: {
        Bucket: 'text',
        StorageClass: 'text',
        Account: 'unsupported',
        AccessControlTranslation: 'unsupported',
        EncryptionConfiguration: 'unsupported',
        ReplicationTime: 'unsupported',
        Metrics: 'unsupported',
      },
    },
  },
};

/** New rules must also pass `checkReplication`. Throws document-malformed, document-contradictory, document-unserved. */
export function parseReplication(bytes: Uint8Array, source: DocumentSource = 'new'): readonly ReplicationRule[] {
  const root = parseDocument(bytes, SCHEMA, source);
  const role = childText(root, 'Role')?.trim() ?? '';
  const rules = childrenNamed(root, 'Rule').map((rule) => ruleOf(rule, source));
  // MinIO releases before 2021-09 supported only one target, and put its ARN in Role.
  if (!role.startsWith('arn:minio:')) return rules;
  if (source === 'new' && rules.some(({ arn }) => arn.startsWith('arn:minio:') && arn !== role))
    throw contradictory('Role names one target and a rule another. Leave Role empty.');
  return rules.map((rule) => ({ ...rule, arn: role }));
}

function ruleOf(rule: XmlElement, source: DocumentSource): ReplicationRule {
  const statusOf = (parent: XmlElement | undefined): string => (parent && childText(parent, 'Status')?.trim()) ?? '';
  const isOn = (name: string): boolean => statusOf(child(rule, name)) === 'Enabled';
  if (source === 'new' && statusOf(rule) === '') throw malformed('A replication rule needs a Status.');
  const filter = child(rule, 'Filter');
  const filters = [rule, filter, filter && child(filter, 'And')]
    .flatMap((parent) => (parent === undefined ? [] : [conditionsOf(parent)]))
    .filter(({ prefix, tags }) => prefix !== '' || tags.length > 0);
  const isMixed = filter !== undefined && Boolean(childText(filter, 'Prefix')) && conditionsOf(filter).tags.length > 0;
  if (source === 'new' && (filters.length > 1 || isMixed))
    throw contradictory('A Filter must have exactly one of Prefix, Tag and And.');
  const destination = child(rule, 'Destination');
  const criteria = child(rule, 'SourceSelectionCriteria');
  return {
    id: childText(rule, 'ID') ?? '',
    isEnabled: statusOf(rule) === 'Enabled',
    priority: Number(childText(rule, 'Priority') ?? 0),
    arn: (destination && childText(destination, 'Bucket')?.trim()) ?? '',
    ...(filters.at(-1) ?? { prefix: '', tags: [] }),
    storageClass: (destination && childText(destination, 'StorageClass')?.trim()) ?? '',
    deleteMarkers: isOn('DeleteMarkerReplication'),
    deletes: isOn('DeleteReplication'),
    existingObjects: isOn('ExistingObjectReplication'),
    replicaModifications: statusOf(criteria && child(criteria, 'ReplicaModifications')) !== 'Disabled',
  };
}

function conditionsOf(parent: XmlElement): Pick<ReplicationRule, 'prefix' | 'tags'> {
  const tags = childrenNamed(parent, 'Tag').map((tag): Tag => [
    childText(tag, 'Key') ?? '',
    childText(tag, 'Value') ?? '',
  ]);
  // mc sends an empty Tag for no condition.
  return { prefix: childText(parent, 'Prefix') ?? '', tags: tags.filter(([key, value]) => key + value !== '') };
}

/** Throws document-contradictory, and what `checkTags` throws. */
export function checkReplication(rules: readonly ReplicationRule[]): void {
  if (rules.length === 0 || rules.length > RULES_MAX)
    throw contradictory(`A replication configuration must have 1 to ${RULES_MAX} rules.`);
  const priorities = new Set<number>();
  const ids = new Set<string>();
  for (const [index, { id, priority, arn, prefix, tags, storageClass, deleteMarkers }] of rules.entries()) {
    const refuse = (problem: string): never => {
      throw contradictory(`Replication rule ${id === '' ? index + 1 : JSON.stringify(shortened(id))}: ${problem}.`);
    };
    if (id.length > ID_LENGTH_MAX) refuse(`the ID is longer than ${ID_LENGTH_MAX} characters`);
    if (id !== '' && ids.has(id)) refuse('another rule has the same ID');
    if (!Number.isSafeInteger(priority) || priority < 0) refuse('the priority must be a whole number of 0 or more');
    if (priorities.has(priority)) refuse(`another rule has the priority ${priority}; priorities must be unique`);
    if (!TARGET_ARN.test(arn))
      refuse('the destination must be the ARN of a remote target, arn:minio:replication::ID:BUCKET');
    if (prefix.length > PREFIX_LENGTH_MAX) refuse(`the prefix is longer than ${PREFIX_LENGTH_MAX} characters`);
    if (!/^[\w.-]{0,64}$/.test(storageClass)) refuse('the storage class is not a valid name');
    if (deleteMarkers && prefix === '' && tags.length === 1)
      refuse('delete marker replication is not supported with a filter of a single tag');
    checkTags(tags, 'object');
    ids.add(id);
    priorities.add(priority);
  }
}

/** The XML document in the form that MinIO stores and returns. */
export function replicationDocument(rules: readonly ReplicationRule[]): string {
  const status = (isOn: boolean): string => element('Status', isOn ? 'Enabled' : 'Disabled');
  const entries = rules.map((rule) =>
    wrap(
      'Rule',
      element('ID', rule.id) +
        status(rule.isEnabled) +
        element('Priority', rule.priority) +
        wrap('DeleteMarkerReplication', status(rule.deleteMarkers)) +
        wrap('DeleteReplication', status(rule.deletes)) +
        wrap('Destination', element('Bucket', rule.arn) + element('StorageClass', rule.storageClass || undefined)) +
        wrap('SourceSelectionCriteria', wrap('ReplicaModifications', status(rule.replicaModifications))) +
        wrap('Filter', filterElements(rule)) +
        wrap('ExistingObjectReplication', status(rule.existingObjects)),
    ),
  );
  return wrap('ReplicationConfiguration', entries.join('') + element('Role', ''));
}

function filterElements({ prefix, tags }: ReplicationRule): string {
  if (tags.length === 0) return element('Prefix', prefix);
  const elements = tags.map(([key, value]) => wrap('Tag', element('Key', key) + element('Value', value))).join('');
  return prefix === '' && tags.length === 1 ? elements : wrap('And', element('Prefix', prefix || undefined) + elements);
}

/** Caches parsed documents by their byte array. Changed settings have a new array, so no entry becomes stale. */
const parsed = new WeakMap<Uint8Array, readonly ReplicationRule[]>();
const NO_RULES: readonly ReplicationRule[] = [];

/**
 * The rules of a bucket in their stored order. A document that cannot be parsed gives no rules instead of an error, so
 * that a user can still replace it.
 */
export function replicationRules({ documents }: Pick<BucketSettings, 'documents'>): readonly ReplicationRule[] {
  const bytes = documents.get('ReplicationConfigXML');
  if (bytes === undefined || bytes.length === 0) return NO_RULES;
  return getOrInsert(parsed, bytes, () => unlessStorageError(() => parseReplication(bytes, 'stored')) ?? NO_RULES);
}
