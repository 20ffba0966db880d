/** The body of RestoreObject. */
import { childText, malformed, parseDocument, type XmlSchema } from '../encoding/index.js';

const DAYS_MAX = 30_000;
/** Every restore begins at once, whichever retrieval speed is requested. */
const SPEEDS = ['Standard', 'Bulk', 'Expedited'];

const SCHEMA: XmlSchema = {
  roots: ['RestoreRequest'],
  children: {
    Days: 'integer',
    GlacierJobParameters: { Tier: SPEEDS },
    Tier: SPEEDS,
    Description: 'text',
    Type: 'unsupported',
    SelectParameters: 'unsupported',
    OutputLocation: 'unsupported',
  },
};

/** How many days the restored copy is kept. Throws document-malformed, document-unserved. */
export function parseRestoreDays(bytes: Uint8Array): number {
  const days = Number(childText(parseDocument(bytes, SCHEMA), 'Days') ?? '');
  if (!(days >= 1 && days <= DAYS_MAX)) throw malformed(`RestoreRequest/Days must be from 1 to ${DAYS_MAX}.`);
  return days;
}
