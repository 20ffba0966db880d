/**
 * Retention: protects an object version until a date. Privileged users can bypass governance mode; no user can bypass
 * compliance mode.
 */
import { StorageError } from '../base/index.js';
import { nsToMs, rfc3339ToNs } from '../format/index.js';
import {
  childText,
  element,
  malformed,
  parseDocument,
  xmlDocument,
  type DocumentSource,
  type XmlSchema,
} from '../encoding/index.js';

export const RETENTION_MODES = ['GOVERNANCE', 'COMPLIANCE'] as const;
export type RetentionMode = (typeof RETENTION_MODES)[number];

export interface Retention {
  readonly mode: RetentionMode;
  readonly untilMs: number;
}

export function isRetentionMode(text: string | undefined): text is RetentionMode {
  return (RETENTION_MODES as readonly (string | undefined)[]).includes(text);
}

const SCHEMA: XmlSchema = {
  roots: ['Retention'],
  children: {
    Mode: RETENTION_MODES,
    RetainUntilDate: 'text',
    EventHold: ['ON', 'OFF'],
    EventHoldDuration: 'unsupported',
  },
};

/** Returns undefined for a document that removes the retention. Throws document-malformed. */
export function parseRetention(bytes: Uint8Array, source: DocumentSource = 'new'): Retention | undefined {
  const root = parseDocument(bytes, SCHEMA, source);
  if (source === 'new' && childText(root, 'EventHold')?.trim() === 'ON')
    throw new StorageError('document-unserved', 'Retention/EventHold is not supported.');
  const mode = childText(root, 'Mode') ?? '';
  const until = childText(root, 'RetainUntilDate')?.trim() ?? '';
  // Go clients send the zero date for "none".
  if (mode === '' && (until === '' || until.startsWith('0001-01-01T'))) return undefined;
  if (!isRetentionMode(mode)) throw malformed('Mode must be GOVERNANCE or COMPLIANCE.');
  const untilMs = retentionTime(until);
  if (untilMs === undefined) throw malformed('RetainUntilDate must be a timestamp such as 2030-01-31T00:00:00Z.');
  return { mode, untilMs };
}

/** For undefined, returns the document that removes a retention. */
export function retentionDocument(retention: Retention | undefined): string {
  if (retention === undefined) return xmlDocument('Retention', '');
  const until = new Date(retention.untilMs).toISOString();
  return xmlDocument('Retention', element('Mode', retention.mode) + element('RetainUntilDate', until));
}

/** Milliseconds since 1970; undefined if the text is not an ISO 8601 timestamp. */
export function retentionTime(text: string): number | undefined {
  const ns = rfc3339ToNs(text);
  return ns === undefined ? undefined : nsToMs(ns);
}
