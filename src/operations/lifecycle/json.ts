/** The document in JSON, as mc prints and reads it: the same names, lists for what may be there several times. */
import { UsageError } from '../../base/index.js';
import { lifecycleDocument, parseLifecycle, type Lifecycle } from '../../bucket/index.js';
import { parseResponse, type XmlElement } from '../../client/index.js';

type Json = string | number | boolean | readonly Json[] | { readonly [name: string]: Json };

const LISTS: Readonly<Record<string, string>> = { Rule: 'Rules', Tag: 'Tags' };
const ELEMENTS = new Map(Object.entries(LISTS).map(([element, list]) => [list, element]));
/** Text that may look like a number. */
const TEXTS = new Set(['ID', 'Key', 'Value', 'Prefix', 'StorageClass', 'Date', 'Status']);

export function lifecycleJson(lifecycle: Lifecycle): Json {
  const root = parseResponse(lifecycleDocument(lifecycle));
  return root === undefined ? {} : jsonOf(root);
}

/** Throws UsageError, and StorageError document-malformed or document-contradictory. */
export function lifecycleFromJson(text: string): Lifecycle {
  let json: unknown;
  try {
    json = JSON.parse(text);
  } catch {
    throw new UsageError('The rules are not JSON.', 'Begin with what `mts ilm rule export` prints.');
  }
  return parseLifecycle(Buffer.from(`<LifecycleConfiguration>${xmlOf(json)}</LifecycleConfiguration>`));
}

function jsonOf({ name, text, children }: XmlElement): Json {
  if (children.length === 0)
    return TEXTS.has(name) ? text : text === 'true' || text === 'false' ? text === 'true' : Number(text);
  const members: Record<string, Json> = {};
  for (const child of children) {
    // A single tag of a filter is no list.
    const list = name === 'Filter' ? undefined : LISTS[child.name];
    if (list === undefined) {
      if (child.text !== '' || child.children.length > 0) members[child.name] = jsonOf(child);
    } else members[list] = [...((members[list] as Json[] | undefined) ?? []), jsonOf(child)];
  }
  return members;
}

function xmlOf(json: unknown): string {
  if (typeof json === 'string') return json.replace(/[&<>]/g, (sign) => `&#${sign.charCodeAt(0)};`);
  if (typeof json !== 'object' || json === null) return JSON.stringify(json) ?? '';
  return Object.entries(json)
    .flatMap(([name, value]) => (Array.isArray(value) ? value : [value]).map((one: unknown) => [name, one] as const))
    .map(([name, value]) => {
      const element = /^\w+$/.test(name) ? (ELEMENTS.get(name) ?? name) : 'Unknown';
      return `<${element}>${xmlOf(value)}</${element}>`;
    })
    .join('');
}
