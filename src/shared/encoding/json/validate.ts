/** Validation against a schema, with valibot's first issue converted to a SchemaError. */
import type * as Valibot from 'valibot';
import { schemaBuilders, typeName, valibot, type SchemaBuilders } from './builders.js';
import { SchemaError } from './error.js';
import { documentText, lineOf, parseJson } from './json.js';

/** A schema that is built, and valibot loaded, on first use. */
type LazySchema<Output> = () => Valibot.GenericSchema<unknown, Output>;

/** The type of a valid document: `SchemaOutput<typeof schema>`. */
export type SchemaOutput<Schema> = Schema extends LazySchema<infer Output> ? Output : never;

/**
 * Defines a schema that is built on first use. Callers must take valibot's functions from `v`, and import only types
 * from valibot itself. Otherwise every command would load valibot at start-up.
 */
export function defineSchema<Output>(
  build: (v: SchemaBuilders) => Valibot.GenericSchema<unknown, Output>,
): LazySchema<Output> {
  let schema: Valibot.GenericSchema<unknown, Output> | undefined;
  return () => (schema ??= build(schemaBuilders()));
}

/** Validates a value that is already parsed. Throws SchemaError, to which `locate` can add the line. */
export function validate<Output>(
  schema: LazySchema<Output>,
  value: unknown,
  locate = (error: SchemaError) => error,
): Output {
  const result = valibot().safeParse(schema(), value, { abortEarly: true, message: defaultMessage });
  if (result.success) return result.output;
  const [{ message, path = [] }] = result.issues;
  throw locate(
    new SchemaError(
      message,
      path.map(({ key }) => (typeof key === 'number' ? key : String(key))),
    ),
  );
}

/** Parses and validates a JSON document. Throws SchemaError, with the line of the problem. */
export function readJson<Output>(schema: LazySchema<Output>, input: string | Uint8Array): Output {
  const text = documentText(input);
  return validate(schema, parseJson(text), ({ problem, path }) => new SchemaError(problem, path, lineOf(text, path)));
}

const TYPE_NAMES: Readonly<Record<string, string>> = {
  string: 'a string',
  number: 'a number',
  boolean: 'true or false',
  Array: 'a list',
};

/** The message for a failed check for which the schema specifies none. */
function defaultMessage({ kind, type, expected, input }: Valibot.BaseIssue<unknown>): string {
  if (kind === 'schema') {
    const types = (expected ?? 'another type').replace(/^\((.*)\)$/, '$1').split(' | ');
    return `expected ${types.map((name) => TYPE_NAMES[name] ?? name).join(' or ')}, found ${typeName(input)}`;
  }
  if (type === 'integer' || type === 'safe_integer') return 'expected a whole number';
  if (type === 'non_empty') return 'must not be empty';
  if (type.endsWith('_value')) return `expected a value ${expected}`;
  if (type.endsWith('_length')) return `expected a length ${expected}`;
  return `invalid value (${type.replaceAll('_', ' ')})`;
}
