/**
 * The building blocks of schemas: valibot, plus strict replacements for its object, record and picklist. Those of
 * valibot accept a list as an object, drop keys such as "constructor", and suggest no valid name.
 */
import { createRequire } from 'node:module';
import type * as Valibot from 'valibot';
import { isRecord, shortened, StorageError, suggestion, UsageError } from '../../base/index.js';

let loaded: typeof Valibot | undefined;

export function valibot(): typeof Valibot {
  return (loaded ??= createRequire(import.meta.url)('valibot') as typeof Valibot);
}

export type Schema<Output> = Valibot.GenericSchema<unknown, Output>;
type ObjectOf<Entries extends Valibot.ObjectEntries> = Schema<
  Valibot.InferOutput<Valibot.ObjectSchema<Entries, undefined>>
>;
type Members = Record<string, unknown>;

interface NameOptions {
  /** Accepts names in any letter case, as Go's JSON decoder does, and outputs the declared spelling. */
  readonly ignoreCase?: boolean;
}

const strictBuilders = { fields, openFields, dictionary, recordOf, oneOf, oneOrMany, converted };

export type SchemaBuilders = Omit<typeof Valibot, 'object' | 'strictObject' | 'looseObject' | 'record' | 'picklist'> &
  typeof strictBuilders;

export function schemaBuilders(): SchemaBuilders {
  return { ...valibot(), ...strictBuilders };
}

/**
 * An object with only these fields. An unknown field is reported before a missing one, because the unknown field is
 * often a misspelling of the missing one.
 */
function fields<Entries extends Valibot.ObjectEntries>(entries: Entries, options: NameOptions = {}): ObjectOf<Entries> {
  const v = valibot();
  const names = Object.keys(entries);
  const declaredNames = v.rawTransform<Members, Members>(({ dataset: { value: input }, addIssue, NEVER }) => {
    const output: Members = {};
    for (const [key, value] of Object.entries(input)) {
      const name = findName(key, names, options);
      if (name === undefined || Object.hasOwn(output, name)) {
        const message = name === undefined ? `unknown field; ${suggestion(key, names)}` : `duplicate of field ${name}`;
        addIssue({ message, path: [{ type: 'object', origin: 'key', input, key, value }] });
        return NEVER;
      }
      output[name] = value;
    }
    return output;
  });
  const declared: Schema<unknown> = v.pipe(plainObject(), declaredNames);
  const object: ObjectOf<Entries> = v.object(entries, 'required field is missing');
  return v.pipe(declared, object);
}

/** An object with these fields. Others are kept unchecked: a later release may have added them to a stored document. */
function openFields<Entries extends Valibot.ObjectEntries>(entries: Entries): ObjectOf<Entries> {
  const v = valibot();
  const members: Schema<unknown> = plainObject();
  const object: ObjectOf<Entries> = v.looseObject(entries, 'required field is missing');
  return v.pipe(members, object);
}

/** As `dictionary`, but the output is an object again. */
function recordOf<Value>(value: Schema<Value>): Schema<Record<string, Value>> {
  const v = valibot();
  return v.pipe(
    dictionary(v.string(), value),
    v.transform((members) => Object.fromEntries(members)),
  );
}

/** An object with arbitrary field names, as a Map. */
function dictionary<Value>(
  key: Valibot.GenericSchema<string, string>,
  value: Valibot.GenericSchema<unknown, Value>,
): Schema<Map<string, Value>> {
  const v = valibot();
  const toMap = v.transform((members: Members) => new Map(Object.entries(members)));
  return v.pipe(plainObject(), toMap, v.map(key, value));
}

/** One of these strings. */
function oneOf<const Name extends string>(names: readonly Name[], options: NameOptions = {}): Schema<Name> {
  const v = valibot();
  const declaredName = v.rawTransform<string, Name>(({ dataset: { value }, addIssue, NEVER }) => {
    const name = findName(value, names, options);
    if (name !== undefined) return name;
    addIssue({ message: `unknown value ${JSON.stringify(shortened(value))}; ${suggestion(value, names)}` });
    return NEVER;
  });
  return v.pipe(v.string(), v.metadata({ enum: names }), declaredName);
}

/** A list, or a single item that stands for a list of one. */
function oneOrMany<Item>(item: Valibot.GenericSchema<unknown, Item>): Schema<Item[]> {
  const v = valibot();
  const many = v.array(item);
  const one = v.pipe(
    item,
    v.transform((value: Item) => [value]),
  );
  return v.lazy((input) => (Array.isArray(input) ? many : one));
}

/** Converts a valid value. A StorageError or UsageError of `convert` is reported at the path of that value. */
function converted<Input, Output>(schema: Schema<Input>, convert: (value: Input) => Output): Schema<Output> {
  const v = valibot();
  const action = v.rawTransform<Input, Output>(({ dataset, addIssue, NEVER }) => {
    try {
      return convert(dataset.value);
    } catch (error) {
      if (!(error instanceof StorageError || error instanceof UsageError)) throw error;
      // Remove the leading sentence about XML and the final full stop. `convert` may validate a JSON document by
      // converting it to XML, and the document's author never saw that XML.
      addIssue({ message: error.message.replace(/^The XML [^.]*\. |\.$/g, '') });
      return NEVER;
    }
  });
  return v.pipe(schema, action);
}

function plainObject(): Schema<Members> {
  return valibot().custom<Members>(isRecord, ({ input }) => `expected an object, found ${typeName(input)}`);
}

function findName<Name extends string>(typed: string, names: readonly Name[], options: NameOptions): Name | undefined {
  const exact = names.find((name) => name === typed);
  if (exact !== undefined || options.ignoreCase !== true) return exact;
  const folded = typed.toLowerCase();
  return names.find((name) => name.toLowerCase() === folded);
}

/** Messages name the type of a wrong value and not the value, which may be a secret. */
export function typeName(value: unknown): string {
  if (value === null) return 'null';
  if (value === undefined) return 'nothing';
  if (Array.isArray(value)) return 'a list';
  return typeof value === 'object' ? 'an object' : `a ${typeof value}`;
}
