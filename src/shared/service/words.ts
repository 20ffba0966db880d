/** Splits a variable that holds a list of drives or flags. */
import { UsageError } from '../base/index.js';

/** A word: quotes preserve whitespace, a backslash escapes whitespace or a quote, and an unmatched quote is literal. */
const WORD = /(?:\\[\s"'\\]|"(?:\\["\\]|[^"])*"|'[^']*'|\S)+/g;
const PIECE = /\\([\s"'\\])|"((?:\\["\\]|[^"])*)"|'([^']*)'/g;

/** Splits at whitespace as systemd and shells do. */
export function splitWords(text: string | undefined): string[] {
  return [...(text ?? '').matchAll(WORD)].map(([word]) =>
    word.replace(
      PIECE,
      (_, escaped?: string, quoted?: string, plain?: string) =>
        escaped ?? quoted?.replace(/\\(["\\])/g, '$1') ?? plain ?? '',
    ),
  );
}

/** The words of a variable. Throws a UsageError if some of them were meant as a comment. */
export function wordsOf(environment: Readonly<Record<string, string | undefined>>, name: string): string[] {
  const words = splitWords(environment[name]);
  const comment = words.findIndex((word) => word.startsWith('#'));
  if (comment >= 0)
    throw new UsageError(
      `${name} ends with "${words.slice(comment).join(' ')}", which would be treated as arguments: environment ` +
        'files support comments only on separate lines',
      'put the comment on a separate ' +
        `line${comment === 0 ? '' : `, and leave ${name}="${words.slice(0, comment).join(' ')}"`}`,
    );
  return words;
}
