/** Reads a file argument: a file, a pipe, or standard input for `-`. */
import { createReadStream } from 'node:fs';
import { UsageError } from '../base/index.js';

/** How messages name a file argument. */
export function sourceName(file: string): string {
  return file === '-' ? 'standard input' : file;
}

/** Throws UsageError. `kind` is what the file should be, for messages. */
export async function readInputFile(file: string, kind: string, maxMib: number): Promise<Uint8Array> {
  const chunks: Buffer[] = [];
  let size = 0;
  try {
    for await (const chunk of (file === '-' ? process.stdin : createReadStream(file)) as AsyncIterable<Buffer>) {
      chunks.push(chunk);
      if ((size += chunk.length) > maxMib * 1024 * 1024)
        throw new UsageError(`Invalid ${kind} in ${sourceName(file)}: it is larger than ${maxMib} MiB.`);
    }
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === 'ENOENT' || code === 'ENOTDIR') throw new UsageError(`File ${file} does not exist.`);
    if (code === 'EISDIR') throw new UsageError(`${sourceName(file)} is a directory, not a ${kind} file.`);
    throw error;
  }
  return Buffer.concat(chunks);
}
