/** Reads and writes YAML. Error messages never quote the document, which may contain secrets. */
import { isMap, isNode, isScalar, LineCounter, parseDocument, stringify, type Document } from 'yaml';
import { documentText, SchemaError } from '../encoding/index.js';
import { checkYamlSize, withoutStackTraces, type YamlLimits } from './limits.js';
import { plainValue } from './plain-value.js';

/**
 * Scalars other than null stay strings, so that a value such as `010` or `true` is not changed. The caller converts
 * them where it expects a number or a boolean.
 */
const TEXT_ONLY = { schema: 'failsafe' as const, customTags: ['null' as const] };

/** These errors usually come from text with a character that has a meaning in YAML. */
const NEEDS_QUOTES = ['BAD_SCALAR_START', 'BLOCK_AS_IMPLICIT_KEY', 'TAG_RESOLVE_FAILED', 'UNEXPECTED_TOKEN'];

/**
 * Mistakes that pasted text often has. If parsing fails, they are reported instead of the parser's error, which would
 * name another line.
 */
const PASTED = [
  [/^ *```/, 'remove the Markdown fence'],
  [/^\s*\/\//, 'a comment must start with #'],
  [/(?:^ *|[:-])\u00a0/, 'replace the no-break space with a space'],
] as const;

export interface ParsedYaml {
  readonly value: unknown;
  /** Returns the error with the number of the line that its path points to in this document. */
  readonly locate: (error: SchemaError) => SchemaError;
}

/** Throws SchemaError, with the line of the problem. */
export function parseYaml(input: Uint8Array | string, limits: YamlLimits): ParsedYaml {
  // The `yaml` package does not treat a lone carriage return as a line break.
  const text = documentText(input).replace(/\r\n?/g, '\n');
  try {
    return parseText(text, limits);
  } catch (error) {
    const lines = text.split('\n', limits.tokens);
    for (const [pattern, advice] of PASTED) {
      const index = lines.findIndex((line) => pattern.test(line));
      if (index >= 0) throw new SchemaError(`invalid YAML: ${advice}`, [], index + 1);
    }
    throw error;
  }
}

function parseText(text: string, limits: YamlLimits): ParsedYaml {
  const lineCounter = new LineCounter();
  const lineAt = (offset = 0): number => lineCounter.linePos(offset).line;
  const options = { ...TEXT_ONLY, lineCounter, merge: false, prettyErrors: false, uniqueKeys: false };
  checkYamlSize(text, limits);
  const document = withoutStackTraces(() => parseDocument(text, { ...options, logLevel: 'error' }));
  const [first] = [...document.errors, ...document.warnings];
  if (first !== undefined) {
    const advice = NEEDS_QUOTES.includes(first.code)
      ? '; check the indentation, and quote text with special characters'
      : '';
    throw new SchemaError(
      `invalid YAML: ${first.code.toLowerCase().replaceAll('_', ' ')}${advice}`,
      [],
      lineAt(first.pos[0]),
    );
  }
  return {
    value: plainValue(document, limits, lineAt),
    locate: ({ problem, path }) => new SchemaError(problem, path, lineAt(offsetOf(document, path))),
  };
}

/** The offset in the text of the field at `path`, or of its closest ancestor if the field is missing. */
function offsetOf(document: Document, path: SchemaError['path']): number | undefined {
  if (path.length === 0) return undefined;
  const parent: unknown = document.getIn(path.slice(0, -1), true);
  const node: unknown = isMap(parent)
    ? parent.items.find(({ key }) => isScalar(key) && key.value === path.at(-1))?.key
    : document.getIn(path, true);
  return isNode(node) ? node.range?.[0] : offsetOf(document, path.slice(0, -1));
}

const LAYOUT = { aliasDuplicateObjects: false, lineWidth: 0 };

/** Writes what `parseYaml` has returned, without adding quotes to text that looks like a number. */
export function writeParsedYaml(value: unknown, replace: (name: unknown, value: unknown) => unknown): string {
  return stringify(value, replace, { ...TEXT_ONLY, ...LAYOUT });
}

/** Quotes text that other readers would take for a number, a date or a boolean. */
export function writeYaml(value: unknown): string {
  return stringify(value, { ...LAYOUT, compat: 'yaml-1.1', blockQuote: false });
}
