/** Reads the documents that users give to commands (policies, lifecycle and CORS rules, aliases, settings). */
import { createReadStream } from 'node:fs';
import { isStorageError, UsageError } from '../../base/index.js';
import { documentText, parseJson, SchemaError } from '../../schema/index.js';

/** More than any server accepts for one document. */
const DOCUMENT_BYTES_MAX = 4 * 1024 * 1024;

/** How messages name a file argument. */
export function sourceName(file: string): string {
  return file === '-' ? 'standard input' : file;
}

/**
 * Reads a file, a pipe, or standard input for `-`, in UTF-8 or UTF-16, and gives its text to `parse`. Throws UsageError,
 * also for the SchemaError and StorageError of `parse`.
 *
 * @param kind what the file should be, for messages: "policy"
 */
export async function readDocumentFile<T>(file: string, kind: string, parse: (text: string) => T): Promise<T> {
  const bytes = await readBytes(file, kind);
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

async function readBytes(file: string, kind: string): Promise<Uint8Array> {
  const chunks: Buffer[] = [];
  let size = 0;
  try {
    for await (const chunk of (file === '-' ? process.stdin : createReadStream(file)) as AsyncIterable<Buffer>) {
      chunks.push(chunk);
      if ((size += chunk.length) > DOCUMENT_BYTES_MAX)
        throw new UsageError(`Invalid ${kind} in ${sourceName(file)}: it is larger than 4 MiB.`);
    }
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === 'ENOENT' || code === 'ENOTDIR') throw new UsageError(`File ${file} does not exist.`);
    if (code === 'EISDIR') throw new UsageError(`${sourceName(file)} is a directory, not a ${kind} file.`);
    throw error;
  }
  return Buffer.concat(chunks);
}
