/** `deploy/apply.schema.json` is generated from the validator. `npm run docs` regenerates it. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Ajv } from 'ajv';
import { expect, it } from 'vitest';
import { parse } from 'yaml';
import type { JsonSchema } from '../../src/shared/provision/file/json-schema.js';
import { EXTENSION_FIELD, FILE_JSON_SCHEMA } from '../../src/shared/provision/file/schema.js';
import { readProvisioningFile } from '../../src/shared/provision/index.js';
import { documentOf, emptyState, generateFile } from '../support/models/provisioning/files.js';
import { Random } from '../support/transfers/random.js';

const deploy = join(import.meta.dirname, '../../deploy');
const definitions: Record<string, unknown> = {};

/**
 * Allows a `$(...)` reference instead of any value. `pattern` applies only to strings, and the other keywords only to
 * their own types.
 */
function withReferences(schema: JsonSchema): JsonSchema {
  const { type, properties, items, anyOf } = schema;
  const pattern = '\\$\\(';
  if (anyOf) return { ...schema, anyOf: anyOf.map(withReferences) };
  if ('enum' in schema) return { anyOf: [schema, { type: 'string', pattern }] };
  if (type === undefined || type === 'string') return schema;
  const members = Object.entries(properties ?? {}).map(([name, member]) => [name, withReferences(member)] as const);
  const inner = {
    ...(items && { items: withReferences(items) }),
    ...(properties && { properties: Object.fromEntries(members) }),
  };
  const result: Record<string, unknown> = { ...schema, ...inner, type: [type, 'string'], pattern };
  if (properties?.['Effect'] === undefined) return result;
  definitions['statement'] = result;
  return { $ref: '#/definitions/statement' };
}

const schema = {
  $schema: 'http://json-schema.org/draft-07/schema#',
  title: 'Provisioning file for mts apply',
  ...withReferences(FILE_JSON_SCHEMA),
  type: 'object',
  pattern: undefined,
  patternProperties: { [EXTENSION_FIELD.source]: {} },
  definitions,
};

it('the JSON Schema is up to date', async () => {
  await expect(`${JSON.stringify(schema, undefined, 1)}\n`).toMatchFileSnapshot(join(deploy, 'apply.schema.json'));
});

it('the JSON Schema accepts valid files, and refuses a misspelt field', async () => {
  const isValid = new Ajv({ allowUnionTypes: true }).compile(schema);
  const example = join(deploy, 'storage.yaml');
  await readProvisioningFile(example, {});
  const generated = Array.from({ length: 20 }, (_, seed) =>
    documentOf(generateFile(new Random(String(seed)), emptyState(), true)),
  );
  const referring = { 'x-anchor': 1, policies: [{ name: 'a', policy: '$(file:a.json)' }] };
  for (const file of [parse(readFileSync(example, 'utf8')), referring, ...generated])
    expect(isValid(file), JSON.stringify(isValid.errors)).toBe(true);
  expect(isValid({ buckets: [{ name: 'logs', lifecycle: { Rules: [{ Status: 'Enabled', Fliter: {} }] } }] })).toBe(
    false,
  );
});
