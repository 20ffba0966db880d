/**
 * Limits the size of a YAML document before it is parsed, because the `yaml` package uses kilobytes of memory for each
 * token and each error.
 */
import { Lexer, Parser } from 'yaml';
import { SchemaError } from '../encoding/index.js';

export interface YamlLimits {
  /** White space and comments are not counted. The number of lines has the same limit. */
  readonly tokens: number;
  /**
   * The most aliases that are expanded. An alias inside an anchored value counts again each time that value is used.
   */
  readonly aliases: number;
}

export const DEPTH_MAX = 32;

/** Runs only the lexer and the first stage of the parser, and stops at the first limit. Throws SchemaError. */
export function checkYamlSize(text: string, { tokens: limit }: YamlLimits): void {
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
    if (!/^[\s#]/.test(lexeme) && ++tokens > limit) refuse(`more than ${limit} tokens`);
    for (let at = lexeme.indexOf('\n'); at >= 0; at = lexeme.indexOf('\n', at + 1)) line++;
    if (line > limit) refuse(`more than ${limit} lines`);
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
