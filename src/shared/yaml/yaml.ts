/** Reads and writes the YAML of job definitions. Messages never repeat the text, which contains secrets. */
import { isMap, isNode, isScalar, LineCounter, parseDocument, stringify, visit, type Document } from 'yaml';
import { documentText, SchemaError, validate, type defineSchema } from '../encoding/index.js';
import { checkExpansion, checkYamlSize, withoutStackTraces } from './limits.js';

/** Scalars stay text, so that a key named `010` or `true` is not changed. The schema converts them. */
const TEXT_ONLY = { schema: 'failsafe' as const, customTags: ['null' as const] };

/** Returns the valid value, and the document as it was parsed. Throws SchemaError, with the line of the problem. */
export function readYaml<Output>(
  schema: ReturnType<typeof defineSchema<Output>>,
  bytes: Uint8Array,
): { readonly value: Output; readonly parsed: unknown } {
  const lineCounter = new LineCounter();
  const lineAt = (offset = 0): number => lineCounter.linePos(offset).line;
  // The library's own check for duplicate keys takes quadratic time.
  const options = { ...TEXT_ONLY, lineCounter, merge: true, prettyErrors: false, uniqueKeys: false };
  const text = documentText(bytes);
  checkYamlSize(text);
  const document = withoutStackTraces(() => parseDocument(text, { ...options, logLevel: 'error' }));
  const [problem] = [...document.errors, ...document.warnings];
  if (problem !== undefined)
    throw new SchemaError(
      `invalid YAML: ${problem.code.toLowerCase().replaceAll('_', ' ')}`,
      [],
      lineAt(problem.pos[0]),
    );
  const parsed = plainValue(document, lineAt);
  try {
    return { value: validate(schema, parsed), parsed };
  } catch (error) {
    if (!(error instanceof SchemaError)) throw error;
    throw new SchemaError(error.problem, error.path, lineAt(offsetOf(document, error.path)));
  }
}

function plainValue(document: Document, lineAt: (offset?: number) => number): unknown {
  try {
    visit(document, {
      Map(_, map) {
        const seen = new Set<unknown>();
        for (const { key } of map.items) {
          if (!isScalar(key)) throw new SchemaError('a field name must be text', [], lineAt(map.range?.[0]));
          if (seen.has(key.value))
            throw new SchemaError('duplicate field', [String(key.value)], lineAt(key.range?.[0]));
          seen.add(key.value);
        }
      },
    });
    checkExpansion(document);
    return document.toJS({ maxAliasCount: -1 });
  } catch (error) {
    if (error instanceof SchemaError) throw error;
    throw new SchemaError('invalid YAML: an undefined or excessive alias, or too deep nesting');
  }
}

/** Where the field is, or its closest parent if it is missing. */
function offsetOf(document: Document, path: SchemaError['path']): number | undefined {
  if (path.length === 0) return undefined;
  const parent: unknown = document.getIn(path.slice(0, -1), true);
  const node: unknown = isMap(parent)
    ? parent.items.find(({ key }) => isScalar(key) && key.value === path.at(-1))?.key
    : document.getIn(path, true);
  return isNode(node) ? node.range?.[0] : offsetOf(document, path.slice(0, -1));
}

export function writeYaml(value: unknown, replace: (name: unknown, value: unknown) => unknown): string {
  return stringify(value, replace, { ...TEXT_ONLY, aliasDuplicateObjects: false, lineWidth: 0 });
}
