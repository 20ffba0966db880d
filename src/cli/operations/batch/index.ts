/** The files of batch jobs. The server validates them. */
import { readDocumentFile } from '../input/document-file.js';

export { TEMPLATES } from './templates.js';

/** Throws UsageError. */
export function readJobFile(file: string): Promise<string> {
  return readDocumentFile(file, 'job definition', (text) => text);
}
