/**
 * The JSON documents in which mts keeps its own state below `.minio.sys`. Each has a `version`, and is validated
 * whenever it is read.
 *
 * A document without a version, as the first releases wrote it, has version 1. An optional field can be added without
 * raising the version, because readers ignore fields that they do not know. Any other change raises it.
 */
import { StorageError } from '../../base/index.js';
import type { Schema, SchemaBuilders } from './builders.js';
import { SchemaError } from './error.js';
import { defineSchema, validate } from './validate.js';

/** Builds the schema of a stored document, or of a part of one. Use `openFields` for objects. */
export type StoredSchema<Value> = (v: SchemaBuilders) => Schema<Value>;

interface StoredDocumentOptions<Value> {
  /** For messages, such as `job index`. */
  readonly name: string;
  /** The version that this release writes, and the highest that it reads. */
  readonly version: number;
  /** Describes the document without its `version`. */
  readonly schema: StoredSchema<Value>;
}

export interface StoredDocument<Value> {
  /** Adds the `version` field, unless the value is an array, which cannot hold one. */
  encode(value: Value): Uint8Array;
  /**
   * Throws a StorageError with the code `state-unreadable` if the document is corrupt or has a newer version. The
   * caller must then stop the work that depends on the document, and neither overwrite nor remove it.
   * @param path the document's path below `.minio.sys`, for messages
   */
  decode(bytes: Uint8Array, path: string): Value;
}

export function storedDocument<Value extends object>(options: StoredDocumentOptions<Value>): StoredDocument<Value> {
  const { name, version } = options;
  const schema = defineSchema(options.schema);
  return {
    encode: (value) => Buffer.from(JSON.stringify(Array.isArray(value) ? value : { version, ...value })),
    decode(bytes, path) {
      const unreadable = (problem: string): StorageError =>
        new StorageError('state-unreadable', `The ${name} .minio.sys/${path} ${problem}`);
      try {
        const { found, content } = splitVersion(parse(bytes));
        if (found > version)
          throw unreadable(
            `has version ${found}, but this release of mts reads only up to version ${version}. It is left ` +
              'unchanged. Upgrade this node to the release that wrote it',
          );
        return validate(schema, content);
      } catch (error) {
        if (!(error instanceof SchemaError)) throw error;
        throw unreadable(
          `is corrupt (${error.message}). It is left unchanged. Restore it from a backup, or remove it from every ` +
            'drive to discard it',
        );
      }
    },
  };
}

/**
 * Uses JSON.parse instead of the slower `parseJson` of json.ts. mts wrote the text, so line numbers in errors would not
 * help, and some documents, such as job checkpoints, are read every few seconds.
 */
function parse(bytes: Uint8Array): unknown {
  try {
    // Copy the bytes, because TextDecoder rejects a view of a SharedArrayBuffer.
    return JSON.parse(new TextDecoder('utf-8', { fatal: true }).decode(new Uint8Array(bytes)));
  } catch {
    throw new SchemaError(bytes.length === 0 ? 'it is empty' : 'it is not valid JSON');
  }
}

function splitVersion(document: unknown): { readonly found: number; readonly content: unknown } {
  if (typeof document !== 'object' || document === null || !('version' in document))
    return { found: 1, content: document };
  const { version, ...content } = document;
  if (typeof version !== 'number' || !Number.isInteger(version) || version < 1)
    throw new SchemaError('expected a whole number of at least 1', ['version']);
  return { found: version, content };
}
