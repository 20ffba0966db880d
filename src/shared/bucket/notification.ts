/** NotificationConfiguration: which events of a bucket are sent to which targets. */
import { getOrInsert, matchesWildcard, unlessStorageError } from '../base/index.js';
import {
  checkChildren,
  child,
  childText,
  contradictory,
  element,
  malformed,
  parseRoot,
  wrap,
  xmlDocument,
  type XmlChildren,
  type XmlElement,
} from '../encoding/index.js';
import { isEventIn, isEventPattern, unknownEventMessage, type EventName } from './event-names.js';
import type { BucketSettings } from './settings.js';

export interface KeyFilter {
  readonly prefix: string;
  readonly suffix: string;
}

export interface NotificationRule extends KeyFilter {
  readonly id: string;
  readonly events: readonly string[];
  /** The target's `NAME:TYPE` from its ARN, such as `primary:webhook`. */
  readonly target: string;
}

/** The wording of AWS. Clients such as `mc event add --ignore-existing` look for it to detect that a rule exists. */
const OVERLAP =
  'An object key name filtering rule defined with overlapping prefixes, overlapping suffixes, or overlapping combinations of prefixes and suffixes for the same event types.';

const ARN = /^arn:minio:sqs:([^:]*):([^:]+:[^:]+)$/;

export const arnOf = (target: string, region: string): string => `arn:minio:sqs:${region}:${target}`;

const QUEUE: XmlChildren = {
  Id: 'text',
  ID: 'text',
  Queue: 'text',
  'Event*': 'text',
  Filter: { S3Key: { 'FilterRule*': { Name: 'text', Value: 'text' } } },
};

/** Throws document-malformed, document-contradictory. @param region the server's region; empty accepts any */
export function parseNotification(bytes: Uint8Array, region = ''): readonly NotificationRule[] {
  const root = parseRoot(bytes, 'NotificationConfiguration');
  const other = root.children.find(({ name }) => name !== 'QueueConfiguration');
  if (other !== undefined) throw contradictory(`${other.name} is not supported: use QueueConfiguration.`);
  checkChildren(root, { 'QueueConfiguration*': QUEUE }, root.name);
  const rules = root.children.map((entry) => parseRule(entry, region));
  const texts = rules.map((rule) => JSON.stringify(rule));
  if (new Set(texts).size < texts.length)
    throw contradictory(`The configuration contains a duplicate rule. ${OVERLAP}`);
  return rules;
}

function parseRule(entry: XmlElement, region: string): NotificationRule {
  const events = entry.children.filter(({ name }) => name === 'Event').map(({ text }) => text.trim());
  if (events.length === 0) throw malformed('A QueueConfiguration needs an Event.');
  const unknown = events.find((name) => !isEventPattern(name));
  if (unknown !== undefined) throw contradictory(unknownEventMessage(unknown));
  if (new Set(events).size < events.length) throw contradictory('A rule contains a duplicate event type.');
  const arn = childText(entry, 'Queue')?.trim() ?? '';
  const [, itsRegion = '', target] = ARN.exec(arn) ?? [];
  if (target === undefined)
    throw contradictory(
      `Queue ${JSON.stringify(arn.slice(0, 200))} is not a valid target ARN: expected ` +
        'arn:minio:sqs:REGION:NAME:TYPE, such as arn:minio:sqs::primary:webhook.',
    );
  if (itsRegion !== '' && region !== '' && itsRegion !== region)
    throw contradictory(`The target is in the region ${itsRegion.slice(0, 80)}, but the bucket is in ${region}.`);
  const key = child(child(entry, 'Filter') ?? entry, 'S3Key');
  return {
    id: childText(entry, 'Id') ?? childText(entry, 'ID') ?? '',
    ...filterIn(key?.children ?? []),
    events,
    target,
  };
}

function filterIn(rules: readonly XmlElement[]): KeyFilter {
  const values = new Map<string, string>();
  for (const rule of rules) {
    const name = childText(rule, 'Name')?.trim().toLowerCase() ?? '';
    if (name !== 'prefix' && name !== 'suffix')
      throw contradictory('The name of a FilterRule must be prefix or suffix.');
    if (values.has(name)) throw contradictory(`A filter can have at most one ${name} rule.`);
    values.set(name, checkFilterValue(childText(rule, 'Value') ?? ''));
  }
  return { prefix: values.get('prefix') ?? '', suffix: values.get('suffix') ?? '' };
}

const FILTER_LENGTH_MAX = 1024;

/** Throws document-contradictory for a prefix or suffix that no valid key has. */
export function checkFilterValue(value: string): string {
  const isOdd = value.includes('\\') || value.split('/').some((name) => name === '.' || name === '..');
  if (isOdd || value.length > FILTER_LENGTH_MAX)
    throw contradictory(`${JSON.stringify(value.slice(0, 80))} is not a valid key prefix or suffix.`);
  return value;
}

/** Elements are in the order in which MinIO writes and reads them. */
export function notificationDocument(rules: readonly NotificationRule[], region: string): string {
  const filterRule = (name: string, value: string): string =>
    value === '' ? '' : wrap('FilterRule', element('Name', name) + element('Value', value));
  const entries = rules.map(({ id, prefix, suffix, events, target }) => {
    const filter = filterRule('prefix', prefix) + filterRule('suffix', suffix);
    return wrap(
      'QueueConfiguration',
      element('Id', id) +
        wrap('Filter', filter === '' ? '' : wrap('S3Key', filter)) +
        events.map((name) => element('Event', name)).join('') +
        element('Queue', arnOf(target, region)),
    );
  });
  return xmlDocument('NotificationConfiguration', entries.join(''));
}

/** Prefix and suffix may contain `*` wildcards, as in MinIO. */
export function isKeyIn(key: string, { prefix, suffix }: KeyFilter): boolean {
  if (prefix.includes('*') || suffix.includes('*')) return matchesWildcard(`${prefix}*${suffix}`, key);
  return key.length >= prefix.length + suffix.length && key.startsWith(prefix) && key.endsWith(suffix);
}

/** Caches parsed documents by their byte array. Changed settings have a new array, so no entry becomes stale. */
const known = new WeakMap<Uint8Array, readonly NotificationRule[]>();

/**
 * The bucket's notification rules. Invalid stored rules are skipped, because they could never match an event. For
 * example, MinIO stores a rule with a prefix that no key can have.
 */
export function notificationRules({ documents }: Pick<BucketSettings, 'documents'>): readonly NotificationRule[] {
  const bytes = documents.get('NotificationConfigXML');
  if (bytes === undefined) return [];
  return getOrInsert(known, bytes, () => readStored(bytes));
}

function readStored(bytes: Uint8Array): readonly NotificationRule[] {
  return sensible(() => parseRoot(bytes, 'NotificationConfiguration').children).flatMap((entry) =>
    sensible(() => [parseRule(entry, '')]),
  );
}

function sensible<T>(read: () => readonly T[]): readonly T[] {
  return unlessStorageError(read) ?? [];
}

/** The targets of the matching rules, without duplicates. */
export function targetsOf(rules: readonly NotificationRule[], event: EventName, key: string): readonly string[] {
  if (rules.length === 0) return [];
  const matching = rules.filter((rule) => isEventIn(event, rule.events) && isKeyIn(key, rule));
  return [...new Set(matching.map(({ target }) => target))];
}
