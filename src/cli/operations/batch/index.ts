/**
 * Reads the YAML files that define batch jobs, and exports templates for them. Only the server validates a definition.
 */
import { readDocumentFile } from '../input/document-file.js';

export { TEMPLATES } from './templates.js';

/** Returns the text of a job definition. Throws a UsageError if the file cannot be read. */
export function readJobFile(file: string): Promise<string> {
  return readDocumentFile(file, 'job definition', (text) => text);
}
