/**
 * Turns the strings of a parsed provisioning file into values. It substitutes references such as `$(env:NAME)`, and
 * converts a string only where the schema expects another type. A password such as `00123456` therefore stays as it was
 * written.
 */
import { isRecord, UsageError } from '../../base/index.js';
import { SchemaError, type Path } from '../../encoding/index.js';
import { parseYaml } from '../../yaml/index.js';
import type { JsonSchema } from './json-schema.js';
import { FOREIGN_VARIABLE, type References } from './references.js';

export const YAML_LIMITS = { tokens: 500_000, aliases: 100_000 };

/** Throws SchemaError. Whatever does not fit the schema is left to the validator. */
export async function resolveValue(
  value: unknown,
  schema: JsonSchema,
  references: References,
  path: Path = [],
): Promise<unknown> {
  const options = schema.anyOf ?? [schema];
  const expected = (type: string): JsonSchema | undefined => options.find((option) => option.type === type);
  if (Array.isArray(value)) {
    const [items, list] = [[] as unknown[], expected('array')];
    if (list?.items === undefined) return value;
    for (const item of value) items.push(await resolveValue(item, list.items, references, [...path, items.length]));
    return items;
  }
  const object = expected('object');
  if (isRecord(value)) return object === undefined ? value : resolveMembers(value, object, references, path);
  if (typeof value !== 'string') return value;
  const text = await substituted(value, references, path);
  if (text !== value && (object ?? expected('array')) && (!expected('string') || /^[[{]/.test(text))) {
    const document = await at(path, () => parseYaml(text, YAML_LIMITS).value);
    if (typeof document === 'object') return resolveValue(document, schema, references, path);
  }
  if (expected('string')) return text;
  if ((expected('integer') ?? expected('number')) && /^-?\d+(?:\.\d+)?$/.test(text)) return Number(text);
  return expected('boolean') && /^(?:true|false)$/i.test(text) ? text.toLowerCase() === 'true' : text;
}

async function resolveMembers(
  members: object,
  { properties = {}, additionalProperties }: JsonSchema,
  references: References,
  path: Path,
): Promise<object> {
  const resolved = new Map<string, unknown>();
  for (const [written, member] of Object.entries(members)) {
    const name = additionalProperties ? await substituted(written, references, path) : written;
    const [, schema = additionalProperties || undefined] =
      Object.entries(properties).find(([known]) => known.toLowerCase() === name.toLowerCase()) ?? [];
    // Do not name the unknown field in the error, because its name may contain a secret. YAML reads `{secretKey:
    // ab,cd}` as having a field `cd`, and `{secretKey:abcd}` as having a field `secretKey:abcd`.
    if (schema === undefined && 'secretKey' in properties && (member === null || /[^\w-]/.test(name)))
      throw new SchemaError('a field is malformed; write "name: value", and quote text with special characters', path);
    if (resolved.has(name)) throw new SchemaError('duplicate field', [...path, written]);
    // Refuse a field without a value. Ignoring an unfinished `Prefix:` or `Condition:` would widen its rule.
    if (schema !== undefined && member === null)
      throw new SchemaError(`has no value; ${adviceForEmpty(schema)}`, [...path, written]);
    resolved.set(name, schema ? await resolveValue(member, schema, references, [...path, written]) : member);
  }
  return Object.fromEntries(resolved);
}

/**
 * The advice in the error for a field without a value. For a list, it does not suggest removing the field: an omitted
 * `policies` keeps the server's value, so it would revoke nothing.
 */
const adviceForEmpty = ({ type, anyOf = [] }: JsonSchema): string => {
  if (type === 'array') return 'write [] for an empty list';
  return anyOf.length > 0 && anyOf.every((option) => option.type === 'object')
    ? "write {} to remove the setting, or remove the field to keep the server's value"
    : 'remove the field, or quote text that starts with # or &';
};

async function substituted(text: string, references: References, path: Path): Promise<string> {
  if (FOREIGN_VARIABLE.test(text))
    throw new SchemaError('this form of variable is not substituted; write $(env:NAME)', path);
  return text.includes('$(') ? at(path, () => references.substitute(text)) : text;
}

async function at<T>(path: Path, work: () => T | Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (error) {
    if (error instanceof SchemaError) throw new SchemaError(`in the referenced text, ${error.message}`, path);
    throw error instanceof UsageError ? new SchemaError(error.message, path) : error;
  }
}
