/**
 * json: strict reading of JSON documents that users write, and of those in which mts stores its own state. It parses
 * with a depth limit, validates against a valibot schema, and reports the first problem with its line, its path and the
 * closest valid name. It does no I/O and knows no particular document. Its libraries are loaded on first use, so
 * importing it costs no start-up time.
 */
export type { Schema, SchemaBuilders } from './builders.js';
export { readDictionary, type ValueBudget } from './dictionary.js';
export { SchemaError, type Path } from './error.js';
export { checkJsonSize } from './json-size.js';
export { documentText, parseJson } from './json.js';
export { storedDocument, type StoredDocument, type StoredSchema } from './stored.js';
export { defineSchema, readJson, validate, type SchemaOutput } from './validate.js';
