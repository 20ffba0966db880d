/**
 * Reads policy files. Their JSON syntax is checked before they are sent, because servers other than mts do not report
 * the line of a syntax error.
 */
import { parseJson, SchemaError } from '../../../shared/encoding/index.js';
import { readDocumentFile } from './document-file.js';

/** The text of a policy, which is a JSON object. Throws UsageError. */
export function readPolicyFile(file: string): Promise<string> {
  return readDocumentFile(file, 'policy', (text) => {
    const value = parseJson(text);
    const isObject = typeof value === 'object' && value !== null && !Array.isArray(value);
    if (!isObject || !Object.keys(value).some((name) => name.toLowerCase() === 'statement'))
      throw new SchemaError('expected an object with the fields "Version" and "Statement"');
    return text;
  });
}
