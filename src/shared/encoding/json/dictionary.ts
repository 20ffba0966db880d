/** Reads a JSON object of any size in steps, between which other requests are served. */
import { setImmediate } from 'node:timers/promises';
import { shortened } from '../../base/index.js';
import { SchemaError } from './error.js';
import { jsonParts } from './json-size.js';
import { documentText } from './json.js';
import { readJson, type defineSchema } from './validate.js';

/**
 * The number of JSON values that may still be parsed. It bounds memory use, because all parsed values are kept. Several
 * documents can share one budget.
 */
export interface ValueBudget {
  left: number;
}

/** As `readJson`, for a schema that is a dictionary. Throws SchemaError. */
export async function readDictionary<Entry>(
  schema: ReturnType<typeof defineSchema<Map<string, Entry>>>,
  input: string | Uint8Array,
  budget: ValueBudget,
): Promise<Map<string, Entry>> {
  const all = new Map<string, Entry>();
  for (const { text, lineOffset, valueCount } of jsonParts(documentText(input))) {
    await setImmediate();
    if ((budget.left -= valueCount) < 0)
      throw new SchemaError("too many entries for the size of the server's heap; divide them among several requests");
    try {
      for (const [name, entry] of readJson(schema, text)) {
        if (all.has(name)) throw new SchemaError(`duplicate field ${JSON.stringify(shortened(name))}`);
        all.set(name, entry);
      }
    } catch (error) {
      if (!(error instanceof SchemaError) || error.line === undefined) throw error;
      throw new SchemaError(error.problem, error.path, error.line + lineOffset);
    }
  }
  return all;
}
