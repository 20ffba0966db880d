/** Texts that are equal for documents with the same meaning, whichever server has formatted them. No I/O. */
import type { XmlElement } from '../xml.js';

/** They group conditions without changing their meaning. */
const WRAPPERS = ['Filter', 'And'];
/** What servers write for an element that was not given. */
const DEFAULTS = ['', '0', 'false'];
/** Their text is chosen by a user, and is never a default. */
const FREE_TEXT = ['Key', 'Value', 'Prefix'];

/** Without order, empty elements and the names in `ignored`. Empty if nothing remains. */
export function canonicalXml(elements: readonly XmlElement[], ignored: readonly string[] = []): string {
  const texts = (element: XmlElement): string[] => {
    const { name, children } = element;
    if (ignored.includes(name)) return [];
    if (WRAPPERS.includes(name)) return children.flatMap(texts);
    const inner = children.length > 0 ? children.flatMap(texts).sort().join(', ') : leafText(element);
    return inner === '' ? [] : [children.length > 0 ? `${name}(${inner})` : `${name}=${inner}`];
  };
  return elements.flatMap(texts).sort().join(', ');
}

function leafText({ name, text: raw }: XmlElement): string {
  if (FREE_TEXT.includes(name)) return raw === '' ? '' : JSON.stringify(raw);
  const text = raw.trim();
  if (name === 'Date') return new Date(text).toJSON() ?? text;
  // A key name has an optional prefix, and the ARN of a notification target an optional region.
  return DEFAULTS.includes(text) ? '' : text.replace(/^arn:aws:kms:/, '').replace(/^(arn:minio:sqs:)[^:]*/, '$1');
}

type Json = Readonly<Record<string, unknown>>;

const listOf = (value: unknown): unknown[] => (value === undefined || value === null ? [] : [value].flat());

/** One text for each action and resource of each statement, because servers merge and reorder statements. */
export function policyPermissions(policy: unknown): string[] {
  const document = (typeof policy === 'string' && policy !== '' ? JSON.parse(policy) : policy) as Json | null;
  const permissions = (listOf(document?.['Statement']) as Json[]).flatMap(({ Action, Resource, ...rest }) => {
    const others = canonicalJson({
      ...rest,
      Sid: undefined,
      Principal: rest['Principal'] === '*' ? { AWS: '*' } : rest['Principal'],
    });
    const orNone = (value: unknown): string[] => (listOf(value).length > 0 ? listOf(value).map(String) : ['']);
    return orNone(Action).flatMap((action) => orNone(Resource).map((resource) => `${action} ${resource} ${others}`));
  });
  return [...new Set(permissions)].sort();
}

/** A list of one equals its item, and an empty list or object equals none. */
function canonicalJson(value: unknown): string {
  if (value === undefined || value === null) return '';
  if (Array.isArray(value)) return [...new Set(value.map(canonicalJson))].sort().join('|');
  if (typeof value !== 'object') return JSON.stringify(typeof value === 'string' ? value : JSON.stringify(value));
  const members = Object.entries(value).map(([name, member]) => [name, canonicalJson(member)] as const);
  const texts = members.flatMap(([name, text]) => (text === '' ? [] : `${name}=${text}`));
  return texts.length === 0 ? '' : `(${texts.sort().join(', ')})`;
}
