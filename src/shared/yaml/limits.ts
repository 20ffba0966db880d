/** The YAML library spends kilobytes on each token and error, and expands merge keys without counting them. */
import { isAlias, isCollection, isPair, Lexer, Parser, type Document } from 'yaml';
import { SchemaError } from '../encoding/index.js';

/** The largest job, with 1,000 prefixes and 50 rules, has far fewer; white space and comments are not counted. */
const TOKENS_MAX = 20_000;
const LINES_MAX = 20_000;
const DEPTH_MAX = 32;
const ALIASES_MAX = 100;

/** Runs only the lexer and the first stage of the parser, and stops at the first limit. Throws SchemaError. */
export function checkYamlSize(text: string): void {
  let [tokens, line, documents] = [0, 1, 0];
  const parser = new Parser();
  const refuse = (problem: string): never => {
    throw new SchemaError(`invalid YAML: ${problem}`, [], line);
  };
  for (const lexeme of new Lexer().lex(text)) {
    for (const { type } of parser.next(lexeme)) {
      if (type === 'error') refuse('unexpected token');
      if (type === 'document' && ++documents > 1) refuse('multiple docs');
    }
    if (parser.stack.length > DEPTH_MAX) refuse(`too deep nesting; the limit is ${DEPTH_MAX} levels`);
    if (!/^[\s#]/.test(lexeme) && ++tokens > TOKENS_MAX) refuse(`more than ${TOKENS_MAX} tokens`);
    for (let at = lexeme.indexOf('\n'); at >= 0; at = lexeme.indexOf('\n', at + 1)) line++;
    if (line > LINES_MAX) refuse(`more than ${LINES_MAX} lines`);
  }
}

/** Runs the parser without stack traces, which would be most of the cost of its errors. */
export function withoutStackTraces<T>(parse: () => T): T {
  const { stackTraceLimit } = Error;
  Error.stackTraceLimit = 0;
  try {
    return parse();
  } finally {
    Error.stackTraceLimit = stackTraceLimit;
  }
}

/** Bounds the document as it will be once its aliases are expanded. Throws SchemaError. */
export function checkExpansion(document: Document): void {
  let [aliases, nodes] = [0, 0];
  const pending: unknown[] = [document.contents];
  while (pending.length > 0) {
    const node = pending.pop();
    if (++nodes > 2 * TOKENS_MAX) throw new SchemaError('invalid YAML: an excessive alias');
    if (isAlias(node)) {
      if (++aliases > ALIASES_MAX)
        throw new SchemaError(`at most ${ALIASES_MAX} aliases are supported, including those in aliased values`);
      pending.push(node.resolve(document));
    } else if (isPair(node)) pending.push(node.value);
    else if (isCollection(node)) for (const item of node.items) pending.push(item);
  }
}
