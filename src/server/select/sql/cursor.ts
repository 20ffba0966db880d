import { syntaxError, tokenize, type Token } from './tokens.js';

/** A position in the tokens of an expression. Keywords are given in upper case and match in any case. */
export class TokenCursor {
  readonly #tokens: readonly Token[];
  #index = 0;

  constructor(private readonly text: string) {
    this.#tokens = tokenize(text);
  }

  peek(ahead = 0): Token {
    return this.#tokens[Math.min(this.#index + ahead, this.#tokens.length - 1)] as Token;
  }

  /** The token `ahead` positions from the current one: a word in upper case, or a symbol. Empty for other tokens. */
  spelling(ahead = 0): string {
    const { kind, text } = this.peek(ahead);
    return kind === 'word' ? text.toUpperCase() : kind === 'symbol' ? text : '';
  }

  next(): Token {
    const token = this.peek();
    this.#index++;
    return token;
  }

  take(spelling: string): boolean {
    return this.takeOneOf([spelling]) !== undefined;
  }

  takeOneOf<T extends string>(spellings: readonly T[]): T | undefined {
    const spelling = this.spelling() as T;
    if (!spellings.includes(spelling)) return undefined;
    this.#index++;
    return spelling;
  }

  expect(spelling: string): void {
    if (!this.take(spelling)) this.fail(`expected ${/\w/.test(spelling) ? spelling : `"${spelling}"`}`);
  }

  expectOneOf<T extends string>(spellings: readonly T[]): T {
    return this.takeOneOf(spellings) ?? this.fail(`expected one of ${spellings.join(', ')}`);
  }

  wholeNumber(): number {
    const { kind, text } = this.peek();
    if (kind !== 'number' || !/^\d+$/.test(text)) this.fail('expected a whole number');
    return Number(this.next().text);
  }

  fail(reason: string, token = this.peek()): never {
    return syntaxError(this.text, token.at, reason);
  }
}
