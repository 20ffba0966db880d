/** LegalHold: protects an object version until the hold is removed. */
import {
  childText,
  element,
  malformed,
  parseDocument,
  xmlDocument,
  type DocumentSource,
  type XmlSchema,
} from '../encoding/index.js';

const STATES = ['ON', 'OFF'] as const;
export type LegalHold = (typeof STATES)[number];

const SCHEMA: XmlSchema = { roots: ['LegalHold', 'ObjectLockLegalHold'], children: { Status: STATES } };

export function isLegalHold(text: string | undefined): text is LegalHold {
  return (STATES as readonly (string | undefined)[]).includes(text);
}

/** Throws document-malformed. */
export function parseLegalHold(bytes: Uint8Array, source: DocumentSource = 'new'): LegalHold {
  const status = childText(parseDocument(bytes, SCHEMA, source), 'Status');
  if (!isLegalHold(status)) throw malformed('Status must be ON or OFF.');
  return status;
}

export function legalHoldDocument(hold: LegalHold): string {
  return xmlDocument('LegalHold', element('Status', hold));
}
