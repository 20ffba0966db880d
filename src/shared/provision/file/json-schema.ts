/**
 * Converts a valibot schema to a JSON Schema. The parser of provisioning files uses the result to decide which strings
 * to convert to numbers, booleans or documents, and editors use it for completion.
 *
 * valibot's own converter does not know this project's custom schema builders, which are in shared/encoding.
 */

export interface JsonSchema {
  readonly type?: string;
  readonly properties?: Readonly<Record<string, JsonSchema>>;
  readonly additionalProperties?: JsonSchema | false;
  readonly items?: JsonSchema;
  readonly anyOf?: readonly JsonSchema[];
  readonly [keyword: string]: unknown;
}

/** The members of valibot's schemas and actions. `type` determines which of them exist. */
interface Part {
  readonly type: string;
  readonly pipe?: readonly Part[];
  readonly entries: Readonly<Record<string, Part>>;
  readonly wrapped: Part;
  readonly item: Part;
  readonly value: Part;
  readonly options: readonly Part[];
  readonly getter: (input: unknown) => Part;
  readonly literal: string;
  readonly requirement: unknown;
  readonly description: string;
  readonly metadata: JsonSchema;
}

/** A lazy schema chooses a branch by the kind of its input, so it is called with one sample of each kind. */
const SAMPLES = [[], {}, { member: '' }, 'text'];
const OPTIONAL = ['optional', 'exact_optional', 'nullish'];

function choice(parts: readonly Part[]): JsonSchema {
  const anyOf = [...new Set(parts)]
    .map(jsonSchemaOf)
    .flatMap((one) => one.anyOf ?? (one.type === undefined ? [] : one));
  return { anyOf };
}

const KEYWORDS: Readonly<Record<string, (part: Part) => JsonSchema>> = {
  object: ({ entries }) => ({
    type: 'object',
    properties: Object.fromEntries(Object.entries(entries).map(([name, entry]) => [name, jsonSchemaOf(entry)])),
    required: Object.entries(entries).flatMap(([name, { type }]) => (OPTIONAL.includes(type) ? [] : name)),
    additionalProperties: false,
  }),
  map: ({ value }) => ({ type: 'object', additionalProperties: jsonSchemaOf(value) }),
  array: ({ item }) => ({ type: 'array', items: jsonSchemaOf(item) }),
  union: ({ options }) => choice(options),
  lazy: ({ getter }) => choice(SAMPLES.map((sample) => getter(sample))),
  literal: ({ literal }) => ({ type: 'string', const: literal }),
  never: () => ({ not: {} }),
  values: ({ requirement }) => ({ enum: requirement }),
  min_value: ({ requirement }) => ({ minimum: requirement }),
  description: ({ description }) => ({ description }),
  metadata: ({ metadata }) => metadata,
};

export function jsonSchemaOf(schema: object): JsonSchema {
  const part = schema as Part;
  if (part.pipe !== undefined) return Object.assign({}, ...part.pipe.map(jsonSchemaOf)) as JsonSchema;
  if ([...OPTIONAL, 'nullable'].includes(part.type)) return jsonSchemaOf(part.wrapped);
  if (['string', 'number', 'integer', 'boolean'].includes(part.type)) return { type: part.type };
  return KEYWORDS[part.type]?.(part) ?? {};
}
