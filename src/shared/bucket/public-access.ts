/** PublicAccessBlockConfiguration: blocks public access to a bucket regardless of its policy and ACLs. */
import {
  childText,
  element,
  malformed,
  parseDocument,
  xmlDocument,
  type DocumentSource,
  type XmlSchema,
} from '../encoding/index.js';
import type { BucketSettings } from './settings.js';

const SWITCHES = ['BlockPublicAcls', 'IgnorePublicAcls', 'BlockPublicPolicy', 'RestrictPublicBuckets'] as const;
type Switch = (typeof SWITCHES)[number];

/** The settings that are enabled. */
export type PublicAccessBlock = ReadonlySet<Switch>;

const OPEN: PublicAccessBlock = new Set();

const SCHEMA: XmlSchema = {
  roots: ['PublicAccessBlockConfiguration'],
  children: Object.fromEntries(SWITCHES.map((name) => [name, 'boolean'])),
};

/** Throws document-malformed. */
export function parsePublicAccessBlock(bytes: Uint8Array, source: DocumentSource = 'new'): PublicAccessBlock {
  const root = parseDocument(bytes, SCHEMA, source);
  return new Set(
    SWITCHES.filter((name) => {
      const text = childText(root, name)?.trim().toLowerCase() ?? 'false';
      if (text !== 'true' && text !== 'false') throw malformed(`${name} must be true or false.`);
      return text === 'true';
    }),
  );
}

export function publicAccessBlockDocument(block: PublicAccessBlock): string {
  return xmlDocument(
    'PublicAccessBlockConfiguration',
    SWITCHES.map((name) => element(name, block.has(name) ? 'true' : 'false')).join(''),
  );
}

/** The public access block of a bucket; empty if it has none. Throws document-malformed. */
export function publicAccessBlock({ documents }: Pick<BucketSettings, 'documents'>): PublicAccessBlock {
  const bytes = documents.get('PublicAccessBlockXML');
  return bytes === undefined ? OPEN : parsePublicAccessBlock(bytes, 'stored');
}
