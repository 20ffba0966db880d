/** Splits an expression into tokens. */
import { quoted, SelectError } from '../errors.js';

export interface Token {
  /** `quoted` is an identifier in double quotes; `timestamp` is a literal in backticks. */
  readonly kind: 'word' | 'quoted' | 'string' | 'timestamp' | 'number' | 'symbol' | 'end';
  readonly text: string;
  readonly at: number;
}

const UNQUOTED =
  /\s+|([\p{L}_][\p{L}\p{M}\d_$]*)|((?:\d+(?:\.\d*)?|\.\d+)(?:[eE][+-]?\d+)?)|(<>|!=|<=|>=|\|\||[-+*/%=<>(),.;[\]])/uy;
const QUOTES: Readonly<Record<string, Token['kind']>> = { "'": 'string', '"': 'quoted', '`': 'timestamp' };

/** @throws SelectError ParseUnexpectedToken */
export function tokenize(expression: string): readonly Token[] {
  const tokens: Token[] = [];
  for (let at = 0; at < expression.length;) {
    const first = expression.charAt(at);
    const quotedKind = QUOTES[first];
    if (quotedKind !== undefined) {
      let end = expression.indexOf(first, at + 1);
      while (end >= 0 && expression[end + 1] === first) end = expression.indexOf(first, end + 2);
      if (end < 0) syntaxError(expression, at, 'the closing quote is missing');
      tokens.push({ kind: quotedKind, text: expression.slice(at + 1, end).replaceAll(first + first, first), at });
      at = end + 1;
      continue;
    }
    UNQUOTED.lastIndex = at;
    const [text, word, number, symbol] =
      UNQUOTED.exec(expression) ?? syntaxError(expression, at, 'unexpected character');
    const kind = word ? 'word' : number ? 'number' : symbol ? 'symbol' : undefined;
    if (kind !== undefined) tokens.push({ kind, text, at });
    at += text.length;
  }
  tokens.push({ kind: 'end', text: '', at: expression.length });
  return tokens;
}

export function syntaxError(expression: string, at: number, reason: string): never {
  const position =
    at >= expression.length ? 'at its end' : `at position ${at + 1}, ${quoted(expression.slice(at, at + 20))}`;
  throw new SelectError('ParseUnexpectedToken', `Invalid SQL expression ${position}: ${reason}`);
}
