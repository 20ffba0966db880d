/** OwnershipControls: who owns the objects of a bucket, and whether ACLs are enabled. */
import {
  childText,
  element,
  malformed,
  parseDocument,
  wrap,
  xmlDocument,
  type DocumentSource,
  type XmlSchema,
} from '../encoding/index.js';
import type { BucketSettings } from './settings.js';

const OWNERSHIPS = ['BucketOwnerEnforced', 'BucketOwnerPreferred', 'ObjectWriter'] as const;
/** BucketOwnerEnforced disables ACLs. */
export type ObjectOwnership = (typeof OWNERSHIPS)[number];

export function isObjectOwnership(text: string | undefined): text is ObjectOwnership {
  return (OWNERSHIPS as readonly (string | undefined)[]).includes(text);
}

const SCHEMA: XmlSchema = { roots: ['OwnershipControls'], children: { Rule: { ObjectOwnership: OWNERSHIPS } } };

/** Throws document-malformed. */
export function parseOwnership(bytes: Uint8Array, source: DocumentSource = 'new'): ObjectOwnership {
  const [rule, ...more] = parseDocument(bytes, SCHEMA, source).children;
  const ownership = rule?.name === 'Rule' ? childText(rule, 'ObjectOwnership')?.trim() : undefined;
  if (more.length > 0 || !isObjectOwnership(ownership))
    throw malformed(
      `The configuration must contain one Rule, whose ObjectOwnership is one of ${OWNERSHIPS.join(', ')}.`,
    );
  return ownership;
}

export function ownershipDocument(ownership: ObjectOwnership): string {
  return xmlDocument('OwnershipControls', wrap('Rule', element('ObjectOwnership', ownership)));
}

/** The ownership setting of a bucket, undefined if it has none. Throws document-malformed. */
export function objectOwnership({ documents }: Pick<BucketSettings, 'documents'>): ObjectOwnership | undefined {
  const bytes = documents.get('OwnershipControlsXML');
  return bytes === undefined ? undefined : parseOwnership(bytes, 'stored');
}
