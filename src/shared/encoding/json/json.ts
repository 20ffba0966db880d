/** Strict JSON parsing. JSON.parse reports no line, has no depth limit, and keeps the last of two equal field names. */
import { createRequire } from 'node:module';
import type * as Jsonc from 'jsonc-parser';
import { decodeText, shortened } from '../../base/index.js';
import { SchemaError, type Path } from './error.js';

let loaded: typeof Jsonc | undefined;
const jsonc = (): typeof Jsonc => (loaded ??= createRequire(import.meta.url)('jsonc-parser') as typeof Jsonc);

/** The deepest document, a policy inside an IAM export, has eight levels. */
const DEPTH_MAX = 32;

const SYNTAX_ERRORS: Readonly<Record<string, string>> = {
  InvalidSymbol: 'unexpected text; names and strings need straight double quotes (")',
  PropertyNameExpected: 'expected a field name in double quotes; a comma is not allowed after the last field',
  ValueExpected: 'expected a value; a comma is not allowed after the last item',
  ColonExpected: 'expected ":"',
  CommaExpected: 'expected ","',
  CloseBraceExpected: 'expected "}"',
  CloseBracketExpected: 'expected "]"',
  EndOfFileExpected: 'unexpected text after the end of the document',
  InvalidCommentToken: 'comments are not allowed',
  UnexpectedEndOfComment: 'comments are not allowed',
  UnexpectedEndOfString: 'a string is not closed',
  InvalidNumberFormat: 'invalid number',
  UnexpectedEndOfNumber: 'invalid number',
  InvalidUnicode: 'invalid \\u escape in a string',
  InvalidEscapeCharacter: 'invalid escape in a string; write a backslash as \\\\',
  InvalidCharacter: 'a string contains an unescaped control character',
};

/** The text of a document in UTF-8 or UTF-16, without its byte-order mark. Throws SchemaError. */
export function documentText(input: string | Uint8Array): string {
  if (typeof input === 'string') return input.replace(/^\uFEFF/, '');
  try {
    return decodeText(input, { fatal: true });
  } catch {
    const lenient = decodeText(input);
    const line = lineAt(lenient, lenient.indexOf('\uFFFD'));
    throw new SchemaError('the text is not valid UTF-8; save the file as UTF-8', [], line);
  }
}

/** Throws SchemaError for a syntax error, a duplicate field, or nesting beyond the limit. */
export function parseJson(input: string | Uint8Array): unknown {
  const text = documentText(input);
  if (text.trim() === '') throw new SchemaError('the document is empty');
  const { visit, printParseErrorCode } = jsonc();
  /** For each open object or list, the field names seen so far. */
  const open: (Set<string> | undefined)[] = [];
  const enter = (line: number): void => {
    if (open.push(undefined) > DEPTH_MAX)
      throw new SchemaError(`the document is nested more than ${DEPTH_MAX} levels deep`, [], line + 1);
  };
  const visitor: Jsonc.JSONVisitor = {
    onObjectBegin: (_offset, _length, line) => enter(line),
    onArrayBegin: (_offset, _length, line) => enter(line),
    onObjectEnd: () => void open.pop(),
    onArrayEnd: () => void open.pop(),
    onObjectProperty: (...[name, , , line, , path]) => {
      const names = (open[open.length - 1] ??= new Set());
      if (names.has(name))
        throw new SchemaError(`duplicate field ${JSON.stringify(shortened(name))}`, path(), line + 1);
      names.add(name);
    },
    onError: (...[code, offset, length, line, column]) => {
      const problem =
        foreignWord(text.slice(offset, offset + length)) ?? SYNTAX_ERRORS[printParseErrorCode(code)] ?? 'syntax error';
      throw new SchemaError(`invalid JSON: ${problem} (column ${column + 1})`, [], line + 1);
    },
  };
  visit(text, visitor, { disallowComments: true });
  return JSON.parse(text);
}

/**
 * A hint for a token that another language or tool left in the file, such as Python's `None`. Undefined for any other
 * token, which messages must not quote because it may be a secret.
 */
function foreignWord(token: string): string | undefined {
  if (token.startsWith('```')) return 'remove the Markdown code fence';
  return /^(NaN|Infinity|undefined|None|True|False)$/.test(token) ? `${token} is not a JSON value` : undefined;
}

/** The line of the value at a path, or of its nearest ancestor if it is missing. `text` has passed parseJson. */
export function lineOf(text: string, path: Path): number {
  let node = jsonc().parseTree(text);
  for (const step of path) {
    const next = typeof step === 'number' ? itemOf(node, step) : memberOf(node, step);
    if (next === undefined && step !== 0) break;
    node = next ?? node;
  }
  return lineAt(text, (node?.parent?.type === 'property' ? node.parent : node)?.offset ?? 0);
}

function itemOf(node: Jsonc.Node | undefined, index: number): Jsonc.Node | undefined {
  return node?.type === 'array' ? node.children?.[index] : undefined;
}

function memberOf(node: Jsonc.Node | undefined, name: string): Jsonc.Node | undefined {
  const members = node?.type === 'object' ? (node.children ?? []) : [];
  const nameOf = (member: Jsonc.Node): string => String(member.children?.[0]?.value);
  const found =
    members.find((member) => nameOf(member) === name) ??
    members.find((member) => nameOf(member).toLowerCase() === name.toLowerCase());
  return found?.children?.[1];
}

function lineAt(text: string, offset: number): number {
  const lineBreak = /\r\n?|\n/g;
  let line = 1;
  while (lineBreak.test(text) && lineBreak.lastIndex <= offset) line++;
  return line;
}
