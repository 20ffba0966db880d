/** Reads the documents that users give to commands (policies, lifecycle and CORS rules, aliases, settings). */
import { isStorageError, UsageError } from '../../../shared/base/index.js';
import { documentText, parseJson, SchemaError } from '../../../shared/encoding/index.js';
import { readInputFile, sourceName } from '../../../shared/platform/index.js';

export { sourceName };

/** More than any server accepts for one document. */
const DOCUMENT_MIB_MAX = 4;

/**
 * Reads a file, a pipe, or standard input for `-`, in UTF-8 or UTF-16, and gives its text to `parse`. Throws UsageError
 * if the file cannot be read, or if `parse` throws a SchemaError or StorageError.
 *
 * @param kind what the file should contain, for error messages, such as "policy"
 */
export async function readDocumentFile<T>(file: string, kind: string, parse: (text: string) => T): Promise<T> {
  const bytes = await readInputFile(file, kind, DOCUMENT_MIB_MAX);
  try {
    return parse(documentText(bytes));
  } catch (error) {
    if (!(error instanceof SchemaError) && !isStorageError(error)) throw error;
    throw new UsageError(`Invalid ${kind} in ${sourceName(file)}: ${error.message.replace(/[^.?]$/, '$&.')}`);
  }
}

/** Throws UsageError. */
export function readJsonFile(file: string, kind: string): Promise<unknown> {
  return readDocumentFile(file, kind, parseJson);
}
