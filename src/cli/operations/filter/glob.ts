/**
 * Translates rclone's filter patterns into regular expressions. An invalid pattern throws a SyntaxError with the
 * reason.
 */

/** An escape, a regular expression, a set of characters, stars, or one character. */
const TOKEN = /\\.?|\{\{.*?\}\}+|\[(?:\[:\w+:\]|\\.|[^\]\\])*\]|\*+|./gsu;
const SET_MEMBER = /\[:\w+:\]|\\.|./gsu;

const NAMED_SETS: Readonly<Record<string, string>> = {
  '[:alnum:]': '0-9A-Za-z',
  '[:alpha:]': 'A-Za-z',
  '[:ascii:]': '\\x00-\\x7f',
  '[:blank:]': '\\t ',
  '[:cntrl:]': '\\x00-\\x1f\\x7f',
  '[:digit:]': '0-9',
  '[:graph:]': '!-~',
  '[:lower:]': 'a-z',
  '[:print:]': ' -~',
  '[:punct:]': '!-/:-@[-`{-~',
  '[:space:]': '\\t-\\r ',
  '[:upper:]': 'A-Z',
  '[:word:]': '\\w',
  '[:xdigit:]': '0-9A-Fa-f',
};

const literal = (character: string): string => `\\u{${character.codePointAt(0)?.toString(16)}}`;

function escapeSequence(token: string): string {
  if (/^\\[dDsSwWtnr]$/.test(token)) return token;
  if (/^\\[a-z\d]?$/i.test(token)) throw new SyntaxError(`${token} is not an escape; separate directories with /`);
  return literal(token.slice(1));
}

function namedSet(name: string): string {
  const members = NAMED_SETS[name];
  if (members === undefined) throw new SyntaxError(`${name} is not a character class`);
  return members;
}

function characterSet(token: string): string {
  const isNegated = /^\[[!^]/.test(token);
  const members = token
    .slice(isNegated ? 2 : 1, -1)
    .replace(SET_MEMBER, (each) =>
      each.startsWith('[:') ? namedSet(each) : each.startsWith('\\') ? escapeSequence(each) : each,
    );
  if (members === '') throw new SyntaxError('a set of characters is empty');
  return isNegated ? `(?!/)[^${members}]` : `[${members}]`;
}

function regularExpression(token: string): string {
  // Rewrite what rclone accepts but JavaScript does not: named sets such as `[:digit:]`, and escapes such as `\-`.
  const source = token
    .slice(2, -2)
    .replace(/\[:\w+:\]|\\[^a-z\d]/giu, (each) => (each.startsWith('[') ? namedSet(each) : escapeSequence(each)));
  if (/\(\?[-a-zA-Z]+[:)]/.test(source))
    throw new SyntaxError('flags such as (?i) are not supported; use sets such as [Jj]');
  return `(?:${checked(source).source})`;
}

function checked(source: string): RegExp {
  try {
    return new RegExp(source, 'su');
  } catch (error) {
    throw new SyntaxError((error as Error).message.replace(/.*: /s, '').toLowerCase());
  }
}

/** A leading slash anchors the pattern at the root. Otherwise it matches whole path elements at the end of a name. */
export function compileGlob(pattern: string): RegExp {
  const isAnchored = pattern.startsWith('/');
  const pieces = [isAnchored ? '^' : '(?:^|/)'];
  let depth = 0;
  /**
   * The last `*` or `**` and its index in `pieces`. It is reset by braces, a comma, a set or an escape, so only plain
   * characters and `?` have followed it.
   */
  let star: { readonly token: string; readonly at: number } | undefined;
  for (const { 0: token, index } of pattern.slice(isAnchored ? 1 : 0).matchAll(TOKEN)) {
    if (token.startsWith('*')) {
      if (token.length > 2) throw new SyntaxError('it has more than two stars in a row');
      // Match the text between two stars atomically, at its first occurrence. Backtracking would take exponential time.
      if (star !== undefined && star.token.length <= token.length)
        pieces.push(`(?=(?<g${index}>${pieces.splice(star.at).join('')}))\\k<g${index}>`);
      star = { token, at: pieces.length };
      pieces.push(token === '*' ? '[^/]*?' : '.*?');
      continue;
    }
    if (/^(?:[{}[\\]|,$)/.test(token)) star = undefined;
    if (token === '[' || token === ']' || (token === '}' && depth === 0))
      throw new SyntaxError(`${token} is unmatched`);
    depth += token === '{' ? 1 : token === '}' ? -1 : 0;
    pieces.push(translate(token, depth > 0));
  }
  if (depth > 0) throw new SyntaxError('{ is unmatched');
  return checked(`${pieces.join('')}$`);
}

function translate(token: string, isInBraces: boolean): string {
  if (token === '?') return '[^/]';
  if (token === '{') return '(?:';
  if (token === '}') return ')';
  if (token === ',' && isInBraces) return '|';
  if (token.startsWith('{{')) return regularExpression(token);
  if (token.startsWith('[')) return characterSet(token);
  return token.startsWith('\\') ? escapeSequence(token) : literal(token);
}

/**
 * The patterns of the directories that rclone enters to find the matches of a pattern. For example, `a/b/*.txt` gives
 * `a/` and `a/b/`. The result `**` stands for all directories.
 */
export function parentGlobs(pattern: string): string[] {
  const parents: string[] = [];
  let [text, depth] = ['', 0];
  for (const [token] of pattern.matchAll(TOKEN)) {
    if (token.startsWith('{{') || (depth > 0 && ['/', '**', '{'].includes(token))) return ['**'];
    depth += token === '{' ? 1 : token === '}' ? -1 : 0;
    text += token;
    if (token === '/' || token === '**') parents.push(token === '/' ? text : `${text}/`);
  }
  return parents.length === 0 ? ['**'] : parents.filter((parent) => parent !== '/');
}
