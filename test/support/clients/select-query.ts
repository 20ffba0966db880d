/** Runs queries in this thread, on bytes in memory. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { CsvInput, Output, SelectRequest, Source } from '../../../src/server/select/request.js';
import { runQuery } from '../../../src/server/select/run-query.js';

const SYNTAX = { kind: 'csv', fieldDelimiter: ',', recordDelimiter: '\n', quote: '"', escape: '"' } as const;
export const CSV: CsvInput = { ...SYNTAX, header: 'USE', comments: '' };
export const AS_CSV = { ...SYNTAX, quotesAll: false } satisfies Output;
export const AS_JSON: Output = { kind: 'json', recordDelimiter: '\n' };
export const JSON_TO_JSON = { input: { kind: 'json' }, output: AS_JSON } as const;

export const fixture = (name: string): Buffer => readFileSync(join(import.meta.dirname, '../fixtures/select', name));

export function sourceOf(content: string | Uint8Array, chunkBytes = 65_536): Source & { readBytes: number } {
  const bytes = Buffer.from(content);
  return {
    size: bytes.length,
    readBytes: 0,
    async *read(start, length) {
      await Promise.resolve();
      for (let at = start; at < start + length; at += chunkBytes) {
        const chunk = bytes.subarray(at, Math.min(at + chunkBytes, start + length));
        this.readBytes += chunk.length;
        yield chunk;
      }
    },
  };
}

export const requestOf = (expression: string, options: Partial<SelectRequest> = {}): SelectRequest => ({
  expression,
  input: CSV,
  compression: 'NONE',
  output: AS_CSV,
  ...options,
});

export async function query(
  expression: string,
  content: string | Uint8Array | Source,
  options: Partial<SelectRequest> = {},
): Promise<string> {
  const source = typeof content === 'string' || content instanceof Uint8Array ? sourceOf(content) : content;
  let rows = '';
  for await (const { text, encoding } of runQuery(requestOf(expression, options), source))
    rows += Buffer.from(text, encoding).toString();
  return rows;
}
